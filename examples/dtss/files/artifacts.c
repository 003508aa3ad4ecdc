/* SPDX-License-Identifier: MIT */
#include "dtss/files/files.h"

#include <errno.h>
#include <signal.h>
#include <stdlib.h>
#include <string.h>
#include <sys/stat.h>
#include "common/bundle/previous.h"
#include "common/step.h"
#include "common/task_spec.h"
#include "common/token_secret.h"
#include "dtss/client/again.h"
#include "dtss/client/cells.h"
#include "dtss/client/filter.h"
#include "dtss/client/pages.h"
#include "dtss/client/prefetch.h"
#include "dtss/files/transfer.h"
#include "dtss/output/parting.h"
#include "dtss/select/group.h"
#include "dtss/select/indices.h"
#include "dtss/view/flow.h"
#include "dtss/view/view.h"

/* Lists and downloads the artifacts of a task, an array or a run. */
#define SUBDIR_SIZE (DTSS_NAME_LEN_MAX + 64)
#define LIST_PATH "/tasks/%lld/artifacts"
#define FILES_PATH "/tasks/%lld/files?attempt=%lld"
#define FETCH_ADVICE "to fetch the artifacts, run dtss artifacts %lld --to DIR"
#define INCOMPLETE "warning: the artifacts of task %lld may be incomplete (state: %s)"
#define EARLIER_TRY "warning: task %lld has not succeeded, so the artifacts are those of its earlier try, task %lld"

struct collection {
	struct cli *cli;
	struct call call;
	struct transfer transfer;
	json_t *names;          /* the subdirectories that the tasks of a run have taken */
	const json_t *patterns; /* of the current task */
	int has_succeeded;      /* 1: the current task has succeeded. A marked array still has failed indices. */
	int may_fail;           /* 1: it has allow_failure, or the user has chosen its attempt. */
	int is_partial;         /* 1: some files are missing, unfinished or outdated. */
	size_t files, conflicts;
	size_t unstored; /* the tasks without artifacts or stored files whose worker may have kept some */
	long long first_unstored;
	int failed;
	int has_earlier; /* 1: the user has been told of an earlier attempt with artifacts. */
};

/* ---- one task ---- */

/* Returns 0 or an errno. */
static int make_directories(const char *dir)
{
	char path[PATH_LEN_MAX];

	snprintf(path, sizeof path, "%s/", dir);
	for (char *slash = strchr(path + 1, '/'); slash; slash = strchr(slash + 1, '/')) {
		*slash = '\0';
		if (mkdir(path, 0777) != 0 && errno != EEXIST) {
			const int err = errno;

			say("--to: cannot create %s: %s", path, strerror(err));
			return err;
		}
		*slash = '/';
	}
	return 0;
}

/* The attempt is named, because the task may start another one between two requests. */
static int download(struct collection *c, long long id, const char *subdir)
{
	char path[96];
	int rc;

	if (c->files == 0 && (c->transfer.courier.write_err = make_directories(c->cli->to)) != 0)
		return -1;
	snprintf(path, sizeof path, FILES_PATH, id, (long long)task_number(c->call.json, "attempt"));
	rc = transfer_receive(&c->transfer, path, c->patterns, c->cli->to, subdir[0] ? subdir : NULL);
	if (rc != 0)
		say("task %lld: %s", id, c->transfer.courier.problem.sentence);
	c->conflicts += rc == DTSS_E_CONFLICT;
	return rc == 0 || rc == DTSS_E_CONFLICT ? 0 : -1;
}

/* A table would shorten long paths. */
static void print_files(const struct collection *c, long long id, const char *subdir)
{
	const json_t *file;
	size_t i;

	if (c->cli->terminal && c->files == 0)
		printf("%-8s  %-10s  %11s  PATH\n", "TASK", "TYPE", "SIZE");
	json_array_foreach (json_object_get(c->call.json, "files"), i, file)
		output_printf(stdout, c->cli->terminal ? "%-8lld  %-10s  %11lld  %s%s%s\n" : "%lld\t%s\t%lld\t%s%s%s\n",
			      id, task_text(file, "type"), (long long)json_integer_value(json_object_get(file, "size")),
			      subdir, subdir[0] ? "/" : "", task_text(file, "path"));
}

