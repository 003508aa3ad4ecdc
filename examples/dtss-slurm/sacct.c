/* SPDX-License-Identifier: MIT */
#include "dtss-slurm/fields.h"

#include <stdlib.h>
#include <string.h>
#include <unistd.h>
#include "common/saved.h"

#define FORMAT "JobID,JobName,Partition,Account,AllocCPUS,State,ExitCode"
#define FORMAT_BRIEF "JobID,State,ExitCode"
#define FORMAT_LONG                                                                                                    \
	"JobID,JobIDRaw,JobName,Partition,MaxRSS,TotalCPU,NTasks,AllocCPUS,Elapsed,State,ExitCode,ReqMem,AllocTRES"
#define WIDTH_MAX 10000

static const struct slurm_option options[] = {
	{ "accounts", 'A', LIST, MAPPED, NULL, NULL },      { "allocations", 'X', FLAG, MAPPED, NULL, NULL },
	{ "allusers", 'a', FLAG, MAPPED, NULL, NULL },      { "brief", 'b', FLAG, MAPPED, NULL, NULL },
	{ "clusters", 'M', VALUE, MAPPED, NULL, NULL },     { "delimiter", 0, VALUE, MAPPED, NULL, NULL },
	{ "endtime", 'E', VALUE, MAPPED, NULL, NULL },      { "format", 'o', LIST, MAPPED, "SACCT_FORMAT", NULL },
	{ "helpformat", 'e', FLAG, MAPPED, NULL, NULL },    { "jobs", 'j', LIST, MAPPED, NULL, NULL },
	{ "long", 'l', FLAG, MAPPED, NULL, NULL },          { "name", 0, LIST, MAPPED, NULL, NULL },
	{ "nodelist", 'N', VALUE, MAPPED, NULL, NULL },     { "noheader", 'n', FLAG, MAPPED, NULL, NULL },
	{ "parsable", 'p', FLAG, MAPPED, NULL, NULL },      { "parsable2", 'P', FLAG, MAPPED, NULL, NULL },
	{ "partition", 'r', LIST, MAPPED, NULL, NULL },     { "qos", 'q', LIST, MAPPED, NULL, NULL },
	{ "starttime", 'S', VALUE, MAPPED, NULL, NULL },    { "state", 's', LIST, MAPPED, NULL, NULL },
	{ "user", 'u', LIST, MAPPED, NULL, NULL },          { "allclusters", 'L', FLAG, NO_EFFECT, NULL, NULL },
	{ "duplicates", 'D', FLAG, NO_EFFECT, NULL, NULL }, { "local", 0, FLAG, NO_EFFECT, NULL, NULL },
	{ "noconvert", 0, FLAG, NO_EFFECT, NULL, NULL },    { "verbose", 'v', FLAG, NO_EFFECT, NULL, NULL },
	{ "json", 0, FLAG, REFUSED, NULL, NULL },           { "truncate", 'T', FLAG, REFUSED, NULL, NULL },
	{ "units", 0, VALUE, MAPPED, NULL, NULL },          { 0 }
};

