/* SPDX-License-Identifier: MIT */
#ifndef DTSSD_ADVERTISE_H
#define DTSSD_ADVERTISE_H

#include <dtss.h>
#include "common/problem.h"

/* The URL at which clients and agents reach this member of a cluster. */
struct advertise {
	char url[DTSS_MEMBER_URL_MAX + 1]; /* without a final slash */
	char host[DTSS_MEMBER_URL_MAX + 1];
};

/* Returns NULL, or the rule that text breaks. */
const char *advertise_parse(struct advertise *ret, const char *text);
/* Returns 1 if text is a DNS name or an IP address that a URL can contain. An IPv6 address must be in brackets. */
int advertise_is_host(const char *text);
/* Sets the URL of the listening socket with another host. Returns NULL, or the rule that the result breaks. */
const char *advertise_at_host(struct advertise *ret, const char *listening, const char *host);
/* The default: the URL of the listening socket, with the machine's name in place of a wildcard address. */
int advertise_default(struct advertise *ret, const char *listening, struct problem *p);

#endif
