/* SPDX-License-Identifier: MIT */
#include "dtss-slurm/fields.h"

#include <stdlib.h>
#include <string.h>
#include <time.h>
#include "dtss-slurm/launch.h"
#include "dtss-slurm/nodes.h"
#include "dtss/client/filter.h"
#include "dtss/client/pages.h"
#include "dtss/view/flow.h"

/* In these formats, a newline starts an indented line, or is a space with --oneliner. */
#define JOB_REST                                                                                                       \
	" JobName=%j\nUserId=%u\nPriority=%Q Nice=%y Account=%a QOS=%q\nJobState=%T Reason=%r Dependency=%E\n"         \
	"Requeue=%{Requeue} Restarts=%{RestartCnt} ExitCode=%{exit_code}\nRunTime=%M TimeLimit=%l\nSubmitTime=%V\n"    \
	"StartTime=%S EndTime=%e\nPartition=%P\nNodeList=%N\nBatchHost=%B\n"                                           \
	"NumNodes=%D NumCPUs=%C NumTasks=%{NumTasks} CPUs/Task=%c\nTRES=%{tres-alloc}\nMinMemoryNode=%m\n"             \
	"Features=%f\nCommand=%o\nWorkDir=%Z\nComment=%k\nStdErr=%{STDERR}\nStdIn=%{STDIN}\nStdOut=%{STDOUT}"
#define NODE_FORMAT                                                                                                    \
	"NodeName=%n\nCPUAlloc=%{CPUAlloc} CPUTot=%c\nAvailableFeatures=%f\nGres=%G\nRealMemory=%m\nState=%{State}"
#define PARTITION_FORMAT                                                                                               \
	"PartitionName=%R\nDefault=%{Default}\nDefaultTime=NONE\nMaxNodes=1 MaxTime=UNLIMITED\nNodes=%N\n"             \
	"State=UP TotalCPUs=%{TotalCPUs} TotalNodes=%D\nTRES=cpu=%{TotalCPUs},node=%D"
#define UPDATE_USAGE "update takes JobId with TimeLimit or Priority, or NodeName with State and Reason"

static const struct slurm_option options[] = {
	{ "clusters", 'M', VALUE, MAPPED, NULL, NULL }, { "oneliner", 'o', FLAG, MAPPED, NULL, NULL },
	{ "all", 'a', FLAG, NO_EFFECT, NULL, NULL },    { "details", 'd', FLAG, NO_EFFECT, NULL, NULL },
	{ "quiet", 'Q', FLAG, NO_EFFECT, NULL, NULL },  { "verbose", 'v', FLAG, NO_EFFECT, NULL, NULL },
	{ "json", 0, FLAG, REFUSED, NULL, NULL },       { 0 }
};

static const struct layout_cell *record_layout(const struct slurm_column *columns, const char *format)
{
	char *rest = text_of("%s", format);
	const char *joined = strsep(&rest, "\n");

	while (rest)
		joined = text_of("%s%s%s", joined, given("oneliner") ? " " : "\n   ", strsep(&rest, "\n"));
	return layout_of_format(columns, given("oneliner") ? joined : text_of("%s\n", joined));
}

static void show_jobs(const char *id)
{
	const struct jobs jobs = jobs_find(
		&(struct job_query){ .ids = id, .states = ALL_STATES, .since_s = id ? 0 : time(NULL) - RECENT_S });
	const struct layout_cell *plain = record_layout(queue_columns, "JobId=%A" JOB_REST);
	const struct layout_cell *of_array =
		record_layout(queue_columns, "JobId=%A ArrayJobId=%F ArrayTaskId=%K" JOB_REST);

	if (jobs.count == 0 && id)
		fail("Invalid job id specified");
	if (jobs.count == 0)
		(void)puts("No jobs in the system");
	for (size_t i = 0; i < jobs.count; i++)
		layout_print(jobs.at[i].array ? of_array : plain, field_for_scontrol, &jobs.at[i]);
}

static void show_nodes(int is_node, const char *name)
{
	const struct layout_cell *layout = record_layout(node_columns, is_node ? NODE_FORMAT : PARTITION_FORMAT);
	const struct node_rows rows =
		nodes_find(layout, is_node, is_node ? NULL : name, is_node && name ? hosts_expand(name) : NULL, NULL);

	if (rows.count == 0 && name)
		fail("%s %s not found", is_node ? "Node" : "Partition", name);
	for (size_t i = 0; i < rows.count; i++)
		layout_print(layout, field_for_nodes, &rows.at[i]);
}

static int abbreviates(const char *word, const char *name)
{
	return word[0] && strncasecmp(word, name, strlen(word)) == 0;
}

