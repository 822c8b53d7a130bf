/* A boot sector that is both an installer and the system that it installs.  The colour of its screen is its data.
 *
 * It begins in blue.  The keys g and r make it green or red, and write it to the first disk.  It obeys the power button
 * of QEMU's q35 until the key h is pressed.  Sources: the interrupts of the PC's BIOS, and ACPI's PM1 registers.
 * SPDX-License-Identifier: GPL-2.0-or-later */
	.code16
	.set PM1_STATUS, 0x600
	.set PM1_ENABLE, 0x602
	.set PM1_CONTROL, 0x604
	.set POWER_BUTTON, 0x100
	.globl _start
_start:	ljmp $0, $begin
begin:	xor %ax, %ax
	mov %ax, %ds
	mov %ax, %es
	mov $POWER_BUTTON, %ax
enable:	mov $PM1_ENABLE, %dx
	out %ax, %dx
paint:	mov $0x0600, %ax /* Clear the screen. */
	mov colour, %bh
	xor %cx, %cx
	mov $0x184f, %dx
	int $0x10
	mov $offer, %bp
	mov $installed - offer, %cx
	cmpb $0x1f, colour
	je print
	mov $installed, %bp
	mov $colour - installed, %cx
print:	mov $0x1300, %ax
	movzbw colour, %bx
	mov $0x0102, %dx
	int $0x10
wait:	sti
	hlt
	mov $PM1_STATUS, %dx
	in %dx, %ax
	test $POWER_BUTTON, %ax
	jnz off
	mov $1, %ah
	int $0x16
	jz wait
	xor %ah, %ah
	int $0x16
	mov $0x2f, %bl
	cmp $'g', %al
	je save
	mov $0x4f, %bl
	cmp $'r', %al
	je save
	cmp $'h', %al
	jne wait
	movb $0x5f, colour /* magenta */
	xor %ax, %ax
	jmp enable
save:	mov %bl, colour
	mov $0x0301, %ax /* Write one sector. */
	mov $_start, %bx
	mov $1, %cx
	mov $0x80, %dx
	int $0x13
	jmp paint
off:	mov $PM1_CONTROL, %dx
	mov $0x2000, %ax
	out %ax, %dx
	jmp wait

offer:	.ascii "Installer.  Press g to install the system on the disk."
installed:
	.ascii "The system is installed.  The keys r and g save another colour."
colour:	.byte 0x1f
	.org 510
	.word 0xaa55
