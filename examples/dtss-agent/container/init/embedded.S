/* SPDX-License-Identifier: MIT */
/* The bytes of dtss-init, for container/program.c. init.mk defines INIT_FILE. */
#ifdef __CET__
#include <cet.h>
#endif

	.section .rodata
	.global init_program, init_program_end
init_program:
	.incbin INIT_FILE
init_program_end:

	.section .note.GNU-stack, "", %progbits
