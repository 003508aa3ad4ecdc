/* SPDX-License-Identifier: MIT */
#include "dtss-slurm/fields.h"

#include <string.h>
#include <time.h>
#include "dtss-slurm/launch.h"

/* How a command spells durations and missing values. */
struct dialect {
	int pads_hours; /* 1: 00:01:30; 0: 1:30 */
	int foresees;   /* 1: a running job has an end time */
	const char *no_text, *no_time, *no_node;
};

static const char *number_text(int64_t number)
{
	return text_of("%lld", (long long)number);
}

static const char *duration_text(int64_t seconds, const struct dialect *d)
{
	const int hours = (int)(seconds / 3600 % 24), minutes = (int)(seconds / 60 % 60), rest = (int)(seconds % 60);

	if (seconds >= 86400)
		return text_of("%lld-%02d:%02d:%02d", (long long)(seconds / 86400), hours, minutes, rest);
	if (d->pads_hours || hours > 0)
		return text_of(d->pads_hours ? "%02d:%02d:%02d" : "%d:%02d:%02d", hours, minutes, rest);
	return text_of("%d:%02d", minutes, rest);
}

static const char *instant_text(time_t seconds, const struct dialect *d)
{
	char text[32];
	struct tm tm;

	if (seconds <= 0)
		return d->no_time;
	(void)strftime(text, sizeof text, "%Y-%m-%dT%H:%M:%S", localtime_r(&seconds, &tm));
	return text_of("%s", text);
}

static int64_t amount(const struct job *job, const char *resource)
{
	return json_integer_value(json_object_get(json_object_get(job->task, "resources"), resource));
}

static int64_t cpu_count(const struct job *job)
{
	return amount(job, "cpu") > 1000 ? (amount(job, "cpu") + 999) / 1000 : 1;
}

static const char *time_value(const struct job *job, enum job_field field, const struct dialect *d)
{
	const json_t *attempt = job_attempt(job);
	const int64_t limit = json_integer_value(json_object_get(job->task, "timeout_ms")) / 1000;
	const int64_t started_ns = task_time(attempt, "started_at"), used_ms = task_number(attempt, "cpu_ms");
	const int64_t start = (started_ns ? started_ns : task_time(attempt, "granted_at")) / NS_PER_S;
	const int64_t end = (attempt ? task_time(attempt, "ended_at") : task_time(job->task, "finished_at")) / NS_PER_S;
	const int64_t until = end ? end : time(NULL), elapsed = start && until > start ? until - start : 0;

	switch (field) {
	case JOB_SUBMITTED:
		return instant_text(task_time(job->task, "created_at") / NS_PER_S, d);
	case JOB_START:
		if (!start && end && !d->foresees)
			return "None";
		return instant_text(start || !d->foresees ? start : task_time(job->task, "due_at") / NS_PER_S, d);
	case JOB_END:
		return instant_text(!end && start && limit && d->foresees ? start + limit : end, d);
	case JOB_ELAPSED:
		return duration_text(elapsed, d);
	case JOB_ELAPSED_S:
		return number_text(elapsed);
	case JOB_CPU_TIME:
		return duration_text(elapsed * cpu_count(job), d);
	case JOB_CPU_TIME_S:
		return number_text(elapsed * cpu_count(job));
	case JOB_CPU_USED:
		if (used_ms <= 0 || used_ms >= 3600000)
			return duration_text(used_ms > 0 ? used_ms / 1000 : 0, d);
		return text_of("%02d:%02d.%03d", (int)(used_ms / 60000), (int)(used_ms / 1000 % 60),
			       (int)(used_ms % 1000));
	case JOB_LIMIT_MINUTES:
		return limit ? number_text(limit / 60) : "UNLIMITED";
	case JOB_LEFT:
		if (!limit)
			return "UNLIMITED";
		return duration_text(limit > elapsed ? limit - elapsed : 0, d);
	default:
		return limit ? duration_text(limit, d) : "UNLIMITED";
	}
}

