/* SPDX-License-Identifier: MIT */
#include "dtss-slurm/nodes.h"

#include <stdlib.h>
#include <string.h>
#include "dtss/client/filter.h"
#include "dtss/client/pages.h"

enum use { ALLOCATED, IDLE, OTHER, TOTAL };

/* The fields from NODE_NAMES on are sums over a row. */
/* clang-format off */
enum node_field {
	NODE_PARTITION, NODE_PARTITION_NAME, NODE_IS_DEFAULT, NODE_UP, NODE_LIMIT, NODE_ONE, NODE_NAME, NODE_STATE,
	NODE_STATE_LONG, NODE_STATE_UPPER, NODE_CPUS, NODE_MEMORY, NODE_FEATURES, NODE_GRES, NODE_GRES_USED, NODE_REASON,
	NODE_NAMES, NODE_COUNT, NODE_USE, NODE_USE_ALL, NODE_CPU_USE, NODE_CPUS_ALLOCATED, NODE_CPUS_TOTAL
};
/* clang-format on */

const struct slurm_column node_columns[] = {
	{ "Available", NODE_UP, 'a', "AVAIL", 0 },
	{ "CPUAlloc", NODE_CPUS_ALLOCATED, 0, "CPUALLOC", 0 },
	{ "CPUs", NODE_CPUS, 'c', "CPUS", 0 },
	{ "CPUsState", NODE_CPU_USE, 'C', "CPUS(A/I/O/T)", 0 },
	{ "Default", NODE_IS_DEFAULT, 0, "DEFAULT", 0 },
	{ "Features", NODE_FEATURES, 'f', "AVAIL_FEATURES", 0 },
	{ "Gres", NODE_GRES, 'G', "GRES", 0 },
	{ "GresUsed", NODE_GRES_USED, 0, "GRES_USED", 0 },
	{ "Memory", NODE_MEMORY, 'm', "MEMORY", 0 },
	{ "NodeAI", NODE_USE, 'A', "NODES(A/I)", 0 },
	{ "NodeAIOT", NODE_USE_ALL, 'F', "NODES(A/I/O/T)", 0 },
	{ "NodeHost", NODE_NAME, 'n', "HOSTNAMES", 0 },
	{ "NodeList", NODE_NAMES, 'N', "NODELIST", 0 },
	{ "Nodes", NODE_COUNT, 'D', "NODES", 0 },
	{ "Partition", NODE_PARTITION, 'P', "PARTITION", 0 },
	{ "PartitionName", NODE_PARTITION_NAME, 'R', "PARTITION", 0 },
	{ "PriorityTier", NODE_ONE, 'p', "PRIO_TIER", 0 },
	{ "Reason", NODE_REASON, 'E', "REASON", 0 },
	{ "State", NODE_STATE_UPPER, 0, "STATE", 0 },
	{ "StateCompact", NODE_STATE, 't', "STATE", 0 },
	{ "StateLong", NODE_STATE_LONG, 'T', "STATE", 0 },
	{ "Time", NODE_LIMIT, 'l', "TIMELIMIT", 0 },
	{ "TotalCPUs", NODE_CPUS_TOTAL, 0, "TOTALCPUS", 0 },
	{ 0 },
};

static long long capacity(const json_t *worker, const char *resource)
{
	return json_integer_value(json_object_get(json_object_get(worker, "resources"), resource));
}

int node_is_usable(const json_t *worker)
{
	return strcmp(task_text(worker, "status"), "offline") != 0 &&
	       !json_is_true(json_object_get(worker, "draining")) &&
	       !json_is_true(json_object_get(worker, "cordoned")) && !json_is_true(json_object_get(worker, "stopping"));
}

