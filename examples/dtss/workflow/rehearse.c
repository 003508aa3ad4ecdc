/* SPDX-License-Identifier: MIT */
#include "dtss/workflow/rehearse.h"

#include <errno.h>
#include <fts.h>
#include <signal.h>
#include <sched.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/param.h>
#include <sys/stat.h>
#include <sys/wait.h>
#include <unistd.h>
#include "dtss/files/files.h"
#include "dtss/output/live.h"
#include "dtss/spec/jobs.h"

#define CHECKS_MAX 100           /* of one sensor in one run */
#define CHECK_PAUSE_MS_MAX 60000 /* The clock skips a pause only while no task runs. */

/* Each task of a workflow, and each of its steps, is killed once in the middle and once at its end; and what then comes of the
 * whole is compared with what came of it without. */
struct rehearsal {
	const struct cli *cli;
	struct workflow w;
	struct dtss_task_spec *specs;
	size_t count;
	struct seen *seen; /* when nobody was killed */
	size_t seen_count;
	uint32_t *states;
	uint32_t slots;
	size_t named; /* how many were wrong before this task or step had its turn */
	size_t runs, wrong;
};

/* ---- directories ---- */

/* 0, or -1: told. */
static int run_program(char *const *argv, const char *dir)
{
	int status = -1;
	pid_t pid;

	fflush(stdout);
	pid = fork();
	if (pid == 0) {
		if (dir && chdir(dir) < 0)
			_exit(CLI_NOT_STARTED);
		execvp(argv[0], argv);
		_exit(CLI_NOT_FOUND);
	}
	while (pid > 0 && waitpid(pid, &status, 0) < 0 && errno == EINTR)
		;
	return pid > 0 && WIFEXITED(status) ? WEXITSTATUS(status) : CLI_FAILED;
}

/* What is copied for each run must not be a whole disk. */
static int measure(void)
{
	char *here[] = { ".", NULL };
	FTS *tree = fts_open(here, FTS_PHYSICAL | FTS_XDEV | FTS_NOCHDIR, NULL);
	uint64_t bytes = 0;
	FTSENT *file;

	while (tree && bytes <= STAGE_BYTES_MAX && (file = fts_read(tree)))
		bytes += file->fts_info == FTS_F ? (uint64_t)file->fts_statp->st_size : 0;
	if (tree)
		fts_close(tree);
	if (bytes <= STAGE_BYTES_MAX)
		return 0;
	say("the current directory is larger than 1 GiB and would be copied for each run; "
	    "use a directory with only the files that the tasks need");
	return -1;
}

static int make_root(char root[PATH_LEN_MAX])
{
	const char *tmp = getenv("TMPDIR");
	char work[PATH_LEN_MAX + 16], results[PATH_LEN_MAX + 16];

	snprintf(root, PATH_LEN_MAX, "%.3000s/dtss-rehearse-XXXXXX", tmp && tmp[0] == '/' ? tmp : "/tmp");
	if (!mkdtemp(root)) {
		say("%s: %s", root, strerror(errno));
		return -1;
	}
	snprintf(work, sizeof work, "%s/work", root);
	snprintf(results, sizeof results, "%s/results", root);
	if (mkdir(results, 0700) == 0 &&
	    run_program((char *[]){ "cp", "-a", "--reflink=auto", ".", work, NULL }, NULL) == 0)
		return 0;
	say("cannot copy the current directory to %s", work);
	return -1;
}

static void remove_root(char *root)
{
	sigset_t set, before;

	if (!root[0])
		return;
	/* Ctrl-C must not stop rm, which inherits the mask. It takes effect afterwards. */
	sigemptyset(&set);
	sigaddset(&set, SIGINT);
	(void)sigprocmask(SIG_BLOCK, &set, &before);
	(void)run_program((char *[]){ "rm", "-rf", root, NULL }, NULL);
	(void)sigprocmask(SIG_SETMASK, &before, NULL);
}

/* The end of what the tasks have written. */
static void show_log(const char *root)
{
	char path[PATH_LEN_MAX + 16];

	snprintf(path, sizeof path, "%s/log", root);
	fflush(stdout);
	(void)run_program((char *[]){ "sh", "-c", "tail -n 20 \"$0\" >&2", path, NULL }, NULL);
}

/* ---- one run ---- */

static const char *name_of(const struct rehearsal *r, size_t task)
{
	return r->specs[task].name;
}

static void describe(const struct rehearsal *r, const struct moment *m, char *buf, size_t cap)
{
	snprintf(buf, cap, "%s%s%s, killed %s", name_of(r, m->task), m->step ? ", step " : "", m->step ? m->step : "",
		 m->late    ? "after it finished but before that was recorded" :
		 m->wait_ns ? "halfway through" :
			      "at its start");
}