/* Returns a size in the unit of --units, or the usual text without that option. */
static const char *size_text(long long kib, const char *usual)
{
	const char *unit = given("units") && kib > 0 ? strcasestr(SIZE_UNITS, given("units")) : NULL;
	long long divisor;

	if (!unit)
		return usual;
	divisor = 1LL << 10 * (strlen(SIZE_UNITS) - strlen(unit));
	return text_of("%.*f%c", kib % divisor ? 2 : 0, (double)kib / (double)divisor, *unit);
}

static const char *mib_text(long long mib)
{
	if (!mib)
		return "0";
	return mib % 1024 ? text_of("%lldM", mib) : text_of("%lldG", mib / 1024);
}

static const char *resource_value(const struct job *job, enum job_field field)
{
	const long long mib = (amount(job, "memory") + MIB - 1) / MIB, gpus = amount(job, "gpu");
	const char *memory = size_text(mib * 1024, mib_text(mib));
	const long long peak = task_number(job_attempt(job), "peak_memory");

	switch (field) {
	case JOB_TASKS:
		return job_option(job, "ntasks", job_option(job, "ntasks-per-node", "1"));
	case JOB_CPUS:
		return number_text(cpu_count(job));
	case JOB_CPUS_PER_TASK:
		return job_option(job, "cpus-per-task", "1");
	case JOB_MEMORY:
		return memory;
	case JOB_GRES:
		return gpus ? text_of("gres:gpu:%lld", gpus) : "N/A";
	case JOB_TRES:
		return text_of("cpu=%lld%s%s%s,node=1", (long long)cpu_count(job),
			       gpus ? text_of(",gres/gpu=%lld", gpus) : "", mib ? ",mem=" : "", mib ? memory : "");
	case JOB_PEAK_MEMORY:
		return peak > 0 ? size_text(peak / 1024, text_of("%lldK", peak / 1024)) : "";
	default:
		return "1";
	}
}

static const char *reason_of(const struct job *job)
{
	static const char *const of_ends[JOB_STATES] = { [FAILED] = "NonZeroExitCode",
							 [NODE_FAIL] = "NodeDown",
							 [OUT_OF_MEMORY] = "OutOfMemory",
							 [TIMEOUT] = "TimeLimit" };

	switch (dtss_task_state_parse(task_text(job->task, "state"))) {
	case DTSS_TASK_HELD:
		return "JobHeldUser";
	case DTSS_TASK_BLOCKED:
		return "Dependency";
	case DTSS_TASK_DELAYED:
		return "BeginTime";
	case DTSS_TASK_SKIPPED:
		return "DependencyNeverSatisfied";
	default:
		if (job->state == PENDING)
			return task_number(job->task, "max_active") > 0 ? "JobArrayTaskLimit" : "Resources";
		return of_ends[job->state] ? of_ends[job->state] : "None";
	}
}

/* Returns the number after the colon of an exit code. */
static long long shown_signal(const struct job *job, const struct dialect *d)
{
	if (job->state == OUT_OF_MEMORY)
		return 125;
	/* Slurm's accounting has the signal of a stopped job only in the line of its script. */
	if (job->state == FAILED || job->is_step || d->foresees)
		return task_number(job_attempt(job), "signal");
	return 0;
}

static const char *state_value(const struct job *job, enum job_field field, const struct dialect *d)
{
	const char *node = task_text(job_attempt(job), "worker");
	const size_t attempts = json_array_size(json_object_get(job->task, "attempts"));
	const long long signal = shown_signal(job, d);
	const int has_reason = job->state == PENDING || job->state == FAILED || job->state == TIMEOUT;

	switch (field) {
	case JOB_STATE:
	case JOB_STATE_CODE:
		return job_state_name(job->state, field == JOB_STATE_CODE);
	case JOB_REASON:
		return reason_of(job);
	case JOB_NODE_OR_REASON:
		return has_reason ? text_of("(%s)", reason_of(job)) : node;
	case JOB_EXIT_CODE:
		return text_of("%d:%lld", job_exit_code(job), signal > 0 ? signal : 0);
	case JOB_RESTARTS:
		return number_text((int64_t)attempts - (job_attempt(job) != NULL));
	default:
		return node[0] ? node : d->no_node;
	}
}