static const struct slurm_column columns[] = {
	{ "Account", JOB_ACCOUNT, 0, NULL, 10 },
	{ "AllocCPUS", JOB_CPUS, 0, NULL, 10 },
	{ "AllocNodes", JOB_NODES, 0, NULL, 10 },
	{ "AllocTRES", JOB_TRES, 0, NULL, 10 },
	{ "Cluster", JOB_CLUSTER, 0, NULL, 10 },
	{ "Comment", JOB_COMMENT, 0, NULL, 14 },
	{ "Constraints", JOB_FEATURES, 0, NULL, 19 },
	{ "CPUTime", JOB_CPU_TIME, 0, NULL, 10 },
	{ "CPUTimeRAW", JOB_CPU_TIME_S, 0, NULL, 10 },
	{ "Elapsed", JOB_ELAPSED, 0, NULL, 10 },
	{ "ElapsedRaw", JOB_ELAPSED_S, 0, NULL, 10 },
	{ "End", JOB_END, 0, NULL, 19 },
	{ "ExitCode", JOB_EXIT_CODE, 0, NULL, 8 },
	{ "JobID", JOB_ID, 0, NULL, -12 },
	{ "JobIDRaw", JOB_RAW_ID, 0, NULL, -12 },
	{ "JobName", JOB_NAME, 0, NULL, 10 },
	{ "MaxRSS", JOB_PEAK_MEMORY, 0, NULL, 10 },
	{ "NCPUS", JOB_CPUS, 0, NULL, 10 },
	{ "NNodes", JOB_NODES, 0, NULL, 8 },
	{ "NodeList", JOB_NODE, 0, NULL, 15 },
	{ "NTasks", JOB_TASKS, 0, NULL, 8 },
	{ "Partition", JOB_PARTITION, 0, NULL, 10 },
	{ "Priority", JOB_PRIORITY, 0, NULL, 10 },
	{ "QOS", JOB_QOS, 0, NULL, 10 },
	{ "Reason", JOB_REASON, 0, NULL, 22 },
	{ "ReqCPUS", JOB_CPUS, 0, NULL, 8 },
	{ "ReqMem", JOB_MEMORY, 0, NULL, 10 },
	{ "ReqTRES", JOB_TRES, 0, NULL, 10 },
	{ "Start", JOB_START, 0, NULL, 19 },
	{ "State", JOB_STATE, 0, NULL, 10 },
	{ "Submit", JOB_SUBMITTED, 0, NULL, 19 },
	{ "Timelimit", JOB_LIMIT, 0, NULL, 10 },
	{ "TimelimitRaw", JOB_LIMIT_MINUTES, 0, NULL, 12 },
	{ "TotalCPU", JOB_CPU_USED, 0, NULL, 10 },
	{ "User", JOB_USER, 0, NULL, 9 },
	{ "WorkDir", JOB_DIRECTORY, 0, NULL, 20 },
	{ 0 },
};

static const char blank_fields[] =
	"AdminComment,AssocID,AveCPU,AveCPUFreq,AveDiskRead,AveDiskWrite,AvePages,AveRSS,AveVMSize,BlockID,"
	"ConsumedEnergy,ConsumedEnergyRaw,Container,DBIndex,DerivedExitCode,Eligible,Flags,GID,Group,Layout,"
	"MaxDiskRead,MaxDiskReadNode,MaxDiskReadTask,MaxDiskWrite,MaxDiskWriteNode,MaxDiskWriteTask,MaxPages,"
	"MaxPagesNode,MaxPagesTask,MaxRSSNode,MaxRSSTask,MaxVMSize,MaxVMSizeNode,MaxVMSizeTask,McsLabel,MinCPU,"
	"MinCPUNode,MinCPUTask,QOSRAW,ReqCPUFreq,ReqCPUFreqGov,ReqCPUFreqMax,ReqCPUFreqMin,ReqNodes,Reservation,"
	"ReservationId,Reserved,ResvCPU,ResvCPURAW,SubmitLine,Suspended,SystemComment,SystemCPU,TRESUsageInAve,"
	"TRESUsageInMax,TRESUsageInMaxNode,TRESUsageInMaxTask,TRESUsageInMin,TRESUsageInMinNode,TRESUsageInMinTask,"
	"TRESUsageInTot,TRESUsageOutAve,TRESUsageOutMax,TRESUsageOutMaxNode,TRESUsageOutMaxTask,TRESUsageOutMin,"
	"TRESUsageOutMinNode,TRESUsageOutMinTask,TRESUsageOutTot,UID,UserCPU,WCKey,WCKeyID";

/* A field can be abbreviated. The table is sorted, so that an exact name comes before the longer ones. */
static const struct slurm_column *column_of(const char *name)
{
	for (const struct slurm_column *column = columns; name[0] && column->name; column++)
		if (strncasecmp(column->name, name, strlen(name)) == 0)
			return column;
	return layout_column(layout_with_blanks(columns, blank_fields), name);
}

static const char *default_format(void)
{
	if (given("brief"))
		return FORMAT_BRIEF;
	return given("long") ? FORMAT_LONG : FORMAT;
}

static struct layout_cell *given_layout(void)
{
	const char *list = given_or("format", default_format());
	struct layout_cell *cells = lasting((strlen(list) + 1) * sizeof *cells), *cell = cells;

	for (char *rest; (rest = list_next(&list)); cell++) {
		int64_t width = 0;

		cell->column = column_of(saved_trim(strsep(&rest, "%")));
		if (rest && option_number(rest, -WIDTH_MAX, WIDTH_MAX, &width) != 0)
			fail("Invalid field width: \"%s\"", rest);
		cell->width = width ? (int)width : cell->column->width;
	}
	return cells;
}

