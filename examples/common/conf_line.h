/* SPDX-License-Identifier: MIT */
#ifndef DTSSD_CONF_LINE_H
#define DTSSD_CONF_LINE_H

#define CONF_LINE_FORM "expected KEY = VALUE" /* the error for a line without an equals sign */

/*
 * One line of dtssd.conf. Points into the line, which it changes.
 *
 *	store = "memory" ; for now     ->  store, memory
 *	# for now                      ->  NULL, NULL
 */
struct conf_line {
	char *key; /* NULL: nothing but a comment or blanks stands there */
	char *value;
};

/* NULL, or what is wrong with the line; its key is there then, too. */
const char *conf_line_read(char *line, struct conf_line *ret);
/* 1: the key is written so, in any case, and with - as good as _. */
int conf_key_is(const char *key, const char *name);

#endif
