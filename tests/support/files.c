/* SPDX-License-Identifier: MIT */
#include "support/files.h"

#include <check.h>
#include <stdio.h>
#include <string.h>

void write_text(const char *path, const char *text)
{
	write_bytes(path, text, strlen(text));
}

void write_bytes(const char *path, const void *bytes, size_t len)
{
	FILE *file = fopen(path, "we");

	ck_assert_msg(file != NULL, "cannot create %s", path);
	ck_assert_uint_eq(fwrite(bytes, 1, len, file), len);
	ck_assert_int_eq(fclose(file), 0);
}