/* A job and its script each have some fields of their own. */
static const char *value_of(const struct job *job, int field)
{
	static const int of_job[] = { JOB_PARTITION, JOB_USER,   JOB_LIMIT,     JOB_LIMIT_MINUTES, JOB_MEMORY,  JOB_QOS,
				      JOB_COMMENT,   JOB_REASON, JOB_DIRECTORY, JOB_PRIORITY,      JOB_FEATURES };

	for (size_t i = 0; job->is_step && i < LENGTH(of_job); i++)
		if (field == of_job[i])
			return "";
	if (!job->is_step && (field == JOB_PEAK_MEMORY || field == JOB_TASKS))
		return "";
	return field_for_sacct(job, field);
}

/* Prints the header if job is NULL. */
static void print_line(const struct layout_cell *cells, const struct job *job)
{
	const int is_parsable = given("parsable") || given("parsable2");

	for (const struct layout_cell *cell = cells; cell->column; cell++) {
		layout_print_value(job ? value_of(job, cell->column->field) : cell->column->name,
				   is_parsable ? 0 : cell->width, job ? "+" : "");
		if (cell[1].column || !given("parsable2"))
			(void)fputs(is_parsable ? given_or("delimiter", "|") : " ", stdout);
	}
	for (const struct layout_cell *cell = cells; !job && !is_parsable && cell->column; cell++) {
		(void)fputs(cell == cells ? "\n" : "", stdout);
		for (int i = 0; i <= abs(cell->width); i++)
			(void)putchar(i < abs(cell->width) ? '-' : ' ');
	}
	(void)putchar('\n');
}

static void print_job(const struct layout_cell *cells, struct job job)
{
	const int is_batch = json_lists(job.task, "argv", "job");

	job.state = job.state == COMPLETING ? CANCELLED : job.state; /* Accounting has no such state. */
	print_line(cells, &job);
	if (given("allocations") || !is_batch || !job_attempt(&job))
		return;
	job.is_step = 1;
	if (job.state == TIMEOUT || job.state == NODE_FAIL || (job.state == FAILED && job_exit_code(&job) == 0))
		job.state = CANCELLED;
	print_line(cells, &job);
}

/* Only the script is recorded as a step. So ID.batch selects its job, and any other step nothing. */
static const char *given_ids(void)
{
	const char *list = given("jobs"), *ids = "";

	for (char *step; (step = list_next(&list));) {
		const char *id = strsep(&step, ".");

		if (!step || strncmp(step, "ba", 2) == 0)
			ids = text_of("%s,%s", ids, id);
	}
	return given("jobs") ? ids : NULL;
}

int sacct_main(int argc, char **argv)
{
	const struct layout_cell *layout;
	struct jobs jobs;
	int64_t until_s;

	given_read_only(options, argc, argv);
	for (const struct slurm_column *column = columns; given("helpformat") && column->name; column++)
		(void)puts(column->name);
	if (given("helpformat"))
		return CLI_OK;
	if (given("units") && (strlen(given("units")) != 1 || !strcasestr(SIZE_UNITS, given("units"))))
		fail("--units: expected K, M, G, T or P, not \"%s\"", given("units"));
	layout = given_layout();
	if (!given("starttime") && !given("jobs"))
		given_set("starttime", "today");
	if (!given("user") && !given("allusers") && !given("jobs") && getuid() != 0)
		given_set("me", "");
	until_s = given("endtime") ? given_instant("endtime", 0) : INT64_MAX;
	jobs = jobs_find(&(struct job_query){
		.ids = given_ids(),
		.users = jobs_given_users(),
		.names = given("name"),
		.partitions = given("partition"),
		.accounts = given("accounts"),
		.qos = given("qos"),
		.nodes = given("nodelist") ? hosts_expand(given("nodelist")) : NULL,
		.states = given("state") ? job_states_read(given("state")) : ALL_STATES,
		.since_s = given("starttime") ? given_instant("starttime", 0) : 0,
	});
	if (!given("noheader"))
		print_line(layout, NULL);
	for (size_t i = 0; i < jobs.count; i++)
		if (task_time(jobs.at[i].task, "created_at") / NS_PER_S <= until_s)
			print_job(layout, jobs.at[i]);
	return CLI_OK;
}
