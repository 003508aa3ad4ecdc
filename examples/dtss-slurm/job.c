/* SPDX-License-Identifier: MIT */
#include "dtss-slurm/launch.h"

#include <errno.h>
#include <signal.h>
#include <stdlib.h>
#include <string.h>
#include <sys/mman.h>
#include <sys/resource.h>
#include <sys/wait.h>
#include <unistd.h>

/* The command of a job's task. It runs on the worker as the job's user, and turns the task into a Slurm job. */

#define LIMIT_TOLERANCE_S 5

static uint64_t start_ms;

/* Returns a path of a new file in memory. It disappears with this process, however that ends. */
static char *memory_file(const char *bytes, size_t len)
{
	const int fd = memfd_create("slurm_script", MFD_CLOEXEC);

	if (fd < 0 || write(fd, bytes, len) != (ssize_t)len)
		fail("cannot create a file in memory: %s", strerror(errno));
	return text_of("/proc/%d/fd/%d", (int)getpid(), fd);
}

static void set_variables(void)
{
	static const char *const from_task[][2] = {
		{ "DTSS_TASK", "SLURM_JOB_ID,SLURM_JOBID" },
		{ "DTSS_CPUS", "SLURM_CPUS_ON_NODE,SLURM_JOB_CPUS_PER_NODE" },
		{ "DTSS_ARRAY_TASK", "SLURM_ARRAY_JOB_ID" },
		{ "DTSS_ARRAY_INDEX", "SLURM_ARRAY_TASK_ID" },
		{ "DTSS_ARRAY_COUNT", "SLURM_ARRAY_TASK_COUNT" },
		{ "DTSS_ARRAY_MIN", "SLURM_ARRAY_TASK_MIN" },
		{ "DTSS_ARRAY_MAX", "SLURM_ARRAY_TASK_MAX" },
		{ "CUDA_VISIBLE_DEVICES", "SLURM_JOB_GPUS" },
	};
	static const char *const from_options[][2] = {
		{ "job-name", "SLURM_JOB_NAME" },
		{ "account", "SLURM_JOB_ACCOUNT" },
		{ "qos", "SLURM_JOB_QOS" },
		{ "cpus-per-task", "SLURM_CPUS_PER_TASK" },
		{ "gpus", "SLURM_GPUS" },
		{ "gpus-per-node", "SLURM_GPUS_PER_NODE" },
		{ "gpus-per-task", "SLURM_GPUS_PER_TASK" },
		{ "ntasks-per-gpu", "SLURM_NTASKS_PER_GPU" },
		{ "cpus-per-gpu", "SLURM_CPUS_PER_GPU" },
		{ "gpu-bind", "SLURM_GPU_BIND" },
	};
	const char *per_node = given_or("ntasks-per-node", given("tasks-per-node"));
	const char *step = strchr(given_or("array", ""), ':');
	const char *gpus = env_value("CUDA_VISIBLE_DEVICES");
	char host[HOST_NAME_MAX + 1] = "";

	if (!env_value("DTSS_TASK") || !env_value("DTSS_ATTEMPT"))
		fail("only an agent runs this command; use sbatch or srun");
	for (size_t i = 0; i < LENGTH(from_task); i++)
		launch_set(from_task[i][1], env_value(from_task[i][0]));
	for (size_t i = 0; i < LENGTH(from_options); i++)
		launch_set(from_options[i][1], given(from_options[i][0]));
	(void)gethostname(host, sizeof host - 1);
	host[strcspn(host, ".")] = '\0';
	launch_set("HOSTNAME,SLURMD_NODENAME,SLURM_JOB_NODELIST,SLURM_NODELIST", host);
	launch_set("SLURM_JOB_NUM_NODES,SLURM_NNODES", "1");
	launch_set("SLURM_NODEID,SLURM_PROCID,SLURM_LOCALID,SLURM_GTIDS", "0");
	launch_set("SLURM_CLUSTER_NAME", CLUSTER_NAME);
	launch_set("SLURM_JOB_PARTITION", given_or("partition", DEFAULT_PARTITION));
	launch_set("SLURM_JOB_USER", login_name(NULL));
	launch_set("SLURM_JOB_UID", text_of("%u", (unsigned)getuid()));
	launch_set("SLURM_JOB_GID", text_of("%u", (unsigned)getgid()));
	launch_set("SLURM_NTASKS_PER_NODE", per_node);
	if (given("ntasks") || given("ntasks-per-gpu") || per_node || request_tasks() > 1)
		launch_set_number("SLURM_NTASKS,SLURM_NPROCS", request_tasks());
	launch_set_number("SLURM_GPUS_ON_NODE", (int64_t)json_array_size(request_words(gpus ? gpus : "", ",")));
	launch_set_number("SLURM_TASKS_PER_NODE", request_tasks());
	launch_set_number("SLURM_MEM_PER_NODE", given_mib("mem"));
	launch_set_number("SLURM_MEM_PER_CPU", given_mib("mem-per-cpu"));
	launch_set_number("SLURM_MEM_PER_GPU", given_mib("mem-per-gpu"));
	launch_set_number("SLURM_ARRAY_TASK_STEP", step ? strtol(step + 1, NULL, 10) : given("array") != NULL);
	launch_set_number("SLURM_RESTART_COUNT", strtol(env_value("DTSS_ATTEMPT"), NULL, 10) - 1);
	launch_set_number("SLURM_JOB_START_TIME", time(NULL));
	launch_set_number("SLURM_JOB_END_TIME", given_limit("time") ? time(NULL) + given_limit("time") : 0);
	launch_set_tmpdir();
	launch_set(MODE_VARIABLE, given("open-mode"));
	launch_set(STEPS_VARIABLE, memory_file("", 0));
}

