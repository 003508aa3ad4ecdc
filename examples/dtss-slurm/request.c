/* SPDX-License-Identifier: MIT */
#include "dtss-slurm/request.h"

#include <ctype.h>
#include <errno.h>
#include <stdlib.h>
#include <string.h>
#include <unistd.h>
#include "common/rfc3339.h"
#include "common/shared_env.h"
#include "dtss-slurm/jobs.h"
#include "dtss-slurm/nodes.h"

#define ONE_NODE "a job runs on one machine"
#define SYSTEM_PATH "/usr/local/bin:/usr/bin:/bin"
#define SUBMIT_ONLY "export,parsable,quiet,wrap" /* The command of the task omits these options. */

/* Returns the member, and first sets it to the empty value if it is missing. */
static json_t *member_of(json_t *task, const char *name, json_t *(*empty)(void))
{
	if (!json_object_get(task, name))
		json_object_set_new(task, name, empty());
	return json_object_get(task, name);
}

static void add_tags(json_t *task, const char *member, const char *prefix, const char *list)
{
	for (const char *tag; (tag = list_next(&list));)
		if (!json_lists(task, member, tag = text_of("%s%s", prefix, tag)))
			json_array_append_new(member_of(task, member, json_array), utf8_string(tag));
}

static void add_features(json_t *task, const char *member, const char *option)
{
	char *list = text_of("%s", given_or(option, ""));

	if (strpbrk(list, "[(*") || (strchr(list, '|') && strpbrk(list, "&,")))
		fail("--%s: only features that are all joined by & or all by | are supported, not \"%s\"", option,
		     list);
	for (char *joint; (joint = strpbrk(list, "&|"));)
		*joint = ',';
	add_tags(task, member, "", list);
}

static int64_t greater(int64_t a, int64_t b)
{
	return a > b ? a : b;
}

int64_t request_tasks(void)
{
	const char *nodes = given_or("nodes", "1");

	if (strcmp(nodes, "1") != 0 && strncmp(nodes, "1-", 2) != 0)
		fail("--nodes=%s is not supported: " ONE_NODE, nodes);
	if (strcmp(given_or("mpi", "none"), "none") != 0)
		fail("--mpi=%s is not supported: start an MPI program with mpiexec in an sbatch script", given("mpi"));
	if (strchr(hosts_expand(given("nodelist")), ','))
		fail("--nodelist=%s is not supported: " ONE_NODE, given("nodelist"));
	if (given("ntasks") || given("ntasks-per-node") || given("tasks-per-node"))
		return given_count("ntasks", given_count("ntasks-per-node", given_count("tasks-per-node", 1)));
	if (given("gpus") && request_gpus_per_task())
		return greater(1, request_gpus(1) / request_gpus_per_task());
	return greater(1, request_gpus(1) * given_count("ntasks-per-gpu", 0));
}

/* Removes the count from "[TYPE:]COUNT" or "TYPE" and returns it. A GPU's type may start with digits, as in "2080ti". */
static int64_t count_cut(const char *name, char *text)
{
	char *colon = strrchr(text, ':'), *last = colon ? colon + 1 : text;
	const char *suffix = last + strspn(last, "0123456789");
	const int is_model = strcmp(name, "gpu") == 0 && isalpha((unsigned char)suffix[0]) && suffix[1];
	int64_t count;

	if (suffix == last || is_model)
		return 1;
	if (option_number(last, 0, INT32_MAX, &count) != 0)
		fail("expected a number of the resource %s, not \"%s\"", name, last);
	*(colon ? colon : text) = '\0';
	return count;
}

