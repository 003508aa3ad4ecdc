/* SPDX-License-Identifier: MIT */
#include <stdio.h>
#include "codec/body/body.h"
#include "core/driver.h"
#include "node/access/audit_log.h"
#include "node/access/access.h"

/* Decides which requests are recorded, under which name and in which log. */

/* What an entry is about; the third member of AUDIT() in the table of request types. */
enum audit_subject {
	AUDIT_OF_NOTHING, /* The request is not recorded. */
	AUDIT_OF_CLUSTER, /* The entry has no object. */
	AUDIT_OF_TASK,    /* r->task, which the handler sets */
	AUDIT_OF_WORKER,  /* u.worker */
	AUDIT_OF_SUBMIT,
	AUDIT_OF_RETRY,
	AUDIT_OF_PRIORITY,
	AUDIT_OF_TIMEOUT,
	AUDIT_OF_BULK,
	AUDIT_OF_GROUP,
	AUDIT_OF_SCHEDULE,
	AUDIT_OF_SHARE,
	AUDIT_OF_RUNS,
	AUDIT_OF_TOKEN
};

struct audit_action {
	const char *name;
	uint32_t log;
};

#define NO_AUDIT AUDIT(NULL, LOAD, NOTHING)
/* NOLINTNEXTLINE(bugprone-macro-parentheses): The column expands to a braced initializer. */
#define X(name, flags, encoding, access, audit, route, handler) [DTSS_REQUEST_##name] = audit,
#define AUDIT(action, log, subject)                                                                                    \
	{                                                                                                              \
		action, DTSS_AUDIT_##log                                                                               \
	}
static const struct audit_action request_actions[] = { REQUEST_TYPES(X) };
#undef AUDIT
#define AUDIT(action, log, subject) AUDIT_OF_##subject
static const uint8_t audit_subjects[] = { REQUEST_TYPES(X) };
#undef AUDIT
#undef X

static const struct audit_action schedule_actions[] = {
	[DTSS_SCHEDULE_PUT] = { "schedule.create", DTSS_AUDIT_ADMIN },
	[DTSS_SCHEDULE_ADD] = { "schedule.create", DTSS_AUDIT_ADMIN },
	[DTSS_SCHEDULE_REMOVE] = { "schedule.remove", DTSS_AUDIT_ADMIN },
	[DTSS_SCHEDULE_PAUSE] = { "schedule.pause", DTSS_AUDIT_ADMIN },
	[DTSS_SCHEDULE_RESUME] = { "schedule.resume", DTSS_AUDIT_ADMIN },
	[DTSS_SCHEDULE_FIRE] = { "schedule.fire", DTSS_AUDIT_LOAD },
	[DTSS_SCHEDULE_FIRE_FORCED] = { "schedule.fire", DTSS_AUDIT_LOAD },
	[DTSS_SCHEDULE_FILE] = { "schedule.file", DTSS_AUDIT_LOAD },
	[DTSS_SCHEDULE_SIGNAL] = { "signal.send", DTSS_AUDIT_LOAD },
};

static const struct audit_action token_actions[] = {
	[DTSS_TOKEN_CREATE] = { "token.create", DTSS_AUDIT_ADMIN },
	[DTSS_TOKEN_REVOKE] = { "token.revoke", DTSS_AUDIT_ADMIN },
	[DTSS_TOKEN_ROTATE] = { "token.rotate", DTSS_AUDIT_ADMIN },
	[DTSS_TOKEN_JOIN] = { "invitation.use", DTSS_AUDIT_ADMIN },
};

#define AUDIT_NAME(entry, actions, index) audit_name(entry, actions, sizeof(actions) / sizeof((actions)[0]), index)

/* ---- before the operation ---- */

static void audit_name(struct dtss_audit_entry *entry, const struct audit_action *actions, size_t count, uint32_t index)
{
	if (index >= count)
		return;
	entry->action = actions[index].name;
	entry->log = actions[index].log;
}

