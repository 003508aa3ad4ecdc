/* SPDX-License-Identifier: MIT */
#include "dtssd/auth/seal.h"

#include <stdlib.h>
#include <string.h>
#include "common/os/libc.h"
#include "common/text.h"
#include "common/token_secret.h"

#ifdef WITH_GNUTLS
#include <gnutls/crypto.h>
#include <gnutls/gnutls.h>

/* The store's key also signs attempt tokens, so sessions use a key that is derived from it. */
static int open_cipher(struct seal_secret secret, gnutls_aead_cipher_hd_t *ret_cipher)
{
	static const char purpose[] = "dtss session 2";
	uint8_t key[32];
	int rc = gnutls_hmac_fast(GNUTLS_MAC_SHA256, secret.bytes, secret.len, purpose, strlen(purpose), key);

	if (rc == 0)
		rc = gnutls_aead_cipher_init(ret_cipher, GNUTLS_CIPHER_AES_256_GCM,
					     &(gnutls_datum_t){ key, sizeof key });
	erase_secret(key, sizeof key);
	return rc;
}

/* The numbers are big-endian. */
static uint8_t *put_number(uint8_t *at, uint64_t number)
{
	for (size_t i = 0; i < sizeof number; i++)
		*at++ = (uint8_t)(number >> (56 - 8 * i));
	return at;
}

static uint64_t get_number(const uint8_t *at)
{
	uint64_t number = 0;

	for (size_t i = 0; i < sizeof number; i++)
		number = number << 8 | at[i];
	return number;
}

/* Returns the length. */
static size_t encode(const struct session *session, uint8_t ret_plain[SEAL_HEAD_LEN + TOKEN_LEN_MAX])
{
	const size_t token_len = strnlen(session->token.text, TOKEN_LEN_MAX);
	uint8_t *keys = put_number(put_number(ret_plain, (uint64_t)session->expires_ns), session->id);

	memcpy(keys, session->key, SESSION_KEY_LEN);
	memcpy(keys + SESSION_KEY_LEN, session->link_key, SESSION_KEY_LEN);
	memcpy(ret_plain + SEAL_HEAD_LEN, session->token.text, token_len);
	return SEAL_HEAD_LEN + token_len;
}

static void decode(const uint8_t *plain, size_t len, struct session *ret_session)
{
	const uint8_t *keys = plain + 2 * sizeof(uint64_t);

	*ret_session = (struct session){ .expires_ns = (int64_t)get_number(plain),
					 .id = get_number(plain + sizeof(uint64_t)) };
	memcpy(ret_session->key, keys, SESSION_KEY_LEN);
	memcpy(ret_session->link_key, keys + SESSION_KEY_LEN, SESSION_KEY_LEN);
	memcpy(ret_session->token.text, plain + SEAL_HEAD_LEN, len - SEAL_HEAD_LEN);
}

int seal(struct seal_secret secret, const struct session *session, char ret_text[SEAL_TEXT_CAP])
{
	uint8_t plain[SEAL_HEAD_LEN + TOKEN_LEN_MAX], bytes[SEAL_BYTES_MAX];
	size_t len = sizeof bytes - SEAL_NONCE_LEN;
	gnutls_aead_cipher_hd_t cipher;
	int rc;

	if (token_secret_random(bytes, SEAL_NONCE_LEN) != 0 || open_cipher(secret, &cipher) != 0)
		return DTSS_E_IO;
	rc = gnutls_aead_cipher_encrypt(cipher, bytes, SEAL_NONCE_LEN, secret.name, strlen(secret.name), SEAL_TAG_LEN,
					plain, encode(session, plain), bytes + SEAL_NONCE_LEN, &len);
	gnutls_aead_cipher_deinit(cipher);
	erase_secret(plain, sizeof plain);
	if (rc != 0)
		return DTSS_E_IO;
	text_hex(ret_text, bytes, SEAL_NONCE_LEN + len);
	return 0;
}

int unseal(struct seal_secret secret, const char *text, struct session *ret_session)
{
	uint8_t plain[SEAL_HEAD_LEN + TOKEN_LEN_MAX], bytes[SEAL_BYTES_MAX];
	size_t len = sizeof bytes, plain_len = sizeof plain;
	gnutls_aead_cipher_hd_t cipher;
	int rc;

	if (gnutls_hex_decode(&(gnutls_datum_t){ (uint8_t *)text, (unsigned)strlen(text) }, bytes, &len) != 0 ||
	    len <= SEAL_NONCE_LEN + SEAL_HEAD_LEN + SEAL_TAG_LEN)
		return DTSS_E_INVALID;
	if (open_cipher(secret, &cipher) != 0)
		return DTSS_E_IO;
	rc = gnutls_aead_cipher_decrypt(cipher, bytes, SEAL_NONCE_LEN, secret.name, strlen(secret.name), SEAL_TAG_LEN,
					bytes + SEAL_NONCE_LEN, len - SEAL_NONCE_LEN, plain, &plain_len);
	gnutls_aead_cipher_deinit(cipher);
	if (rc != 0)
		return DTSS_E_INVALID;
	decode(plain, plain_len, ret_session);
	erase_secret(plain, sizeof plain);
	return 0;
}
#else
int seal(struct seal_secret secret, const struct session *session, char ret_text[SEAL_TEXT_CAP])
{
	(void)secret, (void)session;
	ret_text[0] = '\0';
	return DTSS_E_UNSUPPORTED;
}

int unseal(struct seal_secret secret, const char *text, struct session *ret_session)
{
	(void)secret, (void)text, (void)ret_session;
	return DTSS_E_UNSUPPORTED;
}
#endif
