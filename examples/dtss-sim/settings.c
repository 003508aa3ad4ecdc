/* SPDX-License-Identifier: MIT */
#include "dtss-sim/tool.h"

#include <errno.h>
#include <stdlib.h>
#include <string.h>
#include "common/options.h"

enum { FOR_RUN = 1, FOR_EXHAUST = 2, FOR_BOTH = 3 };

static const struct {
	struct option_def def;
	int commands;
	const char *exhaust_help; /* replaces def.help where exhaust has a different default */
} settings[] = {
	{ { "seeds", "NUMBER", "run this many seeds (default: 1000)" }, FOR_BOTH, "run this many seeds (default: 1)" },
	{ { "seed", "NUMBER", "start at this seed (default: 1)" }, FOR_BOTH, NULL },
	{ { "depth", "NUMBER", "enumerate this many choices at the start of each run (default: 6)" },
	  FOR_EXHAUST,
	  NULL },
	{ { "jobs", "NUMBER", "run seeds in this many parallel processes (default: 1)" }, FOR_RUN, NULL },
	{ { "shared", NULL, "simulate only clusters of three schedulers on a shared store" }, FOR_RUN, NULL },
	{ { "schedulers", "NUMBER", "simulate at most this many schedulers (default: 3)" },
	  FOR_BOTH,
	  "simulate at most this many schedulers (default: 2)" },
	{ { "workers", "NUMBER", "simulate at most this many workers (default: 8)" },
	  FOR_BOTH,
	  "simulate at most this many workers (default: 2)" },
	{ { "clients", "NUMBER", "simulate at most this many clients (default: 3)" },
	  FOR_BOTH,
	  "simulate at most this many clients (default: 1)" },
	{ { "tasks", "NUMBER", "submit at most this many tasks (default: 512)" },
	  FOR_BOTH,
	  "submit at most this many tasks (default: 1)" },
	{ { "without", "CLASS,...", "disable these fault classes, such as drop,crash" }, FOR_BOTH, NULL },
	{ { "only", "CLASS,...", "enable only these fault classes" }, FOR_BOTH, NULL },
	{ { "until-violation", NULL, "stop at the first violation" }, FOR_RUN, NULL },
	{ { "resume", "FILE", "save progress in FILE, and resume from FILE if it exists" }, FOR_RUN, NULL },
	{ { "tests", "DIRECTORY", "write C tests that reproduce violations to DIRECTORY (default: .)" },
	  FOR_BOTH,
	  NULL },
	{ { "timeline", NULL, "print the whole timeline of a violation, or of the run with --seeds 1" },
	  FOR_RUN,
	  NULL },
	{ { "brief", NULL, "print one line per violation; do not shrink it or write a test" }, FOR_RUN, NULL },
	{ { "plain", NULL, "hide the progress display and end with a machine-readable line" }, FOR_RUN, NULL },
};
#define SETTINGS (sizeof settings / sizeof *settings)

static const struct option_group groups[] = {
	{ "Seeds", "seeds seed depth jobs until-violation resume" },
	{ "Cluster size", "shared schedulers workers clients tasks" },
	{ "Faults", "without only" },
	{ "Output", "tests timeline brief plain" },
	{ NULL, NULL },
};

static const struct option_example run_examples[] = {
	{ "Run a million seeds on four cores, and resume after an interruption",
	  "dtss-sim run --seeds 1000000 --jobs 4 --resume state" },
	{ "Show what happens in one seed", "dtss-sim run --seed 4711 --seeds 1 --timeline" },
	{ "Inject only network faults", "dtss-sim run --only drop,duplicate,replay,slow,cut" },
	{ NULL, NULL },
};

static const struct option_example exhaust_examples[] = {
	{ "Enumerate the first 8 choices in each of 4 clusters", "dtss-sim exhaust --seeds 4 --depth 8" },
	{ NULL, NULL },
};

static const char *const fault_names[DTSS_SIM_FAULTS] = {
#define NAME(enumerator, value, text, what) [value] = text,
	DTSS_SIM_FAULT_MAP(NAME)
#undef NAME
};

const char *fault_name(uint32_t fault)
{
	return fault_names[fault];
}

/* Every class in the list; 0: one is unknown, or there is none. */
static uint64_t read_faults(const char *list)
{
	uint64_t faults = 0;

	for (;;) {
		size_t len = strcspn(list, ",");
		uint32_t i;

		for (i = 0; i < DTSS_SIM_FAULTS; i++)
			if (strlen(fault_names[i]) == len && strncmp(list, fault_names[i], len) == 0)
				break;
		if (i == DTSS_SIM_FAULTS)
			return 0;
		faults |= UINT64_C(1) << i;
		if (!list[len])
			return faults;
		list += len + 1;
	}
}

