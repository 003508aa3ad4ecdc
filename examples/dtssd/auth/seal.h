/* SPDX-License-Identifier: MIT */
#ifndef DTSSD_SEAL_H
#define DTSSD_SEAL_H

#include <stdint.h>
#include "common/files.h"

/* Encrypts a token and an expiry time with AES-256-GCM. The text is the nonce, the ciphertext and the tag in hexadecimal. */
#define SEAL_NONCE_LEN 12
#define SEAL_TAG_LEN 16
#define SEAL_BYTES_MAX (SEAL_NONCE_LEN + sizeof(int64_t) + TOKEN_LEN_MAX + SEAL_TAG_LEN)
#define SEAL_TEXT_CAP (2 * SEAL_BYTES_MAX + 1)

struct seal_secret {
	const void *bytes; /* The key is derived from them. */
	size_t len;
};

/* Both return 0, or a negative DTSS_E_*. Without GnuTLS that is DTSS_E_UNSUPPORTED. */
int seal(struct seal_secret secret, const char *token, int64_t expires_ns, char ret_text[SEAL_TEXT_CAP]);
int unseal(struct seal_secret secret, const char *text, struct token *ret_token, int64_t *ret_expires_ns);

#endif