static void audit_describe_schedule(struct dtss_node *n, struct node_request *r, struct dtss_audit_entry *entry,
				    const struct dtss_schedule_request *theirs)
{
	char slot[sizeof "slot " + SLOT_TEXT_MAX] = "slot ";
	struct dtss_schedule_request request;
	size_t at;

	if (theirs == NULL || size_import(&request, sizeof request, theirs) != 0)
		return;
	AUDIT_NAME(entry, schedule_actions, request.what);
	entry->object = request.name;
	if (request.what == DTSS_SCHEDULE_FILE)
		entry->detail = request.payload;
	if (schedule_verb_fires(request.what) && request.slot_ns > 0) {
		slot_text(slot + strlen(slot), request.slot_ns);
		entry->detail = keep_string(&r->keep, slot);
	}
	if (request.what != DTSS_SCHEDULE_PUT && request.what != DTSS_SCHEDULE_ADD)
		return;
	entry->object = request.schedule != NULL ? request.schedule->name : NULL;
	if (entry->object != NULL && schedule_find(n, entry->object, &at) != NULL)
		entry->action = "schedule.change";
}

static void audit_append_names(char *text, size_t cap, const char *title, const char *const *names, size_t count)
{
	for (size_t i = 0; i < count; i++) {
		size_t len = strlen(text);

		(void)snprintf(text + len, cap - len, "%s%s", i == 0 ? title : ",", names[i]);
	}
}

static void audit_append_time(char *text, size_t cap, const char *title, int64_t ns)
{
	char time[SLOT_TEXT_MAX];

	slot_text(time, ns);
	audit_append_names(text, cap, title, &(const char *){ time }, ns != 0);
}

static const char *audit_rerun_detail(struct node_request *r, const struct dtss_run_request *q)
{
#define X(name, value, text) [value] = (text),
	static const char *const names[] = { DTSS_RUN_STATE_MAP(X) };
#undef X
	char text[2 * DTSS_NAME_LEN_MAX] = "";
	const char *states[DTSS_RUN_STATE_END];
	size_t count = 0;

	for (uint32_t state = DTSS_RUN_QUEUED; state < DTSS_RUN_STATE_END; state++)
		if (q->states >> state & 1)
			states[count++] = names[state];
	audit_append_time(text, sizeof text, "; from ", q->from_ns);
	audit_append_time(text, sizeof text, "; to ", q->to_ns);
	audit_append_names(text, sizeof text, "; state ", states, count);
	audit_append_names(text, sizeof text, "; ", &(const char *){ "latest definition" },
			   (q->flags & DTSS_RERUN_LATEST) != 0);
	audit_append_names(text, sizeof text, "; ", &(const char *){ "failed tasks" },
			   (q->flags & DTSS_RERUN_FAILED) != 0);
	audit_append_names(text, sizeof text, "; ", &(const char *){ "stale runs" },
			   (q->flags & DTSS_RERUN_STALE) != 0);
	audit_append_names(text, sizeof text, "; ", &(const char *){ "all stale upstream runs" },
			   (q->flags & DTSS_RERUN_UPSTREAM) != 0);
	audit_append_names(text, sizeof text, "; task ", &q->task, q->task != NULL);
	return keep_string(&r->keep, text + strspn(text, "; "));
}

static void audit_describe_runs(struct node_request *r, struct dtss_audit_entry *entry,
				const struct dtss_run_request *theirs)
{
	struct dtss_run_request request;

	if (theirs == NULL || size_import(&request, sizeof request, theirs) != 0)
		return;
	entry->object = request.name != NULL ? request.name : request.schedule;
	entry->detail = request.op == DTSS_RUNS_RERUN ? audit_rerun_detail(r, &request) : NULL;
	if (request.op == DTSS_RUNS_RERUN || request.op == DTSS_RUNS_STOP_BACKFILL)
		entry->action = request.op == DTSS_RUNS_RERUN ? "run.rerun" : "backfill.cancel";
}

