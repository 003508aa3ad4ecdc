/* SPDX-License-Identifier: MIT */
#include <string.h>
#include "common/bundle/manifest.h"

#ifdef WITH_GNUTLS
#include <gnutls/crypto.h>
#endif

char *digest_of(char ret_hash[DIGEST_LEN + 1], const void *data, size_t len)
{
#ifdef WITH_GNUTLS
	unsigned char bytes[DIGEST_LEN / 2];

	if (gnutls_hash_fast(GNUTLS_DIG_SHA256, data, len, bytes) == 0)
		return text_hex(ret_hash, bytes, sizeof bytes);
#else
	(void)data;
	(void)len;
#endif
	ret_hash[0] = '\0';
	return ret_hash;
}

int digest_is_available(void)
{
	char hash[DIGEST_LEN + 1];

	return digest_of(hash, "", 0)[0] != '\0';
}

int digest_matches(const char *hash, const void *data, size_t len)
{
	char found[DIGEST_LEN + 1];

	return digest_of(found, data, len)[0] && strcmp(found, hash) == 0;
}

int digest_is_valid(const char *hash)
{
	return strspn(hash, "0123456789abcdef") == DIGEST_LEN && !hash[DIGEST_LEN];
}
