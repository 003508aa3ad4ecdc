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

/* Docker and Podman pass on the texts of Go's network library and of HTTP. "no such host" is usually a misspelled image. */
enum fault fault_of_engine(const char *message)
{
	static const char *const outages[] = {
		"connection refused",     "connection reset", "i/o timeout",
		"handshake timeout",      "Timeout exceeded", "unexpected EOF",
		"network is unreachable", "no route to host", "in name resolution",
		"server misbehaving",     "toomanyrequests",  "Too Many Requests",
		"Service Unavailable",    "Bad Gateway",      "Gateway Time",
		"Internal Server Error",
	};

	for (size_t i = 0; i < sizeof outages / sizeof outages[0]; i++)
		if (strcasestr(message, outages[i]))
			return FAULT_TRANSIENT;
	return strcasestr(message, "no space left on device") ? FAULT_WORKER : FAULT_TASK;
}

struct dtss_outcome fault_outcome(enum fault fault, int err)
{
	if (fault == FAULT_TRANSIENT)
		return (struct dtss_outcome){ .cause = DTSS_CAUSE_RELEASED, .err = DTSS_ERR_TRANSIENT };
	return (struct dtss_outcome){ .cause = fault == FAULT_TASK ? DTSS_CAUSE_START_FAILED : DTSS_CAUSE_REJECTED,
				      .err = err };
}