/* What came of it: "" when all is well. */
static void judge(struct rehearsal *r, const struct stage *s, char *buf, size_t cap)
{
	char work[PATH_LEN_MAX + 16];
	int status;

	buf[0] = '\0';
	for (size_t i = 0; r->states && i < r->count && !buf[0]; i++)
		if (s->states[i] != r->states[i])
			snprintf(buf, cap, "task %s ended in state %s instead of %s", name_of(r, i),
				 dtss_task_state_name(s->states[i]), dtss_task_state_name(r->states[i]));
	if (buf[0] || !r->cli->check)
		return;
	snprintf(work, sizeof work, "%s/work", s->root);
	status = run_program((char *[]){ "/bin/sh", "-c", (char *)r->cli->check, NULL }, work);
	if (status != 0)
		snprintf(buf, cap, "the check exited with status %d", status);
}

/* Runs that fail in the same way as the first one would prove nothing. Returns 0, or -1 after printing an error. */
static int check_baseline(const struct rehearsal *r, const struct stage *s)
{
	int rc = 0;

	for (size_t i = 0; i < r->count; i++) {
		if (s->states[i] == DTSS_TASK_SKIPPED && (r->specs[i].run_if || r->specs[i].run_unless))
			say("task %s is left out, so its command is not rehearsed", name_of(r, i));
		if (s->states[i] == DTSS_TASK_FAILED && r->specs[i].allow_failure)
			say("task %s fails even when nothing is killed, which allow_failure permits", name_of(r, i));
		if (s->states[i] == DTSS_TASK_SUCCEEDED || s->states[i] == DTSS_TASK_SKIPPED ||
		    r->specs[i].allow_failure)
			continue;
		say("task %s fails even when nothing is killed (its state is %s); fix it and rehearse again",
		    name_of(r, i), dtss_task_state_name(s->states[i]));
		rc = -1;
	}
	if (rc != 0)
		show_log(s->root);
	return rc;
}

/* Without a moment it is what the others are compared with. 0, or -1: told. */
static int run(struct rehearsal *r, const struct moment *m)
{
	static const struct moment none = { .task = SIZE_MAX };
	struct stage s = { .moment = m ? m : &none, .slots = r->slots };
	char what[SENTENCE_MAX] = "first run, nothing is killed", wrong[SENTENCE_MAX] = "";
	int rc = make_root(s.root);

	if (m)
		describe(r, m, what, sizeof what);
	live_show(what);
	if (rc == 0)
		rc = stage_run(&s, r->specs, r->count);
	if (rc == 0 && !m)
		rc = check_baseline(r, &s);
	if (rc == 0)
		judge(r, &s, wrong, sizeof wrong);
	live_show("");
	r->runs++;
	if (rc == 0 && !m) {
		r->seen = s.seen;
		r->seen_count = s.seen_count;
		r->states = s.states;
		s.seen = NULL;
		s.seen_count = 0;
		s.states = NULL;
	}
	if (wrong[0] && !m) {
		say("%s in the first run, in which nothing was killed", wrong);
		show_log(s.root);
		rc = -1;
	} else if (wrong[0] && r->wrong == r->named) {
		r->wrong++;
		output_printf(stdout, "%s: %s\n", what, wrong);
	}
	stage_fini(&s);
	remove_root(s.root);
	return rc;
}

/* ---- all of them ---- */

/* An attempt that failed by itself is no moment of its own; nor is one more of the same. */
static int seen_before(const struct rehearsal *r, size_t i)
{
	for (size_t n = 0; n < i; n++)
		if (r->seen[n].task == r->seen[i].task && !r->seen[n].step == !r->seen[i].step &&
		    (!r->seen[i].step || strcmp(r->seen[n].step, r->seen[i].step) == 0))
			return 1;
	return 0;
}

/* The kill at the end comes first, since it hits the same place each time. A task or step is named once. */
static int run_all(struct rehearsal *r)
{
	int rc = run(r, NULL);

	for (size_t i = 0; rc == 0 && i < 2 * r->seen_count; i++) {
		const struct seen *seen = &r->seen[i / 2];
		struct moment m = { seen->task, seen->step, i % 2 == 0,
				    seen->ns / 1000000 < STAGE_BRIEF_MS ? 0 : seen->ns / 2 };

		if (m.late)
			r->named = r->wrong;
		if (!seen_before(r, i / 2))
			rc = run(r, &m);
	}
	return rc;
}

/* Nobody has said how much of a resource this machine has, so a workflow that needs any runs one task at a time. A task for
 * whose start another one waits is meant to run beside it. */
