/* SPDX-License-Identifier: MIT */
#include "dtss/workflow/rehearse.h"

#include <errno.h>
#include <fcntl.h>
#include <inttypes.h>
#include <signal.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/stat.h>
#include <sys/syscall.h>
#include <unistd.h>
#include "common/shell/checked.h"
#include "common/array_list.h"
#include "common/flow/withheld.h"
#include "common/task_spec.h"
#include "dtss/workflow/stage_flow.h"

/* A process as an agent starts it: its command, its environment, and where results are. */

void process_free(struct process *p)
{
	steps_close(p);
	if (p->pid_fd >= 0)
		close(p->pid_fd);
	free(p);
}

static void put_number(const char *name, uint64_t number)
{
	char text[24];

	snprintf(text, sizeof text, "%" PRIu64, number);
	setenv(name, text, 1);
}

static void put_path(const char *name, const char *place, const char *file)
{
	char path[PATH_LEN_MAX + 16];

	snprintf(path, sizeof path, "%s/%s", place, file);
	setenv(name, path, 1);
}

/* Behind all others, the directory of this program: so dtss step is found. */
static void put_search(void)
{
	char own[PATH_LEN_MAX], search[4 * PATH_LEN_MAX];
	ssize_t len = readlink("/proc/self/exe", own, sizeof own - 1);
	const char *path = getenv("PATH");

	if (len <= 0)
		return;
	own[len] = '\0';
	*strrchr(own, '/') = '\0';
	snprintf(search, sizeof search, "%s:%s", path ? path : "/usr/bin:/bin", own);
	setenv("PATH", search, 1);
}

static void become(const struct stage *s, const struct process *p, const struct dtss_work *work)
{
	char path[PATH_LEN_MAX + 16];
	char **argv = checked_shell_argv(work->spec);
	int in = open("/dev/null", O_RDONLY), out;

	snprintf(path, sizeof path, "%s/log", s->root);
	out = open(path, O_WRONLY | O_CREAT | O_APPEND, 0600);
	if (!argv || in < 0 || out < 0 || setsid() < 0 || dup2(in, 0) < 0 || dup2(out, 1) < 0 || dup2(out, 2) < 0)
		_exit(CLI_NOT_STARTED);
	if (p->is_condition && stage_separate_errors(p) != 0)
		_exit(CLI_NOT_STARTED);
	put_search();
	for (size_t i = 0; i < work->spec->env_count; i++)
		setenv(work->spec->env[i].name, work->spec->env[i].value, 1);
	for (void *at = json_object_iter(s->outcome); at; at = json_object_iter_next(s->outcome, at))
		setenv(json_object_iter_key(at), json_string_value(json_object_iter_value(at)), 1);
	put_number("DTSS_REHEARSAL", 1);
	put_number("DTSS_TASK", p->id);
	put_number("DTSS_FENCE", p->fence);
	put_number("DTSS_ATTEMPT", work->attempt);
	put_path("DTSS_RESULT", p->place, "result");
	put_path("DTSS_RESULTS", p->place, "results");
	put_path("DTSS_STEPS", p->place, "steps");
	snprintf(path, sizeof path, "%s/work", s->root);
	if (chdir(path) < 0 || (work->spec->cwd && chdir(work->spec->cwd) < 0))
		_exit(CLI_NOT_STARTED);
	signal(SIGPIPE, SIG_DFL);
	execvp(argv[0], argv);
	dprintf(2, "cannot run %s: %s\n", argv[0], strerror(errno));
	_exit(errno == ENOENT ? CLI_NOT_FOUND : CLI_NOT_STARTED);
}

/* ---- results ---- */

void stage_result(struct stage *s, const struct process *p)
{
	char from[PATH_LEN_MAX + 16], to[PATH_LEN_MAX + 48];

	snprintf(from, sizeof from, "%s/result", p->place);
	snprintf(to, sizeof to, "%s/results/%" PRIu64, s->root, p->id);
	/*
	 * Safe to overwrite: the directory is this run's own, and only an earlier attempt of the task has used that
	 * name.
	 */
	(void)rename(from, to); /* it need not have left one */
}

static int is_name(const char *name)
{
	return name[0] && name[0] != '.' && !strchr(name, '/') && strspn(name, "0123456789") < strlen(name);
}

/* Links the result of that task, or of that index of it. Returns -1 if there is none. */
static int link_result(const struct stage *s, size_t parent, uint64_t id, const char *to)
{
	char from[PATH_LEN_MAX + 48];

	snprintf(from, sizeof from, "%s/results/%" PRIu64, s->root, id);
	return stage_task(s, id) == parent && access(from, F_OK) == 0 ? symlink(from, to) : -1;
}

/* Makes a directory with the result of each index. Returns -1 if an agent would make none. */
static int link_indices(const struct stage *s, size_t parent, const char *dir)
{
	uint32_t indices[ARRAY_RESULTS_MAX];
	size_t count = array_list(s->specs[parent].array, indices);

	if (count == 0 || mkdir(dir, 0700) != 0)
		return -1;
	for (size_t i = 0; i < count; i++) {
		char to[PATH_LEN_MAX + 64];

		snprintf(to, sizeof to, "%s/%" PRIu32, dir, indices[i]);
		(void)link_result(s, parent, DTSS_ARRAY_TASK(s->ids[parent].v, indices[i]), to);
	}
	if (s->states[parent] != DTSS_TASK_SKIPPED && !task_spec_has_items(&s->specs[parent]))
		return 0;
	/* Safe to delete: only an empty directory is removed. */
	return s->states[parent] > DTSS_TASK_SUCCEEDED && rmdir(dir) == 0 ? -1 : 0;
}

