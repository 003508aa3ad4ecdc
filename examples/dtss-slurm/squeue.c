/* SPDX-License-Identifier: MIT */
#include "dtss-slurm/fields.h"

#include <stdlib.h>
#include <string.h>
#include <time.h>

#define FORMAT "%.18i %.9P %.8j %.8u %.2t %.10M %.6D %R"
#define FORMAT_LONG "%.18i %.9P %.8j %.8u %.8T %.10M %.9l %.6D %R"
#define FORMAT_START "%.18i %.9P %.8j %.8u %.2t %.19S %.6D %20Y %R"
#define BRIEF_LETTERS "ABDFKLMNPQRSTYeijlprtu" /* These columns need only the BRIEF_MEMBERS of find.c. */

static const struct slurm_option options[] = {
	{ "account", 'A', LIST, MAPPED, "SQUEUE_ACCOUNT", NULL },
	{ "array", 'r', FLAG, MAPPED, "SQUEUE_ARRAY", NULL },
	{ "clusters", 'M', VALUE, MAPPED, NULL, NULL },
	{ "Format", 'O', VALUE, MAPPED, "SQUEUE_FORMAT2", NULL },
	{ "format", 'o', VALUE, MAPPED, "SQUEUE_FORMAT", NULL },
	{ "jobs", 'j', LIST, MAPPED, NULL, NULL },
	{ "long", 'l', FLAG, MAPPED, NULL, NULL },
	{ "me", 0, FLAG, MAPPED, NULL, NULL },
	{ "name", 'n', LIST, MAPPED, "SQUEUE_NAMES", NULL },
	{ "nodelist", 'w', VALUE, MAPPED, NULL, NULL },
	{ "noheader", 'h', FLAG, MAPPED, NULL, NULL },
	{ "partition", 'p', LIST, MAPPED, "SQUEUE_PARTITION", NULL },
	{ "qos", 'q', LIST, MAPPED, "SQUEUE_QOS", NULL },
	{ "sort", 'S', VALUE, MAPPED, "SQUEUE_SORT", NULL },
	{ "start", 0, FLAG, MAPPED, NULL, NULL },
	{ "states", 't', LIST, MAPPED, "SQUEUE_STATES", NULL },
	{ "user", 'u', LIST, MAPPED, "SQUEUE_USERS", NULL },
	{ "all", 'a', FLAG, NO_EFFECT, NULL, NULL },
	{ "local", 0, FLAG, NO_EFFECT, NULL, NULL },
	{ "noconvert", 0, FLAG, NO_EFFECT, NULL, NULL },
	{ "verbose", 'v', FLAG, NO_EFFECT, NULL, NULL },
	{ "iterate", 'i', VALUE, REFUSED, NULL, NULL },
	{ "json", 0, FLAG, REFUSED, NULL, NULL },
	{ "steps", 's', OPTIONAL_VALUE, REFUSED, NULL, NULL },
	{ 0 },
};

