/* SPDX-License-Identifier: MIT */
#include <string.h>
#include "codec/image.h"

#define DIGITS "0123456789"
#define LOWER DIGITS "abcdefghijklmnopqrstuvwxyz"
#define ALNUM LOWER "ABCDEFGHIJKLMNOPQRSTUVWXYZ"
#define DIGEST_HEX_MIN 32
#define ID_HEX_MIN 12 /* as Docker and Podman print an ID */
#define TAG_LEN_MAX 128

/* This is strspn(), which the pure modules do not link. */
static size_t span(const char *text, const char *letters)
{
	size_t len = 0;

	while (text[len] != '\0' && strchr(letters, text[len]) != NULL)
		len++;
	return len;
}

size_t image_digest_length(const char *text)
{
	size_t algorithm = span(text, LOWER), hex;

	if (algorithm == 0 || text[algorithm] != ':')
		return 0;
	hex = span(text + algorithm + 1, DIGITS "abcdef");
	return hex >= DIGEST_HEX_MIN && algorithm + 1 + hex <= DTSS_IMAGE_DIGEST_LEN_MAX ? algorithm + 1 + hex : 0;
}

int image_is_digest(const char *text)
{
	return text[0] != '\0' && text[image_digest_length(text)] == '\0';
}

/* Skips words of these letters that are joined by ".", "_", "__", "/" or dashes, as far as joints allows. NULL: no word. */
static const char *skip_words(const char *at, const char *letters, const char *joints)
{
	for (;;) {
		size_t len = span(at, letters);

		if (len == 0)
			return NULL;
		at += len;
		if (*at == '\0' || strchr(joints, *at) == NULL)
			return at;
		if (*at == '-')
			at += span(at, "-");
		else if (strncmp(at, "__", 2) == 0)
			at += 2;
		else
			at++;
	}
}

/* Skips "HOST[:PORT]/", if the text starts that way. */
static const char *skip_registry(const char *text)
{
	const char *at = skip_words(text, ALNUM, ".-");

	if (text[0] == '[') {
		size_t len = span(text + 1, DIGITS "abcdefABCDEF:");

		at = len > 0 && text[1 + len] == ']' ? text + len + 2 : NULL;
	}
	if (at != NULL && at[0] == ':' && span(at + 1, DIGITS) > 0)
		at += 1 + span(at + 1, DIGITS);
	return at != NULL && *at == '/' ? at + 1 : text;
}

int image_is_reference(const char *text)
{
	const char *at = skip_words(skip_registry(text), LOWER, "._-/");

	if (at != NULL && *at == ':') {
		size_t len = span(++at, ALNUM "_.-");

		if (len == 0 || len > TAG_LEN_MAX || *at == '.' || *at == '-')
			return 0;
		at += len;
	}
	return at != NULL && (*at == '\0' || (*at == '@' && image_is_digest(at + 1)));
}

int image_is_latest(const char *reference)
{
	const size_t hex = span(reference, DIGITS "abcdef");
	const char *tag = skip_words(skip_registry(reference), LOWER, "._-/");

	if (hex >= ID_HEX_MIN && reference[hex] == '\0')
		return 0;
	return *tag == '\0' || strcmp(tag, ":latest") == 0;
}