/* Sets the resources in one option's list. Its items start with a name if common_name is NULL. Types add up, and become tags. */
static void add_counted(json_t *task, const char *common_name, const char *list, int64_t times)
{
	json_t *sums = lasting_json(json_object()), *by_type = lasting_json(json_object());

	for (char *type; (type = list_next(&list));) {
		const char *name = common_name ? common_name : strsep(&type, ":");
		const int64_t count = (type ? count_cut(name, type) : 1) * times;
		const char *key = text_of("%s:%s", name, type ? type : "");
		const int64_t growth = count - json_integer_value(json_object_get(by_type, key));

		if (count == 0)
			continue;
		add_tags(task, "tags", "", type);
		json_object_set_new(by_type, key, json_integer(count));
		json_object_set_new(sums, name, json_integer(json_integer_value(json_object_get(sums, name)) + growth));
	}
	(void)json_object_update(member_of(task, "resources", json_object), sums);
}

static int can_run(const json_t *worker, json_t *task, const char *partition)
{
	const char *name;
	json_t *value;
	size_t i;

	json_array_foreach (json_object_get(task, "tags"), i, value) {
		const char *tag = json_string_value(value);
		const int is_node = strncmp(tag, DTSS_TAG_ON, strlen(DTSS_TAG_ON)) == 0;

		if (!json_lists(worker, is_node ? "names" : "tags", is_node ? tag + strlen(DTSS_TAG_ON) : tag))
			return 0;
	}
	json_object_foreach (json_object_get(task, "resources"), name, value)
		if (task_number(json_object_get(worker, "resources"), name) < json_integer_value(value))
			return 0;
	return strcmp(task_text(worker, "status"), "offline") != 0 && worker_serves(worker, partition);
}

/* Returns the least amount of a resource among the partition's online workers that can run the task, or 0. */
static int64_t smallest_offer(json_t *task, const char *partition, const char *resource)
{
	const json_t *worker;
	int64_t least = 0;
	size_t i;

	json_array_foreach (json_object_get(scheduler_get("/workers"), "workers"), i, worker) {
		const int64_t amount = task_number(json_object_get(worker, "resources"), resource);

		if (amount > 0 && (least == 0 || amount < least) && can_run(worker, task, partition))
			least = amount;
	}
	return least;
}

/* A task has one queue, so this takes the first partition that can run it. */
static void add_partition(json_t *task)
{
	const char *list = given("partition"), *rest = list, *chosen = list_next(&rest);

	if (list_next(&rest)) {
		const char *usable = list_next(&list);

		while (usable && !smallest_offer(task, usable, "cpu"))
			usable = list_next(&list);
		chosen = usable ? usable : chosen;
		caution("--partition: a job can wait in only one partition; using \"%s\"", chosen);
	}
	given_set("partition", chosen);
	if (chosen)
		json_object_set_new(task, "queue", json_string(chosen));
}

/* A task needs all its tags, so of the features in "a|b" this takes the first with which a worker can run it. */
static void add_either_feature(json_t *task)
{
	json_t *features = lasting_json(json_object()), *feature;
	const char *chosen = NULL;
	size_t i;

	add_features(features, "tags", "constraint");
	json_array_foreach (json_object_get(features, "tags"), i, feature) {
		json_t *candidate = lasting_json(json_deep_copy(task));

		add_tags(candidate, "tags", "", json_string_value(feature));
		if (!chosen && smallest_offer(candidate, given_or("partition", ""), "cpu"))
			chosen = json_string_value(feature);
	}
	if (!chosen)
		chosen = json_string_value(json_array_get(json_object_get(features, "tags"), 0));
	if (!chosen)
		fail("--constraint: expected the names of features, not \"%s\"", given("constraint"));
	add_tags(task, "tags", "", chosen);
	caution("--constraint: a job can wait for only one of these features; using \"%s\"", chosen);
}

/* The scheduler cannot give a task all that a worker has of a resource, so this asks for all of the smallest worker's. */
static void add_whole(json_t *task, const char *option, const char *resource, int64_t unit)
{
	const int64_t amount = smallest_offer(task, given_or("partition", ""), resource) / unit * unit;

	if (amount > 0)
		json_object_set_new(json_object_get(task, "resources"), resource, json_integer(amount));
	else
		caution("%s has no effect, because no worker that can run the job is online", option);
}

