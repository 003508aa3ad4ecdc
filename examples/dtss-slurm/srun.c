/* SPDX-License-Identifier: MIT */
#include "dtss-slurm/claim.h"

#include <errno.h>
#include <stdlib.h>
#include <string.h>
#include <sys/wait.h>
#include <unistd.h>
#include "common/output.h"
#include "dtss-slurm/mpi.h"
#include "dtss-slurm/streams.h"

#define GPUS_VARIABLE "CUDA_VISIBLE_DEVICES"

static json_t *step_gpus; /* the IDs of the step's GPUs */

static int64_t variable_number(const char *name, int64_t fallback)
{
	return env_value(name) ? strtoll(env_value(name), NULL, 10) : fallback;
}

static void inherit(const char *option, const char *variable)
{
	if (!given(option))
		given_set(option, env_value(variable));
}

/* data 0.6: its queued scripts may have invalid values, which it ignored. They must not stop the step. */
static void drop_if_invalid(const char *option, int64_t min)
{
	int64_t number;

	if (!given(option) || option_number(given(option), min, INT32_MAX, &number) == 0)
		return;
	output_printf(stderr, "srun: warning: --%s: ignoring the invalid value \"%s\"\n", option, given(option));
	given_set(option, NULL);
}

static int names_gpus(void)
{
	const char *gres = given_or("gres", "");

	return given("gpus") || given("gpus-per-node") || given("gpus-per-task") || strstr(gres, "gpu") ||
	       strcasecmp(gres, "none") == 0;
}

/* Returns the value of --wait or --kill-on-bad-exit, which is 1 if the option has none. */
static int64_t given_number(const char *name)
{
	int64_t number = given(name) != NULL;

	if (number && given(name)[0] && option_number(given(name), 0, INT32_MAX, &number) != 0)
		fail("--%s: expected a number, not \"%s\"", name, given(name));
	return number;
}

/* A step with one task runs on whatever the job has. */
static int64_t within(int64_t wanted, int64_t total, const char *what, int tasks)
{
	const char *text = text_of("the step asks for %lld %s, but only %lld are reserved", (long long)wanted, what,
				   (long long)total);

	if (wanted > total && tasks > 1)
		fail("%s", text);
	if (wanted > total)
		(void)fprintf(stderr, "srun: warning: %s\n", text);
	return wanted < total ? wanted : total;
}

/* Returns how many of the total CPUs a step with so many tasks and GPUs takes. */
static int64_t count_cpus(int tasks, int64_t gpus, int64_t total)
{
	int64_t wanted = tasks * given_count("cpus-per-task", 1);

	if (!given("overcommit"))
		(void)within(wanted, total, "CPUs", tasks);
	if (!given("cpus-per-task") && given("cpus-per-gpu") && gpus)
		wanted = gpus * given_count("cpus-per-gpu", 1);
	else if (!given("cpus-per-task"))
		wanted = given("exclusive") || given("exact") ? tasks * variable_number("SLURM_CPUS_PER_TASK", 1) :
								total;
	return wanted > 0 && wanted < total ? wanted : total;
}

/* Sets the variables that describe the step's share. ids are the GPUs that it has chosen from. */
static void describe_claims(const struct claim *cpus, const struct claim *gpus, const json_t *ids)
{
	launch_set("SLURM_CPUS_PER_TASK", given("cpus-per-task"));
	launch_set_number("SLURM_CPUS_ON_NODE", cpus->count);
	step_gpus = lasting_json(json_array());
	for (int64_t i = 0; i < gpus->total; i++)
		if (gpus->is_chosen[i])
			json_array_append(step_gpus, json_array_get(ids, (size_t)i));
	launch_set_number("SLURM_GPUS_ON_NODE", gpus->count);
	if (gpus->total && !gpus->count) { /* Without the variable, CUDA would use the GPUs of other jobs. */
		launch_set(GPUS_VARIABLE, "");
		(void)unsetenv("SLURM_GPUS_ON_NODE");
	}
}

/* Returns the list of GPUs from which the step takes its own. */
static const char *gpu_pool(const char *of_job, int tasks, int64_t parent)
{
	const char *visible = getenv(GPUS_VARIABLE);

	if (!of_job)
		return "";
	/* An enclosing step, or a script that sets the variable for a single task, has chosen among the job's GPUs. */
	if (visible && (tasks == 1 || parent >= 0))
		return visible;
	return of_job;
}

