/* SPDX-License-Identifier: MIT */
#ifndef DTSS_MEMBERS_H
#define DTSS_MEMBERS_H

#include "dtss/base/cli.h"

/*
 * The schedulers that a command may contact: those that the user listed, and those that a listed one named as members of its
 * cluster. No other address receives the token. Requests go to the current one. A round tries each of them once.
 */

/* Takes a comma-separated list of URLs. source names its origin. Returns 0, or -1 after printing an error. */
int members_set(const char *list, const char *source);
/* The same for dtss://HOST:PORT,HOST:PORT and for dtsss://. */
int members_set_link(const char *list, const char *source);
/* The URL of an address that the user listed, or NULL after the last one. */
const char *members_listed(size_t index);
/* Makes a listed address the current one. Call it only before the first request. */
void members_select(size_t index);
/* Returns 1 if url, which the scheduler at from has named, is a valid address and does not give up TLS. */
int members_may_follow(const char *from, const char *url);
/* Returns 1 if one of the addresses uses TLS. */
int members_have_tls(void);
/* Records that the current scheduler has failed with a cause from dtss_tls_explain(), or has not (""). */
void members_set_tls_cause(const char *cause);
/* Prints the recorded causes. Returns 0 if there are none. */
int members_tell_tls_causes(void);
/* The URL of the current scheduler, without a trailing slash. */
const char *members_url(void);
/* Returns 1 if another scheduler can take over: there are several addresses, or a response came from a cluster. */
int members_can_fail_over(void);
/* The epoch in the latest response of a cluster's leader. 0 if there was none since a request failed. */
uint64_t members_epoch(void);
/* Returns 1 if a standby has responded, and no leader since. */
int members_lack_leader(void);
/* Takes a response header. */
void members_header(const char *line, size_t len);
/* The current scheduler has served a request, which ends the round. */
void members_confirm(void);
/* Selects the next scheduler after a failed request. Returns 0 at the end of the list, where the caller should pause. */
int members_advance(const struct cli *cli);
/* The current scheduler has rejected the token. Returns 1 if the request should be repeated: the scheduler's admin socket has
 * appeared, or it is not known to lead and another one has been selected. */
int members_skip_rejecting(const struct cli *cli);

#endif