/* Adds the generic resources in the list gres, and those of the GPU options. Returns the number of GPUs. */
static int64_t add_generic(json_t *task, const char *gres, int64_t tasks)
{
	static const char *const gpu_options[] = { "gpus-per-task", "gpus-per-node", "gpus" };

	add_counted(task, NULL, strcasecmp(gres, "none") == 0 ? NULL : gres, 1);
	for (size_t i = 0; i < LENGTH(gpu_options); i++) {
		const char *list = given(gpu_options[i]);

		add_counted(task, "gpu", list && !list[0] ? "1" : list, i == 0 ? tasks : 1);
	}
	return json_integer_value(json_object_get(json_object_get(task, "resources"), "gpu"));
}

int64_t request_gpus(int64_t tasks)
{
	const char *rest = given("gres"), *gpus = "";

	for (const char *item; (item = list_next(&rest));) /* A step ignores the other resources, valid or not. */
		if (strncmp(item, "gpu", strlen("gpu")) == 0)
			gpus = text_of("%s,%s", gpus, item);
	return add_generic(lasting_json(json_object()), gpus + (gpus[0] == ','), tasks);
}

int64_t request_gpus_per_task(void)
{
	return count_cut("gpu", text_of("%s", given_or("gpus-per-task", "0")));
}

const char *request_step_rule(void)
{
	const char *rule = env_value(RULE_VARIABLE);

	if (rule && strcmp(rule, "wait") != 0)
		fail(RULE_VARIABLE ": expected \"wait\" or no value, not \"%s\"", rule);
	return rule;
}

static void add_resources(json_t *task)
{
	json_t *resources = member_of(task, "resources", json_object);
	const int64_t tasks = request_tasks();
	int64_t cpus = greater(tasks * given_count("cpus-per-task", 1), given_count("mincpus", 1)), gpus, per_gpu;
	double mib;

	gpus = add_generic(task, given_or("gres", ""), tasks);
	if (!gpus && given("ntasks-per-gpu") && given("ntasks")) {
		gpus = (tasks - 1) / given_count("ntasks-per-gpu", 1) + 1;
		json_object_set_new(resources, "gpu", json_integer(gpus));
	}
	per_gpu = given_count("cpus-per-gpu", given_count("ntasks-per-gpu", 0) * given_count("cpus-per-task", 1));
	if (gpus > INT32_MAX || cpus > INT32_MAX || per_gpu > INT32_MAX)
		fail("the job asks for too many CPUs or GPUs");
	cpus = greater(cpus, gpus * per_gpu);
	mib = (double)given_mib("mem") + (double)given_mib("mem-per-cpu") * (double)cpus +
	      (double)given_mib("mem-per-gpu") * (double)gpus;
	if (mib > INT32_MAX)
		fail("the job asks for too much memory");
	json_object_set_new(resources, "cpu", json_integer(cpus * 1000));
	if (mib > 0)
		json_object_set_new(resources, "memory", json_integer((int64_t)mib * MIB));
}

static int is_excluded(const json_t *worker)
{
	const char *list = hosts_expand(given("exclude"));

	for (const char *node; (node = list_next(&list));)
		if (json_lists(worker, "names", node))
			return 1;
	return 0;
}

/*
 * The scheduler only chooses an excluded node last, and can require only one node. So if an excluded node can run the job, the
 * job needs the only other node, or is refused. A node that becomes usable later is caught when the job starts there.
 */
static void enforce_exclusion(json_t *task)
{
	const char *excluded = NULL, *other = NULL;
	const json_t *worker;
	size_t i, others = 0;

	json_array_foreach (json_object_get(scheduler_get("/workers"), "workers"), i, worker) {
		if (!can_run(worker, task, given_or("partition", "")))
			continue;
		if (!is_excluded(worker)) {
			other = task_text(worker, "name");
			others++;
		} else if (node_is_usable(worker)) {
			excluded = task_text(worker, "name");
		}
	}
	if (excluded && others != 1)
		fail("--exclude: %s can run the job, and would get it when no other node is free; choose the nodes "
		     "with --constraint, --partition or --nodelist, or drain %s",
		     excluded, excluded);
	if (excluded)
		add_tags(task, "tags", DTSS_TAG_ON, other);
}

