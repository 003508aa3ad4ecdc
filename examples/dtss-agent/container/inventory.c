/* SPDX-License-Identifier: MIT */
#include "dtss-agent/container/inventory.h"

#include <inttypes.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/random.h>
#include <dtss.h>
#include "common/log.h"
#include "dtss-agent/base/limits.h"

#define NAME_PREFIX "dtss-"
/* The filter is {"label":["dtss.agent"]}. Comparing the values here avoids the engines' rules for quoting. */
#define LIST_PATH "/containers/json?all=1&filters=%7B%22label%22%3A%5B%22" CONTAINER_LABEL_AGENT "%22%5D%7D"

static struct inventory_entry *entry_new(struct inventory *inventory)
{
	struct inventory_entry *entry = calloc(1, sizeof *entry);

	if (entry) {
		entry->next = inventory->first;
		inventory->first = entry;
	}
	return entry;
}

static void entry_free(struct inventory *inventory, struct inventory_entry **at)
{
	struct inventory_entry *entry = *at;

	*at = entry->next;
	engine_request_fini(&inventory->engine->client, &entry->request);
	free(entry);
}

struct inventory_entry *inventory_add(struct inventory *inventory, uint64_t task, uint32_t attempt)
{
	struct inventory_entry *entry = entry_new(inventory);
	uint64_t unique = (uint64_t)dtss_now().wall_ns;

	if (!entry)
		return NULL;
	(void)!getrandom(&unique, sizeof unique, GRND_NONBLOCK); /* If this fails, the time is unique enough. */
	snprintf(entry->name, sizeof entry->name, NAME_PREFIX "%" PRIu64 "-%" PRIu32 "-%016" PRIx64, task, attempt,
		 unique);
	entry->in_use = 1;
	return entry;
}

void inventory_release(struct inventory_entry **entry)
{
	if (*entry)
		(*entry)->in_use = 0;
	*entry = NULL;
}

/* ---- sweeps ---- */

static int has_label(const json_t *container, const char *name, const char *value)
{
	const char *actual = json_string_value(json_object_get(json_object_get(container, "Labels"), name));

	return actual && strcmp(actual, value) == 0;
}

/*
 * Returns the container's name if this agent has created it, and otherwise NULL. Labels alone do not prove that, because an
 * image that was committed from a task's container passes them on to its own containers.
 */
static const char *own_name(const struct inventory *inventory, const json_t *container)
{
	const char *name = json_string_value(json_array_get(json_object_get(container, "Names"), 0));
	const size_t prefix = strlen(NAME_PREFIX);

	if (name && name[0] == '/') /* Podman's own route omits the slash. */
		name++;
	if (!name || strncmp(name, NAME_PREFIX, prefix) != 0 || strlen(name) >= sizeof inventory->first->name ||
	    name[prefix + strspn(name + prefix, "0123456789abcdef-")] ||
	    !has_label(container, CONTAINER_LABEL_AGENT, inventory->agent) ||
	    !has_label(container, CONTAINER_LABEL_WORK_DIR, inventory->work_dir))
		return NULL;
	return name;
}

/* An entry is not freed during a sweep, so a container without an entry is not one that has just been removed. */
static void sweep_finish(struct inventory *inventory)
{
	json_t *list = inventory->sweep.status == 200 ? engine_request_json(&inventory->sweep) : NULL;
	const json_t *container;
	size_t i;

	if (inventory->sweep.status != 0 && !list && !inventory->sweep_failed)
		log_line(LOG_WARNING, "cannot search for leftover containers: %s; retrying",
			 inventory->sweep.status == 200 ? "the response is not JSON" : inventory->sweep.error);
	inventory->sweep_failed = !list;
	json_array_foreach (list, i, container) {
		const char *name = own_name(inventory, container);
		struct inventory_entry *entry = inventory->first;

		while (name && entry && strcmp(entry->name, name) != 0)
			entry = entry->next;
		if (!name || entry || !(entry = entry_new(inventory)))
			continue;
		snprintf(entry->name, sizeof entry->name, "%s", name);
		log_line(LOG_INFO, "removing the leftover container %s", name);
	}
	json_decref(list);
	engine_request_fini(&inventory->engine->client, &inventory->sweep);
}