static void show(const char *what, const char *name)
{
	if (abbreviates(what, "jobs") || abbreviates(what, "jobid")) {
		show_jobs(name);
	} else if (abbreviates(what, "nodes") || abbreviates(what, "partitions")) {
		show_nodes(abbreviates(what, "nodes"), name);
	} else if (abbreviates(what, "hostnames")) {
		const char *list = hosts_expand(name ? name : getenv("SLURM_JOB_NODELIST"));

		while ((name = list_next(&list)))
			output_printf(stdout, "%s\n", name);
	} else if (abbreviates(what, "config")) {
		printf("ClusterName             = " CLUSTER_NAME "\nJobRequeue              = 0\n"
		       "MaxArraySize            = %d\nMinJobAge               = %d sec\n",
		       DTSS_ARRAY_INDEX_MAX + 1, RECENT_S);
	} else {
		fail("show takes job, node, partition, hostnames or config, not \"%s\"", what);
	}
}

/* Returns the task that the operation has left, or fails. */
static const json_t *operate(json_int_t id, const char *operation, const char *body)
{
	static struct call call;

	if (call_ask(scheduler(), &call, "POST", text_of("/tasks/%lld/%s", (long long)id, operation), body) != 0)
		exit(CLI_FAILED);
	return call.json;
}

struct dependents {
	json_int_t id;
	json_int_t released; /* a waiting job that the cancellation of id would release, or 0 */
};

static int take_dependent(void *ctx, json_t *task)
{
	struct dependents *search = ctx;
	const json_t *dependency;
	size_t i;

	json_array_foreach (json_object_get(task, "after"), i, dependency) {
		const uint8_t when = task_after_when(task, i);

		if (json_integer_value(dependency) == search->id &&
		    (when == DTSS_AFTER_ANY || when == DTSS_AFTER_NOTOK))
			search->released = task_number(task, "id");
	}
	return search->released != 0;
}

static json_int_t released_by_cancel(json_int_t id)
{
	struct dependents search = { .id = id };
	struct cli waiting = *scheduler();

	waiting.filter_count = 0;
	(void)filter_set(&waiting, "depends_on", text_of("%lld", (long long)id));
	(void)filter_set(&waiting, "state", "blocked,held");
	if (pages_each(&waiting, PAGES_OLDEST, take_dependent, &search) < 0)
		exit(CLI_FAILED);
	return search.released;
}

/* A running job is cancelled before its retry, and its afterany and afternotok dependents would take that for its end. */
static void refuse_early_dependent(const struct job *job)
{
	json_int_t dependent = released_by_cancel(job->raw_id);

	if (!dependent && job->array)
		dependent = released_by_cancel(job->array);
	if (dependent)
		fail("job %lld cannot be requeued from outside, because job %lld would start before it has run again; "
		     "cancel job %lld first, or let the job requeue itself",
		     (long long)job->raw_id, (long long)dependent, (long long)dependent);
}

/* Only the job's own processes can reach dtss-slurm job, so a requeue from outside is a retry, which has a new ID. */
static void requeue(const char *id)
{
	const struct jobs jobs = jobs_find(&(struct job_query){ .ids = id, .states = ALL_STATES });
	const json_int_t own_id = env_value("SLURM_JOB_ID") ? strtoll(env_value("SLURM_JOB_ID"), NULL, 10) : 0;

	if (jobs.count == 0)
		fail("Invalid job id specified for job %s", id);
	for (const struct job *job = jobs.at; job < jobs.at + jobs.count; job++)
		if (job->state == RUNNING && job->raw_id != own_id)
			refuse_early_dependent(job);
	for (const struct job *job = jobs.at; job < jobs.at + jobs.count; job++) {
		const int is_own = job->raw_id == own_id;

		if (job_option(job, "no-requeue", NULL) || (is_own && launch_requeue() != 0))
			fail("job %s cannot be requeued, because it has --no-requeue or is not a batch job", id);
		if (is_own || job->state == PENDING)
			continue;
		if (job->state == RUNNING)
			(void)operate(job->raw_id, "cancel", "");
		(void)fprintf(stderr, "scontrol: job %lld runs again as job %lld\n", (long long)job->raw_id,
			      (long long)task_number(operate(job->raw_id, "retry", ""), "id"));
	}
}

/* As in Slurm, holding a running job or releasing one that is not held changes nothing. */
static void hold(const char *id, int is_hold)
{
	const json_int_t raw_id = job_raw_id(id);
	const json_t *task = scheduler_get(text_of("/tasks/%lld", (long long)raw_id));
	const int is_array = json_object_get(task, "indices") != NULL;

	if (task_is_final(task))
		fail("Job has already finished for job %s", id);
	if (is_array || (job_state_of(task) == PENDING && is_hold != (strcmp(task_text(task, "state"), "held") == 0)))
		(void)operate(raw_id, is_hold ? "hold" : "release", "");
}