/* Takes CPUs and GPUs from the job or the enclosing step. A step that is a job of its own takes all. */
static void claim_resources(int tasks, int is_job)
{
	const int64_t parent = variable_number("SLURM_STEP_ID", -1);
	const char *of_job = env_value("SLURM_JOB_GPUS");
	const char *pool = gpu_pool(of_job, tasks, parent);
	const json_t *ids = request_words(pool, ",");
	const int shares_pool = !is_job && of_job && (parent >= 0 || strcmp(pool, of_job) == 0);
	const int is_exact = given("exclusive") || given("exact"), has_slurms_rule = request_step_rule() != NULL;
	/* A step that is larger than its job starts at once, because it could never get CPUs of its own. */
	const int fits = given_count("cpus-per-task", 1) <= variable_number("SLURM_CPUS_ON_NODE", 1);
	const int needs_own_cpus = ((is_exact && fits) || has_slurms_rule) && !given("overlap");
	const int waits = needs_own_cpus && parent < 0 && !is_job;
	struct claim claims[CLAIM_KINDS] = { { .total = variable_number("SLURM_CPUS_ON_NODE", 1) },
					     { .total = (int64_t)json_array_size(ids) } };
	struct claim *cpus = &claims[CLAIM_CPUS], *gpus = &claims[CLAIM_GPUS];

	gpus->count = names_gpus() && !is_job ? within(request_gpus(tasks), gpus->total, "GPUs", tasks) : gpus->total;
	cpus->count = is_job ? cpus->total : count_cpus(tasks, gpus->count, cpus->total);
	cpus->waits = cpus->is_counted = waits;
	gpus->is_counted = shares_pool && (names_gpus() || (waits && has_slurms_rule));
	gpus->waits = waits && gpus->is_counted;
	launch_set("SLURM_STEP_ID,SLURM_STEPID", text_of("%lld", (long long)claim_units(claims, parent)));
	describe_claims(cpus, gpus, ids);
}

/* Selects the task's GPUs among those of the step. */
static void bind_gpus(int rank, size_t tasks)
{
	const size_t total = json_array_size(step_gpus), per_gpu = (size_t)given_count("ntasks-per-gpu", 0);
	const char *rule = given_or("gpu-bind", ""), *ids = "";
	const char *value = strchr(rule, ':') ? strchr(rule, ':') + 1 : "";
	const json_t *map = request_words(value, ",");
	const size_t number = strtoul(value, NULL, 10);
	size_t per_task = 0, sharers = 0;
	size_t first = 0, count = total;

	if (!rule[0]) {
		per_task = (size_t)request_gpus_per_task();
		sharers = tasks == total * per_gpu ? per_gpu : 0;
	} else if (strstr(rule, "per_task:")) {
		per_task = number;
	} else if (strstr(rule, "single:")) {
		sharers = number;
	}
	if (per_task) {
		first = (size_t)rank * per_task;
		count = per_task;
	} else if (sharers) {
		first = (size_t)rank / sharers;
		count = 1;
	} else if (strstr(rule, "map_gpu:") && json_array_size(map) && !strchr(value, '*')) {
		first = strtoul(json_string_value(json_array_get(map, (size_t)rank % json_array_size(map))), NULL, 0);
		count = 1;
	} else if (value[0] && rank == 0) {
		(void)fprintf(stderr, "srun: warning: --gpu-bind=%s has no effect\n", rule);
	}
	for (size_t i = 0; i < count && i < total; i++)
		ids = text_of("%s,%s", ids, json_string_value(json_array_get(step_gpus, (first + i) % total)));
	launch_set(GPUS_VARIABLE ",SLURM_STEP_GPUS", ids[0] ? ids + 1 : NULL);
}

static void enter_task(int rank)
{
	launch_set("SLURM_PROCID,SLURM_LOCALID", text_of("%d", rank));
	bind_gpus(rank, (size_t)request_tasks());
	streams_enter(rank);
}

static int count_tasks(void)
{
	if (request_tasks() > TASKS_MAX)
		fail("%lld tasks are too many; the limit is %d", (long long)request_tasks(), TASKS_MAX);
	return (int)request_tasks();
}

/* srun has no process manager for MPI, so each of several tasks would do the whole work as rank 0 of 1. */
static int forbids_mpi(int tasks)
{
	const char *type = given_or("mpi", env_value("SLURM_MPI_TYPE"));

	return tasks > 1 && !(type && strcmp(type, "none") == 0);
}

static _Noreturn void refuse_mpi(const char *evidence, const char *program, int tasks)
{
	fail("the program %s, but srun cannot start MPI ranks; use \"mpiexec -n %d %s ...\" in an sbatch "
	     "script, or add --mpi=none to run %d independent copies",
	     evidence, tasks, program, tasks);
}

