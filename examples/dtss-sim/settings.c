/* SPDX-License-Identifier: MIT */
#include "dtss-sim/tool.h"

#include <string.h>
#include "common/options.h"

#define SEEDS_MAX (INT64_C(1) << 62)
#define NUMBER(member, min, max) OPTION_UINT(struct tool, member, min, max)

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

static const char *set_without(const struct option_arg *arg)
{
	return set_faults(arg->ctx, arg->value, 0);
}

static const char *set_only(const struct option_arg *arg)
{
	return set_faults(arg->ctx, arg->value, 1);
}

static const char *set_shared(const struct option_arg *arg)
{
	((struct tool *)arg->ctx)->cfg.flags |= DTSS_SIM_SHARED;
	return NULL;
}

/* A row that names no command is for both run and exhaust. */
static const struct option_def settings[] = {
	{ "seeds", "NUMBER", "run this many seeds (default: 1000)", NUMBER(seeds, 1, SEEDS_MAX) },
	{ "seed", "NUMBER", "start at this seed (default: 1)", NUMBER(seed, 0, SEEDS_MAX) },
	{ "depth", "NUMBER", "enumerate this many choices at the start of each run (default: 6)",
	  NUMBER(depth, 1, DEPTH_MAX), .commands = "exhaust" },
	{ "jobs", "NUMBER", "run seeds in this many parallel processes (default: 1)", NUMBER(jobs, 1, JOBS_MAX),
	  .commands = "run" },
	{ "shared", NULL, "simulate only clusters of three schedulers on a shared store", .set = set_shared,
	  .commands = "run" },
	{ "schedulers", "NUMBER", "simulate at most this many schedulers (default: 3)",
	  NUMBER(cfg.schedulers_max, 1, DTSS_SIM_SCHEDULERS_MAX) },
	{ "workers", "NUMBER", "simulate at most this many workers (default: 8)",
	  NUMBER(cfg.workers_max, 1, DTSS_SIM_WORKERS_MAX) },
	{ "clients", "NUMBER", "simulate at most this many clients (default: 3)",
	  NUMBER(cfg.clients_max, 1, DTSS_SIM_CLIENTS_MAX) },
	{ "tasks", "NUMBER", "submit at most this many tasks (default: 512)",
	  NUMBER(cfg.tasks_max, 1, DTSS_SIM_TASKS_MAX) },
	{ "without", "CLASS,...", "disable these fault classes, such as drop,crash", .set = set_without },
	{ "only", "CLASS,...", "enable only these fault classes", .set = set_only },
	{ "until-violation", NULL, "stop at the first violation", OPTION_FLAG(struct tool, until_violation),
	  .commands = "run" },
	{ "resume", "FILE", "save progress in FILE, and resume from FILE if it exists",
	  OPTION_TEXT(struct tool, resume), .commands = "run" },
	{ "tests", "DIRECTORY", "write C tests that reproduce violations to DIRECTORY (default: .)",
	  OPTION_TEXT(struct tool, dir) },
	{ "timeline", NULL, "print the whole timeline of a violation, or of the run with --seeds 1",
	  OPTION_FLAG(struct tool, timeline), .commands = "run" },
	{ "brief", NULL, "print one line per violation; do not shrink it or write a test",
	  OPTION_FLAG(struct tool, brief), .commands = "run" },
	{ "plain", NULL, "hide the progress display and end with a machine-readable line",
	  OPTION_FLAG(struct tool, plain), .commands = "run" },
};
#define SETTINGS (sizeof settings / sizeof *settings)

static const struct option_help exhaust_helps[] = {
	{ "seeds", "run this many seeds (default: 1)" },
	{ "schedulers", "simulate at most this many schedulers (default: 2)" },
	{ "workers", "simulate at most this many workers (default: 2)" },
	{ "clients", "simulate at most this many clients (default: 1)" },
	{ "tasks", "submit at most this many tasks (default: 1)" },
	{ NULL, NULL },
};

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

int settings_parse(struct tool *t, const char *program, const char *summary, int exhaust, int argc, char **argv)
{
	struct option_def defs[SETTINGS];
	struct options o = { .program = program,
			     .operands = "",
			     .summary = summary,
			     .defs = defs,
			     .ctx = t,
			     .groups = groups,
			     .helps = exhaust ? exhaust_helps : NULL,
			     .examples = exhaust ? exhaust_examples : run_examples };
	int at;

	for (size_t i = 0; i < SETTINGS; i++)
		if (!settings[i].commands || strcmp(settings[i].commands, exhaust ? "exhaust" : "run") == 0)
			defs[o.count++] = settings[i];
	at = options_parse(&o, argc, argv);
	if (at > 0 && at < argc)
		return -1 - options_refuse(program, "unexpected argument %s", argv[at]);
	return at < 0 ? at : 0;
}
