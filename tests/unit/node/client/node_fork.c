/* SPDX-License-Identifier: MIT */
#include <check.h>
#include <errno.h>
#include <fcntl.h>
#include <signal.h>
#include <stdio.h>
#include <string.h>
#include <sys/file.h>
#include <sys/wait.h>
#include <unistd.h>
#include "support/rig.h"
#include "support/store/store_kit.h"

Suite *suite_unit_node_fork(void);

/* Real processes: what a child can do with its parent's node, and what it cannot take from it. */

/* Ends the child with the line of the first check that does not hold. */
#define CHILD(condition)                                                                                               \
	do {                                                                                                           \
		if (!(condition))                                                                                      \
			_exit(__LINE__ % 251 + 1);                                                                     \
	} while (0)

static void child_ends_well(pid_t pid)
{
	int status;

	ck_assert_int_gt(pid, 0);
	ck_assert_int_eq(waitpid(pid, &status, 0), pid);
	ck_assert_msg(WIFEXITED(status) && WEXITSTATUS(status) == 0, "the child ended with %#x", (unsigned)status);
}

static struct dtss_node *open_node(struct dtss_store *store)
{
	struct dtss_node_config cfg = { .size = sizeof cfg, .slots = 2 };
	struct dtss_node *node;

	cfg.store = store;
	ck_assert_int_eq(dtss_node_open(&node, &cfg, dtss_now()), 0);
	return node;
}

static dtss_task_id submit(struct dtss_node *node, const char *key)
{
	struct dtss_task_spec spec = rig_spec("a");
	dtss_task_id id;

	spec.key = key;
	ck_assert_int_eq(dtss_node_submit(node, dtss_now(), &spec, &id), 0);
	return id;
}

/* Every call of a child, the loops that a program may be in included. */
static void child_is_refused(struct dtss_node *node, uint64_t fence)
{
	struct dtss_request request = rig_request(DTSS_REQUEST_STATS);
	struct dtss_node_info info = { .size = sizeof info };
	struct dtss_task_spec spec = rig_spec("lost");
	struct dtss_answer answer;
	struct dtss_event event;
	struct dtss_work work;
	dtss_task_id id = { 0 };

	CHILD(dtss_node_submit(node, dtss_now(), &spec, &id) == DTSS_E_FORKED && id.v == 0);
	CHILD(dtss_node_take(node, dtss_now(), &work) == DTSS_E_FORKED);
	CHILD(dtss_node_finish(node, dtss_now(), fence, NULL) == DTSS_E_FORKED);
	CHILD(dtss_node_request(node, dtss_now(), &request) == DTSS_E_FORKED);
	CHILD(dtss_node_step(node, dtss_now()) == DTSS_E_FORKED);
	CHILD(dtss_node_run(node, -1) == DTSS_E_FORKED);
	CHILD(dtss_node_answer(node, &answer) == 0);
	CHILD(dtss_node_event(node, &event) == 0);
	CHILD(dtss_node_answer_task(node, 0) == NULL);
	CHILD(dtss_node_stopping(node, fence) == DTSS_E_FORKED);
	CHILD(dtss_node_next_ns(node) == DTSS_NEVER);
	CHILD(dtss_node_sched(node) == NULL);
	CHILD(dtss_node_fd(node) == -1);
	dtss_node_info(node, &info);
	CHILD(info.state == DTSS_NODE_FAILED && info.error == DTSS_E_FORKED);
	dtss_node_close(node);
}

static void work_goes_on_beside_a_child(struct dtss_store *store)
{
	struct dtss_request request = rig_request(DTSS_REQUEST_STATS);
	struct dtss_node *node = open_node(store), *own;
	struct dtss_answer answer;
	struct dtss_work work;
	dtss_task_id id;
	pid_t pid;

	(void)submit(node, "first");
	ck_assert_int_eq(dtss_node_take(node, dtss_now(), &work), 1);
	ck_assert_int_eq(dtss_node_request(node, dtss_now(), &request), 0); /* its answer waits, for the parent alone */
	pid = fork();
	if (pid == 0) {
		child_is_refused(node, work.fence);
		CHILD(dtss_node_open(&own, NULL, dtss_now()) == 0); /* a node of its own it can have */
		CHILD(dtss_node_step(own, dtss_now()) == 0);
		dtss_node_close(own);
		_exit(0);
	}
	child_ends_well(pid);
	ck_assert_int_eq(dtss_node_answer(node, &answer), 1);
	ck_assert_int_eq(dtss_node_finish(node, dtss_now(), work.fence, NULL), 0);
	id = submit(node, "second");
	ck_assert_uint_eq(id.v, 2);
	dtss_node_close(node);
}

