/* SPDX-License-Identifier: MIT */
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include "runtime/cpp/impl.h"

/* The names of steps; see dtss_steps(7). A step that another one calls is stored as "outer/inner". */

/* This step is recorded first. data 0.2: it is missing, and the names of steps lack those of the enclosing steps. */
#define CPP_SCOPED_MARK "dtss:scoped"
#define CPP_CHECKSUM_LEN 21 /* a tilde and 64 bits in decimal */
#define CPP_FNV_BASIS UINT64_C(14695981039346656037)
#define CPP_FNV_PRIME UINT64_C(1099511628211)

/* A name that is too long ends in its FNV-1a checksum. */
static void cpp_step_name(const char *parent, const char *name, char ret_name[DTSS_NAME_LEN_MAX + 1])
{
	char full[2 * (DTSS_NAME_LEN_MAX + 1)];
	uint64_t checksum = CPP_FNV_BASIS;

	(void)snprintf(full, sizeof full, "%s%s%s", parent, parent[0] != '\0' ? "/" : "", name);
	if (strlen(full) <= DTSS_NAME_LEN_MAX) {
		memcpy(ret_name, full, strlen(full) + 1);
		return;
	}
	for (const char *at = full; *at != '\0'; at++)
		checksum = (checksum ^ (unsigned char)*at) * CPP_FNV_PRIME;
	(void)snprintf(ret_name, DTSS_NAME_LEN_MAX + 1, "%.*s~%" PRIu64, DTSS_NAME_LEN_MAX - CPP_CHECKSUM_LEN, full,
		       checksum);
}

/* ---- the names in use, with the job's lock ---- */

/* Marks a name as used, in attempt->claims. Returns 0, DTSS_E_STATE if it is in use already, or DTSS_E_NOMEM. */
static int cpp_claim(struct cpp_attempt *attempt, const char *name, const struct cpp_claim *parent)
{
	struct cpp_claim *claim;

	for (claim = attempt->claims; claim != NULL; claim = claim->next)
		if (strcmp(claim->name, name) == 0)
			return DTSS_E_STATE;
	claim = malloc(sizeof *claim + strlen(name) + 1);
	if (claim == NULL)
		return DTSS_E_NOMEM;
	claim->next = attempt->claims;
	claim->parent = parent;
	memcpy(claim->name, name, strlen(name) + 1);
	attempt->claims = claim;
	return 0;
}

static int cpp_claim_is_within(const struct cpp_claim *claim, const struct cpp_claim *outer)
{
	while (claim != NULL && claim != outer)
		claim = claim->parent;
	return claim != NULL;
}

/* Lets the handler call a failed step again, and with it the steps that it has called, which precede it in the list. */
static void cpp_claim_release(struct cpp_attempt *attempt, const struct cpp_claim *failed)
{
	struct cpp_claim **link = &attempt->claims;

	for (int is_last = 0; !is_last && *link != NULL;) {
		struct cpp_claim *claim = *link;

		is_last = claim == failed;
		if (cpp_claim_is_within(claim, failed)) {
			*link = claim->next;
			free(claim);
		} else {
			link = &claim->next;
		}
	}
}

void cpp_claims_free(struct cpp_attempt *attempt)
{
	for (struct cpp_claim *claim = attempt->claims, *next; claim != NULL; claim = next) {
		next = claim->next;
		free(claim);
	}
}

/* ---- the records, with the job's lock ---- */

static int cpp_step_store(struct cpp_attempt *attempt, const struct dtss_step *step)
{
	struct hub_work *known;
	const int rc = hub_job_step_find(&attempt->job, step->name, &known);

	return rc < 0 || known != NULL ? rc : hub_job_step_add(&attempt->job, step);
}

static int cpp_step_record(struct cpp_attempt *attempt, const char *name, const void *value, size_t len)
{
	int rc = 0;

	if (len > DTSS_STEP_VALUE_LEN_MAX)
		return DTSS_E_TOO_BIG;
	if (strcmp(name, CPP_SCOPED_MARK) != 0)
		rc = cpp_step_store(attempt, &(struct dtss_step){ CPP_SCOPED_MARK, "", 0 });
	return rc < 0 ? rc : cpp_step_store(attempt, &(struct dtss_step){ name, value, len });
}

/* data 0.2: a value that is stored under a nested step's own name goes to the first step that asks. */
static int cpp_step_recall(struct cpp_attempt *attempt, const char *full, const char *name, struct hub_work **ret_step)
{
	struct hub_work *mark, *flat;
	int rc = hub_job_step_find(&attempt->job, CPP_SCOPED_MARK, &mark);

	if (rc < 0)
		return rc;
	attempt->is_unscoped |= mark == NULL;
	rc = hub_job_step_find(&attempt->job, full, ret_step);
	if (rc < 0 || *ret_step != NULL || !attempt->is_unscoped)
		return rc;
	rc = hub_job_step_find(&attempt->job, name, &flat);
	if (rc < 0 || flat == NULL)
		return rc;
	rc = cpp_claim(attempt, name, NULL);
	if (rc < 0)
		return rc == DTSS_E_STATE ? 0 : rc;
	*ret_step = flat;
	return cpp_step_record(attempt, full, flat->payload, flat->len);
}

