/* SPDX-License-Identifier: MIT */
#ifndef DTSS_FOLLOW_PEEK_H
#define DTSS_FOLLOW_PEEK_H

#include <stddef.h>
#include <sys/types.h>

/*
 * Copies the next bytes of standard input, which must be readable, without consuming them. *ret_is_all becomes 1 if nothing can
 * follow them. Returns their number, or -1 with errno. ENOTSUP means that this kind of input can only be read.
 */
ssize_t peek_input(char *buf, size_t cap, int *ret_is_all);
/* Consumes len bytes that peek_input() has copied. It does not wait for bytes that another reader has taken meanwhile. */
void peek_consume(size_t len);

#endif
