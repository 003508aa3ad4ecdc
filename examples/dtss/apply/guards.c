/* SPDX-License-Identifier: MIT */
#include "dtss/apply/apply.h"

#include <stdarg.h>
#include <string.h>
#include "dtss/client/again.h"
#include "dtss/client/filter.h"
#include "dtss/client/pages.h"
#include "dtss/client/runs.h"
#include "dtss/schedule/schedules.h"
#include "dtss/view/schedule.h"
#include "dtss/view/view.h"
#include "dtss/workflow/tree.h"

/* Finds changes that the scheduler would accept, but that are probably accidents. */
struct guards {
	struct deployment *d;
	const char *caller; /* the name of the token, or "" */
	const char *added;  /* one of the new schedules, or NULL */
	json_t *awaited;    /* the pruned schedules for which a waiting task has been reported */
	int refused;
};

__attribute__((format(printf, 3, 4))) static void require_force(struct guards *g, const char *remedy,
								const char *format, ...)
{
	char text[2 * SENTENCE_MAX];
	va_list args;

	va_start(args, format);
	(void)vsnprintf(text, sizeof text, format, args);
	va_end(args);
	if (g->d->cli->force)
		say("warning: %s", text);
	else
		say("%s; %s, or add --force", text, remedy);
	g->refused |= !g->d->cli->force;
}

/* The path of a file is not stored, so a workflow with "name:" may have come from any file. */
static int is_named_after_file(const char *source)
{
	struct tree tree = { 0 };
	const int is = tree_parse(&tree, source, strlen(source)) == 0 && tree.top && tree_get(tree.top, "tasks") &&
		       !tree_get(tree.top, "name");

	tree_fini(&tree);
	return is;
}

static void check_skipped(struct guards *g, const char *name, const json_t *definition)
{
	json_t *skipped = g->d->skipped;

	if (json_object_get(skipped, name)) {
		say("cannot prune schedule %s, because %s still exists; repair or delete the file, or use dtss schedule rm",
		    name, task_text(skipped, name));
		g->refused = 1;
	} else if (json_object_size(skipped) > 0 && !is_named_after_file(task_text(definition, "source"))) {
		require_force(g, "repair or move the skipped files",
			      "pruning schedule %s, which may come from a skipped file, such as %s", name,
			      json_string_value(json_object_iter_value(json_object_iter(skipped))));
	}
}

static int has_other_owner(const struct guards *g, const json_t *definition)
{
	return g->caller[0] && schedule_owner(definition)[0] && strcmp(schedule_owner(definition), g->caller) != 0;
}

static void check_pruned(struct guards *g, const char *name, const json_t *definition)
{
	check_skipped(g, name, definition);
	if (has_other_owner(g, definition))
		require_force(g, "deploy with the token that owns your files' schedules",
			      "pruning schedule %s, which belongs to %s", name, schedule_owner(definition));
	if (g->added && json_is_true(json_object_get(g->d->paused, name)))
		require_force(g, "for a renamed file, give its old name with \"renamed_from:\"",
			      "pruning the paused schedule %s and adding %s, which will not be paused", name, g->added);
}

/* Unrelated owners share the default project, so only the given files count there. */
static void check_added(struct guards *g)
{
	const struct deployment *d = g->d;
	const char *name;
	json_t *stored;

	json_object_foreach (d->stored, name, stored) {
		if (!has_other_owner(g, stored))
			continue;
		if (!json_object_get(d->wanted, name) && !d->cli->prune && filter_value(d->cli, "project"))
			schedule_add_origin(d->cli, stored);
		if (strcmp(task_text(stored, "project"), d->project) != 0)
			continue;
		require_force(g, "deploy with that token, choose another --project",
			      "%s: the new schedule will belong to %s, but %s owns schedule %s of project %s",
			      task_text(d->paths, g->added), g->caller, schedule_owner(stored), name, d->project);
		return;
	}
}

static int check_waiting(void *ctx, json_t *task)
{
	struct guards *g = ctx;
	const char *target = apply_awaited(g->d, task);
	const char *run = task_text(json_object_get(task, "labels"), DTSS_LABEL_GROUP);

	if (!json_object_get(g->d->gone, target) || json_object_get(g->awaited, target))
		return 0;
	(void)json_object_set_new(g->awaited, target, json_true());
	require_force(g, "let the task finish, cancel it",
		      "pruning schedule %s leaves task %lld%s%s waiting for it until give_up", target,
		      (long long)task_number(task, "id"), run[0] ? " of run " : "", run);
	return 0;
}

int apply_guard(struct deployment *d)
{
	struct guards g = { .d = d };
	struct cli asks = *d->cli;
	const char *name;
	json_t *definition;

	if (call_ask(d->cli, &d->call, "GET", "/whoami", NULL) != 0)
		return call_tell_quiet(d->cli, &d->call);
	g.caller = task_text(d->call.json, "name");
	json_object_foreach (d->wanted, name, definition)
		if (!json_object_get(d->stored, name))
			g.added = name;
	if (g.added)
		check_added(&g);
	json_object_foreach (d->gone, name, definition)
		check_pruned(&g, name, json_object_get(d->stored, name));
	asks.filter_count = 0;
	(void)filter_set(&asks, "state", "blocked,held");
	g.awaited = json_object();
	if (json_object_size(d->gone) > 0 && pages_each(&asks, PAGES_OLDEST, check_waiting, &g) != 0)
		g.refused = 1;
	json_decref(g.awaited);
	return g.refused ? -1 : 0;
}