/* The node was drained, offline or unknown at the submission, which would have been refused otherwise. */
static void refuse_excluded_node(void)
{
	const char *node = getenv("SLURMD_NODENAME");

	if (given("exclude") && list_has(hosts_expand(given("exclude")), node))
		fail("the job was placed on %s, which --exclude names; drain that node, or choose the nodes with "
		     "--constraint, and submit the job again",
		     node);
}

/* Returns the timer of the script, and leaves that of the steps in a variable. */
static struct launch_timer plan_signal(void)
{
	const struct warning_signal s = given_signal();
	const int64_t limit_s = given_limit("time");
	/* A signal at the very start would come before its handler. */
	const int64_t after_s = s.lead_s < limit_s ? limit_s - s.lead_s : limit_s / 2;
	const struct launch_timer timer = { limit_s ? s.number : 0, clock_ms() + (uint64_t)after_s * 1000 };

	if (!timer.signal || s.for_script)
		return timer;
	launch_set(SIGNAL_VARIABLE, text_of("%d@%llu", timer.signal, (unsigned long long)timer.at_ms));
	return (struct launch_timer){ 0 };
}

/* The /etc/profile of a login shell may reset PATH, but bash keeps exported functions. */
static void keep_commands_in_login_shell(const char *script)
{
	const char *first_line = text_of("%.*s", (int)strcspn(script, "\n"), script);
	const char *names = "sbatch,srun,squeue,sacct,scancel,sinfo,scontrol";
	char directory[PATH_LEN_MAX];

	program_beside("slurm", directory);
	if ((!strstr(first_line, "bash -l") && !strstr(first_line, "bash --login")) || strchr(directory, '\''))
		return;
	for (const char *name; (name = list_next(&names));)
		launch_set(text_of("BASH_FUNC_%s%%%%", name), text_of("() { '%s/%s' \"$@\"; }", directory, name));
}

static char *script_file(void)
{
	int len = 0;
	char *script = getenv(SCRIPT_VARIABLE) ? curl_easy_unescape(NULL, getenv(SCRIPT_VARIABLE), 0, &len) : NULL;
	char *path;

	if (!script)
		fail("the task has no script; use sbatch");
	keep_commands_in_login_shell(script);
	path = memory_file(script, (size_t)len);
	curl_free(script);
	(void)unsetenv(SCRIPT_VARIABLE);
	return path;
}

/* The task ends as the script did. */
static int job_status(int status)
{
	sigset_t fatal;

	if (WIFEXITED(status) && WEXITSTATUS(status) == REQUEUE_STATUS && !given("no-requeue"))
		fail("the script exited with status %d, which is reserved; recording status 1", REQUEUE_STATUS);
	if (WIFEXITED(status))
		return WEXITSTATUS(status);
	(void)setrlimit(RLIMIT_CORE, &(struct rlimit){ 0 });
	(void)signal(WTERMSIG(status), SIG_DFL);
	(void)sigemptyset(&fatal);
	(void)sigaddset(&fatal, WTERMSIG(status));
	(void)sigprocmask(SIG_UNBLOCK, &fatal, NULL);
	(void)raise(WTERMSIG(status));
	return CLI_SIGNAL + WTERMSIG(status);
}

/* The notice comes with SIGTERM, because the SIGKILL that may follow leaves no time for it. */
static void report_stop(void)
{
	const int64_t overdue_s = (int64_t)(clock_ms() - start_ms) / 1000 - given_limit("time");
	/* Only the scheduler knows a limit that was changed. The capitals are what users search their output for. */
	const int is_at_limit = given_limit("time") && overdue_s >= -LIMIT_TOLERANCE_S &&
				overdue_s <= LIMIT_TOLERANCE_S;

	complain("job %s was stopped %s", getenv("DTSS_TASK"),
		 is_at_limit ? "at its time limit (CANCELLED DUE TO TIME LIMIT)" :
			       "by a cancellation, by a changed time limit or by its worker");
}

int job_main(int argc, char **argv)
{
	struct launch launch = { .tasks = 1, .on_stop = report_stop };

	start_ms = clock_ms();
	command_name = "sbatch";
	launch.argv = argv + given_read(job_options, argc, argv, 1);
	if (!launch.argv[0])
		fail("the task has no script; use sbatch");
	set_variables();
	if (!given("no-requeue"))
		launch_set_number(PID_VARIABLE, getpid());
	launch.argv[0] = script_file();
	launch.timers[TIMER_WARNING] = plan_signal();
	launch_redirect(given_or("output", launch_default_output(given("array") != NULL)));
	refuse_excluded_node();
	return job_status(launch_run(&launch));
}

int step_main(int argc, char **argv)
{
	char **command;

	command_name = "srun";
	command = argv + given_read(job_options, argc, argv, 1);
	set_variables();
	refuse_excluded_node();
	(void)plan_signal();
	given_set("chdir", NULL); /* The task has applied these two. */
	given_set("time", NULL);
	return srun_step(command, 1);
}
