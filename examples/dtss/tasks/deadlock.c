/* SPDX-License-Identifier: MIT */
#include "dtss/tasks/deadlock.h"

#include <stdio.h>
#include <stdlib.h>
#include <dtss.h>
#include "dtss/client/again.h"
#include "dtss/tasks/view.h"

/* The parts of a specification that dtss_spec_wait_conflict() reads. */
struct deadlock_spec {
	struct dtss_task_spec spec;
	struct dtss_resource keys[DTSS_LIMIT_KEYS_MAX];
};

static void deadlock_read(json_t *task, struct deadlock_spec *ret)
{
	json_t *keys = json_object_get(task, "concurrency");

	ret->spec = (struct dtss_task_spec){ .size = sizeof ret->spec, .concurrency = ret->keys };
	ret->spec.queue = json_string_value(json_object_get(task, "queue"));
	ret->spec.owner = json_string_value(json_object_get(task, "owner"));
	ret->spec.debounce = json_string_value(json_object_get(task, "debounce"));
	for (void *at = json_object_iter(keys); at && ret->spec.concurrency_count < DTSS_LIMIT_KEYS_MAX;
	     at = json_object_iter_next(keys, at))
		ret->keys[ret->spec.concurrency_count++].name = json_object_iter_key(at);
}

static const json_t *deadlock_last_attempt(const json_t *task)
{
	const json_t *attempts = json_object_get(task, "attempts");

	return json_array_get(attempts, json_array_size(attempts) - 1);
}

/* Returns the task that this command runs in, or NULL. The fencing token tells it from a task of another scheduler. */
static json_t *deadlock_own_task(const struct cli *cli)
{
	static json_t *own;
	static int asked;
	const char *id = getenv("DTSS_TASK"), *fence = getenv("DTSS_FENCE");
	struct call call = { .quiet = 1 };
	char path[64];

	if (asked || !id || !fence)
		return own;
	asked = 1;
	snprintf(path, sizeof path, "/tasks/%lld", strtoll(id, NULL, 10));
	if (call_persist(cli, &call, "GET", path, NULL) == 0 &&
	    task_number(deadlock_last_attempt(call.json), "fence") == strtoll(fence, NULL, 10))
		own = json_incref(call.json);
	call_fini(&call);
	return own;
}

int deadlock_check(const struct cli *cli, json_t *awaited)
{
	struct deadlock_spec waiter, child;
	json_int_t id = task_number(awaited, "id");
	char name[32] = "the new task";
	const char *key;
	json_t *own;

	deadlock_read(awaited, &child);
	if (task_is_final(awaited) || (!child.spec.concurrency_count && !child.spec.debounce))
		return 0;
	own = deadlock_own_task(cli);
	if (!own)
		return 0;
	deadlock_read(own, &waiter);
	if (id < 0)
		child.spec.owner = waiter.spec.owner;
	else
		snprintf(name, sizeof name, "task %lld", (long long)id);
	key = dtss_spec_wait_conflict(&waiter.spec, &child.spec);
	if (!key)
		return 0;
	say("task %lld holds key \"%s\", which %s needs, so waiting for it could deadlock; "
	    "use different keys, or submit the remaining work with --after",
	    (long long)task_number(own, "id"), key, name);
	return -1;
}
