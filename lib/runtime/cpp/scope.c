/* SPDX-License-Identifier: MIT */
#include <string.h>
#include "base/check.h"
#include "runtime/cpp/impl.h"

/* The state of the calling thread. A __thread variable would make the library need ld.so. */

#define SCOPE_LIMIT_MS_MIN 1000 /* A short stop_wait_ms must not fail the ordinary requests to a healthy scheduler. */

static pthread_once_t scope_key_once = PTHREAD_ONCE_INIT;
static pthread_key_t scope_key;
static int scope_has_key;

static void scope_key_create(void)
{
	scope_has_key = pthread_key_create(&scope_key, NULL) == 0;
}

static int scope_is_available(void)
{
	return pthread_once(&scope_key_once, scope_key_create) == 0 && scope_has_key;
}

const struct cpp_scope *cpp_scope_get(void)
{
	static const struct cpp_scope empty;
	const struct cpp_scope *scope = scope_is_available() ? pthread_getspecific(scope_key) : NULL;

	return scope != NULL ? scope : &empty;
}

/* Without a scope, a durable handler would repeat its submissions, so a failure here must not go unnoticed. */
void cpp_scope_set(const struct cpp_scope *scope)
{
	const int is_set = scope_is_available() && pthread_setspecific(scope_key, scope) == 0;

	DTSS_ASSERT(is_set);
}

static int scope_shares_store(const struct cpp_attempt *attempt, const struct dtss_cpp_node *node)
{
	const char *own, *other = node->config.location;

	if (attempt == NULL || hub_is_inherited(attempt->node->pid))
		return 0;
	own = attempt->node->config.location;
	return attempt->node == node || (own != NULL && other != NULL && strcmp(own, other) == 0);
}

struct cpp_attempt *cpp_calling_attempt(const struct dtss_cpp_node *node)
{
	struct cpp_attempt *attempt = cpp_scope_get()->handler;

	return scope_shares_store(attempt, node) ? attempt : NULL;
}

const struct cpp_attempt *cpp_submitting_attempt(const struct dtss_cpp_node *node)
{
	const struct cpp_scope *scope = cpp_scope_get();
	const struct cpp_attempt *attempt = scope->handler != NULL ? scope->handler : scope->stepping;

	return scope_shares_store(attempt, node) ? attempt : NULL;
}

struct hub_job *cpp_calling_job(const struct dtss_cpp_node *node)
{
	struct cpp_attempt *attempt = cpp_calling_attempt(node);

	return attempt != NULL ? &attempt->job : NULL;
}

int cpp_check_unrecorded(const char *what, struct dtss_cpp_call *call)
{
	struct cpp_attempt *attempt = cpp_scope_get()->handler;
	struct hub_problem problem;

	if (attempt == NULL || hub_is_inherited(attempt->node->pid))
		return 0;
	return cpp_fail_problem(call, hub_job_check_unrecorded(&attempt->job, what, &problem), &problem);
}

struct cpp_attempt *cpp_own_attempt(const struct dtss_cpp_node *node)
{
	struct cpp_attempt *attempt = cpp_scope_get()->handler;

	return attempt != NULL && attempt->node == node ? attempt : NULL;
}

static uint64_t scope_limit_ms(const struct dtss_cpp_node *stopped)
{
	return stopped->config.stop_wait_ms > SCOPE_LIMIT_MS_MIN ? stopped->config.stop_wait_ms : SCOPE_LIMIT_MS_MIN;
}

uint64_t cpp_request_limit_ms(void *ctx)
{
	const struct dtss_cpp_node *node = ctx;
	const struct cpp_scope *scope = cpp_scope_get();
	const struct cpp_attempt *attempt = scope->stepping != NULL ? scope->stepping : scope->handler;

	if (scope_shares_store(attempt, node) && attempt->node->stopped)
		return scope_limit_ms(attempt->node);
	if (scope->wait != NULL && node->stopped && cpp_wait_is_stopped(scope->wait, node))
		return scope_limit_ms(node);
	return 0;
}