/* Fetches the list into c->call. Returns its length. */
static size_t list_files(struct collection *c, long long id)
{
	char path[96];
	const size_t len = (size_t)snprintf(path, sizeof path, LIST_PATH, id);

	if (c->cli->attempt)
		snprintf(path + len, sizeof path - len, "?attempt=%llu", (unsigned long long)c->cli->attempt);
	c->failed |= call_persist(c->cli, &c->call, "GET", path, NULL) != 0;
	return json_array_size(json_object_get(c->call.json, "files"));
}

static int has_succeeded(const json_t *task)
{
	return strcmp(task_text(task, "state"), "succeeded") == 0;
}

static void collect_one(struct collection *c, long long id, const char *subdir)
{
	const size_t count = list_files(c, id);

	if (c->failed)
		return;
	if (c->cli->json && (count > 0 || c->patterns)) {
		(void)json_object_set_new(c->call.json, "task", json_integer(id));
		(void)json_object_set_new(c->call.json, "directory", json_string(subdir));
		print_json(c->call.json);
	}
	if (count > 0 && c->cli->to)
		c->failed = download(c, id, subdir) != 0;
	else if (count > 0 && !c->cli->json)
		print_files(c, id, subdir);
	c->files += count;
}

/* Only the worker's remark reports that undeclared files have stayed there. */
static int may_have_kept_files(const json_t *task)
{
	char remark[SENTENCE_MAX];

	task_remark(task, remark, sizeof remark);
	return !json_object_get(task, "artifacts") && remark[0];
}

static void note_unstored(struct collection *c, long long id)
{
	if (c->unstored++ == 0)
		c->first_unstored = id;
}

static void mention_unstored(struct collection *c)
{
	char remark[SENTENCE_MAX];

	if (c->unstored == 0 || c->failed || call_ask_task(c->cli, &c->call, c->first_unstored) != 0)
		return;
	task_remark(c->call.json, remark, sizeof remark);
	say("task %lld has stored no files for you: %s", c->first_unstored, remark);
	if (c->unstored > 1)
		say("%zu more tasks may have left files on their workers; see dtss show", c->unstored - 1);
}

/* ---- arrays and runs ---- */

struct index_tasks {
	struct index_task {
		long long index, id;
		int state, may_have_kept_files;
	} * all;
	size_t count, cap;
};

static int note_index(void *ctx, json_t *task)
{
	struct index_tasks *t = ctx;

	if (grow_array(&t->all, &t->cap, t->count + 1, sizeof *t->all) != 0)
		abort();
	if (!task_is_array(task))
		t->all[t->count++] = (struct index_task){ strtoll(task_text(task, "array"), NULL, 10),
							  task_number(task, "id"),
							  dtss_task_state_parse(task_text(task, "state")),
							  may_have_kept_files(task) };
	return 0;
}

/* The latest retry of an index comes first. */
static int compare_indices(const void *first, const void *second)
{
	const struct index_task *a = first, *b = second;

	return a->index != b->index ? (int)(a->index - b->index) : (a->id < b->id) - (a->id > b->id);
}

static size_t copy_pairs(json_t *object, struct dtss_pair *pairs, size_t cap)
{
	size_t count = 0;

	for (void *at = json_object_iter(object); at && count < cap; at = json_object_iter_next(object, at))
		pairs[count++] =
			(struct dtss_pair){ json_object_iter_key(at), json_string_value(json_object_iter_value(at)) };
	return count;
}

/* Gives task_spec_earlier_array() the members that it reads. */
static long long next_array(const json_t *array)
{
	struct dtss_pair labels[DTSS_LABELS_MAX], env[DTSS_ENV_MAX];
	const struct dtss_task_spec spec = { .labels = labels,
					     .label_count = copy_pairs(json_object_get(array, "labels"), labels,
								       LENGTH(labels)),
					     .env = env,
					     .env_count = copy_pairs(json_object_get(array, "env"), env, LENGTH(env)),
					     .after_when = &(const uint8_t){ DTSS_AFTER_ITEMS },
					     .after_count = (size_t)task_has_items(array) };

	return (long long)task_spec_earlier_array(&spec, (uint64_t)task_number(array, "retry_of"));
}