/* Adds what decides which workers can run the task. Each part depends on the earlier ones. */
static void add_placement(json_t *task)
{
	const int has_alternatives = strchr(given_or("constraint", ""), '|') != NULL;

	add_resources(task);
	if (!has_alternatives)
		add_features(task, "tags", "constraint");
	add_features(task, "prefer_tags", "prefer");
	add_tags(task, "tags", DTSS_TAG_ON, hosts_expand(given("nodelist")));
	add_tags(task, "avoid_tags", DTSS_TAG_ON, hosts_expand(given("exclude")));
	add_partition(task);
	if (has_alternatives)
		add_either_feature(task);
	if (given("exclusive"))
		add_whole(task, "--exclusive", "cpu", 1000);
	if ((given("mem") || given("mem-per-cpu")) && task_number(json_object_get(task, "resources"), "memory") <= 0)
		add_whole(task, "--mem=0", "memory", MIB);
	if (given("exclude"))
		enforce_exclusion(task);
	if (given("licenses"))
		caution("--licenses has no effect; licenses are not counted");
}

/* Adds one condition, such as "afterok:12:13_4". */
static void add_dependency(json_t *task, char *text)
{
	static const char *const kinds[][2] = { { "afterok", "ok" },
						{ "afterany", "any" },
						{ "after", "started" },
						{ "afternotok", "notok" },
						{ "aftercorr", "each" } };
	const char *kind = text[0] >= '0' && text[0] <= '9' ? "afterany" : strsep(&text, ":"), *when = NULL;

	for (size_t i = 0; i < LENGTH(kinds); i++)
		when = strcmp(kind, kinds[i][0]) == 0 ? kinds[i][1] : when;
	if (!when || !text || strpbrk(text, "?+"))
		fail("--dependency: expected singleton, or after, afterok, afternotok, afterany or aftercorr with job "
		     "IDs and without ? or +, not \"%s\"",
		     given("dependency"));
	for (const char *id; (id = strsep(&text, ":"));) {
		const char *entry = text_of("%s:%lld", when, (long long)job_raw_id(id));

		if (!json_lists(task, "after", entry))
			json_array_append_new(member_of(task, "after", json_array), json_string(entry));
	}
	/* In Slurm, afternotok with several jobs means that all of them must fail. */
	if (strcmp(when, "notok") == 0 && !json_lists(task, "allow", "missed_failure"))
		json_array_append_new(member_of(task, "allow", json_array), json_string("missed_failure"));
}

static void add_start(json_t *task)
{
	const char *list = given("dependency"), *nice = given("nice");
	const char *priority = given_or("priority", "0");
	char instant[RFC3339_LEN];
	int64_t number;

	for (char *condition; (condition = list_next(&list));) {
		if (strcmp(condition, "singleton") == 0)
			json_object_set_new(task, "singleton", json_true());
		else
			add_dependency(task, condition);
	}
	if (nice)
		priority = nice[0] ? nice : "100";
	if (option_number(priority, -INT32_MAX, INT32_MAX, &number) != 0)
		fail("--%s: expected an integer, not \"%s\"", nice ? "nice" : "priority", priority);
	if (number != 0)
		json_object_set_new(task, "priority", json_integer(nice ? -number : number));
	if (given("hold"))
		json_object_set_new(task, "hold", json_true());
	if (!given("begin") || (number = given_instant("begin", 1)) <= time(NULL))
		return;
	if (number > INT64_MAX / NS_PER_S)
		fail("--begin: \"%s\" is too far in the future", given("begin"));
	rfc3339_format(instant, number * NS_PER_S, 0);
	json_object_set_new(task, "not_before", json_string(instant));
}