static void sweep_begin(struct inventory *inventory)
{
	/* If Podman dies while it removes a container, its Docker route fails until that container is removed again. */
	const struct engine_call call = {
		.method = "GET",
		.path = inventory->engine->traits.podman ? "/libpod" LIST_PATH : LIST_PATH,
		.timeout_ms = ENGINE_REQUEST_MS,
	};

	engine_request_begin(&inventory->engine->client, &inventory->sweep, &call);
}

/* Sweeps are frequent at first, because the engine may still be executing requests from before a crash or a hang. */
static void sweep_step(struct inventory *inventory, uint64_t now_ns, uint64_t *ret_again_ns)
{
	uint64_t *pause_ms = &inventory->sweep_pause_ms;

	if (!container_engine_is_up(inventory->engine)) {
		engine_request_fini(&inventory->engine->client, &inventory->sweep);
		inventory->sweep_ns = *pause_ms = 0;
		return;
	}
	if (inventory->sweep.state == ENGINE_DONE) {
		sweep_finish(inventory);
		*pause_ms = *pause_ms == 0 ? SWEEP_MS_MIN : *pause_ms * 2;
		if (*pause_ms > SWEEP_MS_MAX)
			*pause_ms = SWEEP_MS_MAX;
		inventory->sweep_ns = now_ns + *pause_ms * NS_PER_MS;
	}
	if (inventory->sweep.state == ENGINE_IDLE && now_ns >= inventory->sweep_ns)
		sweep_begin(inventory);
	if (inventory->sweep.state == ENGINE_IDLE && inventory->sweep_ns < *ret_again_ns)
		*ret_again_ns = inventory->sweep_ns;
}

/* ---- removals ---- */

/*
 * Safe to delete: no attempt uses the entry, and either this agent chose the name or own_name() has accepted it. An incomplete
 * listing can only hide containers. The engine removes anonymous volumes, but not the host paths that the task mounted.
 */
static void removal_begin(struct inventory *inventory, struct inventory_entry *entry)
{
	char path[sizeof entry->name + 32];
	const struct engine_call call = { .method = "DELETE", .path = path, .timeout_ms = ENGINE_REQUEST_MS };

	snprintf(path, sizeof path, "/containers/%s?force=1&v=1", entry->name);
	engine_request_begin(&inventory->engine->client, &entry->request, &call);
	entry->removing = 1;
}

static int removal_is_over(const struct inventory_entry *entry)
{
	return entry->removing && entry->request.state == ENGINE_DONE &&
	       (entry->request.status == 204 || entry->request.status == 404);
}

static void removal_failed(struct inventory *inventory, struct inventory_entry *entry, uint64_t now_ns)
{
	if (entry->request.status == 0)
		container_engine_lost(inventory->engine, entry->request.error, now_ns);
	else if (++entry->failures == REMOVAL_QUICK_TRIES)
		log_line(LOG_WARNING, "cannot remove the container %s: %s; retrying", entry->name,
			 entry->request.error);
	entry->retry_ns = now_ns + (entry->failures < REMOVAL_QUICK_TRIES ? ENGINE_RETRY_MS : SWEEP_MS_MAX) * NS_PER_MS;
	entry->removing = 0;
}

void inventory_step(struct inventory *inventory, uint64_t now_ns, uint64_t *ret_again_ns)
{
	size_t busy = 0;

	for (struct inventory_entry *entry = inventory->first; entry; entry = entry->next) {
		busy += entry->removing && entry->request.state == ENGINE_BUSY;
		if (entry->removing && entry->request.state == ENGINE_DONE && !removal_is_over(entry))
			removal_failed(inventory, entry, now_ns);
	}
	sweep_step(inventory, now_ns, ret_again_ns);
	for (struct inventory_entry **at = &inventory->first, *entry; (entry = *at);) {
		const int waits = !entry->in_use && !entry->removing && entry->request.state != ENGINE_BUSY &&
				  container_engine_is_up(inventory->engine) && busy < REMOVALS_MAX;

		if (removal_is_over(entry) && inventory->sweep.state == ENGINE_IDLE) {
			entry_free(inventory, at);
			continue;
		}
		if (waits && now_ns >= entry->retry_ns) {
			removal_begin(inventory, entry);
			busy++;
		} else if (waits && entry->retry_ns < *ret_again_ns) {
			*ret_again_ns = entry->retry_ns;
		}
		at = &entry->next;
	}
}

void inventory_fini(struct inventory *inventory)
{
	while (inventory->first)
		entry_free(inventory, &inventory->first);
	engine_request_fini(&inventory->engine->client, &inventory->sweep);
}