/* Returns the three spellings of a node's state. */
static const char *const *state_of(const json_t *worker)
{
	static const char *const idle[] = { "idle", "idle", "IDLE" };
	static const char *const mixed[] = { "mix", "mixed", "MIXED" };
	static const char *const allocated[] = { "alloc", "allocated", "ALLOCATED" };
	static const char *const drained[] = { "drain", "drained", "IDLE+DRAIN" };
	static const char *const draining[] = { "drng", "draining", "MIXED+DRAIN" };
	static const char *const down[] = { "down*", "down*", "DOWN" };
	static const char *const unknown[] = { "n/a", "n/a", "UNKNOWN" };
	const json_int_t leased = task_number(worker, "leased");
	const int is_full = leased >= task_number(worker, "max_tasks") ||
			    task_number(worker, "cpu_allocated") >= capacity(worker, "cpu");

	if (!worker)
		return unknown;
	if (strcmp(task_text(worker, "status"), "offline") == 0)
		return down;
	if (!node_is_usable(worker))
		return leased > 0 ? draining : drained;
	if (leased > 0)
		return is_full ? allocated : mixed;
	return idle;
}

static const char *features_of(const json_t *worker)
{
	const char *list = "";
	const json_t *tag;
	size_t i;

	json_array_foreach (json_object_get(worker, "tags"), i, tag)
		if (strncmp(json_string_value(tag), DTSS_TAG_RELEASE, strlen(DTSS_TAG_RELEASE)) != 0)
			list = text_of("%s,%s", list, json_string_value(tag));
	return list[0] ? list + 1 : "(null)";
}

static const char *use_text(const int64_t counts[4])
{
	return text_of("%lld/%lld/%lld/%lld", (long long)counts[ALLOCATED], (long long)counts[IDLE],
		       (long long)counts[OTHER], (long long)counts[TOTAL]);
}

const char *field_for_nodes(const void *node_row, int field)
{
	const struct node_row *row = node_row;
	const json_t *worker = row->worker;
	const int is_default = strcmp(row->partition, DEFAULT_PARTITION) == 0;
	const char *const values[] = {
		[NODE_PARTITION] = is_default ? DEFAULT_PARTITION "*" : row->partition,
		[NODE_PARTITION_NAME] = row->partition,
		[NODE_IS_DEFAULT] = is_default ? "YES" : "NO",
		[NODE_UP] = "up",
		[NODE_LIMIT] = "infinite",
		[NODE_ONE] = "1",
		[NODE_NAME] = task_text(worker, "name"),
		[NODE_STATE] = state_of(worker)[0],
		[NODE_STATE_LONG] = state_of(worker)[1],
		[NODE_STATE_UPPER] = state_of(worker)[2],
		[NODE_CPUS] = text_of("%lld", capacity(worker, "cpu") / 1000),
		[NODE_MEMORY] = text_of("%lld", capacity(worker, "memory") / MIB),
		[NODE_FEATURES] = field == NODE_FEATURES ? features_of(worker) : NULL,
		[NODE_GRES] = capacity(worker, "gpu") ? text_of("gpu:%lld", capacity(worker, "gpu")) : "(null)",
		[NODE_GRES_USED] = text_of("gpu:%lld", json_integer_value(json_object_get(worker, "gpu_allocated"))),
		[NODE_REASON] = task_text(worker, "reason")[0] ? task_text(worker, "reason") : "none",
		[NODE_NAMES] = row->names,
		[NODE_COUNT] = text_of("%lld", (long long)row->nodes[TOTAL]),
		[NODE_USE] = text_of("%lld/%lld", (long long)row->nodes[ALLOCATED], (long long)row->nodes[IDLE]),
		[NODE_USE_ALL] = use_text(row->nodes),
		[NODE_CPU_USE] = use_text(row->cpus),
		[NODE_CPUS_ALLOCATED] = text_of("%lld", (long long)row->cpus[ALLOCATED]),
		[NODE_CPUS_TOTAL] = text_of("%lld", (long long)row->cpus[TOTAL]),
	};

	return field == BLANK_FIELD ? "" : values[field];
}

static int count_allocated(void *by_name, json_t *task)
{
	json_t *worker = json_object_get(by_name, task_text(task, "worker"));
	const json_int_t cpus = json_integer_value(json_object_get(worker, "cpu_allocated"));
	const json_int_t gpus = json_integer_value(json_object_get(worker, "gpu_allocated"));

	(void)json_object_set_new(worker, "cpu_allocated", json_integer(cpus + capacity(task, "cpu")));
	(void)json_object_set_new(worker, "gpu_allocated", json_integer(gpus + capacity(task, "gpu")));
	return 0;
}