static void add_array(json_t *task, const char *option)
{
	const char *close = option[0] == '[' ? strchr(option, ']') : NULL; /* as in "[1-9]%2" */
	const char *text = close ? text_of("%.*s%s", (int)(close - option - 1), option + 1, close + 1) : option;
	const struct indices indices = indices_read(text);
	const char *limit = strchr(text, '%');
	int64_t most = 0;

	if (strchr(text, ']') || (limit && option_number(limit + 1, 0, DTSS_ARRAY_INDEX_MAX, &most) != 0))
		fail("--array: expected indices and an optional limit, such as 1-100%%10, not \"%s\"", text);
	json_object_set_new(task, "array", json_string(indices_text(&indices)));
	if (most > 0)
		json_object_set_new(task, "max_active", json_integer(most));
}

/* Recognizes the comment in "--mem=4G# note". A "#" that no such text follows is part of its word, as in "-J C# -c 2". */
static int is_attached_comment(const char *text, const char *separators)
{
	const size_t gap = text[0] == '#' && strchr(separators, ' ') ? strspn(text + 1, separators) : 0;

	return gap > 0 && !strchr("-#", text[1 + gap]);
}

json_t *request_words(const char *text, const char *separators)
{
	json_t *words = lasting_json(json_array());
	char *word = lasting(strlen(text) + 1);

	while (*(text += strspn(text, separators)) && *text != '#') {
		char *end = word, quote = 0;

		for (; *text && (quote || !strchr(separators, *text)); text++) {
			if (!quote && is_attached_comment(text, separators))
				break;
			if (!quote && (*text == '"' || *text == '\''))
				quote = *text;
			else if (*text == quote)
				quote = 0;
			else
				*end++ = *text;
		}
		*end = '\0';
		if (quote)
			fail("unmatched quote in \"%s\"", word);
		json_array_append_new(words, utf8_string(word));
	}
	return words;
}

/* Removes the variables whose names the predicate selects. */
static void variables_remove(int (*selects)(const char *name, const void *ctx), const void *ctx)
{
	char **kept = environ;

	for (char **at = environ; *at; at++)
		if (!selects(text_of("%.*s", (int)strcspn(*at, "="), *at), ctx))
			*kept++ = *at;
	*kept = NULL;
}

/* Slurm's variables, those of the task and those that name its GPUs always stay. */
static int is_unlisted(const char *name, const void *names)
{
	return !list_has(names, name) && strncmp(name, "SLURM_", 6) != 0 && strncmp(name, "DTSS_", 5) != 0 &&
	       strncmp(name, "CUDA_", 5) != 0;
}

static int is_of_job(const char *name, const void *ctx)
{
	(void)ctx;
	if (list_has("PMI_FD,PMIX_NAMESPACE",
		     name)) /* A step with several tasks sets them; see mpi_forbid_singletons(). */
		return 1;
	return strncmp(name, "SLURM", 5) == 0 || strncmp(name, RUNNING_PREFIX, strlen(RUNNING_PREFIX)) == 0;
}

void request_export(void)
{
	const char *names = "";
	int keeps_all = 0;
	json_t *word;
	size_t i;

	json_array_foreach (request_words(given_or("export", "ALL"), ","), i, word) {
		char *value = text_of("%s", json_string_value(word));
		const char *name = strsep(&value, "=");

		keeps_all |= !value && strcasecmp(name, "ALL") == 0;
		names = text_of("%s,%s", names, name);
		if (value && setenv(name, value, 1) != 0)
			fail("--export: cannot set \"%s\": %s", name, strerror(errno));
	}
	if (!keeps_all)
		variables_remove(is_unlisted, names);
}