/* The text is "TIME", or "+TIME" or "-TIME" to change the current limit. */
static void update_limit(json_int_t id, const char *text)
{
	const int is_relative = text[0] == '+' || text[0] == '-';
	const int64_t ms = limit_read("TimeLimit", is_relative ? text + 1 : text) * 1000;
	const int64_t old = task_number(scheduler_get(text_of("/tasks/%lld", (long long)id)), "timeout_ms");
	long long limit = ms;

	if (is_relative)
		limit = text[0] == '+' ? old + ms : old - ms;
	if (limit <= 0 || (is_relative && old <= 0))
		fail("TimeLimit: \"%s\" would leave no limit; specify one from a minute to 365 days", text);
	(void)operate(id, "timeout", text_of("{\"timeout_ms\":%lld}", limit));
}

static void update_job(const char *id)
{
	const char *text = given_or("priority", "0");
	int64_t priority;

	if (text[0] == '+' || option_number(text, 0, INT32_MAX, &priority) != 0)
		fail("Priority: expected a number from 0 to %d, not \"%s\"", INT32_MAX, text);
	if (given("timelimit"))
		update_limit(job_raw_id(id), given("timelimit"));
	if (priority > 0)
		(void)operate(job_raw_id(id), "priority", text_of("{\"priority\":%d}", (int)priority));
	else if (given("priority")) /* In Slurm, a job with priority 0 is held. */
		hold(id, 1);
}

static void update_node(const char *name)
{
	static struct call call;
	const char *reason = given("reason");
	const json_t *body = lasting_json(json_pack("{s:o*}", "reason", reason ? utf8_string(reason) : NULL));
	const char *path = text_of("/workers/%s/%s", name, reason ? "drain" : "uncordon");

	if (strcasecmp(given_or("state", ""), reason ? "drain" : "resume") != 0 || strpbrk(name, "/?#%"))
		fail("expected a node's name with State=DRAIN and a Reason, or with State=RESUME alone");
	if (call_post(scheduler(), &call, path, body) != 0)
		exit(CLI_FAILED);
}

/* A word is KEY=VALUE, KEY+=VALUE or KEY-=VALUE, or a key before its value, as in "job 12". Each becomes an option. */
static int update(char **words)
{
	const char *list;
	int of_job, of_node;

	for (; *words; words++) {
		const char *word = text_of("%.*s", (int)strcspn(*words, "+-="), *words);
		const char *sign = *words + strlen(word), *equals = strchr(sign, '=');
		const char *keys = "jobid,timelimit,priority,nodename,state,reason", *key = list_next(&keys);

		while (key && !abbreviates(word, key))
			key = list_next(&keys);
		if (!key || (!equals && !words[1]))
			fail("unexpected \"%s\"; " UPDATE_USAGE, *words);
		given_set(key, equals ? text_of("%.*s%s", (int)(equals - sign), sign, equals + 1) : *++words);
	}
	of_job = given("timelimit") || given("priority");
	of_node = given("nodename") || given("state") || given("reason");
	list = of_job ? given_or("jobid", "") : hosts_expand(given("nodename"));
	if (!list[0] || (of_node && (of_job || given("jobid"))))
		fail(UPDATE_USAGE);
	for (const char *item; (item = list_next(&list));)
		(of_job ? update_job : update_node)(item);
	return CLI_OK;
}

int scontrol_main(int argc, char **argv)
{
	const int at = given_read(options, argc, argv, 0);
	const char *verb = at < argc ? argv[at] : "";
	char *what = text_of("%s", at + 1 < argc ? argv[at + 1] : "");

	if (strcmp(verb, "update") == 0)
		return update(argv + at + 1);
	if (!list_has("show,hold,uhold,release,requeue", verb) || at + 1 >= argc)
		fail("expected show WHAT [NAME], update KEY=VALUE..., hold JOB..., release JOB... or requeue JOB...");
	if (strcmp(verb, "show") == 0) {
		const char *kind = strsep(&what, "=");

		if (at + 2 + !what < argc)
			fail("too many arguments for show");
		show(kind, what ? what : argv[at + 2]);
		return CLI_OK;
	}
	for (int i = at + 1; i < argc; i++) {
		const char *list = argv[i] + (strncasecmp(argv[i], "jobid=", 6) == 0 ? 6 : 0);

		for (const char *id; (id = list_next(&list));)
			if (strcmp(verb, "requeue") == 0)
				requeue(id);
			else
				hold(id, strcmp(verb, "release") != 0);
	}
	return CLI_OK;
}
