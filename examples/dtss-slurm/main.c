/* SPDX-License-Identifier: MIT */
#include "dtss-slurm/slurm.h"

#include <stdlib.h>
#include <string.h>
#include "common/log.h"
#include "dtss/base/interrupt.h"
#include "dtss/client/cells.h"

static const struct {
	const char *name;
	int (*run)(int argc, char **argv);
} slurm_commands[] = {
	{ "sbatch", sbatch_main },   { "srun", srun_main },   { "squeue", squeue_main },     { "sacct", sacct_main },
	{ "scancel", scancel_main }, { "sinfo", sinfo_main }, { "scontrol", scontrol_main }, { "seff", seff_main },
	{ "job", job_main },         { "step", step_main },
};

/* With this allocator, no JSON function fails for lack of memory. */
static void *allocate_or_fail(size_t size)
{
	void *block = malloc(size);

	if (!block)
		fail("out of memory");
	return block;
}

static int finish(int status)
{
	interrupt_finish();
	if (ferror(stdout) || fflush(stdout) != 0)
		fail("cannot write to standard output");
	if (cells_missing_text()[0]) /* A tool would take a missing job for a finished one. */
		fail("%s", cells_missing_text());
	return status;
}

int main(int argc, char **argv)
{
	const int is_link = argc < 2 || strcmp(basename(argv[0]), command_name) != 0;
	const char *name = is_link ? basename(argv[0]) : argv[1];

	json_set_alloc_funcs(allocate_or_fail, free);
	interrupt_init();
	log_open(command_name, LOG_TEXT, LOG_WARNING);
	for (size_t i = 0; i < LENGTH(slurm_commands); i++) {
		if (strcmp(name, slurm_commands[i].name) != 0)
			continue;
		command_name = name;
		return finish(slurm_commands[i].run(argc - !is_link, argv + !is_link));
	}
	if (strcmp(name, "salloc") == 0)
		fail("salloc is not supported: " NO_SESSIONS);
	fail("run this program as sbatch, srun, squeue, sacct, scancel, sinfo, scontrol or seff; see dtss-slurm(1)");
}