/* Names what a retry changes. The values of arguments are private, so no value is recorded. */
static const char *audit_change_detail(struct node_request *r, const struct dtss_request *request)
{
	char text[2 * DTSS_NAME_LEN_MAX] = "";
	struct dtss_retry_change c;
	struct dtss_problem problem;

	if (request->change == NULL || request_check_change(request, &problem) != DTSS_OK)
		return NULL;
	(void)size_import(&c, sizeof c, request->change);
	audit_append_names(text, sizeof text, "; new ", &(const char *){ "args" }, c.payload != NULL);
	audit_append_names(text, sizeof text, " ", &c.changed_names, c.payload != NULL && c.changed_names != NULL);
	audit_append_names(text, sizeof text, "; new ", &(const char *){ "timeout" }, c.timeout_ms != 0);
	audit_append_names(text, sizeof text, "; new ", &(const char *){ "retries" }, c.attempts_max != 0);
	for (size_t i = 0; i < c.resource_count; i++)
		audit_append_names(text, sizeof text, "; new ", &c.resources[i].name, 1);
	audit_append_names(text, sizeof text, "; ", &(const char *){ "repeats steps" }, c.steps == DTSS_STEPS_REPEAT);
	return keep_string(&r->keep, text);
}

/* Leaves the action NULL if the request is not recorded. The request has not been validated yet. */
static void audit_describe(struct dtss_node *n, struct node_request *r, struct dtss_audit_entry *entry,
			   const struct dtss_request *request)
{
	struct dtss_token_request tokens;
	struct dtss_many many;
	char detail[sizeof "to 18446744073709551615 ms"];

	AUDIT_NAME(entry, request_actions, request->type);
	switch (audit_subjects[request->type]) {
	case AUDIT_OF_WORKER:
		entry->object = request->u.worker;
		entry->detail = request->mark;
		break;
	case AUDIT_OF_GROUP:
		entry->object = request->u.group.name;
		entry->action = request->u.group.close ? entry->action : NULL;
		break;
	case AUDIT_OF_BULK:
		entry->detail = "bulk";
		if (request->u.many == NULL || size_import(&many, sizeof many, request->u.many) != 0)
			break;
		AUDIT_NAME(entry, request_actions, many.verb);
		(void)snprintf(detail, sizeof detail, "bulk, to %d", (int)many.priority);
		if (many.verb == DTSS_REQUEST_PRIORITY)
			entry->detail = keep_string(&r->keep, detail);
		break;
	case AUDIT_OF_SCHEDULE:
		audit_describe_schedule(n, r, entry, request->u.schedule);
		break;
	case AUDIT_OF_RUNS:
		audit_describe_runs(r, entry, request->u.runs);
		break;
	case AUDIT_OF_RETRY:
		entry->action = request->mark != NULL ? "task.mark" : entry->action;
		entry->detail = audit_change_detail(r, request);
		break;
	case AUDIT_OF_PRIORITY:
		(void)snprintf(detail, sizeof detail, "to %d", (int)request->u.priority.value);
		entry->detail = keep_string(&r->keep, detail);
		break;
	case AUDIT_OF_TIMEOUT:
		(void)snprintf(detail, sizeof detail, "to %llu ms", (unsigned long long)request->u.timeout.ms);
		entry->detail = keep_string(&r->keep, detail);
		break;
	case AUDIT_OF_SHARE:
		audit_describe_share(r, entry, request);
		break;
	case AUDIT_OF_TOKEN:
		if (request->u.tokens != NULL && size_import(&tokens, sizeof tokens, request->u.tokens) == 0)
			AUDIT_NAME(entry, token_actions, tokens.op);
		break;
	default:
		break;
	}
}

/* An unprivileged client must not be able to evict the entries of admins and operators. */
static void audit_identify(struct dtss_audit_entry *entry, const struct dtss_principal *theirs, const char *address)
{
	struct dtss_principal principal;

	entry->address = address;
	entry->actor = address != NULL ? address : "local";
	if (theirs == NULL || size_import(&principal, sizeof principal, theirs) != 0 || principal.name == NULL)
		return;
	entry->actor = principal_client(&principal);
	entry->task = principal.task.v;
	if (entry->log != DTSS_AUDIT_LOAD &&
	    (principal.task.v != 0 || (principal.role != DTSS_ROLE_ADMIN && principal.role != DTSS_ROLE_OPERATOR)))
		entry->log = DTSS_AUDIT_UNPRIVILEGED;
}

