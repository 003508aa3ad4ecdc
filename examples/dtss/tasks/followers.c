/* SPDX-License-Identifier: MIT */
#include "dtss/tasks/followers.h"

#include <stdio.h>
#include <stdlib.h>
#include <unistd.h>
#include "dtss/client/filter.h"
#include "dtss/client/pages.h"
#include "dtss/select/group.h"
#include "dtss/tasks/wait.h"
#include "dtss/view/view.h"

static int has_id(const json_t *ids, json_int_t id)
{
	char name[24];

	snprintf(name, sizeof name, "%lld", (long long)id);
	return json_object_get(ids, name) != NULL;
}

static int add_id(void *ids, json_t *task)
{
	char name[24];

	snprintf(name, sizeof name, "%lld", (long long)task_number(task, "id"));
	if (json_object_set_new(ids, name, json_null()) != 0)
		abort();
	return 0;
}

static int each_skipped(const struct cli *cli, int (*take)(void *ctx, json_t *task), void *ctx)
{
	struct cli skipped = group_members(cli);

	(void)filter_set(&skipped, "state", "skipped");
	return pages_each(&skipped, PAGES_OLDEST, take, ctx);
}

struct search {
	json_t *chosen;
	json_t *followers;
};

static int add_follower(void *ctx, json_t *task)
{
	struct search *s = ctx;

	if (has_id(s->chosen, task_number(task, "id")) || group_is_last(task))
		return 0; /* The retry counts these itself. */
	return has_id(s->chosen, task_number(task, "culprit")) ? add_id(s->followers, task) : 0;
}

int followers_find(const struct cli *cli, json_t *ids)
{
	struct search s = { json_object(), ids };
	struct cli chosen = filter_for_retry(cli);
	int rc = pages_each(&chosen, PAGES_OLDEST, add_id, s.chosen);

	if (rc == 0)
		rc = each_skipped(cli, add_follower, &s);
	json_decref(s.chosen);
	return rc;
}

struct tally {
	const struct cli *cli;
	const json_t *ids;
	json_int_t skipped; /* followers that were not submitted again */
	json_int_t culprit; /* the last that was asked about */
	int pending;        /* 1: the scheduler has yet to deal with one of them */
};

static int tally_add(void *ctx, json_t *task)
{
	struct tally *t = ctx;

	if (!has_id(t->ids, task_number(task, "id")))
		return 0;
	t->skipped++;
	if (!t->pending && t->culprit != task_number(task, "culprit"))
		t->pending = wait_next(t->cli, task) != 0;
	t->culprit = task_number(task, "culprit");
	return 0;
}

json_int_t followers_await(const struct cli *cli, const json_t *ids)
{
	const uint64_t until_ns = dtss_now().mono_ns + FOLLOWERS_WAIT_MS * NS_PER_MS;
	struct tally t;

	for (;;) {
		t = (struct tally){ .cli = cli, .ids = ids };
		if (each_skipped(cli, tally_add, &t) != 0)
			return -1;
		if (!t.pending || dtss_now().mono_ns >= until_ns)
			break;
		usleep(FOLLOWERS_LOOK_MS * 1000);
	}
	if (t.pending)
		say("the count leaves out skipped dependent tasks (%lld), which the scheduler may still resubmit",
		    (long long)t.skipped);
	return (json_int_t)json_object_size(ids) - t.skipped;
}
