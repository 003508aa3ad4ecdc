/* SPDX-License-Identifier: MIT */
#ifndef DTSS_CODEC_IMAGE_H
#define DTSS_CODEC_IMAGE_H

#include <stddef.h>
#include <dtss/limits.h>

/* Returns 1 for [HOST[:PORT]/]PATH[:TAG][@DIGEST], which includes image IDs. */
int image_is_reference(const char *text);
/* Returns 1 if a valid reference has the tag latest, which is also the default, and is no image ID and has no digest. */
int image_is_latest(const char *reference);
/* Returns 1 for ALGORITHM:HEX of at most DTSS_IMAGE_DIGEST_LEN_MAX bytes. */
int image_is_digest(const char *text);
/* Returns the length of the digest at the start of the text, or 0. */
size_t image_digest_length(const char *text);

#endif