/* Collects the newest successful try of the index that begins at newest, or else that try. Returns the next index. */
static const struct index_task *collect_index(struct collection *c, const struct index_task *newest,
					      const struct index_task *end, const char *subdir)
{
	const struct index_task *chosen = newest, *at;
	const size_t before = c->files;
	char path[SUBDIR_SIZE];
	int is_unfinished;

	for (at = newest; at < end && at->index == newest->index; at++)
		if (at->state == DTSS_TASK_SUCCEEDED && chosen->state != DTSS_TASK_SUCCEEDED)
			chosen = at;
	snprintf(path, sizeof path, "%s%s%lld", subdir, subdir[0] ? "/" : "", chosen->index);
	collect_one(c, chosen->id, path);
	if (c->files == before && chosen->may_have_kept_files)
		note_unstored(c, chosen->id);
	if (chosen != newest)
		say(EARLIER_TRY, newest->id, chosen->id);
	else if (c->has_succeeded && chosen->state != DTSS_TASK_SUCCEEDED && c->files > before)
		say(INCOMPLETE, chosen->id, dtss_task_state_name((uint32_t)chosen->state));
	is_unfinished = chosen->state != DTSS_TASK_SUCCEEDED && (!c->has_succeeded || c->files > before);
	c->is_partial |= chosen != newest || (is_unfinished && !c->may_fail);
	return at;
}

/* Queues the requests that download() makes after this list. */
static void prefetch_download(const struct cli *cli, json_int_t id, const char *list_path, const struct call *response)
{
	json_t *list = cli->to ? json_loadb(response->text, response->len, 0, NULL) : NULL, *file;
	uint64_t bytes = 0;
	char path[96];
	size_t count;

	(void)list_path;
	json_array_foreach (json_object_get(list, "files"), count, file)
		bytes += (uint64_t)task_number(file, "size");
	snprintf(path, sizeof path, FILES_PATH, (long long)id, (long long)task_number(list, "attempt"));
	if (count > 0)
		transfer_prefetch(path, bytes);
	json_decref(list);
}

static void prefetch_indices(const struct index_tasks *t, size_t at)
{
	for (const size_t end = prefetch_batch(at, t->count); at < end; at++)
		if (at == 0 || t->all[at].index != t->all[at - 1].index)
			prefetch_get(prefetch_download, t->all[at].id, LIST_PATH, t->all[at].id);
}

static void collect_indices(struct collection *c, long long array, const char *subdir)
{
	struct cli selection = *c->cli;
	struct index_tasks t = { 0 };
	char text[24];

	for (; array > 0 && !c->failed; array = next_array(c->call.json)) {
		snprintf(text, sizeof text, "%lld", array);
		selection.filter_count = 0;
		c->failed = filter_set(&selection, "array", text) ||
			    pages_each(&selection, PAGES_OLDEST, note_index, &t) != 0 ||
			    (call_ask_task(c->cli, &c->call, array) != 0 && !cells_is_plain_404(&c->call));
		if (!c->failed)
			c->is_partial |= indices_warn_removed(c->cli, array);
	}
	if (t.count > 1)
		qsort(t.all, t.count, sizeof *t.all, compare_indices);
	for (const struct index_task *at = t.all; at && at < t.all + t.count && !c->failed;) {
		prefetch_indices(&t, (size_t)(at - t.all));
		at = collect_index(c, at, t.all + t.count, subdir);
	}
	free(t.all);
}

/* Returns 1 if the task has not done its work. A branch that was not taken had none. */
static int lacks_files(const json_t *task)
{
	if (has_succeeded(task) || task_is_left_out(task) || group_is_unused_handler(task))
		return 0;
	return strcmp(task_text(task, "state"), "skipped") != 0 || !json_object_get(task, "after_when");
}

static void collect(struct collection *c, const json_t *task, const char *subdir)
{
	const long long id = task_number(task, "id"), retry = task_number(task, "retried_by");
	const int has_retried_indices = retry > 0 && task_is_array(task); /* collect_index() judges those. */
	const size_t before = c->files;

	c->may_fail = c->cli->attempt || (task_is_final(task) && json_is_true(json_object_get(task, "allow_failure")));
	c->is_partial |= lacks_files(task) && !c->may_fail && !has_retried_indices;
	c->patterns = json_object_get(task, "artifacts");
	c->has_succeeded = has_succeeded(task);
	(task_is_array(task) ? collect_indices : collect_one)(c, id, subdir);
	if (c->files == before && may_have_kept_files(task))
		note_unstored(c, id);
	if (retry > 0 && !subdir[0]) /* For a run, the try was chosen on purpose. */
		say("task %lld was retried as task %lld; see dtss artifacts %lld", id, retry, retry);
	else if (lacks_files(task) && (subdir[0] || json_object_get(task, "started_at") || c->files > 0))
		say(INCOMPLETE, id, task_text(task, "state"));
}