/* ---- one call ---- */

static int cpp_step_fail(struct dtss_cpp_call *call, int error, const char *name)
{
	return cpp_fail(call, error, "step %s: %s", name, dtss_strerror(error));
}

int cpp_fail_repeated_step(const struct cpp_attempt *attempt, struct dtss_cpp_call *call)
{
	return cpp_fail(call, DTSS_E_STATE,
			"step \"%s\" was already called in this attempt, and a name has only one stored result; "
			"give each call its own name, for example by including its arguments",
			attempt->repeated_step);
}

/* A task's error is cut off, so the problem follows the fix. */
static int cpp_step_fail_large(struct dtss_cpp_call *call, const char *name, size_t len)
{
	(void)cpp_fail(call, DTSS_E_TOO_BIG, "a step has run, and a retry runs it again; ");
	if (len > DTSS_STEP_VALUE_LEN_MAX)
		cpp_append(call, "return less, such as an ID: the limit is %d bytes, but there are %zu",
			   DTSS_STEP_VALUE_LEN_MAX, len);
	else
		cpp_append(call, "return smaller values, or split the task: its steps exceed their total limit");
	cpp_append(call, " in step \"%s\"", name);
	return DTSS_E_TOO_BIG;
}

static int cpp_step_run(struct cpp_attempt *attempt, const char *full, struct dtss_cpp_call *call)
{
	const char *value = "";
	size_t len = 0;
	int rc;

	if (dtss_private_cpp_stopping(&attempt->view))
		return cpp_fail(
			call, DTSS_E_FENCED,
			"step \"%s\" was not started: the task was cancelled, has timed out or has lost its lease",
			full);
	if (!call->run_step(call->ctx, &value, &len))
		return cpp_step_fail(call, DTSS_E_FAILED, full);
	if (hub_is_inherited(attempt->node->pid))
		return cpp_step_fail(call, DTSS_E_FORKED, full);
	pthread_mutex_lock(&attempt->job.lock);
	rc = cpp_step_record(attempt, full, value, len);
	pthread_mutex_unlock(&attempt->job.lock);
	if (rc == DTSS_E_TOO_BIG) {
		attempt->has_unrecorded_step = 1;
		return cpp_step_fail_large(call, full, len);
	}
	return rc < 0 ? cpp_step_fail(call, rc, full) : 0;
}

static int cpp_step_resume(struct cpp_attempt *attempt, const char *full, const char *name, struct dtss_cpp_call *call)
{
	struct hub_work *step = NULL;
	int rc;

	pthread_mutex_lock(&attempt->job.lock);
	rc = cpp_step_recall(attempt, full, name, &step);
	pthread_mutex_unlock(&attempt->job.lock);
	if (rc < 0)
		return cpp_step_fail(call, rc, full);
	if (step == NULL)
		return cpp_step_run(attempt, full, call);
	if (call->on_value != NULL)
		call->on_value(call->ctx, step->payload, step->len);
	return 0;
}

int dtss_private_cpp_step(struct dtss_cpp_attempt *view, const char *name, struct dtss_cpp_call *call)
{
	struct cpp_attempt *attempt = (struct cpp_attempt *)view;
	const struct cpp_scope *outer = cpp_scope_get();
	const struct cpp_claim *parent = outer->stepping == attempt ? outer->step : NULL;
	struct cpp_scope scope = { .handler = outer->handler, .stepping = attempt };
	char full[DTSS_NAME_LEN_MAX + 1];
	int rc;

	if (hub_is_inherited(attempt->node->pid))
		return cpp_step_fail(call, DTSS_E_FORKED, name);
	if (name[0] == '\0' || strlen(name) > DTSS_NAME_LEN_MAX)
		return cpp_step_fail(call, DTSS_E_INVALID, name);
	cpp_step_name(parent != NULL ? parent->name : "", name, full);
	pthread_mutex_lock(&attempt->job.lock);
	rc = cpp_claim(attempt, full, parent);
	scope.step = attempt->claims;
	if (rc == DTSS_E_STATE) { /* It fails the task, even if the handler ignores it. */
		memcpy(attempt->repeated_step, full, strlen(full) + 1);
		(void)cpp_fail_repeated_step(attempt, call);
	}
	pthread_mutex_unlock(&attempt->job.lock);
	if (rc < 0)
		return rc == DTSS_E_STATE ? rc : cpp_step_fail(call, rc, full);
	cpp_scope_set(&scope);
	rc = cpp_step_resume(attempt, full, name, call);
	cpp_scope_set(outer);
	if (rc < 0 && !hub_is_inherited(attempt->node->pid)) {
		pthread_mutex_lock(&attempt->job.lock);
		cpp_claim_release(attempt, scope.step);
		pthread_mutex_unlock(&attempt->job.lock);
	}
	return hub_job_note(&attempt->job, rc);
}
