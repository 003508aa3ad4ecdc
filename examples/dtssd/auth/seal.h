/* SPDX-License-Identifier: MIT */
#ifndef DTSSD_SEAL_H
#define DTSSD_SEAL_H

#include <stdint.h>
#include "common/files.h"

/* Encrypts a session with AES-256-GCM. The text is the nonce, the ciphertext and the tag in hexadecimal. */
#define SESSION_KEY_LEN 16

struct session {
	int64_t expires_ns;
	uint64_t id;
	uint8_t key[SESSION_KEY_LEN];      /* for the header of any request */
	uint8_t link_key[SESSION_KEY_LEN]; /* for the URL of a download, which may end up in a log */
	struct token token;
};

#define SEAL_NONCE_LEN 12
#define SEAL_TAG_LEN 16
#define SEAL_HEAD_LEN (2 * sizeof(uint64_t) + (size_t)2 * SESSION_KEY_LEN) /* what precedes the token */
#define SEAL_BYTES_MAX (SEAL_NONCE_LEN + SEAL_HEAD_LEN + TOKEN_LEN_MAX + SEAL_TAG_LEN)
#define SEAL_TEXT_CAP (2 * SEAL_BYTES_MAX + 1)

struct seal_secret {
	const void *bytes; /* The key is derived from them. */
	size_t len;
	const char *name; /* of the cookie; the text is valid under no other name */
};

/* Both return 0, or a negative DTSS_E_*. Without GnuTLS that is DTSS_E_UNSUPPORTED. */
int seal(struct seal_secret secret, const struct session *session, char ret_text[SEAL_TEXT_CAP]);
int unseal(struct seal_secret secret, const char *text, struct session *ret_session);

#endif
