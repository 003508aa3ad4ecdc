/* SPDX-License-Identifier: MIT */
#include "dtss/spec/needs.h"

#include <stdio.h>
#include <string.h>
#include "common/json/json.h"
#include "common/json/json_container.h"
#include "dtss/client/again.h"
#include "dtss/client/refusal.h"
#include "dtss/output/warn.h"
#include "dtss/view/view.h"

#define DOCKER_MEMORY_MIN (6LL * MEGABYTE)
#define MEMORY_PLAUSIBLE_MIN 4194304 /* hardly any process runs in less */
#define MEGABYTE 1048576             /* a multiple of it was written with a unit */
#define NEEDS_MAX 100                /* distinct requirements that are checked */
#define STRICT_RELEASE 5
#define WARNINGS_MAX 5

static json_t *needs; /* objects with the members tags, resources and user of a task, and its containers */
static int is_strict; /* One of the noted tasks is. */

int needs_memory_problem(const json_t *task, struct problem *p)
{
	const long long bytes = task_number(json_object_get(task, "resources"), "memory");
	char message[SENTENCE_MAX];

	if (bytes >= MEGABYTE && bytes < DOCKER_MEMORY_MIN && json_object_get(task, "image"))
		return refuse_guess(
			task, DTSS_WARNING_SMALL_MEMORY,
			"a container task requests less than 6M of memory, which is Docker's minimum; raise --mem", p);
	if (bytes <= 0 || bytes >= MEMORY_PLAUSIBLE_MIN || bytes % MEGABYTE == 0)
		return 0;
	snprintf(message, sizeof message,
		 "a task requests only %lld bytes of memory; a size without a unit means bytes, "
		 "so write %lldM for megabytes",
		 bytes, bytes);
	return refuse_guess(task, DTSS_WARNING_SMALL_MEMORY, message, p);
}

int needs_check_memory(const json_t *task)
{
	struct problem p;

	if (needs_memory_problem(task, &p) == 0)
		return 0;
	say("%s", p.sentence);
	return -1;
}

/* Returns the words that a worker must list as its "containers", or NULL for a task without an image. */
static json_t *container_needs(const json_t *task)
{
	const int has_volumes = json_array_size(json_object_get(task, "volumes")) > 0;

	if (!json_task_has_image(task))
		return NULL;
	return json_pack("[s*, s*, s]", has_volumes ? "volumes" : NULL,
			 strcmp(task_text(task, "network"), "host") == 0 ? "host_network" : NULL, "run");
}

void needs_note(const json_t *task)
{
	json_t *need, *known;
	size_t i;

	if (json_array_size(needs) == NEEDS_MAX || json_lists(task, "allow", dtss_reason_code(DTSS_WARNING_NO_WORKER)))
		return;
	need = json_pack("{s:O*, s:O*, s:O*, s:o*}", "tags", json_object_get(task, "tags"), "resources",
			 json_object_get(task, "resources"), "user", json_object_get(task, "user"), "containers",
			 container_needs(task));
	if (json_is_true(json_object_get(task, "strict")))
		is_strict = json_object_set_new(need, "strict", json_true()) == 0;
	json_array_foreach (needs, i, known)
		if (json_equal(known, need))
			break;
	if (i == json_array_size(needs) && json_object_size(need) > 0) {
		needs = needs ? needs : json_array();
		(void)json_array_append_new(needs, json_deep_copy(need));
	}
	json_decref(need);
}

/* Returns the rest of a tag that starts with prefix, or NULL. */
static const char *after(const char *tag, const char *prefix)
{
	return strncmp(tag, prefix, strlen(prefix)) == 0 ? tag + strlen(prefix) : NULL;
}

/* The scheduler lists the names and the users of a worker, but not its other reserved tags. */
static int has_tag(const json_t *worker, const char *tag)
{
	if (after(tag, DTSS_TAG_ON))
		return json_lists(worker, "names", after(tag, DTSS_TAG_ON));
	if (after(tag, DTSS_TAG_USER))
		return json_lists(worker, "users", after(tag, DTSS_TAG_USER));
	return json_tag_is_own(tag) || json_lists(worker, "tags", tag);
}

static void describe_tag(const char *tag, char text[SENTENCE_MAX])
{
	if (after(tag, DTSS_TAG_ON))
		snprintf(text, SENTENCE_MAX, "does not have the required name \"%s\"", after(tag, DTSS_TAG_ON));
	else if (after(tag, DTSS_TAG_USER))
		snprintf(text, SENTENCE_MAX, "cannot run tasks as user \"%s\"", after(tag, DTSS_TAG_USER));
	else
		snprintf(text, SENTENCE_MAX, "lacks the tag \"%s\"", tag);
}

