/* SPDX-License-Identifier: MIT */
#include "dtssd/store/outbox.h"

#include <errno.h>
#include <fcntl.h>
#include <libgen.h>
#include <limits.h>
#include <pthread.h>
#include <signal.h>
#include <stdatomic.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/stat.h>
#include <unistd.h>
#include "common/limits.h"
#include "common/log.h"
#include "common/text.h"
#include "dtssd/store/outbox_table.h"

#define OUTBOX_MS 50 /* between two looks at the tables */
#define OUTBOX_FILES_MAX 256
#define OUTBOX_START_NS UINT64_C(300000000) /* A start spends so long on waiting rows; the thread does the rest. */

/* One application's file. */
struct outbox {
	struct outbox *next;
	struct outbox_table table;
	char client[32]; /* under which the store keeps its receipt */
	char path[];
};

struct outboxes {
	pthread_t thread;
	int begun; /* there is one */
	atomic_int stop;
	struct dtss_node *node;
	struct dtss_wire *wire;
	const struct dtss_wire_ops *way; /* how it dials while the store is served */
	struct dtss_wire_ops ops;
	struct outbox *list;
	struct outbox_batch batch;
	off_t listed; /* so long was the list when it was read */
	char file[PATH_LEN_MAX];
	char paths[PATH_LEN_MAX + 16]; /* FILE.outboxes: a path a line */
};

/* ---- one file ---- */

static int refused_for_good(int result)
{
	return result == DTSS_E_INVALID || result == DTSS_E_TOO_BIG || result == DTSS_E_CONFLICT ||
	       result == DTSS_E_NOT_FOUND;
}

/* Submits the first rows of the batch, and waits no longer than the scheduler goes on. */
static int submit(struct outboxes *o, const struct outbox *box, size_t count, struct dtss_answer *ret_answer)
{
	struct dtss_once receipt = { sizeof receipt, .key = o->batch.rows[0].key, .client = box->client,
				     .part = UINT64_MAX };
	struct dtss_request request = { .size = sizeof request, .type = DTSS_REQUEST_SUBMIT, .once = &receipt };
	int rc;

	request.u.submit.specs = o->batch.specs;
	request.u.submit.count = count;
	*ret_answer = (struct dtss_answer){ .size = sizeof *ret_answer };
	rc = dtss_node_request(o->node, dtss_now(), &request);
	while (rc == 0 && dtss_node_answer(o->node, ret_answer) != 1) {
		if (atomic_load(&o->stop))
			return DTSS_E_AGAIN;
		(void)dtss_node_run(o->node, OUTBOX_MS); /* A node that fails says so in the answer. */
	}
	return rc == 0 ? ret_answer->result : rc;
}

/* A submit is all or nothing, so a refused batch is halved until it fits or its first row is to blame. */
static int take_batch(struct outboxes *o, struct outbox *box)
{
	struct dtss_answer answer;
	const struct dtss_problem *why = &answer.problem;
	size_t count = o->batch.count;
	int rc;

	do
		rc = submit(o, box, count, &answer);
	while ((refused_for_good(rc) || rc == DTSS_E_FULL) && (count /= 2) > 0);
	if (rc == 0)
		return outbox_table_accept(&box->table, o->batch.first, answer.u.submit.ids, answer.u.submit.count);
	if (why->field && why->field[0])
		return problem_set(&o->batch.problem, rc, "%s: expected %s", why->field, why->expected);
	return problem_set(&o->batch.problem, rc, "%s", dtss_strerror(rc));
}

/* Returns 1 when rows were settled, so that more may wait. */
static int look(struct outboxes *o, struct outbox *box)
{
	int rc = outbox_table_read(&box->table, &o->batch);

	if (rc == 0 && o->batch.count == 0)
		return 0;
	if (rc == 0)
		rc = take_batch(o, box);
	if (refused_for_good(rc))
		rc = outbox_table_refuse(&box->table, o->batch.first, o->batch.problem.sentence);
	outbox_batch_clear(&o->batch);
	return rc == 0;
}

/* ---- all of them ---- */

static int is_known(const struct outboxes *o, const char *path)
{
	const struct outbox *box = o->list;

	while (box && strcmp(box->path, path) != 0)
		box = box->next;
	return box != NULL;
}

static void remember(struct outboxes *o, const char *path)
{
	struct outbox *box = path[0] && !is_known(o, path) ? calloc(1, sizeof *box + strlen(path) + 1) : NULL;

	if (!box)
		return;
	strcpy(box->path, path);
	box->table.path = box->path;
	snprintf(box->client, sizeof box->client, "outbox-%016llx",
		 (unsigned long long)text_hash(TEXT_HASH, path, strlen(path)));
	box->next = o->list;
	o->list = box;
	log_line(LOG_INFO, "watching the outbox in %s", path);
}

/* Lines are added at its end alone. */
static void read_list(struct outboxes *o)
{
	char path[PATH_LEN_MAX + 2];
	struct stat st;
	FILE *file;

	if (stat(o->paths, &st) != 0 || st.st_size == o->listed || !(file = fopen(o->paths, "re")))
		return;
	while (fgets(path, sizeof path, file)) {
		path[strcspn(path, "\r\n")] = '\0';
		remember(o, path);
	}
	fclose(file);
	o->listed = st.st_size;
}

/* Each file has one batch taken, so that a long backlog holds up no other. Returns 1 when more may wait. */
static int look_at_all(struct outboxes *o)
{
	int more = 0;

	read_list(o);
	for (struct outbox *box = o->list; box && !atomic_load(&o->stop); box = box->next)
		more |= look(o, box);
	return more;
}

