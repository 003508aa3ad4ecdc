/* SPDX-License-Identifier: MIT */
#include "dtss-sim/tool.h"

#include <stdlib.h>
#include <string.h>
#include "common/nearest.h"
#include "common/options.h"

static const struct {
	const char *name;
	int (*main)(int argc, char **argv);
	const char *summary;
} commands[] = {
	{ "run", run_main, "for each seed, simulate a cluster with random faults" },
	{ "exhaust", exhaust_main, "simulate a tiny cluster exhaustively instead of randomly" },
	{ "replay", replay_main, "replay a trace that dtssd recorded" },
};
#define COMMANDS (sizeof commands / sizeof *commands)

static const struct option_example examples[] = {
	{ "Simulate 1000 clusters", "dtss-sim run --seeds 1000" },
	{ "Show what happens in one seed", "dtss-sim run --seed 4711 --seeds 1 --timeline" },
	{ NULL, NULL },
};

static int parse(int argc, char **argv)
{
	char text[1024];
	size_t len = (size_t)snprintf(text, sizeof text,
				      "Run libdtss in simulated clusters with injected faults and check its "
				      "guarantees.\n\nCommands:\n");
	struct options o = { .program = "dtss-sim", .operands = "COMMAND", .summary = text, .examples = examples };

	for (size_t i = 0; i < COMMANDS; i++)
		len += (size_t)snprintf(text + len, sizeof text - len, "  %-9s %s\n", commands[i].name,
					commands[i].summary);
	snprintf(text + len, sizeof text - len, "\nRun dtss-sim COMMAND --help for the options of a command.");
	return options_parse(&o, argc, argv);
}

/* In the place of the library's own. */
void dtss_assert_failed(const char *file, int line, const char *condition)
{
	job_assert_failed(file, line, condition);
	fprintf(stderr, "%s:%d: assertion failed: %s\n", file, line, condition);
	abort();
}

int main(int argc, char **argv)
{
	struct nearest near = { NULL, NULL, 0 };
	int at, status;

	if (argc > 1 && strncmp(argv[1], "--seed", strlen("--seed")) == 0)
		return options_refuse("dtss-sim", "the command must come first, as in: dtss-sim run %s", argv[1]);
	at = parse(argc, argv);
	if (at < 0)
		return options_status(at);
	if (at >= argc)
		return options_refuse("dtss-sim", "expected a command: run, exhaust or replay");
	for (size_t i = 0; i < COMMANDS; i++)
		if (strcmp(argv[at], commands[i].name) == 0) {
			status = commands[i].main(argc - at, argv + at);
			if (!ferror(stdout) && fflush(stdout) == 0)
				return status;
			fprintf(stderr, "dtss-sim: cannot write to standard output\n");
			return status ? status : TOOL_FAILED;
		}
	near.word = argv[at];
	for (size_t i = 0; i < COMMANDS; i++)
		nearest_try(&near, commands[i].name);
	return near.best ? options_refuse("dtss-sim", "unknown command %s (did you mean %s?)", argv[at], near.best) :
			   options_refuse("dtss-sim", "unknown command %s; the commands are run, exhaust and replay",
					  argv[at]);
}