const struct slurm_column queue_columns[] = {
	{ "Account", JOB_ACCOUNT, 'a', "ACCOUNT", 0 },
	{ "ArrayJobID", JOB_ARRAY, 'F', "ARRAY_JOB_ID", 0 },
	{ "ArrayTaskID", JOB_INDICES, 'K', "ARRAY_TASK_ID", 0 },
	{ "BatchHost", JOB_NODE, 'B', "EXEC_HOST", 0 },
	{ "Cluster", JOB_CLUSTER, 0, "CLUSTER", 0 },
	{ "Command", JOB_COMMAND, 'o', "COMMAND", 0 },
	{ "Comment", JOB_COMMENT, 'k', "COMMENT", 0 },
	{ "cpus-per-task", JOB_CPUS_PER_TASK, 0, "CPUS_PER_TASK", 0 },
	{ "Dependency", JOB_DEPENDENCY, 'E', "DEPENDENCY", 0 },
	{ "EndTime", JOB_END, 'e', "END_TIME", 0 },
	{ "exit_code", JOB_EXIT_CODE, 0, "EXIT_CODE", 0 },
	{ "Feature", JOB_FEATURES, 'f', "FEATURES", 0 },
	{ "Gres", JOB_GRES, 0, "TRES_PER_NODE", 0 },
	{ "JobArrayID", JOB_ID, 'i', "JOBID", 0 },
	{ "JobID", JOB_RAW_ID, 'A', "JOBID", 0 },
	{ "MinCpus", JOB_CPUS_PER_TASK, 'c', "MIN_CPUS", 0 },
	{ "MinMemory", JOB_MEMORY, 'm', "MIN_MEMORY", 0 },
	{ "Name", JOB_NAME, 'j', "NAME", 0 },
	{ "Nice", JOB_NICE, 'y', "NICE", 0 },
	{ "NodeList", JOB_NODE, 'N', "NODELIST", 0 },
	{ "NumCPUs", JOB_CPUS, 'C', "CPUS", 0 },
	{ "NumNodes", JOB_NODES, 'D', "NODES", 0 },
	{ "NumTasks", JOB_TASKS, 0, "TASKS", 0 },
	{ "Partition", JOB_PARTITION, 'P', "PARTITION", 0 },
	{ "Priority", JOB_PRIORITY, 'p', "PRIORITY", 0 },
	{ "PriorityLong", JOB_PRIORITY, 'Q', "PRIORITY", 0 },
	{ "QOS", JOB_QOS, 'q', "QOS", 0 },
	{ "Reason", JOB_REASON, 'r', "REASON", 0 },
	{ "ReasonList", JOB_NODE_OR_REASON, 'R', "NODELIST(REASON)", 0 },
	{ "Requeue", JOB_REQUEUE, 0, "REQUEUE", 0 },
	{ "RestartCnt", JOB_RESTARTS, 0, "RESTART_COUNT", 0 },
	{ "StartTime", JOB_START, 'S', "START_TIME", 0 },
	{ "State", JOB_STATE, 'T', "STATE", 0 },
	{ "StateCompact", JOB_STATE_CODE, 't', "ST", 0 },
	{ "STDERR", JOB_STDERR, 0, "STDERR", 0 },
	{ "STDIN", JOB_STDIN, 0, "STDIN", 0 },
	{ "STDOUT", JOB_STDOUT, 0, "STDOUT", 0 },
	{ "SubmitTime", JOB_SUBMITTED, 'V', "SUBMIT_TIME", 0 },
	{ "TimeLeft", JOB_LEFT, 'L', "TIME_LEFT", 0 },
	{ "TimeLimit", JOB_LIMIT, 'l', "TIME_LIMIT", 0 },
	{ "TimeUsed", JOB_ELAPSED, 'M', "TIME", 0 },
	{ "tres-alloc", JOB_TRES, 0, "TRES_ALLOC", 0 },
	{ "tres-per-node", JOB_GRES, 'b', "TRES_PER_NODE", 0 },
	{ "UserName", JOB_USER, 'u', "USER", 0 },
	{ "WorkDir", JOB_DIRECTORY, 'Z', "WORK_DIR", 0 },
	{ 0 },
};

static const char blank_fields[] =
	"Contiguous CONTIGUOUS O,Cores CORES_PER_SOCKET I,CoreSpec CORE_SPEC X,ExcNodes EXC_NODES x,GroupID GROUP G,"
	"GroupName GROUP g,Licenses LICENSES W,MinTmpDisk MIN_TMP_DISK d,OverSubscribe OVER_SUBSCRIBE h,"
	"ReqNodes REQ_NODES n,Reservation RESERVATION v,SchedNodes SCHEDNODES Y,SCT S:C:T z,"
	"Sockets SOCKETS_PER_NODE H,Threads THREADS_PER_CORE J,UserID UID U,WCKey WCKEY w,"
	"EligibleTime ELIGIBLE_TIME,PendingTime PENDING_TIME,tres-per-job TRES_PER_JOB,tres-per-task TRES_PER_TASK";

/* Turns a list such as "P,-t" into cells. A cell whose text ends with "-" sorts in descending order. */
static struct layout_cell *sort_keys(const char *list)
{
	const char *format = "";