/* The job finds dtss-slurm and Slurm's commands at the front of its PATH. */
static json_t *job_environment(const char *here)
{
	char directory[PATH_LEN_MAX], host[HOST_NAME_MAX + 1] = "";
	const char *path, *rule = request_step_rule();
	json_t *variables;

	if (getenv("SLURM_JOB_ID")) /* They describe the job that is submitting this one. */
		variables_remove(is_of_job, NULL);
	request_export();
	program_beside("slurm", directory);
	path = env_value("PATH") ? env_value("PATH") : SYSTEM_PATH;
	if (directory[0] == '/' && (strcspn(path, ":") != strlen(directory) || strstr(path, directory) != path))
		path = text_of("%s:%s", directory, path);
	(void)gethostname(host, sizeof host - 1);
	variables = shared_env_capture();
	if (!variables)
		exit(CLI_FAILED);
	json_object_set_new(variables, "PATH", utf8_string(path));
	if (rule)
		json_object_set_new(variables, RULE_VARIABLE, json_string(rule));
	if (env_value("TMPDIR")) /* Like any other variable, it stays behind if it is not UTF-8. */
		(void)json_object_set_new(variables, TMPDIR_VARIABLE, json_string(env_value("TMPDIR")));
	json_object_set_new(variables, "SLURM_SUBMIT_DIR", utf8_string(here));
	json_object_set_new(variables, "SLURM_SUBMIT_HOST", utf8_string(host));
	return variables;
}

static json_t *job_command(const char *mode, char **words, int count)
{
	const char *omitted = strcmp(mode, "job") == 0 ? SUBMIT_ONLY ",wait" : SUBMIT_ONLY;
	json_t *argv = json_pack("[s, s]", "dtss-slurm", mode), *value;
	const char *name;

	json_object_foreach (given_all(), name, value) {
		const struct slurm_option *o = job_options;

		while (strcmp(o->name, name) != 0 || (o->only && strcmp(o->only, command_name) != 0))
			o++;
		if (o->effect == MAPPED && !list_has(omitted, name))
			json_array_append_new(argv, json_sprintf(o->argument == FLAG ? "--%s" : "--%s=%s", name,
								 json_string_value(value)));
	}
	json_array_append_new(argv, json_string("--"));
	for (int i = 0; i < count; i++)
		json_array_append_new(argv, utf8_string(words[i]));
	return argv;
}

static const char *job_directory(const char *here)
{
	const char *path = given_or("chdir", "");

	if (path[0] && access(path, F_OK) != 0)
		caution("--chdir: \"%s\" does not exist here; the job waits until a worker has it", path);
	if (!path[0] || strcmp(path, ".") == 0)
		return here;
	return path[0] == '/' ? path : text_of("%s/%s", here, path);
}

json_t *request_task(const char *mode, char **words, int count)
{
	const char *here = getcwd(lasting(PATH_LEN_MAX), PATH_LEN_MAX);
	json_t *task;

	if (!here)
		fail("cannot determine the current directory: %s", strerror(errno));
	task = lasting_json(json_pack("{s:{s:o}}", "labels", JOB_LABEL, utf8_string(login_name(NULL))));
	if (!list_has("append,truncate", given_or("open-mode", "truncate")))
		fail("--open-mode: expected append or truncate, not \"%s\"", given("open-mode"));
	(void)given_signal();
	if (!given_or("job-name", "")[0])
		given_set("job-name", basename(words[0]));
	json_object_set_new(task, "name", json_string(given("job-name")));
	json_object_set_new(task, "cwd", utf8_string(job_directory(here)));
	add_placement(task);
	json_object_set_new(task, "argv", job_command(mode, words, count));
	json_object_set_new(task, "no_requeue", json_boolean(!given("requeue")));
	if (given_limit("time"))
		json_object_set_new(task, "timeout_ms", json_integer(given_limit("time") * 1000));
	if (given("signal")) /* Its timer is set from the options in the job's command. */
		json_object_set_new(json_object_get(task, "labels"), DTSS_LABEL_FIXED_TIMEOUT, json_string("signal"));
	json_object_set_new(json_object_get(task, "labels"), DTSS_LABEL_LONG_GRACE, json_string("slurm"));
	if (given("array"))
		add_array(task, given("array"));
	add_start(task);
	(void)scheduler(); /* It needs variables that --export may remove. */
	json_object_set_new(task, "shared_env", job_environment(here));
	return task;
}