/* Once the scheduler goes, nobody else is to be begun. */
static int dial(struct dtss_wire *wire, struct dtss_time now)
{
	struct outboxes *o = (void *)((char *)(uintptr_t)wire->ops - offsetof(struct outboxes, ops));

	return atomic_load(&o->stop) ? DTSS_E_IO : o->way->dial(wire, now);
}

static void *run(void *ctx)
{
	struct dtss_node_config config = { .size = sizeof config };
	struct outboxes *o = ctx;

	config.wire = o->wire;
	if (dtss_node_open(&o->node, &config, dtss_now()) != 0) {
		if (!atomic_load(&o->stop))
			log_line(LOG_ERROR, "cannot process outboxes: the store's socket does not respond");
		return NULL;
	}
	while (!atomic_load(&o->stop))
		if (!look_at_all(o))
			(void)dtss_node_run(o->node, OUTBOX_MS);
	dtss_node_close(o->node);
	return NULL;
}

/* A thread that looks after them, when there are any. Signals are for the main thread. */
static int begin(struct outboxes *o)
{
	sigset_t all, before;
	int rc;

	if (o->begun || access(o->paths, F_OK) != 0)
		return 0;
	rc = dtss_wire_open(&o->wire, o->file, NULL, NULL);
	if (rc != 0)
		return rc;
	o->way = o->wire->ops;
	o->ops = *o->way;
	o->ops.dial = dial;
	o->wire->ops = &o->ops;
	sigfillset(&all);
	pthread_sigmask(SIG_SETMASK, &all, &before);
	o->begun = pthread_create(&o->thread, NULL, run, o) == 0;
	pthread_sigmask(SIG_SETMASK, &before, NULL);
	if (o->begun)
		return 0;
	o->wire->ops->close(o->wire);
	return DTSS_E_NOMEM;
}

int outboxes_open(struct outboxes **ret_outboxes, struct dtss_node *node, const char *file)
{
	uint64_t until_ns = dtss_now().mono_ns + OUTBOX_START_NS;
	struct outboxes *o = calloc(1, sizeof *o);

	if (!o)
		return DTSS_E_NOMEM;
	snprintf(o->file, sizeof o->file, "%s", file);
	snprintf(o->paths, sizeof o->paths, "%s.outboxes", file);
	*ret_outboxes = o;
	o->node = node;
	while (look_at_all(o) && dtss_now().mono_ns < until_ns)
		;
	o->node = NULL;
	return begin(o);
}

static int sync_directory(const char *path)
{
	char copy[PATH_LEN_MAX];
	int fd, rc;

	snprintf(copy, sizeof copy, "%s", path);
	fd = open(dirname(copy), O_RDONLY | O_CLOEXEC);
	if (fd < 0)
		return -1;
	rc = fsync(fd);
	close(fd);
	return rc;
}

/* The list names each file once, and is on disk before anybody relies on it. */
static int list_add(const struct outboxes *o, FILE *list, const char *path, struct problem *p)
{
	char line[PATH_LEN_MAX + 2];
	int count = 0, whole = 1;

	for (rewind(list); fgets(line, sizeof line, list); count++) {
		whole = strchr(line, '\n') != NULL;
		line[strcspn(line, "\r\n")] = '\0';
		if (strcmp(line, path) == 0)
			return 0;
	}
	if (count >= OUTBOX_FILES_MAX)
		return problem_set(p, DTSS_E_TOO_BIG, "%s: a store can have at most %d outboxes", o->paths,
				   OUTBOX_FILES_MAX);
	if (fprintf(list, "%s%s\n", whole ? "" : "\n", path) < 0 || fflush(list) != 0 || fsync(fileno(list)) != 0 ||
	    sync_directory(o->file) != 0)
		return problem_set(p, DTSS_E_IO, "%s: %s", o->paths, strerror(errno));
	return 0;
}

int outboxes_add(struct outboxes *o, const char *path, struct problem *p)
{
	char real[PATH_MAX];
	struct stat st;
	FILE *list;
	int rc;

	if (path[0] != '/' || strpbrk(path, "\r\n"))
		return problem_set(p, DTSS_E_INVALID, "%s: expected the absolute path of a SQLite file", path);
	if (!realpath(path, real) || stat(real, &st) != 0 || access(real, R_OK | W_OK) != 0)
		return problem_set(p, DTSS_E_INVALID, "cannot access %s on the scheduler's machine: %s", path,
				   strerror(errno));
	if (!S_ISREG(st.st_mode) || strcmp(real, o->file) == 0)
		return problem_set(
			p, DTSS_E_INVALID,
			"%s: expected the application's SQLite file, not a special file or the scheduler's store",
			path);
	list = fopen(o->paths, "a+e");
	if (!list)
		return problem_set(p, DTSS_E_IO, "%s: %s", o->paths, strerror(errno));
	rc = list_add(o, list, real, p);
	fclose(list);
	if (rc != 0)
		return rc;
	rc = begin(o);
	return rc == 0 ? 0 : problem_set(p, rc, "%s", dtss_strerror(rc));
}

void outboxes_stop(struct outboxes *o)
{
	if (o)
		atomic_store(&o->stop, 1);
}

void outboxes_close(struct outboxes *o)
{
	if (!o)
		return;
	if (o->begun)
		pthread_join(o->thread, NULL);
	for (struct outbox *box = o->list, *next; box; box = next) {
		next = box->next;
		outbox_table_close(&box->table);
		free(box);
	}
	free(o);
}