static void describe_resource(const char *name, double offered, double wanted, char text[SENTENCE_MAX])
{
	if (strcmp(name, "cpu") == 0)
		snprintf(text, SENTENCE_MAX, "has %g CPUs in total, but the task needs %g", offered / 1000,
			 wanted / 1000);
	else if (strcmp(name, "memory") == 0)
		snprintf(text, SENTENCE_MAX, "has %.4gG of memory in total, but the task needs %.4gG",
			 offered / (1 << 30), wanted / (1 << 30));
	else
		snprintf(text, SENTENCE_MAX, "has %.0f %s in total, but the task needs %.0f", offered, name, wanted);
}

static const char *describe_container(const char *word)
{
	if (strcmp(word, "run") == 0)
		return "has no working container engine";
	return strcmp(word, "volumes") == 0 ? "allows no volumes (--allow-volume)" :
					      "does not allow the host network (--allow-host-network)";
}

/* Returns the number of requirements that the worker does not meet, and describes the last of them. */
static size_t count_unmet(const json_t *worker, const json_t *need, char text[SENTENCE_MAX])
{
	const char *name, *user = task_text(need, "user");
	size_t unmet = 0, i;
	json_t *value;

	json_object_foreach (json_object_get(need, "resources"), name, value) {
		double offered = json_number_value(json_object_get(json_object_get(worker, "resources"), name));

		if (offered < json_number_value(value)) {
			describe_resource(name, offered, json_number_value(value), text);
			unmet++;
		}
	}
	json_array_foreach (json_object_get(need, "tags"), i, value) {
		if (json_is_string(value) && !has_tag(worker, json_string_value(value))) {
			describe_tag(json_string_value(value), text);
			unmet++;
		}
	}
	json_array_foreach (json_object_get(need, "containers"), i, value) {
		if (!json_lists(worker, "containers", json_string_value(value))) {
			snprintf(text, SENTENCE_MAX, "%s", describe_container(json_string_value(value)));
			unmet++;
		}
	}
	if (json_object_get(need, "strict") && task_number(worker, "release") < STRICT_RELEASE) {
		snprintf(text, SENTENCE_MAX, "lacks the tag \"" DTSS_TAG_RELEASE "%d\", which a strict task needs",
			 STRICT_RELEASE);
		unmet++;
	}
	if (user[0] && !json_lists(worker, "users", user)) {
		snprintf(text, SENTENCE_MAX, "cannot run tasks as user \"%s\"", user);
		unmet++;
	}
	return unmet;
}

/* Returns 1 if it has warned, or -1 if it has refused. */
static int check_need(const json_t *workers, const json_t *need)
{
	const json_t *worker, *closest = NULL;
	size_t fewest = SIZE_MAX, i;
	char text[SENTENCE_MAX] = "";

	json_array_foreach (workers, i, worker) {
		size_t unmet = strcmp(task_text(worker, "kind"), "agent") == 0 ? count_unmet(worker, need, text) :
										 SIZE_MAX;

		if (unmet < fewest) {
			fewest = unmet;
			closest = worker;
		}
	}
	if (!closest || count_unmet(closest, need, text) == 0)
		return 0;
	return warn_request(need, DTSS_WARNING_NO_WORKER,
			    "a task fits no known worker and will wait for one; the best match, "
			    "worker \"%s\", %s; see dtss workers",
			    task_text(closest, "name"), text) ?
		       -1 :
		       1;
}

/* One request without retries: a warning is not worth waiting for. */
int needs_check(const struct cli *cli)
{
	struct call call = { 0 };
	int warnings = 0, rc = 0;

	if (needs)
		(void)call_round(cli, &call, "GET", "/workers", CALL_JSON, NULL);
	for (size_t i = 0; i < json_array_size(needs) && warnings < WARNINGS_MAX && rc >= 0; i++)
		warnings += rc = check_need(json_object_get(call.json, "workers"), json_array_get(needs, i));
	call_fini(&call);
	json_decref(needs);
	needs = NULL;
	return rc < 0 ? -1 : 0;
}

int needs_refuse(const struct cli *cli)
{
	return is_strict || json_is_true(json_object_get(cli->task, "strict")) ? needs_check(cli) : 0;
}