START_TEST(a_child_is_refused_and_the_parent_goes_on)
{
	work_goes_on_beside_a_child(NULL);
}
END_TEST

START_TEST(so_it_is_with_a_store_on_disk)
{
	struct dtss_task_spec spec = rig_spec("a");
	struct dtss_store *store;
	static struct store_kit k;
	struct dtss_node *node;
	dtss_task_id id;

	kit_init(&k, STORE_SQLITE);
	ck_assert_int_eq(dtss_sqlite_open(&store, k.path, NULL, 0), 0);
	work_goes_on_beside_a_child(store);
	ck_assert_int_eq(dtss_sqlite_open(&store, k.path, NULL, 0), 0);
	node = open_node(store);
	spec.key = "second";
	ck_assert_int_eq(dtss_node_submit(node, dtss_now(), &spec, &id), 1); /* what was accepted is there */
	dtss_node_close(node);
	kit_close(&k);
}
END_TEST

/* As the first release locks it. */
static int flock_is_free(const char *path)
{
	char lock[128];
	int fd, rc;

	snprintf(lock, sizeof lock, "%s.lock", path);
	fd = open(lock, O_RDWR | O_CLOEXEC);
	ck_assert_int_ge(fd, 0);
	rc = flock(fd, LOCK_EX | LOCK_NB);
	ck_assert(rc == 0 || errno == EWOULDBLOCK);
	ck_assert_int_eq(close(fd), 0);
	return rc == 0;
}

/* The owner of the store, and its child: both say that they are there, and stay until they are killed or go is closed. */
static void owner(const char *path, int ready, int go)
{
	struct dtss_store *store, *again;
	char byte, message[256] = "";

	CHILD(dtss_sqlite_open(&store, path, NULL, 0) == 0);
	if (fork() == 0) {
		CHILD(write(ready, "c", 1) == 1);
		CHILD(read(go, &byte, 1) == 0);
		/* its SQLite believes that it still has the parent's locks */
		CHILD(dtss_sqlite_open(&again, path, message, sizeof message) == DTSS_E_FORKED);
		CHILD(strstr(message, "forked") != NULL);
		CHILD(write(ready, "e", 1) == 1);
		_exit(0);
	}
	CHILD(write(ready, "p", 1) == 1);
	(void)pause();
	_exit(1);
}

START_TEST(a_child_that_outlives_its_parent_does_not_keep_the_store)
{
	int ready[2], go[2];
	static struct store_kit k;
	char bytes[2];
	pid_t pid;

	kit_init(&k, STORE_SQLITE);
	ck_assert_int_eq(pipe(ready), 0);
	ck_assert_int_eq(pipe(go), 0);
	pid = fork();
	if (pid == 0) {
		close(go[1]);
		owner(k.path, ready[1], go[0]);
	}
	close(ready[1]);
	close(go[0]);
	ck_assert_int_eq(read(ready[0], &bytes[0], 1), 1);
	ck_assert_int_eq(read(ready[0], &bytes[1], 1), 1);
	ck_assert_int_eq(dtss_sqlite_open(&k.store, k.path, NULL, 0), DTSS_E_BUSY);
	ck_assert_int_eq(flock_is_free(k.path), 0); /* the child has closed the parent's lock, and not taken it away */
	ck_assert_int_eq(kill(pid, SIGKILL), 0);
	ck_assert_int_eq(waitpid(pid, NULL, 0), pid);
	ck_assert_int_eq(dtss_sqlite_open(&k.store, k.path, NULL, 0), 0);
	ck_assert_int_eq(flock_is_free(k.path), 0);
	ck_assert_int_eq(close(go[1]), 0);
	ck_assert_int_eq(read(ready[0], bytes, 1), 1);
	ck_assert_int_eq(bytes[0], 'e');
	ck_assert_int_eq(kit_lead(&k), 0); /* what the child tried did no harm */
	kit_close(&k);
}
END_TEST

Suite *suite_unit_node_fork(void)
{
	Suite *s = suite_create("unit_node_fork");
	TCase *t = tcase_create("fork");

	tcase_add_test(t, a_child_is_refused_and_the_parent_goes_on);
	tcase_add_test(t, so_it_is_with_a_store_on_disk);
	tcase_add_test(t, a_child_that_outlives_its_parent_does_not_keep_the_store);
	suite_add_tcase(s, t);
	return s;
}
