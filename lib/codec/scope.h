/* SPDX-License-Identifier: MIT */
#ifndef DTSS_CODEC_SCOPE_H
#define DTSS_CODEC_SCOPE_H

#include <stddef.h>
#include <stdint.h>
#include <dtss/limits.h>

/*
 * A scoped name is a client's name for something, followed by a line feed and the hash of its owner in hexadecimal. The
 * hashes are stored, so they must never change. They need no secret key, because only an administrator can name an owner.
 */
#define SCOPE_SUFFIX_LEN 17
#define SCOPE_NAME_LEN_MAX (DTSS_NAME_LEN_MAX - SCOPE_SUFFIX_LEN)

uint64_t scope_hash(const char *name); /* 0 only for NULL and "" */
/* The end of a name that is longer than SCOPE_NAME_LEN_MAX is replaced by the hash of the whole name. */
void scope_name(char ret[DTSS_NAME_LEN_MAX + 1], const char *name, const char *owner);
size_t scope_name_len(const char *name); /* without the suffix, if it has one */
/* Returns 1 if a signal reaches a subscriber. A scoped signal reaches only the subscribers of its owner. */
int scope_reaches(const char *signal, const char *subscribed, const char *owner);

#endif