/* Collects the newest successful try, or else the newest. A task that has been left out or dropped has no files any more. */
static void collect_newest(struct collection *c, const json_t *newest, const char *subdir)
{
	struct call call = { .quiet = 1 };
	const json_t *task = newest;
	int is_covered = 1; /* collect_indices() reaches this try from the newest one. */

	while (task && !has_succeeded(task) && !task_is_left_out(task) && !task_substitute(task)[0] &&
	       task_number(task, "retry_of") > 0) {
		is_covered &= task_is_array(task) && next_array(task) > 0;
		task = call_ask_task(c->cli, &call, task_number(task, "retry_of")) == 0 ? call.json : NULL;
	}
	if (!task && !cells_is_plain_404(&call)) {
		call_tell(c->cli, &call);
		c->failed = 1;
	} else if (task && has_succeeded(task) && !is_covered) {
		say(EARLIER_TRY, (long long)task_number(newest, "id"), (long long)task_number(task, "id"));
		c->is_partial = 1;
		collect(c, task, subdir);
	} else {
		collect(c, newest, subdir);
	}
	call_fini(&call);
}

/* The ID stands in for a name that is taken, could be another task's ID, or is not a visible file name. */
static void collect_member(struct collection *c, const json_t *task)
{
	const char *name = task_text(task, "name");
	char id[24];

	snprintf(id, sizeof id, "%lld", (long long)task_number(task, "id"));
	if (!name[strspn(name, "0123456789")] || name[0] == '.' || strchr(name, '/') ||
	    json_object_get(c->names, name) || json_object_set_new(c->names, name, json_true()) != 0)
		name = id;
	collect_newest(c, task, name);
}

/* A command without artifacts may have left undeclared files. */
static int may_have_files(const json_t *task)
{
	return json_object_get(task, "artifacts") || json_array_size(json_object_get(task, "argv")) > 0 ||
	       json_object_get(task, "image");
}

static int note_member(void *tasks, json_t *task)
{
	if (may_have_files(task) && json_array_append(tasks, task) != 0)
		abort();
	return 0;
}

/* If a run declares artifacts, the failure of a task that has none does not make them incomplete. */
static void drop_failures_without_artifacts(json_t *tasks)
{
	int has_artifacts = 0;

	for (size_t i = 0; i < json_array_size(tasks); i++)
		has_artifacts |= json_object_get(json_array_get(tasks, i), "artifacts") != NULL;
	for (size_t i = json_array_size(tasks); has_artifacts && i-- > 0;) {
		const json_t *task = json_array_get(tasks, i);

		if (!json_object_get(task, "artifacts") && !has_succeeded(task))
			(void)json_array_remove(tasks, i);
	}
}

static void prefetch_members(const json_t *tasks, size_t at)
{
	for (const size_t end = prefetch_batch(at, json_array_size(tasks)); at < end; at++) {
		const json_t *task = json_array_get(tasks, at);

		if (!task_is_array(task))
			prefetch_get(prefetch_download, task_number(task, "id"), LIST_PATH, task_number(task, "id"));
	}
}

static int collect_members(struct collection *c)
{
	struct cli members = group_members(c->cli);
	json_t *tasks = json_array();

	c->failed = pages_each(&members, PAGES_OLDEST, note_member, tasks) != 0;
	drop_failures_without_artifacts(tasks);
	for (size_t i = 0; i < json_array_size(tasks) && !c->failed; i++) {
		prefetch_members(tasks, i);
		collect_member(c, json_array_get(tasks, i));
	}
	json_decref(tasks);
	return c->failed ? -1 : 0;
}

static int refuse_attempt(void)
{
	say("--attempt applies to one task, not to a run or an array; give the ID of a task or an index");
	return -1;
}

