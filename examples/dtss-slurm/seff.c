/* SPDX-License-Identifier: MIT */
#include "dtss-slurm/fields.h"

#include <stdlib.h>

static void print_efficiency(const struct job *job)
{
	const double cpu_s = (double)task_number(job_attempt(job), "cpu_ms") / 1000;
	const double peak = (double)task_number(job_attempt(job), "peak_memory") / (double)MIB;
	const double memory = (double)task_number(json_object_get(job->task, "resources"), "memory") / (double)MIB;
	const double reserved_s = strtod(field_for_sacct(job, JOB_CPU_TIME_S), NULL);

	printf("Job ID: %s\nState: %s (exit code %d)\nCores: %s\nJob Wall-clock time: %s\n",
	       field_for_sacct(job, JOB_ID), field_for_sacct(job, JOB_STATE), job_exit_code(job),
	       field_for_sacct(job, JOB_CPUS), field_for_sacct(job, JOB_ELAPSED));
	if (peak <= 0) {
		(void)puts("No usage is recorded. A worker reports it when the job ends.");
		return;
	}
	printf("CPU Utilized: %s\n", field_for_sacct(job, JOB_CPU_USED));
	if (reserved_s > 0)
		printf("CPU Efficiency: %.2f%% of %s core-walltime\n", 100 * cpu_s / reserved_s,
		       field_for_sacct(job, JOB_CPU_TIME));
	printf("Memory Utilized: %.2f MB\n", peak);
	if (memory > 0)
		printf("Memory Efficiency: %.2f%% of %.2f MB\n", 100 * peak / memory, memory);
}

int seff_main(int argc, char **argv)
{
	const int at = given_read((const struct slurm_option[]){ { 0 } }, argc, argv, 0);
	struct jobs jobs;

	if (at + 1 != argc)
		fail("expected one job ID");
	jobs = jobs_find(&(struct job_query){ .ids = argv[at], .states = ALL_STATES });
	if (jobs.count == 0)
		fail("Invalid job id specified");
	for (size_t i = 0; i < jobs.count; i++)
		print_efficiency(&jobs.at[i]);
	return CLI_OK;
}
