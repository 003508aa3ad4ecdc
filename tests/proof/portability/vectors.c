/* SPDX-License-Identifier: MIT */
/* A Cortex-M reads its stack pointer and first instruction from this table. The startup code of newlib does the rest. */
void _start(void); /* NOLINT(bugprone-reserved-identifier): newlib defines it. */

const struct {
	unsigned long stack;
	void (*reset)(void);
} vectors __attribute__((section(".vectors"))) = { 0x20400000 /* the end of the MPS2 board's SRAM */, _start };
