/* SPDX-License-Identifier: MIT */
#include "common/token_secret.h"

#include <inttypes.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/random.h>
#include <unistd.h>
#include "common/files.h"
#include "common/os/libc.h"
#include "common/text.h"

#define SIGNATURE_BYTES 32

#ifdef WITH_GNUTLS
#include <gnutls/crypto.h>
#include <gnutls/gnutls.h>

int token_secret_supported(void)
{
	return 1;
}

int token_secret_hash(const char *text, uint8_t ret_hash[DTSS_TOKEN_HASH_LEN])
{
	return gnutls_hash_fast(GNUTLS_DIG_SHA256, text, strlen(text), ret_hash) == 0 ? 0 : DTSS_E_NOMEM;
}

static int sign(const uint8_t *key, const char *text, uint8_t ret_signature[SIGNATURE_BYTES])
{
	int rc = gnutls_hmac_fast(GNUTLS_MAC_SHA256, key, DTSS_TOKEN_KEY_LEN, text, strlen(text), ret_signature);

	return rc == 0 ? 0 : DTSS_E_NOMEM;
}
#else
int token_secret_supported(void)
{
	return 0;
}

int token_secret_hash(const char *text, uint8_t ret_hash[DTSS_TOKEN_HASH_LEN])
{
	(void)text;
	memset(ret_hash, 0, DTSS_TOKEN_HASH_LEN);
	return DTSS_E_UNSUPPORTED;
}

static int sign(const uint8_t *key, const char *text, uint8_t ret_signature[SIGNATURE_BYTES])
{
	(void)key;
	(void)text;
	memset(ret_signature, 0, SIGNATURE_BYTES);
	return DTSS_E_UNSUPPORTED;
}
#endif

int token_secret_random(uint8_t *ret_bytes, size_t len)
{
	return getentropy(ret_bytes, len) == 0 ? 0 : DTSS_E_IO;
}

int token_secret_new(char ret_text[TOKEN_SECRET_CAP], uint8_t ret_hash[DTSS_TOKEN_HASH_LEN], struct problem *p)
{
	uint8_t bytes[TOKEN_SECRET_BYTES];
	int rc = token_secret_random(bytes, sizeof bytes);

	if (!token_secret_supported())
		return problem_set(p, DTSS_E_UNSUPPORTED,
				   "creating a token needs GnuTLS; install libgnutls28-dev and build dtssd again");
	if (rc == 0) {
		memcpy(ret_text, TOKEN_PREFIX, sizeof TOKEN_PREFIX);
		text_hex(ret_text + strlen(TOKEN_PREFIX), bytes, sizeof bytes);
		rc = token_secret_hash(ret_text, ret_hash);
	}
	erase_secret(bytes, sizeof bytes);
	return rc == 0 ? 0 : problem_set(p, rc, "cannot generate a token: %s", dtss_strerror(rc));
}

int token_attempt_sign(const uint8_t key[DTSS_TOKEN_KEY_LEN], dtss_task_id task, uint64_t fence,
		       char ret_text[DTSS_ATTEMPT_TOKEN_LEN_MAX + 1])
{
	uint8_t signature[SIGNATURE_BYTES];
	int len = snprintf(ret_text, DTSS_ATTEMPT_TOKEN_LEN_MAX + 1, TOKEN_ATTEMPT_PREFIX "%" PRIu64 "_%" PRIu64 "_",
			   task.v, fence);
	int rc = sign(key, ret_text, signature);

	if (rc == 0)
		text_hex(ret_text + len, signature, sizeof signature);
	return rc;
}

/* The numbers are read leniently, because the whole text must then equal the token that they give. */
int token_attempt_verify(const uint8_t key[DTSS_TOKEN_KEY_LEN], const char *text, dtss_task_id *ret_task,
			 uint64_t *ret_fence)
{
	struct token expected = { 0 };
	char *end;

	_Static_assert(TOKEN_LEN_MAX >= DTSS_ATTEMPT_TOKEN_LEN_MAX, "an attempt token must fit into a struct token");
	if (strncmp(text, TOKEN_ATTEMPT_PREFIX, strlen(TOKEN_ATTEMPT_PREFIX)) != 0)
		return 0;
	ret_task->v = strtoull(text + strlen(TOKEN_ATTEMPT_PREFIX), &end, 10);
	*ret_fence = *end == '_' ? strtoull(end + 1, NULL, 10) : 0;
	return token_attempt_sign(key, *ret_task, *ret_fence, expected.text) == 0 && token_equals(&expected, text);
}
