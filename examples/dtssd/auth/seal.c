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
	static const char purpose[] = "dtss session 1";
	uint8_t key[32];
	int rc = gnutls_hmac_fast(GNUTLS_MAC_SHA256, secret.bytes, secret.len, purpose, strlen(purpose), key);

	if (rc == 0)
		rc = gnutls_aead_cipher_init(ret_cipher, GNUTLS_CIPHER_AES_256_GCM,
					     &(gnutls_datum_t){ key, sizeof key });
	erase_secret(key, sizeof key);
	return rc;
}

int seal(struct seal_secret secret, const char *token, int64_t expires_ns, char ret_text[SEAL_TEXT_CAP])
{
	uint8_t plain[sizeof expires_ns + TOKEN_LEN_MAX], bytes[SEAL_BYTES_MAX];
	size_t token_len = strnlen(token, TOKEN_LEN_MAX), len = sizeof bytes - SEAL_NONCE_LEN;
	gnutls_aead_cipher_hd_t cipher;
	int rc;

	if (token_secret_random(bytes, SEAL_NONCE_LEN) != 0 || open_cipher(secret, &cipher) != 0)
		return DTSS_E_IO;
	for (size_t i = 0; i < sizeof expires_ns; i++) /* big-endian */
		plain[i] = (uint8_t)((uint64_t)expires_ns >> (56 - 8 * i));
	memcpy(plain + sizeof expires_ns, token, token_len);
	rc = gnutls_aead_cipher_encrypt(cipher, bytes, SEAL_NONCE_LEN, NULL, 0, SEAL_TAG_LEN, plain,
					sizeof expires_ns + token_len, bytes + SEAL_NONCE_LEN, &len);
	gnutls_aead_cipher_deinit(cipher);
	erase_secret(plain, sizeof plain);
	if (rc != 0)
		return DTSS_E_IO;
	text_hex(ret_text, bytes, SEAL_NONCE_LEN + len);
	return 0;
}

int unseal(struct seal_secret secret, const char *text, struct token *ret_token, int64_t *ret_expires_ns)
{
	uint8_t plain[sizeof *ret_expires_ns + TOKEN_LEN_MAX], bytes[SEAL_BYTES_MAX];
	size_t len = sizeof bytes, plain_len = sizeof plain;
	gnutls_aead_cipher_hd_t cipher;
	uint64_t expiry = 0;
	int rc;

	if (gnutls_hex_decode(&(gnutls_datum_t){ (uint8_t *)text, (unsigned)strlen(text) }, bytes, &len) != 0 ||
	    len <= SEAL_NONCE_LEN + sizeof expiry + SEAL_TAG_LEN)
		return DTSS_E_INVALID;
	if (open_cipher(secret, &cipher) != 0)
		return DTSS_E_IO;
	rc = gnutls_aead_cipher_decrypt(cipher, bytes, SEAL_NONCE_LEN, NULL, 0, SEAL_TAG_LEN, bytes + SEAL_NONCE_LEN,
					len - SEAL_NONCE_LEN, plain, &plain_len);
	gnutls_aead_cipher_deinit(cipher);
	if (rc != 0)
		return DTSS_E_INVALID;
	for (size_t i = 0; i < sizeof expiry; i++)
		expiry = expiry << 8 | plain[i];
	*ret_expires_ns = (int64_t)expiry;
	memset(ret_token, 0, sizeof *ret_token);
	memcpy(ret_token->text, plain + sizeof expiry, plain_len - sizeof expiry);
	erase_secret(plain, sizeof plain);
	return 0;
}
#else
int seal(struct seal_secret secret, const char *token, int64_t expires_ns, char ret_text[SEAL_TEXT_CAP])
{
	(void)secret, (void)token, (void)expires_ns;
	ret_text[0] = '\0';
	return DTSS_E_UNSUPPORTED;
}

int unseal(struct seal_secret secret, const char *text, struct token *ret_token, int64_t *ret_expires_ns)
{
	(void)secret, (void)text, (void)ret_token;
	*ret_expires_ns = 0;
	return DTSS_E_UNSUPPORTED;
}
#endif
