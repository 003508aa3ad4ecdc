/* SPDX-License-Identifier: MIT */
#include "dtss-agent/exec/fault.h"

#include <errno.h>
#include <string.h>

enum fault fault_of_errno(int err)
{
	static const int of_worker[] = { ENOMEM, EAGAIN, EMFILE, ENFILE,    ENOBUFS, ENOSPC,
					 EDQUOT, EIO,    ESTALE, ETIMEDOUT, ENOTCONN };

	for (size_t i = 0; i < sizeof of_worker / sizeof of_worker[0]; i++)
		if (err == of_worker[i])
			return FAULT_WORKER;
	return FAULT_TASK;
}

static int mentions(const char *message, const char *const *texts)
{
	while (*texts && !strcasestr(message, *texts))
		texts++;
	return *texts != NULL;
}

/*
 * Docker and Podman pass on the texts of Go's libraries, of HTTP and of containerd. The texts must not occur in the name of an
 * image, which the message may include. "no such host" is usually a misspelled image.
 */
enum fault fault_of_engine(const char *message)
{
	/* clang-format off */
	static const char *const of_worker[] = {
		"no space left on device", "disk quota exceeded", "too many open files", "input/output error",
		"is shutting down", "transport is closing", "code = Unavailable", "ttrpc: closed", "database is locked",
		"dial unix", NULL
	};
	static const char *const outages[] = {
		"connection refused", "connection reset", "broken pipe", "closed network connection", "unexpected EOF",
		": EOF", "stream error", "sent GOAWAY", "i/o timeout", "handshake timeout", "Timeout exceeded", "timed out",
		"timeout awaiting", "deadline exceeded", "context canceled", "network is unreachable", "no route to host",
		"in name resolution", "server misbehaving", "toomanyrequests", "Too Many Requests", "Request Timeout",
		"Service Unavailable", "Bad Gateway", "Gateway Time", "Internal Server Error", "status: 5", "status code 5",
		"from registry 5", "HTTP 429", "HTTP 5", NULL
	};
	/* clang-format on */

	if (mentions(message, of_worker))
		return FAULT_WORKER;
	if (mentions(message, outages))
		return FAULT_TRANSIENT;
	return FAULT_TASK;
}

struct dtss_typed_outcome fault_outcome(enum fault fault, int err)
{
	if (fault == FAULT_TRANSIENT)
		return (struct dtss_typed_outcome){ .cause = DTSS_CAUSE_RELEASED,
						    .circumstance = DTSS_CIRCUMSTANCE_TRANSIENT };
	return (struct dtss_typed_outcome){ .cause = fault == FAULT_TASK ? DTSS_CAUSE_START_FAILED :
									   DTSS_CAUSE_REJECTED,
					    .err = err };
}

struct dtss_outcome fault_pack(struct dtss_typed_outcome outcome, char text[DTSS_DETAIL_LEN_MAX + 1])
{
	struct dtss_outcome packed = { .cause = DTSS_CAUSE_REJECTED };

	outcome.size = sizeof outcome;
	(void)dtss_outcome_pack(&outcome, &packed, text); /* The agent sets an errno or a circumstance, never both. */
	return packed;
}