static int collect_run(struct collection *c, const char *run)
{
	if (c->cli->attempt)
		return refuse_attempt();
	(void)filter_set(c->cli, "group", run);
	if (collect_members(c) != 0 || (c->files == 0 && group_check(c->cli, run) != 0))
		return -1;
	c->is_partial |= group_warn_removed(c->cli, 0);
	return 0;
}

/* The last attempt may have failed before it had fetched or written anything. */
static void mention_earlier_attempt(struct collection *c, long long id)
{
	for (c->cli->attempt = (uint64_t)task_number(c->call.json, "attempt"); c->cli->attempt-- > 1 && !c->failed;) {
		if (list_files(c, id) == 0)
			continue;
		say("only an earlier attempt has artifacts; see dtss artifacts %lld --attempt %llu", id,
		    (unsigned long long)c->cli->attempt);
		c->has_earlier = 1;
		return;
	}
}

static int collect_task(struct collection *c, const char *operand)
{
	const json_int_t id = operand_id(c->cli, operand);
	struct call call = { 0 };
	int rc = id > 0 ? call_ask_task(c->cli, &call, id) : -1;

	if (rc == 0 && c->cli->attempt && task_is_array(call.json))
		rc = refuse_attempt();
	if (rc == 0 && may_have_files(call.json))
		collect(c, call.json, "");
	if (rc == 0 && c->files == 0 && !c->cli->attempt && !task_is_array(call.json) &&
	    task_number(c->call.json, "attempt") > 1)
		mention_earlier_attempt(c, id);
	call_fini(&call);
	return rc;
}

/* The courier makes the first requests, because it also waits for the file storage. */
static int collect_previous(struct collection *c, uint64_t id, uint64_t attempt)
{
	json_t *task = NULL;
	size_t count = 0;
	char path[96];

	transfer_outlast_outages(&c->transfer);
	while (count == 0 && --attempt > 0) {
		struct manifest m;

		snprintf(path, sizeof path, "/tasks/%llu/files?attempt=%llu", (unsigned long long)id,
			 (unsigned long long)attempt);
		if (bundle_manifest(&c->transfer.courier, path, &m) != 0) {
			say("task %llu: %s", (unsigned long long)id, c->transfer.courier.problem.sentence);
			return -1;
		}
		c->cli->attempt = attempt;
		count = m.entry_count > 0 ? list_files(c, (long long)id) : 0;
		manifest_fini(&m);
		if (c->failed)
			return -1;
		if (count > 0 && task_number(c->call.json, "previous") == PREVIOUS_SKIPPED) {
			say("ignoring the artifacts of attempt %llu, which did not fetch the checkpoint",
			    (unsigned long long)attempt);
			count = 0;
		}
	}
	if (count == 0) {
		say("no earlier attempt of task %llu has a checkpoint", (unsigned long long)id);
	} else if (call_persist_task(c->cli, &c->call, (json_int_t)id) == 0) {
		task = json_incref(c->call.json);
		c->patterns = json_object_get(task, "artifacts");
		collect_one(c, (long long)id, "");
	}
	json_decref(task);
	return c->failed || c->conflicts > 0 || (count > 0 && c->files == 0) ? -1 : 0;
}

/* An attempt's token is refused while its owner's token is expired or revoked, or lacks the queue. An admin can fix that. */
static int is_outage(const struct cli *cli, long status)
{
	return status == 0 || status >= 500 ||
	       (status > 400 && strncmp(cli->token.text, TOKEN_ATTEMPT_PREFIX, strlen(TOKEN_ATTEMPT_PREFIX)) == 0);
}

static int is_task_directory(const char *path)
{
	const char *dir = getenv("DTSS_FILES");
	struct stat a, b;

	return dir && stat(dir, &a) == 0 && stat(path, &b) == 0 && a.st_dev == b.st_dev && a.st_ino == b.st_ino;
}