static uint32_t slots_for(const struct dtss_task_spec *specs, size_t count)
{
	cpu_set_t allowed;
	long cpus = sched_getaffinity(0, sizeof allowed, &allowed) == 0 ? CPU_COUNT(&allowed) :
									  sysconf(_SC_NPROCESSORS_ONLN);
	uint32_t slots = cpus > 0 ? (uint32_t)cpus : 1, beside = 0;

	for (size_t i = 0; i < count; i++) {
		slots = specs[i].resource_count > 0 ? 1 : slots;
		for (size_t n = 0; specs[i].after_when && n < specs[i].after_count; n++)
			beside += specs[i].after_when[n] == DTSS_AFTER_STARTED && beside < STAGE_BESIDE_MAX;
	}
	return slots + beside;
}

/* A task that is meant for other machines may fail here for that reason alone. */
static void tell_stand_in(const struct dtss_task_spec *specs, size_t count)
{
	json_t *told = json_object();

	for (size_t i = 0; i < count; i++)
		for (size_t n = 0; n < specs[i].tag_count; n++) {
			if (!json_object_get(told, specs[i].tags[n]) && !json_release_of(specs[i].tags[n]))
				say("task %s requires tag %s; running it on this machine anyway", specs[i].name,
				    specs[i].tags[n]);
			json_object_set_new(told, specs[i].tags[n], json_true());
		}
	json_decref(told);
}

/* There is no agent here, so a task inherits its secrets from this environment. Returns 0, or -1 after printing an error. */
static int check_secrets(const struct dtss_task_spec *specs, size_t count)
{
	for (size_t i = 0; i < count; i++) {
		for (size_t n = 0; n < specs[i].secret_count; n++) {
			if (getenv(specs[i].secrets[n]))
				continue;
			say("task %s needs the secret %s, which a rehearsal takes from your environment; "
			    "export %s with a test value",
			    specs[i].name, specs[i].secrets[n], specs[i].secrets[n]);
			return -1;
		}
	}
	return 0;
}

/* A command that was written for a container could do harm on the host. Returns 0, or -1 after printing an error. */
static int check_images(const struct dtss_task_spec *specs, size_t count)
{
	for (size_t i = 0; i < count; i++) {
		if (!specs[i].image)
			continue;
		say("task %s has the image %s, but a rehearsal cannot run containers; "
		    "rehearse a copy of the workflow without \"image:\"",
		    specs[i].name, specs[i].image);
		return -1;
	}
	return 0;
}

/* All tasks of a rehearsal share one directory, which would hide a missing upload and invent leftovers after a crash. */
static int check_files(const struct workflow *w)
{
	for (size_t i = 0; i < json_array_size(w->tasks); i++)
		if (task_has_files(json_array_get(w->tasks, i)))
			return workflow_wrong(
				w, w->said[i],
				"a rehearsal cannot transfer files, because its tasks share one directory; "
				"rehearse a copy of the workflow without \"uploads:\" and \"artifacts:\"");
	return 0;
}

/* Returns 0, or -1 after printing an error. */
static int adapt_flow(struct dtss_task_spec *spec)
{
	static const char *const nothing[] = { "true" };
	const uint64_t give_up_ms = spec->give_up_ms ? spec->give_up_ms : DTSS_GIVE_UP_MS_DEFAULT;
	const uint64_t pauses = CHECKS_MAX - 1;

	for (size_t i = 0; spec->after_when && i < spec->after_count; i++) {
		if (spec->after_when[i] == DTSS_AFTER_ITEMS && spec->after[i].task.v < DTSS_TASK_SIBLING) {
			say("task %s takes its items from a task outside the file, which a rehearsal cannot read",
			    spec->name);
			return -1;
		}
	}
	if (spec->after_run)
		say("task %s waits for a run of schedule %s; assuming that it has succeeded", spec->name,
		    spec->after_run);
	if (spec->argc == 0) {
		spec->argv = nothing;
		spec->argc = 1;
	}
	spec->after_run = NULL;
	spec->after_run_offset_ms = 0;
	spec->after_run_same_time = spec->give_up_ms = 0;
	if (spec->check_every_ms) {
		say("task %s is a sensor; checking at most %d times, and skipping the pauses", spec->name, CHECKS_MAX);
		spec->check_every_ms = MIN(MAX(spec->check_every_ms, give_up_ms / pauses + 1), CHECK_PAUSE_MS_MAX);
		spec->give_up_ms = MIN(give_up_ms, spec->check_every_ms * pauses);
	}
	return 0;
}

