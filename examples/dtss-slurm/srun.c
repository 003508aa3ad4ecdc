/* SPDX-License-Identifier: MIT */
#include "dtss-slurm/launch.h"

#include <errno.h>
#include <fcntl.h>
#include <poll.h>
#include <signal.h>
#include <stdlib.h>
#include <string.h>
#include <sys/wait.h>
#include <unistd.h>

#define SLOT_POLL_MS 50

/*
 * With --exclusive or --exact, a step waits until enough of the job's CPUs are free. Byte 0 of the steps file is the
 * turn to look, and byte N is CPU N. The locks end with this process.
 */
static void wait_for_cpus(void)
{
	const char *all = env_value("SLURM_CPUS_ON_NODE"), *each = env_value("SLURM_CPUS_PER_TASK");
	const int64_t cpus = given_count("cpus-per-task", each ? strtol(each, NULL, 10) : 1);
	const int64_t slots = all && cpus > 0 ? strtol(all, NULL, 10) / cpus : 0;
	const int wants_own_cpus = (given("exclusive") || given("exact")) && !given("overlap");
	struct flock turn = { .l_type = F_WRLCK, .l_len = 1 }, slot = { .l_type = F_WRLCK, .l_len = cpus };
	int fd;

	if (!wants_own_cpus || slots <= 0 || env_value("SLURM_STEP_ID"))
		return;
	fd = open(env_value(STEPS_VARIABLE), O_WRONLY | O_CLOEXEC);
	if (fd < 0 || fcntl(fd, F_OFD_SETLKW, &turn) != 0)
		fail("cannot wait for the job's CPUs: %s", strerror(errno));
	for (int64_t i = 0;; i = (i + 1) % slots) {
		slot.l_start = 1 + i * cpus;
		if (fcntl(fd, F_OFD_SETLK, &slot) == 0)
			break;
		if (i == slots - 1)
			(void)poll(NULL, 0, SLOT_POLL_MS);
	}
	turn.l_type = F_UNLCK;
	(void)fcntl(fd, F_OFD_SETLK, &turn);
}

/* Steps may start at the same time, and an append gives each its own number. */
static void number_step(void)
{
	const int fd = open(env_value(STEPS_VARIABLE) ? env_value(STEPS_VARIABLE) : "", O_WRONLY | O_APPEND);
	const char *step = text_of("%ld", fd >= 0 && write(fd, "", 1) == 1 ? (long)lseek(fd, 0, SEEK_CUR) - 1 : 0);
	const char *const variables[][2] = {
		{ "SLURM_STEP_ID", step }, { "SLURM_STEPID", step },        { "SLURM_NTASKS", "1" },
		{ "SLURM_NPROCS", "1" },   { "SLURM_STEP_NUM_TASKS", "1" }, { "SLURM_STEP_NUM_NODES", "1" },
	};

	if (fd >= 0)
		(void)close(fd);
	for (size_t i = 0; i < LENGTH(variables); i++)
		if (setenv(variables[i][0], variables[i][1], 1) != 0)
			fail("out of memory");
}

/* Leads a stream through a process that puts the number of the task before each line. */
static void label_lines(int stream)
{
	char *line = NULL;
	size_t cap = 0;
	int ends[2];
	pid_t child;

	if (pipe(ends) != 0 || (child = fork()) < 0)
		fail("cannot start a process: %s", strerror(errno));
	(void)dup2(child > 0 ? ends[1] : ends[0], child > 0 ? stream : STDIN_FILENO);
	(void)close(ends[0]);
	(void)close(ends[1]);
	if (child > 0)
		return;
	(void)signal(SIGTERM, SIG_IGN); /* It ends with its input, so that it loses no line. */
	while (getline(&line, &cap, stdin) > 0)
		(void)dprintf(stream, "0: %s", line);
	_exit(0);
}

int srun_step(char **command)
{
	struct launch launch = { .argv = command, .is_step = 1 };
	const char *warning = env_value(SIGNAL_VARIABLE), *at = warning ? strchr(warning, '@') : NULL;
	int status;

	if (!command[0])
		fail("no command given");
	if (at && strtoull(at + 1, NULL, 10) > clock_ms())
		launch.timers[0] = (struct launch_timer){ (int)strtol(warning, NULL, 10), strtoull(at + 1, NULL, 10) };
	if (given_limit("time"))
		launch.timers[1] = (struct launch_timer){ SIGTERM, clock_ms() + (uint64_t)given_limit("time") * 1000 };
	if (given("chdir") && chdir(given("chdir")) != 0)
		fail("cannot enter %s: %s", given("chdir"), strerror(errno));
	if (!given("open-mode"))
		given_set("open-mode", env_value(MODE_VARIABLE));
	number_step();
	request_export();
	launch_set_tmpdir();
	launch_redirect(given("output"));
	for (int stream = STDOUT_FILENO; given("label") && stream <= STDERR_FILENO; stream++)
		label_lines(stream);
	status = launch_run(&launch);
	if (given("label")) {
		const int null = open("/dev/null", O_WRONLY);

		(void)dup2(null, STDOUT_FILENO);
		(void)dup2(null, STDERR_FILENO);
		while (wait(NULL) > 0)
			continue;
	}
	return WIFEXITED(status) ? WEXITSTATUS(status) : CLI_SIGNAL + WTERMSIG(status);
}

/* Outside a job, srun is dtss run. */
static int srun_job(char **command, int count)
{
	json_t *task = request_task("step", command, count), *word;
	struct cli *cli = scheduler();
	size_t i;

	cli->operands = lasting((json_array_size(json_object_get(task, "argv")) + 1) * sizeof *cli->operands);
	json_array_foreach (json_object_get(task, "argv"), i, word)
		cli->operands[cli->operand_count++] = text_of("%s", json_string_value(word));
	cli->task = task;
	cli->given = json_pack("{s:b}", "--", 1);
	cli->no_env = 1;
	return command_run(cli);
}

int srun_main(int argc, char **argv)
{
	const int at = given_read(job_options, argc, argv, 1), is_in_job = env_value(STEPS_VARIABLE) != NULL;

	if (at == argc)
		fail("no command given");
	if (is_in_job && !given("ntasks") && !given("ntasks-per-node"))
		given_set("ntasks", env_value("SLURM_NTASKS"));
	if (request_tasks() > 1)
		fail("%lld tasks are not supported: srun runs one task, and without MPI; use srun -n 1",
		     (long long)request_tasks());
	if (is_in_job)
		wait_for_cpus();
	return is_in_job ? srun_step(argv + at) : srun_job(argv + at, argc - at);
}
