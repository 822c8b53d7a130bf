/* idle.S - the last 256 bytes of a firmware for q35 that boots nothing.
 *
 * SPDX-License-Identifier: GPL-2.0-or-later
 *
 * It sleeps, obeys the power button, and releases each PCI device that is being unplugged.  So a VM inside an emulated
 * host needs no processor time.  The registers are those of the ICH9 data sheet and of QEMU's
 * docs/specs/acpi_pci_hotplug.rst.
 */
	.code16
	.macro put port, value, register=%al
	mov	$\port, %dx
	mov	$\value, \register
	out	\register, %dx
	.endm
start:	mov	$0x7000, %sp
	movl	$0xf000ff00 + woken - start, 0x71 * 4	/* the vector of IRQ 9, which is ACPI's */
	mov	$0xfee00000, %ebx			/* The local APIC passes on what the PICs send. */
	movl	$0x1ff, 0xf0(%ebx)
	movl	$0x700, 0x350(%ebx)
	put	0xcf8, 0x8000f840, %eax			/* ACPI's registers begin at 0x600. */
	put	0xcfc, 0x601, %eax
	put	0xcf8, 0x8000f844, %eax
	put	0xcfc, 0x80
	put	0x43, 0x30				/* The timer fires only once. */
	put	0x40, 1
	put	0x40, 0
	.irp	byte, 0x2011, 0x2108, 0x2104, 0x2103, 0x21fb, 0xa011, 0xa170, 0xa102, 0xa103, 0xa1fd
	mov	$\byte & 0xff, %al			/* Both PICs pass only IRQ 9. */
	out	%al, $\byte >> 8
	.endr
	put	0x602, 0x100, %ax
	put	0x628, 2
sleep:	sti
	hlt
	jmp	sleep
woken:	mov	$0x600, %dx
	in	%dx, %ax
	test	$0x100, %ax
	jz	1f
	put	0x604, 0x2000, %ax
1:	put	0x620, 2
	mov	$32, %ecx
2:	lea	-1(%ecx), %eax				/* Each bus ejects the slots that are asked for. */
	mov	$0xcd0, %dx
	out	%eax, %dx
	mov	$0xcc4, %dx
	in	%dx, %eax
	mov	$0xcc8, %dx
	out	%eax, %dx
	loop	2b
	iret
	.org	0xf0
	jmp	start
	.org	0x100
