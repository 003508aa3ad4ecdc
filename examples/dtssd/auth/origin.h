/* SPDX-License-Identifier: MIT */
#ifndef DTSSD_ORIGIN_H
#define DTSSD_ORIGIN_H

struct exchange;
struct problem;

/*
 * A browser adds cookies, client certificates and the identity of its Unix user to the requests of any page. These checks
 * keep other pages from using those credentials. Each returns 0, or the HTTP status and the problem.
 */
unsigned origin_check(const struct exchange *x, const char *method, struct problem *p);
unsigned origin_check_host(const struct exchange *x, struct problem *p);

/* Returns 1 if the request is a CORS preflight, which then has its reply. */
int origin_preflight(struct exchange *x, const char *method);
/* Lets a page of an allowed origin read the response. It still needs a bearer token, and cannot use cookies. */
void origin_report(struct exchange *x);

#endif