/* Tasks of the real scheduler are not here, and their ids would name others: they count as done. */
static void strip_after(struct dtss_task_spec *spec)
{
	struct dtss_after *after = (struct dtss_after *)spec->after; /* the reader's copies */
	uint8_t *when = (uint8_t *)spec->after_when;
	size_t count = 0;

	for (size_t i = 0; i < spec->after_count; i++) {
		after[count] = after[i];
		if (when)
			when[count] = when[i];
		count += after[i].task.v >= DTSS_TASK_SIBLING;
	}
	spec->after_count = count;
	spec->after_when = count ? when : NULL;
}

/* Here it is this machine and this user, now: what it says of others is left out. */
static void strip(struct dtss_task_spec *spec, const char *group)
{
	strip_after(spec);
	if (spec->after_group && strcmp(spec->after_group, group) != 0)
		spec->after_group = NULL;
	if (spec->after_group) /* A rehearsal has no run, whose final tasks would follow a failure by themselves. */
		spec->allow |= DTSS_WARNING_BIT(DTSS_WARNING_GROUP_FAILED);
	spec->tag_count = spec->resource_count = spec->secret_count = 0;
	spec->rate_count = 0; /* A rate would only slow the runs down. */
	spec->user = spec->notify_run = spec->here = NULL;
	spec->notify_on = spec->here_boot = spec->here_host = spec->here_env = spec->input = spec->input_min = 0;
	spec->flags = 0;
}

static int rehearse(struct rehearsal *r)
{
	struct json_reader reader = { 0 };
	int rc;

	r->count = json_array_size(r->w.tasks);
	r->specs = calloc(r->count, sizeof *r->specs);
	if (!r->specs)
		abort();
	rc = json_read_tasks(&reader, r->w.tasks, r->specs);
	if (rc != 0)
		say("%s", reader.problem.sentence);
	else
		rc = check_images(r->specs, r->count);
	if (rc == 0)
		rc = check_secrets(r->specs, r->count);
	for (size_t i = 0; rc == 0 && i < r->count; i++)
		rc = adapt_flow(&r->specs[i]);
	if (rc == 0) {
		r->slots = slots_for(r->specs, r->count);
		tell_stand_in(r->specs, r->count);
		for (size_t i = 0; i < r->count; i++)
			strip(&r->specs[i], r->w.name);
		rc = run_all(r);
	}
	if (rc == 0)
		output_printf(stdout, "%zu runs, %zu %s found\n", r->runs, r->wrong,
			      r->wrong == 1 ? "problem" : "problems");
	for (size_t i = 0; i < r->seen_count; i++)
		free(r->seen[i].step);
	free(r->seen);
	free(r->states);
	free(r->specs);
	json_reader_fini(&reader);
	return rc;
}

/* The tasks and the check command inherit this environment, which must not lead them to a real scheduler. */
static int isolate(void)
{
	if (setenv("DTSS_URL", REHEARSAL_URL, 1) == 0 && setenv("DTSS_REHEARSAL", "1", 1) == 0 &&
	    unsetenv("DTSS_PATH") == 0 && unsetenv("DTSS_TOKEN") == 0 && unsetenv("DTSS_STEPS") == 0)
		return 0;
	say("cannot set the environment: %s", strerror(errno));
	return -1;
}

int rehearsal_forbids(const struct cli *cli, int needs_address)
{
	const char *url = getenv("DTSS_URL"), *path = getenv("DTSS_PATH");
	int named = cli->url || cli->path || (path && path[0]) || (url && url[0] && strcmp(url, REHEARSAL_URL) != 0);

	if (!getenv("DTSS_REHEARSAL") || !(cli->command->flags & COMMAND_NO_REHEARSAL || (needs_address && !named)))
		return 0;
	say("dtss %s is not available in a rehearsal, which has no scheduler to connect to; "
	    "skip the command if $DTSS_REHEARSAL is set",
	    cli->command->name);
	return 1;
}

int command_rehearse(struct cli *cli)
{
	struct rehearsal r = { .cli = cli };
	char *text = NULL;
	size_t len = 0;
	int rc;

	if (!cli->file)
		return options_refuse("dtss rehearse", "--file FILE is required");
	stage_signals();
	rc = measure() != 0 || jobs_text(cli, &text, &len) != 0 ? -1 : 0;
	if (rc == 0)
		rc = workflow_read(cli, cli->file, text, len, &r.w);
	if (rc == 0)
		rc = workflow_check(&r.w);
	if (rc == 0)
		rc = check_files(&r.w);
	if (rc == 0)
		rc = workflow_group(&r.w, r.w.name);
	if (rc == 0)
		rc = isolate();
	if (rc == 0)
		rc = rehearse(&r);
	workflow_fini(&r.w);
	return rc == 0 && r.wrong == 0 ? CLI_OK : CLI_FAILED;
}