static const char *set_faults(struct tool *t, const char *list, int only)
{
	static char refusal[1024];
	uint64_t faults = read_faults(list);
	size_t len;

	if (faults) {
		t->cfg.faults_off |= only ? ~faults & ((UINT64_C(1) << DTSS_SIM_FAULTS) - 1) : faults;
		return NULL;
	}
	len = (size_t)snprintf(refusal, sizeof refusal, "expected a comma-separated list of these fault classes:");
	for (uint32_t i = 0; i < DTSS_SIM_FAULTS && len < sizeof refusal; i++)
		len += (size_t)snprintf(refusal + len, sizeof refusal - len, " %s", fault_names[i]);
	return refusal;
}

static const char *set_number(const char *value, uint64_t min, uint64_t max, uint64_t *ret)
{
	static char refusal[80];
	char *end;

	errno = 0;
	*ret = strtoull(value, &end, 10);
	if (!errno && end != value && !*end && value[0] != '-' && *ret >= min && *ret <= max)
		return NULL;
	snprintf(refusal, sizeof refusal, "expected a number from %llu to %llu", (unsigned long long)min,
		 (unsigned long long)max);
	return refusal;
}

static const char *set_count(const char *value, uint64_t max, uint32_t *ret)
{
	uint64_t number;
	const char *refusal = set_number(value, 1, max, &number);

	*ret = refusal ? 0 : (uint32_t)number;
	return refusal;
}

static const char *set_flag(struct tool *t, const char *name)
{
	if (strcmp(name, "plain") == 0)
		t->plain = 1;
	else if (strcmp(name, "shared") == 0)
		t->cfg.flags |= DTSS_SIM_SHARED;
	else if (strcmp(name, "brief") == 0)
		t->brief = 1;
	else if (strcmp(name, "timeline") == 0)
		t->timeline = 1;
	else
		t->until_violation = 1;
	return NULL;
}

static const char *set(void *ctx, const char *name, const char *value)
{
	struct tool *t = ctx;

	if (!value)
		return set_flag(t, name);
	if (strcmp(name, "seeds") == 0)
		return set_number(value, 1, UINT64_C(1) << 62, &t->seeds);
	if (strcmp(name, "seed") == 0)
		return set_number(value, 0, UINT64_C(1) << 62, &t->seed);
	if (strcmp(name, "depth") == 0)
		return set_number(value, 1, DEPTH_MAX, &t->depth);
	if (strcmp(name, "jobs") == 0)
		return set_count(value, JOBS_MAX, &t->jobs);
	if (strcmp(name, "schedulers") == 0)
		return set_count(value, DTSS_SIM_SCHEDULERS_MAX, &t->cfg.schedulers_max);
	if (strcmp(name, "workers") == 0)
		return set_count(value, DTSS_SIM_WORKERS_MAX, &t->cfg.workers_max);
	if (strcmp(name, "clients") == 0)
		return set_count(value, DTSS_SIM_CLIENTS_MAX, &t->cfg.clients_max);
	if (strcmp(name, "tasks") == 0)
		return set_count(value, DTSS_SIM_TASKS_MAX, &t->cfg.tasks_max);
	if (strcmp(name, "resume") == 0)
		t->resume = value;
	else if (strcmp(name, "tests") == 0)
		t->dir = value;
	else
		return set_faults(t, value, strcmp(name, "only") == 0);
	return NULL;
}

int settings_parse(struct tool *t, const char *program, const char *summary, int exhaust, int argc, char **argv)
{
	struct option_def defs[SETTINGS];
	struct options o = { .program = program,
			     .operands = "",
			     .summary = summary,
			     .defs = defs,
			     .set = set,
			     .ctx = t,
			     .groups = groups,
			     .examples = exhaust ? exhaust_examples : run_examples };
	int at;

	for (size_t i = 0; i < SETTINGS; i++) {
		if (!(settings[i].commands & (exhaust ? FOR_EXHAUST : FOR_RUN)))
			continue;
		defs[o.count] = settings[i].def;
		if (exhaust && settings[i].exhaust_help)
			defs[o.count].help = settings[i].exhaust_help;
		o.count++;
	}
	at = options_parse(&o, argc, argv);
	if (at > 0 && at < argc)
		return -1 - options_refuse(program, "unexpected argument %s", argv[at]);
	return at < 0 ? at : 0;
}