/* Refuses a program that links an MPI library, and makes any other one fail in MPI_Init(). Returns as mpi_forbid_singletons(). */
static int guard_against_mpi(char *const *command, int tasks)
{
	const char *library = mpi_library_of(command);

	if (library)
		refuse_mpi(text_of("links %s", library), command[0], tasks);
	return mpi_forbid_singletons();
}

int srun_step(char **command, int is_job)
{
	struct launch launch = { .argv = command,
				 .tasks = count_tasks(),
				 .is_step = 1,
				 .stops_on_failure = given_number("kill-on-bad-exit") != 0,
				 .wait_s = given_number("wait"),
				 .before_task = enter_task,
				 .after_task = streams_leave };
	const char *warning = env_value(SIGNAL_VARIABLE), *at = warning ? strchr(warning, '@') : NULL, *ranks = "0";
	int status, pmi_fd;

	if (!command[0])
		fail("no command given");
	if (given("chdir") && chdir(given("chdir")) != 0)
		fail("cannot enter %s: %s", given("chdir"), strerror(errno));
	inherit("open-mode", MODE_VARIABLE);
	request_export();
	pmi_fd = forbids_mpi(launch.tasks) ? guard_against_mpi(command, launch.tasks) : -1;
	claim_resources(launch.tasks, is_job);
	if (at && strtoull(at + 1, NULL, 10) > clock_ms())
		launch.timers[TIMER_WARNING] =
			(struct launch_timer){ (int)strtol(warning, NULL, 10), strtoull(at + 1, NULL, 10) };
	if (given_limit("time"))
		launch.timers[TIMER_LIMIT] =
			(struct launch_timer){ SIGTERM, clock_ms() + (uint64_t)given_limit("time") * 1000 };
	for (int rank = 1; rank < launch.tasks; rank++)
		ranks = text_of("%s,%d", ranks, rank);
	launch_set("SLURM_GTIDS", ranks);
	launch_set_number(
		"SLURM_NTASKS,SLURM_NPROCS,SLURM_TASKS_PER_NODE,SLURM_STEP_NUM_TASKS,SLURM_STEP_TASKS_PER_NODE",
		launch.tasks);
	launch_set("SLURM_STEP_NUM_NODES", "1");
	launch_set("SLURM_STEP_NODELIST", getenv("SLURM_JOB_NODELIST"));
	launch_set_tmpdir();
	streams_open(launch.tasks);
	status = launch_run(&launch);
	streams_close();
	if (mpi_was_tried(pmi_fd))
		refuse_mpi("has called MPI_Init", command[0], launch.tasks);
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

/* A step has the job's tasks and their share of GPUs, unless its options say otherwise. */
static void inherit_from_job(void)
{
	const int64_t per_gpu = given_count("ntasks-per-gpu", 0), gpus = variable_number("SLURM_GPUS_ON_NODE", 0);

	if (per_gpu && gpus && !names_gpus() && !given("ntasks"))
		given_set("gpus", text_of("%lld", (long long)gpus));
	if (!given("ntasks-per-node") && !given("tasks-per-node") && !per_gpu)
		inherit("ntasks", "SLURM_NTASKS");
	if (env_value("SLURM_STEP_ID")) /* The enclosing task has only its own GPUs. */
		return;
	if (!given("cpus-per-task")) {
		inherit("cpus-per-task", "SRUN_CPUS_PER_TASK");
		drop_if_invalid("cpus-per-task", 1);
	}
	inherit("gpu-bind", "SLURM_GPU_BIND");
	inherit("ntasks-per-gpu", "SLURM_NTASKS_PER_GPU");
	if (!names_gpus())
		inherit("gpus-per-task", "SLURM_GPUS_PER_TASK");
	if (names_gpus())
		inherit("cpus-per-gpu", "SLURM_CPUS_PER_GPU");
}

int srun_main(int argc, char **argv)
{
	const int at = given_read(job_options, argc, argv, 1);

	if (at == argc)
		fail("no command given");
	inherit("kill-on-bad-exit", "SLURM_KILL_BAD_EXIT");
	if (given_or("kill-on-bad-exit", "")[0])
		drop_if_invalid("kill-on-bad-exit", 0);
	if (env_value(STEPS_VARIABLE)) {
		drop_if_invalid("ntasks-per-gpu", 1);
		drop_if_invalid("cpus-per-gpu", 1);
		inherit_from_job();
		return srun_step(argv + at, 0);
	}
	/* A worker that cannot start several tasks must not start only one. This makes it fail, because it lacks --wait. */
	if (count_tasks() > 1 || given_number("wait"))
		given_set("wait", text_of("%lld", (long long)given_number("wait")));
	return srun_job(argv + at, argc - at);
}