static const char *audit_copy(struct node_request *r, const char *text)
{
	return text != NULL ? keep_string(&r->keep, text) : "";
}

const struct dtss_audit_entry *node_audit_begin(struct dtss_node *n, struct dtss_time now, struct node_request *r,
						const struct dtss_request *request)
{
	struct dtss_audit_entry entry = { .wall_ns = now.wall_ns };
	struct dtss_audit_entry *note;

	if (n->audit == NULL || n->sched == NULL)
		return NULL;
	audit_describe(n, r, &entry, request);
	if (entry.action == NULL)
		return NULL;
	audit_identify(&entry, request->principal, request->actor);
	entry.actor = audit_copy(r, entry.actor);
	entry.address = audit_copy(r, entry.address);
	entry.object = audit_copy(r, entry.object);
	entry.detail = audit_copy(r, entry.detail);
	note = keep_take(&r->keep, sizeof *note);
	if (r->keep.failed)
		return NULL;
	*note = entry;
	return note;
}

/* ---- after the operation ---- */

/* A task whose key was known has been recorded with its first submission. */
static int audit_submitted(struct dtss_node *n, const struct dtss_audit_entry *entry, const struct dtss_answer *answer)
{
	const dtss_task_id *ids = answer->u.submit.ids;
	const uint8_t *known = answer->u.submit.known;
	int rc = 0;

	for (size_t i = 0; i < answer->u.submit.count && rc == 0; i++) {
		const uint64_t first = ids[i].v;

		if (known[i])
			continue;
		while (i + 1 < answer->u.submit.count && !known[i + 1] && ids[i + 1].v == ids[i].v + 1)
			i++;
		rc = audit_add_tasks(n, entry, first, ids[i].v);
	}
	return rc;
}

/* The name of an invitation is generated, so the object comes from the response. */
static int audit_token(struct dtss_node *n, struct dtss_audit_entry entry, const struct dtss_token *token)
{
#define AUDIT_ROLE_NAME(name, value, text) [value] = (text),
	static const char *const roles[] = { DTSS_ROLES(AUDIT_ROLE_NAME) };
#undef AUDIT_ROLE_NAME
	const struct dtss_principal *who = token->principal;
	char rights[2 * DTSS_NAME_LEN_MAX] = ""; /* It is longer than a detail, so that truncation gets its mark. */

	audit_append_names(rights, sizeof rights, "role ", &roles[who->role], 1);
	audit_append_names(rights, sizeof rights, "; owner ", &token->owner, token->owner != NULL);
	audit_append_names(rights, sizeof rights, "; run as ", who->users, who->user_count);
	audit_append_names(rights, sizeof rights, "; queues ", who->queues, who->queue_count);
	if (token->flags & DTSS_TOKEN_INVITATION)
		entry.action = token->flags & DTSS_TOKEN_REVOKED ? "invitation.revoke" : "invitation.create";
	entry.object = who->name;
	entry.detail = rights;
	return audit_add(n, &entry);
}

static int audit_done(struct dtss_node *n, const struct node_request *r, struct dtss_audit_entry entry)
{
	char detail[48 + DTSS_LABEL_VALUE_LEN_MAX];

	switch (audit_subjects[r->answer.type]) {
	case AUDIT_OF_SUBMIT:
		return audit_submitted(n, &entry, &r->answer);
	case AUDIT_OF_RETRY:
		(void)snprintf(detail, sizeof detail, "as task %llu%s%s", (unsigned long long)r->answer.u.retry.v,
			       r->mark != NULL && r->mark[0] != '\0' ? ": " : "",
			       r->mark != NULL ? r->mark : entry.detail);
		entry.detail = r->whole == NULL ? detail : entry.detail;
		return OP_RETRY(r).known ? 0 : audit_add_tasks(n, &entry, r->task.v, r->task.v);
	case AUDIT_OF_PRIORITY:
	case AUDIT_OF_TIMEOUT:
	case AUDIT_OF_TASK:
		return audit_add_tasks(n, &entry, r->task.v, r->task.v);
	case AUDIT_OF_TOKEN:
		return audit_token(n, entry, r->answer.u.tokens.tokens[0]);
	case AUDIT_OF_BULK: /* Its parts are recorded, each with its own batch. */
	case AUDIT_OF_NOTHING:
		return 0;
	default:
		return audit_add(n, &entry);
	}
}

