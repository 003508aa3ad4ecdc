/* SPDX-License-Identifier: MIT */
#include "base/units.h"
#include "runtime/impl.h"

/* Messages for jobs; see dtss_durable(7). */

static void send_keep_result(struct hub_ask *ask, const struct dtss_answer *answer)
{
	*(struct dtss_send_result *)ask->out = answer->u.send;
}

int hub_send(struct hub *h, const struct dtss_send *send, const struct dtss_submitter *submitter, uint64_t timeout_ms,
	     struct dtss_send_result *ret_result, char *message)
{
	struct hub_ask ask = {
		.keep = send_keep_result, .out = ret_result, .message = message, .request.u.send = send
	};

	ask.due_ns = dtss_now().mono_ns + timeout_ms * NS_PER_MS;
	if (submitter != NULL)
		ask.request.submitter = *submitter;
	return hub_ask(h, &ask, DTSS_REQUEST_SEND);
}
