/* files.S - the scripts of guests and of chaos as data of vrms-lab, NUL-terminated.
 *
 * SPDX-License-Identifier: GPL-2.0-or-later
 */
	.section .rodata
	.globl vrms_guest_linux_init
vrms_guest_linux_init:
	.incbin "lab/guest/init"
	.byte 0
	.globl vrms_guest_linux_script
vrms_guest_linux_script:
	.incbin "lab/guest/build-linux.sh"
	.byte 0
	.globl vrms_lab_chaos_script
vrms_lab_chaos_script:
	.incbin "lab/chaos/chaos.sh"
	.byte 0
	.globl vrms_lab_mapper_script
vrms_lab_mapper_script:
	.incbin "lab/node/mapper.sh"
	.byte 0
	.globl vrms_lab_remoted_script
vrms_lab_remoted_script:
	.incbin "lab/node/fetch-remoted.sh"
	.byte 0
	.section .note.GNU-stack, "", @progbits
