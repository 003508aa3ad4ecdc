/* SPDX-License-Identifier: MIT */
#ifndef DTSS_LINK_LEGACY_H
#define DTSS_LINK_LEGACY_H

#include <dtss/node.h>

/*
 * Before release 0.5, a scheduler sent no reason with an error. These functions recognise its messages, which can no longer
 * change. Each returns DTSS_REASON_NONE if no specific reason applies.
 */
uint32_t link_legacy_reason(const struct dtss_answer *answer); /* of a response, which may be a success */
uint32_t link_legacy_dial_reason(const char *message);         /* of a rejected request for a link */

#endif