static int restore_previous(struct collection *c, uint64_t id, uint64_t attempt)
{
	const struct courier *courier = &c->transfer.courier;
	int waits;

	c->cli->force = c->cli->to != NULL; /* The task's own checkpoint is newer than a file that it has received. */
	if (!c->cli->to)
		return collect_previous(c, id, attempt);
	if (step_previous(PREVIOUS_UNFINISHED, 0) != 0)
		return -1;
	c->transfer.is_restore = is_task_directory(c->cli->to);
	if (collect_previous(c, id, attempt) == 0)
		return step_previous(c->transfer.is_restore ? PREVIOUS_RESTORED : PREVIOUS_UNKNOWN, 0);
	waits = courier->problem.code == DTSS_E_CORRUPT ||
		is_outage(c->cli, courier->status / 100 == 2 ? c->call.status : courier->status);
	(void)step_previous(waits && !courier->write_err ? PREVIOUS_UNAVAILABLE : PREVIOUS_UNFINISHED,
			    courier->write_err);
	return -1;
}

/* ---- the commands ---- */

static int finish(struct collection *c)
{
	courier_fini(&c->transfer.courier);
	call_fini(&c->call);
	json_decref(c->names);
	return c->failed || c->conflicts > 0 || (c->is_partial && c->cli->to) ? -1 : 0;
}

int command_artifacts(struct cli *cli)
{
	struct collection c = { .cli = cli };
	const char *operand = cli->operand_count > 0 ? cli->operands[0] : NULL;
	const char *own_task = getenv("DTSS_TASK"), *own_attempt = getenv("DTSS_ATTEMPT");
	int64_t id = 0, attempt = 0;
	int is_run, rc;

	if (!cli->previous && !operand)
		return options_refuse(cli->program, "missing argument: expected ID|RUN");
	if (cli->previous && (operand || cli->attempt))
		return options_refuse(cli->program, "--previous cannot be combined with an ID or --attempt");
	if (cli->previous && (!own_task || option_number(own_task, 1, DTSS_TASK_ID_MAX, &id) != 0 || !own_attempt ||
			      option_number(own_attempt, 1, UINT32_MAX, &attempt) != 0))
		return options_refuse(cli->program,
				      "--previous works only inside a task; use dtss artifacts ID --attempt NUMBER");
	if (cli->previous && !cli->named) /* The default scheduler may have another task with this ID. */
		return options_refuse(cli->program, "--previous needs the task's scheduler; set DTSS_URL or DTSS_PATH");
	if (cli->to && !cli->to[0])
		return options_refuse(cli->program, "--to: expected the name of a directory");
	if (cli->force && !cli->to)
		return options_refuse(cli->program, "--force applies only to a download; add --to DIR");
	transfer_init(&c.transfer, cli);
	c.names = json_object();
	is_run = operand ? group_is_operand(cli, operand) : 0;
	if (is_run < 0)
		rc = -1;
	else if (is_run)
		rc = collect_run(&c, operand);
	else if (operand)
		rc = collect_task(&c, operand);
	else
		rc = restore_previous(&c, (uint64_t)id, (uint64_t)attempt);
	if (rc != 0)
		c.failed = 1;
	mention_unstored(&c);
	if (operand && !c.failed && c.files == 0) {
		if (!c.has_earlier)
			say("%s %s has no artifacts", is_run ? "run" : "task", operand);
		c.failed = cli->to != NULL;
	}
	if (c.conflicts > 0 && !cli->force)
		say("your files were kept; add --force to replace them, or choose another directory");
	if (c.is_partial && cli->to && !c.failed)
		say("the download is incomplete or outdated; to accept what a task has stored, give its ID and --attempt");
	return finish(&c) == 0 ? CLI_OK : CLI_FAILED;
}

int artifacts_copy_back(struct cli *cli, const json_t *task)
{
	struct collection c = { .cli = cli, .call.reached = 1 };
	const long long id = task_number(task, "id");
	sigset_t none;

	if (!json_object_get(task, "artifacts"))
		return 0;
	parting_words("interrupted; " FETCH_ADVICE, id);
	sigemptyset(&none);
	(void)sigprocmask(SIG_SETMASK, &none, NULL); /* watch_task() leaves Ctrl-C blocked. */
	cli->to = ".";
	transfer_init(&c.transfer, cli);
	if (has_succeeded(task))
		collect(&c, task, "");
	else if (task_is_array(task) || list_files(&c, id) > 0)
		say("task %lld did not succeed, so nothing was copied; " FETCH_ADVICE, id, id);
	if (c.failed)
		say(FETCH_ADVICE, id);
	else if (c.conflicts > 0)
		say("the task succeeded, but your files were kept; to replace them, run dtss artifacts %lld --to . --force",
		    id);
	return finish(&c);
}
