/* SPDX-License-Identifier: MIT */
#include <check.h>
#include <fcntl.h>
#include <unistd.h>
#include "faults/fuzz/support/fuzz.h"

static int ours, out[2];

void fuzz_listen(void)
{
	ours = dup(2);
	ck_assert_int_eq(pipe2(out, O_CLOEXEC | O_NONBLOCK), 0);
	ck_assert_int_eq(dup2(out[1], 2), 2);
}

void fuzz_heard(char *said, size_t cap)
{
	ssize_t n;

	ck_assert_int_eq(dup2(ours, 2), 2);
	n = read(out[0], said, cap - 1);
	said[n > 0 ? n : 0] = '\0';
	close(ours);
	close(out[0]);
	close(out[1]);
}
