/* SPDX-License-Identifier: MIT */
#include "dtss/workflow/reader.h"

#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include "common/nearest.h"

/* Whom the tasks of a workflow wait for: each is there, and none waits for itself, whichever way round. */
#define WHEN(name, value, text) text,
static const char *const whens[] = { DTSS_AFTER_WHEN_MAP(WHEN) };

const char *workflow_awaited(const json_t *element)
{
	uint8_t when;

	return json_is_object(element) ? json_string_value(json_object_get(element, "task")) :
	       json_is_string(element) ? json_after_split(json_string_value(element), &when) :
					 "";
}

const struct node *workflow_place(const struct workflow *w, size_t task, const char *key)
{
	const struct node *value = tree_get(w->said[task], key);

	return value ? value : w->said[task];
}

static int is_id(const char *name)
{
	return name[0] && !name[strspn(name, "0123456789")];
}

static int unknown(const struct workflow *w, size_t task, const char *key, const char *name, const json_t *names)
{
	const struct node *at = workflow_place(w, task, key);
	struct nearest near = { name, NULL, 0 };
	const char *known, *colon = strchr(name, ':');
	struct problem p;
	json_t *index;

	for (size_t i = json_array_size(w->tasks) - (size_t)w->has_last; i < json_array_size(w->tasks); i++)
		if (strcmp(name, json_string_value(json_object_get(json_array_get(w->tasks, i), "name"))) == 0)
			return workflow_wrong(w, at, "a task cannot depend on \"%s\", which runs after all other tasks",
					      name);
	if (colon && (is_id(colon + 1) || json_object_get(names, colon + 1)) && json_after_kind(&p, name) != 0)
		return workflow_wrong(w, at, "%s", p.sentence);
	json_object_foreach ((json_t *)names, known, index)
		nearest_try(&near, known);
	return workflow_wrong(w, at, "%s: this file has no task named %s%s%s%s", key, name,
			      near.best ? " (did you mean " : "", near.best ? near.best : "",
			      near.best                    ? "?)" :
			      strcmp(key, "for_each") == 0 ? "; name a task that writes the items to $DTSS_RESULT" :
			      strpbrk(name, ", ")          ? "; write several dependencies as a list, such as [a, b]" :
							     "");
}

/* Names become what cannot be taken for an id; what is none, is one. */
static int name_all(struct workflow *w, size_t task, const json_t *names)
{
	json_t *after = json_object_get(json_array_get(w->tasks, task), "after"), *element;
	size_t i;

	json_array_foreach (after, i, element) {
		const char *name = json_string_value(element),
			   *when = json_string_value(json_object_get(element, "when"));

		if (!name) {
			name = workflow_awaited(element);
		} else if (!json_object_get(names, name)) { /* else it only looks as if there were a word in front */
			uint8_t prefix;

			name = json_after_split(name, &prefix);
			when = whens[prefix];
		}
		if (!when && !strchr(name, ':') && !is_id(name) && json_object_get(names, name))
			continue; /* A plain name is the cheapest to send and to read. */
		if (json_object_get(names, name))
			json_array_set_new(after, i,
					   json_pack("{s:s, s:s}", "task", name, "when", when ? when : whens[0]));
		else if (when && json_is_object(element))
			return unknown(w, task, strcmp(when, "items") == 0 ? "for_each" : when, name, names);
		else if (!is_id(name))
			return unknown(w, task, "after", name, names);
	}
	return 0;
}

/* ---- cycles ---- */

struct walk {
	const struct workflow *w;
	const json_t *names;
	size_t *from; /* by task: who led there, + 1; 0: it was not seen */
	size_t *next; /* by task: how many of its after were looked at */
	char *over;
};

/* "dependency cycle: load -> report -> load", as they would run. */
static int refuse_cycle(const struct walk *walk, size_t from, size_t to)
{
	char text[SENTENCE_MAX] = "";
	size_t i = from, len = 0;

	/* each was led to by who waits for it */
	len += (size_t)snprintf(text, sizeof text, "%s",
				json_string_value(json_object_get(json_array_get(walk->w->tasks, to), "name")));
	for (;; i = walk->from[i] - 1) {
		if (len < sizeof text)
			len += (size_t)snprintf(
				text + len, sizeof text - len, " -> %s",
				json_string_value(json_object_get(json_array_get(walk->w->tasks, i), "name")));
		if (i == to)
			break;
	}
	return workflow_wrong(walk->w, workflow_place(walk->w, from, "after"), "dependency cycle: %s", text);
}

/* Without recursion, since a chain may be long. */
static int look_from(struct walk *walk, size_t begin)
{
	size_t at = begin;

	walk->from[begin] = begin + 1;
	for (;;) {
		const json_t *after = json_object_get(json_array_get(walk->w->tasks, at), "after");
		size_t next = SIZE_MAX;

		while (next == SIZE_MAX && walk->next[at] < json_array_size(after)) {
			const json_t *element = json_array_get(after, walk->next[at]++);
			const json_t *index = json_object_get(walk->names, workflow_awaited(element));

			if (index && !walk->over[json_integer_value(index)])
				next = (size_t)json_integer_value(index);
		}
		if (next != SIZE_MAX && walk->from[next])
			return refuse_cycle(walk, at, next);
		if (next != SIZE_MAX) {
			walk->from[next] = at + 1;
			at = next;
			continue;
		}
		walk->over[at] = 1;
		json_array_append(walk->w->ordered, json_array_get(walk->w->tasks, at));
		if (at == begin)
			return 0;
		at = walk->from[at] - 1;
	}
}

int workflow_after(struct workflow *w)
{
	size_t count = json_array_size(w->tasks), i;
	struct walk walk = { w, NULL, calloc(count, sizeof *walk.from), calloc(count, sizeof *walk.next),
			     calloc(count, 1) };
	json_t *names = json_object();
	int rc = 0;

	if (!walk.from || !walk.next || !walk.over)
		abort();
	for (i = 0; i < count - (size_t)w->has_last; i++)
		json_object_set_new(names, json_string_value(json_object_get(json_array_get(w->tasks, i), "name")),
				    json_integer((json_int_t)i));
	walk.names = names;
	for (i = 0; i < count && rc == 0; i++)
		rc = name_all(w, i, names);
	for (i = 0; i < count && rc == 0; i++)
		rc = walk.over[i] ? 0 : look_from(&walk, i);
	if (rc == 0)
		rc = flow_link(w, names);
	free(walk.from);
	free(walk.next);
	free(walk.over);
	json_decref(names);
	return rc;
}