/* Returns the agents by name, each with the further members cpu_allocated and gpu_allocated. */
static json_t *agents_fetch(void)
{
	json_t *by_name = lasting_json(json_object()), *worker;
	size_t i;

	json_array_foreach (json_object_get(scheduler_get("/workers"), "workers"), i, worker)
		if (capacity(worker, "cpu") > 0)
			json_object_set(by_name, task_text(worker, "name"), worker);
	(void)filter_set(scheduler(), "state", "leased,running");
	if (pages_each(scheduler(), PAGES_OLDEST, count_allocated, by_name) != 0)
		exit(CLI_FAILED);
	return by_name;
}

/* Returns an object whose keys are the partitions: the queues that are in use or that an agent names. */
static json_t *partitions_fetch(json_t *agents)
{
	json_t *names = lasting_json(json_pack("{s:n}", DEFAULT_PARTITION)), *queue, *worker;
	const char *name;
	size_t i;

	json_array_foreach (json_object_get(scheduler_get("/queues"), "queues"), i, queue)
		json_object_set_new(names, task_text(queue, "name"), json_null());
	json_object_foreach (agents, name, worker)
		json_array_foreach (json_object_get(worker, "queues"), i, queue)
			json_object_set_new(names, json_string_value(queue), json_null());
	return names;
}

static int prints_same(const struct layout_cell *cell, const struct node_row *a, const struct node_row *b)
{
	for (; cell->column; cell++)
		if (cell->column->field < NODE_NAMES &&
		    strcmp(field_for_nodes(a, cell->column->field), field_for_nodes(b, cell->column->field)) != 0)
			return 0;
	return 1;
}

static void row_add(struct node_row *row, const json_t *worker)
{
	const int64_t cpus = capacity(worker, "cpu") / 1000;
	const int64_t allocated = (json_integer_value(json_object_get(worker, "cpu_allocated")) + 999) / 1000;

	if (list_has(row->names, task_text(worker, "name"))) /* The row covers several partitions. */
		return;
	row->names = text_of("%s%s%s", row->names, row->names[0] ? "," : "", task_text(worker, "name"));
	if (task_number(worker, "leased") > 0)
		row->nodes[ALLOCATED]++;
	else
		row->nodes[node_is_usable(worker) ? IDLE : OTHER]++;
	row->nodes[TOTAL]++;
	row->cpus[ALLOCATED] += allocated;
	row->cpus[node_is_usable(worker) ? IDLE : OTHER] += cpus - allocated;
	row->cpus[TOTAL] += cpus;
}

static int has_state(const json_t *worker, const char *states)
{
	for (const char *state; (state = list_next(&states));)
		if (strcasecmp(state, "all") == 0 || strncasecmp(state_of(worker)[0], state, strlen(state)) == 0 ||
		    strncasecmp(state_of(worker)[1], state, strlen(state)) == 0)
			return 1;
	return 0;
}

struct node_rows nodes_find(const struct layout_cell *layout, int is_each, const char *partitions, const char *names,
			    const char *states)
{
	json_t *agents = agents_fetch(), *known = partitions_fetch(agents), *worker, *unused;
	struct node_rows rows = { lasting(json_object_size(known) * (json_object_size(agents) + 1) * sizeof *rows.at),
				  0 };
	const char *partition, *name;

	json_object_foreach (known, partition, unused) {
		int is_empty = !is_each && !names && !states;

		if (!list_has(partitions, partition))
			continue;
		json_object_foreach (agents, name, worker) {
			struct node_row *row = rows.at, *const last = &rows.at[rows.count];

			if (!worker_serves(worker, partition) || !list_has(names, name) ||
			    !has_state(worker, states ? states : "all"))
				continue;
			*last = (struct node_row){ .partition = partition, .worker = worker, .names = "" };
			while (row < last && ((is_each && row->worker != worker) || !prints_same(layout, row, last)))
				row++;
			rows.count += row == last;
			row_add(row, worker);
			is_empty = 0;
		}
		if (is_empty)
			rows.at[rows.count++] = (struct node_row){ .partition = partition, .names = "" };
	}
	return rows;
}