/* An action must not be stored without its entry, so the whole batch is given up when memory is refused. */
void node_audit_end(struct dtss_node *n, const struct node_request *r, int result)
{
	const struct dtss_audit_entry *note = r->whole != NULL ? r->whole->audit : r->audit;

	if (n->audit == NULL || n->sched == NULL || result < 0 || snapshot_seq(n->sched) <= n->actors.before)
		return;
	if (note != NULL ? audit_done(n, r, *note) != 0 : r->keep.failed)
		n->torn = 1;
}

void node_audit_denied(const struct dtss_node *n, const struct dtss_principal *principal, const char *address,
		       const struct dtss_problem *problem)
{
	const struct node_audit *a = n->audit;
	char reason[2 * DTSS_DETAIL_LEN_MAX] = "permission denied";

	if (a == NULL || a->config.denied == NULL)
		return;
	if (problem->field != NULL && problem->expected != NULL)
		(void)snprintf(reason, sizeof reason, "permission denied: %s", problem->expected);
	a->config.denied(a->config.ctx, principal_client(principal), address, reason);
}

int dtss_node_audit_add(struct dtss_node *node, struct dtss_time now, const struct dtss_principal *principal,
			const char *address, const char *action, const char *object)
{
	struct dtss_audit_entry entry = { .wall_ns = now.wall_ns, .log = DTSS_AUDIT_ADMIN };
	int rc;

	if (!node_is_own(node))
		return DTSS_E_FORKED;
	if (action == NULL || object == NULL)
		return DTSS_E_INVALID;
	rc = node->audit != NULL ? node_refusal(node, DTSS_REQUEST_SUBMIT) : DTSS_E_UNSUPPORTED;
	if (rc != 0)
		return rc;
	entry.action = action;
	entry.object = object;
	audit_identify(&entry, principal, address);
	if (audit_add(node, &entry) != 0)
		return DTSS_E_NOMEM;
	node->audit->needs_event = 1;
	node->dirty = 1;
	return 0;
}

/* ---- lifetime ---- */

int dtss_node_audit(struct dtss_node *node, const struct dtss_audit_config *config)
{
	struct dtss_audit_config known = { 0 };

	if (!node_is_own(node))
		return DTSS_E_FORKED;
	if (node->cfg.wire != NULL)
		return DTSS_E_UNSUPPORTED;
	if (config != NULL && size_import(&known, sizeof known, config) != 0)
		return DTSS_E_INVALID;
	if (known.bytes_max == 0)
		known.bytes_max = DTSS_AUDIT_BYTES_DEFAULT;
	if (known.bytes_max < DTSS_AUDIT_BYTES_MIN || known.bytes_max > DTSS_AUDIT_BYTES_MAX)
		return DTSS_E_INVALID;
	if (node->audit == NULL) {
		node->audit = node->mem.alloc(node->mem.ctx, sizeof *node->audit);
		if (node->audit == NULL)
			return DTSS_E_NOMEM;
		memset(node->audit, 0, sizeof *node->audit);
	}
	node->audit->config = known;
	return 0;
}

void node_audit_forget(struct dtss_node *n)
{
	struct node_audit *a = n->audit;

	if (a != NULL)
		*a = (struct node_audit){ .config = a->config, .pending = a->pending, .cap = a->cap };
}

void node_audit_close(struct dtss_node *n)
{
	if (n->audit == NULL)
		return;
	if (n->audit->pending != NULL)
		n->mem.release(n->mem.ctx, n->audit->pending, n->audit->cap);
	n->mem.release(n->mem.ctx, n->audit, sizeof *n->audit);
	n->audit = NULL;
}