	for (const char *key; (key = list_next(&list));)
		format = text_of("%s%s%%%s", format, key[0] == '-' ? "-" : "", key + strspn(key, "+-"));
	return layout_of_format(queue_columns, format);
}

/* A job with the values that it is sorted by, which are too slow to compute in each comparison. */
struct row {
	const struct job *job;
	const char **values; /* one for each key */
	int is_held;
};

static int by_keys(const void *left, const void *right, void *cells)
{
	const struct row *a = left, *b = right;
	const struct layout_cell *keys = cells;

	for (size_t i = 0; keys[i].column; i++) {
		const int order = strverscmp(a->values[i], b->values[i]);

		if (order != 0)
			return strchr(keys[i].before, '-') ? -order : order;
	}
	if (a->is_held != b->is_held) /* Slurm sorts by priority, and a held job has none. */
		return a->is_held - b->is_held;
	return (a->job->raw_id > b->job->raw_id) - (a->job->raw_id < b->job->raw_id);
}

/* The keys are checked only if there is something to sort. */
static const struct row *sorted_rows(struct jobs jobs, const char *order)
{
	struct layout_cell *keys = sort_keys(jobs.count > 1 ? order : "");
	struct row *rows = lasting(jobs.count * sizeof *rows);
	size_t key_count = 0;

	while (keys[key_count].column)
		key_count++;
	for (size_t i = 0; i < jobs.count; i++) {
		rows[i] = (struct row){ &jobs.at[i], lasting(key_count * sizeof *rows->values),
					strcmp(task_text(jobs.at[i].task, "state"), "held") == 0 };
		for (size_t k = 0; k < key_count; k++)
			rows[i].values[k] = field_for_squeue(&jobs.at[i], keys[k].column->field);
	}
	qsort_r(rows, jobs.count, sizeof *rows, by_keys, keys);
	return rows;
}

/* Returns 1 if all columns and sort keys have one of BRIEF_LETTERS. */
static int is_brief(const struct layout_cell *layout, const char *order)
{
	while (layout->column && layout->column->letter && strchr(BRIEF_LETTERS, layout->column->letter))
		layout++;
	return !layout->column && !order[strspn(order, BRIEF_LETTERS "+-,")];
}

static const char *default_format(void)
{
	if (given("start"))
		return FORMAT_START;
	return given("long") ? FORMAT_LONG : FORMAT;
}

static const struct layout_cell *given_layout(void)
{
	const struct slurm_column *columns = layout_with_blanks(queue_columns, blank_fields);

	if (given("Format"))
		return layout_of_list(columns, given("Format"));
	return layout_of_format(columns, given_or("format", default_format()));
}

int squeue_main(int argc, char **argv)
{
	const struct layout_cell *layout;
	const struct row *rows;
	const char *order;
	struct jobs jobs;

	given_read_only(options, argc, argv);
	layout = given_layout();
	order = given_or("sort", given("start") ? "S" : "P,t");
	jobs = jobs_find(&(struct job_query){
		.ids = given("jobs"),
		.users = jobs_given_users(),
		.names = given("name"),
		.partitions = given("partition"),
		.accounts = given("account"),
		.qos = given("qos"),
		.nodes = given("nodelist") ? hosts_expand(given("nodelist")) : NULL,
		.states = job_states_read(given_or("states", given("start") ? "PD" : "PD,R,CG")),
		.since_s = time(NULL) - RECENT_S,
		.expands = given("array") != NULL,
		.is_brief = is_brief(layout, order),
	});
	if (given("jobs") && !strchr(given("jobs"), ',') && !jobs.is_known)
		fail("Invalid job id specified");
	rows = sorted_rows(jobs, order);
	if (given("long") && !given("noheader"))
		layout_print_date();
	if (!given("noheader"))
		layout_print(layout, field_for_squeue, NULL);
	for (size_t i = 0; i < jobs.count; i++)
		layout_print(layout, field_for_squeue, rows[i].job);
	return CLI_OK;
}
