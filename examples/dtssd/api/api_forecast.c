/* SPDX-License-Identifier: MIT */
#include "dtssd/api/api_forecast.h"

#include <stdio.h>
#include "dtssd/lists/listing.h"

/* GET /tasks/{id}/eta and POST /what-if. The node does the work; see dtss_planning(7). */

static void forecast_answered(struct exchange *x, const struct dtss_answer *answer)
{
	const int is_eta = answer->type == DTSS_REQUEST_ETA;
	char what[32];

	if (answer->result == 0 && is_eta) {
		reply_object(x, MHD_HTTP_OK, &json_eta, answer->u.eta);
	} else if (answer->result == 0) {
		reply_object(x, MHD_HTTP_OK, &json_what_if_result, answer->u.what_if);
	} else if (answer->result == DTSS_E_FULL) {
		reply_error(x, DTSS_E_FULL, "%s; try again shortly",
			    is_eta ? "the scheduler is busy with other estimates" : "another replay is running");
	} else if (answer->result == DTSS_E_STATE) {
		reply_error(x, DTSS_E_STATE, "cannot replay tasks without workers; start an agent first");
	} else {
		(void)snprintf(what, sizeof what, "task %.20s", is_eta ? x->segment : "");
		reply_refusal(x, answer, what);
	}
}

void api_task_eta(struct exchange *x)
{
	ask_task(x, DTSS_REQUEST_ETA, forecast_answered);
}

static void ask_what_if(struct exchange *x, struct json_what_if *wanted)
{
	if (listing_read_time(x, "since", wanted->since, &wanted->change.since_ns) != 0 ||
	    listing_read_time(x, "until", wanted->until, &wanted->change.until_ns) != 0)
		return;
	wanted->change.set_placement = wanted->policy != 0;
	wanted->change.placement = wanted->policy != 0 ? wanted->policy - 1 : 0;
	exchange_ask(x, &(struct dtss_request){ .type = DTSS_REQUEST_WHAT_IF, .u.what_if = &wanted->change },
		     forecast_answered);
}

void api_what_if(struct exchange *x)
{
	struct json_what_if wanted = { .change.size = sizeof wanted.change, .since = "1d" };
	struct json_reader r = { 0 };
	json_t *body = x->body_len > 0 ? json_read_text(&r, x->body, x->body_len) : json_object();

	if (body && json_read(&r, body, &json_what_if, &wanted) == 0)
		ask_what_if(x, &wanted);
	else if (r.problem.code != 0 || problem_set(&r.problem, DTSS_E_NOMEM, "%s", dtss_strerror(DTSS_E_NOMEM)) != 0)
		reply_problem(x, &r.problem);
	json_reader_fini(&r);
	json_decref(body);
}
