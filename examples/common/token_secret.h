/* SPDX-License-Identifier: MIT */
#ifndef COMMON_TOKEN_SECRET_H
#define COMMON_TOKEN_SECRET_H

#include <dtss.h>
#include "common/problem.h"

/* The text of tokens. Hashes and signatures come from GnuTLS; without it, they fail with DTSS_E_UNSUPPORTED. */
#define TOKEN_PREFIX "dtss_"          /* followed by 256 random bits in hexadecimal */
#define TOKEN_ATTEMPT_PREFIX "dtssa_" /* followed by TASK_FENCE_SIGNATURE */
#define TOKEN_SECRET_BYTES 32
#define TOKEN_SECRET_CAP (sizeof TOKEN_PREFIX + (size_t)2 * TOKEN_SECRET_BYTES)

int token_secret_supported(void);
/* Each returns 0, or a negative DTSS_E_*. */
int token_secret_random(uint8_t *ret_bytes, size_t len);
int token_secret_hash(const char *text, uint8_t ret_hash[DTSS_TOKEN_HASH_LEN]);
int token_secret_new(char ret_text[TOKEN_SECRET_CAP], uint8_t ret_hash[DTSS_TOKEN_HASH_LEN], struct problem *p);
int token_attempt_sign(const uint8_t key[DTSS_TOKEN_KEY_LEN], dtss_task_id task, uint64_t fence,
		       char ret_text[DTSS_ATTEMPT_TOKEN_LEN_MAX + 1]);
/* Returns 1 and the attempt if text was signed with this key, or 0. */
int token_attempt_verify(const uint8_t key[DTSS_TOKEN_KEY_LEN], const char *text, dtss_task_id *ret_task,
			 uint64_t *ret_fence);

#endif
