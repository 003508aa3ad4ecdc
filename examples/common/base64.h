/* SPDX-License-Identifier: MIT */
#ifndef COMMON_BASE64_H
#define COMMON_BASE64_H

#include <stddef.h>

/* The two alphabets of RFC 4648. */
#define BASE64_ALPHANUMERIC "ABCDEFGHIJKLMNOPQRSTUVWXYZabcdefghijklmnopqrstuvwxyz0123456789"
#define BASE64_STANDARD BASE64_ALPHANUMERIC "+/"
#define BASE64_URL BASE64_ALPHANUMERIC "-_"

/* The length of the padded encoding of len bytes, without its NUL. */
#define BASE64_LEN(len) (((len) + 2) / 3 * 4)

/* Writes BASE64_LEN(len) characters and a NUL, and returns ret_text. */
char *base64_encode(char *ret_text, const void *bytes, size_t len, const char *alphabet);
/*
 * Decodes the digits of BASE64_STANDARD in the text, and returns the number of bytes, which is at most the number of digits.
 * It skips all other characters, so the caller first checks which ones its format allows. ret_bytes may be the text itself.
 */
size_t base64_decode(void *ret_bytes, const char *text);
/* Returns the digit with the same value in the other alphabet, or a NUL if the character is not a digit of from. */
char base64_translate(char digit, const char *from, const char *to);

#endif