static const char *file_of(const struct job *job, const char *pattern)
{
	const struct pattern_values values = {
		.id = number_text(job->raw_id),
		.array = job->array ? number_text(job->array) : NULL,
		.index = job->is_group ? NO_INDEX : job->indices,
		.name = task_text(job->task, "name"),
		.user = job_user(job),
		.node = task_text(job_attempt(job), "worker"),
	};
	const char *name = launch_file_name(pattern, &values);

	return name[0] == '/' ? name : text_of("%s/%s", task_text(job->task, "cwd"), name);
}

/* Returns the script's name or the command, which follows the options. */
static const char *command_of(const struct job *job)
{
	const json_t *argv = json_object_get(job->task, "argv"), *word;
	size_t i;

	json_array_foreach (argv, i, word)
		if (strcmp(json_string_value(word), "--") == 0 && i + 1 < json_array_size(argv))
			return json_string_value(json_array_get(argv, i + 1));
	return "(null)";
}

static const char *own_value(const struct job *job, enum job_field field)
{
	const char *output = job_option(job, "output", launch_default_output(job->array != 0));
	const char *step = job->is_step ? ".batch" : "";
	const json_int_t priority = json_integer_value(json_object_get(job->task, "priority"));

	switch (field) {
	case JOB_ID:
	case JOB_RAW_ID:
		if (field == JOB_RAW_ID || !job->array)
			return text_of("%lld%s", (long long)job->raw_id, step);
		return text_of(job->is_group ? "%lld_[%s]%s" : "%lld_%s%s", (long long)job->array, job->indices, step);
	case JOB_ARRAY:
		return number_text(job->array ? job->array : job->raw_id);
	case JOB_INDICES:
		return job->array ? job->indices : "N/A";
	case JOB_NAME:
		return job->is_step ? "batch" : task_text(job->task, "name");
	case JOB_USER:
		return job_user(job);
	case JOB_PARTITION:
		return job_partition(job);
	case JOB_DIRECTORY:
		return task_text(job->task, "cwd");
	case JOB_COMMAND:
		return command_of(job);
	case JOB_STDIN:
		return file_of(job, job_option(job, "input", "/dev/null"));
	case JOB_STDOUT:
		return file_of(job, output);
	case JOB_STDERR:
		return file_of(job, job_option(job, "error", output));
	case JOB_PRIORITY:
	case JOB_NICE:
		return number_text(field == JOB_NICE ? -priority : priority);
	case JOB_REQUEUE:
		return job_option(job, "requeue", NULL) ? "1" : "0";
	default:
		return CLUSTER_NAME;
	}
}

static const char *value_of(const struct job *job, enum job_field field, const struct dialect *d)
{
	static const char *const option_names[] = { "account", "qos", "comment", "dependency", "constraint" };

	if ((int)field == BLANK_FIELD)
		return "";
	if (field >= JOB_SUBMITTED)
		return time_value(job, field, d);
	if (field >= JOB_NODES)
		return resource_value(job, field);
	if (field >= JOB_STATE)
		return state_value(job, field, d);
	return field >= JOB_ACCOUNT ? job_option(job, option_names[field - JOB_ACCOUNT], d->no_text) :
				      own_value(job, field);
}

const char *field_for_squeue(const void *job, int field)
{
	return value_of(job, (enum job_field)field, &(struct dialect){ 0, 1, "(null)", "N/A", "" });
}

const char *field_for_sacct(const void *job, int field)
{
	return value_of(job, (enum job_field)field, &(struct dialect){ 1, 0, "", "Unknown", "None assigned" });
}

const char *field_for_scontrol(const void *job, int field)
{
	return value_of(job, (enum job_field)field, &(struct dialect){ 1, 1, "(null)", "Unknown", "" });
}
