/* SPDX-License-Identifier: MIT */
#include "dtssd/api/api_outcome.h"

#include <stdlib.h>
#include <string.h>
#include "common/group_outcome.h"

struct outcome {
	json_t *variables;
	struct dtss_task_query query;
};

static void outcome_free(void *state)
{
	struct outcome *o = state;

	json_decref(o->variables);
	free(o);
}

static void outcome_send(struct exchange *x, const json_t *variables)
{
	const char *name;
	struct text t = { 0 };
	json_t *value;

	text_open(&t, '{');
	json_object_foreach ((json_t *)variables, name, value)
		text_put_string(&t, name, json_string_value(value));
	text_close(&t, '}');
	text_add(&t, "\n", 1);
	if (t.failed) {
		text_fini(&t);
		reply_nomem(x);
		return;
	}
	reply_text(x, MHD_HTTP_OK, "application/octet-stream", t.bytes, t.len);
}

static void outcome_answered(struct exchange *x, const struct dtss_answer *answer)
{
	struct outcome *o = x->state;
	struct dtss_request request = { .type = DTSS_REQUEST_FIND, .u.find = &o->query, .cell_flags = DTSS_CELLS_HERE };
	int more;

	if (answer->result != 0) {
		reply_refusal(x, answer, "the task's group");
		return;
	}
	if (o->variables) {
		more = group_outcome_add(o->variables, x->server->node, &o->query, answer);
	} else {
		o->variables = group_outcome_new(answer->u.groups.groups);
		o->query = group_outcome_query(o->variables);
		more = o->variables ? 1 : -1;
	}
	if (more < 0)
		reply_nomem(x);
	else if (more)
		exchange_ask(x, &request, outcome_answered);
	else
		outcome_send(x, o->variables);
}

void api_outcome_reply(struct exchange *x, const char *group)
{
	struct dtss_request request = { .type = DTSS_REQUEST_GROUP, .u.group.name = group };

	if (exchange_state(x, sizeof(struct outcome), outcome_free))
		exchange_ask(x, &request, outcome_answered);
}
