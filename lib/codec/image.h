/* SPDX-License-Identifier: MIT */
#ifndef DTSS_CODEC_IMAGE_H
#define DTSS_CODEC_IMAGE_H

#include <dtss/policy.h>

/*
 * Image references and digests. struct dtss_outcome cannot grow, so an attempt's digest is the start of its detail:
 *
 *      image_digest=sha256:0123...cdef; last words: no such table
 *
 * Messages, records and traces therefore carry it unchanged. dtss_outcome_image() separates the two parts.
 */

/* Returns 1 for [HOST[:PORT]/]PATH[:TAG][@DIGEST], which includes image IDs. */
int image_is_reference(const char *text);
/* Returns 1 for ALGORITHM:HEX of at most DTSS_IMAGE_DIGEST_LEN_MAX bytes. */
int image_is_digest(const char *text);
/* Writes the detail of an attempt. The digest may be "", and the message NULL. A message that does not fit is cut. */
void image_detail(char ret_detail[DTSS_DETAIL_LEN_MAX + 1], const char *digest, const char *message);
/* Like dtss_outcome_image(), but the returned text includes the usage; see usage.h. */
const char *image_skip(const char *detail, char *ret_digest);

#endif