/* Returns NULL unless the task is an index of a for_each task. */
static const char *item_of(const struct dtss_task_spec *spec)
{
	return spec->array_of && task_spec_has_items(spec) ? task_spec_variable(spec, "DTSS_ITEM") : NULL;
}

static void remember_item(const struct stage *s, uint64_t id, const char *item)
{
	char key[24];

	snprintf(key, sizeof key, "%" PRIu64, id);
	if (item && json_object_set_new(s->items, key, json_string_nocheck(item)) != 0)
		abort();
}

/* As in a real run, an index gets no result from an index that had another item. */
static int has_other_item(const struct stage *s, uint64_t id, const char *item)
{
	char key[24];

	snprintf(key, sizeof key, "%" PRIu64, id);
	const char *other = json_string_value(json_object_get(s->items, key));

	return item && other && strcmp(item, other) != 0;
}

/* Returns 1 if the array has the index of spec, with the same item. */
static int has_counterpart(const struct stage *s, size_t array, const struct dtss_task_spec *spec)
{
	const uint64_t index = strtoull(spec->array, NULL, 10), id = DTSS_ARRAY_TASK(s->ids[array].v, index);
	char key[24];

	if (!task_spec_has_items(&s->specs[array]))
		return array_starts_with(s->specs[array].array, UINT64_MAX, index);
	snprintf(key, sizeof key, "%" PRIu64, id);
	return json_object_get(s->items, key) && !has_other_item(s, id, item_of(spec));
}

/* Returns 1 if a scheduler would report that results of the dependency at this position are missing. */
static int lacks_results(const struct stage *s, const struct process *p, const struct dtss_task_spec *spec, size_t at)
{
	const size_t parent = stage_task(s, spec->after[at].task.v);
	const uint8_t *when = s->specs[p->task].after_when;

	if (!s->specs[parent].array)
		return 0;
	if (spec->array_of)
		return when && when[at] == DTSS_AFTER_EACH && !has_counterpart(s, parent, spec) &&
		       !(spec->allow & DTSS_WARNING_BIT(DTSS_WARNING_ITEM_MISMATCH));
	return s->states[parent] != DTSS_TASK_SKIPPED &&
	       array_index_at(s->specs[parent].array, ARRAY_RESULTS_MAX) >= 0 &&
	       !(spec->allow & DTSS_WARNING_BIT(DTSS_WARNING_DOUBTFUL_DEPENDENCY));
}

/* Of those that it waited for: a file called by its id, and a link by its name. Of an array, an index gets its counterpart's. */
static void link_results(const struct stage *s, const struct process *p, const struct dtss_task_spec *spec)
{
	for (size_t i = 0; i < spec->after_count; i++) {
		char from[PATH_LEN_MAX + 48], to[PATH_LEN_MAX + DTSS_NAME_LEN_MAX + 16];
		uint64_t id = spec->after[i].task.v;
		size_t parent = stage_task(s, id);
		int gathers = !spec->array_of && s->specs[parent].array;

		if (spec->after_when && spec->after_when[i] == DTSS_AFTER_ITEMS)
			continue;
		snprintf(from, sizeof from, "%s/results/%" PRIu64, p->place, id);
		if (spec->array_of && s->specs[parent].array)
			id = DTSS_ARRAY_TASK(s->ids[parent].v, strtoull(spec->array, NULL, 10));
		if (has_other_item(s, id, item_of(spec)))
			continue;
		if ((gathers ? link_indices(s, parent, from) : link_result(s, parent, id, from)) != 0)
			continue;
		snprintf(to, sizeof to, "%s/results/%s", p->place, s->specs[parent].name);
		if (is_name(s->specs[parent].name) && symlink(from, to) != 0 && errno != EEXIST)
			say("%s: %s", to, strerror(errno));
	}
}

/* ---- all of it ---- */

static int make_place(const struct stage *s, struct process *p, const struct dtss_task_spec *spec)
{
	char path[PATH_LEN_MAX + 16];

	snprintf(p->place, sizeof p->place, "%.3900s/%" PRIu64, s->root, p->fence);
	snprintf(path, sizeof path, "%s/results", p->place);
	if (mkdir(p->place, 0700) < 0 || mkdir(path, 0700) < 0 || steps_serve(p) != 0)
		return -1;
	remember_item(s, p->id, item_of(spec));
	link_results(s, p, spec);
	for (size_t i = 0; i < spec->after_count; i++)
		p->lacks_results |= lacks_results(s, p, spec, i);
	errno = p->lacks_results ? withheld_begin(p->place) : 0;
	return errno ? -1 : 0;
}

struct process *stage_spawn(struct stage *s, const struct dtss_work *work, size_t task)
{
	struct process *p = calloc(1, sizeof *p);

	if (!p)
		abort();
	p->pid_fd = p->steps_fd = -1;
	p->task = task;
	p->is_condition = work->spec->run_if || work->spec->run_unless;
	p->awaits_session = !(work->spec->allow & DTSS_WARNING_BIT(DTSS_WARNING_KILLED_PROCESSES));
	p->id = work->task.v;
	p->fence = work->fence;
	fflush(stdout);
	if (make_place(s, p, work->spec) != 0 || (p->pid = fork()) < 0) {
		say("%s: %s", p->place, strerror(errno));
		process_free(p);
		return NULL;
	}
	if (p->pid == 0)
		become(s, p, work);
	p->pid_fd = (int)syscall(SYS_pidfd_open, p->pid, 0);
	p->begin_ns = stage_now();
	p->next = s->processes;
	s->processes = p;
	return p;
}
