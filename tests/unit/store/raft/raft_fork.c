/* SPDX-License-Identifier: MIT */
#include <check.h>
#include <stdio.h>
#include <stdlib.h>
#include <sys/wait.h>
#include <unistd.h>
#include "support/store/shared_store.h"

Suite *suite_unit_raft_fork(void);

START_TEST(a_forked_child_can_exit)
{
	struct dtss_node_config cfg = { .size = sizeof cfg };
	struct dtss_task_spec spec = { .size = sizeof spec };
	char dir[] = "/tmp/dtss-raft-fork-XXXXXX", text[DTSS_STORE_PROBLEM_MAX], address[64];
	struct dtss_node *node;
	dtss_task_id id;
	int status;
	pid_t child;

	ck_assert_ptr_nonnull(mkdtemp(dir));
	snprintf(address, sizeof address, "raft:%s/raft", dir);
	ck_assert_msg(shared_store_open(&cfg.store, address, NULL, text, sizeof text) == 0, "%s", text);
	ck_assert_int_eq(dtss_node_open(&node, &cfg, dtss_now()), 0);
	while (dtss_node_sched(node) == NULL)
		ck_assert_int_ge(dtss_node_run(node, 10), 0);
	ck_assert_int_eq(dtss_node_submit(node, dtss_now(), &spec, &id), 0);
	child = fork();
	if (child == 0)
		exit(0);
	ck_assert_int_eq(waitpid(child, &status, 0), child);
	ck_assert_int_eq(dtss_node_submit(node, dtss_now(), &spec, &id), 0);
	dtss_node_close(node);
	snprintf(text, sizeof text, "rm -r %s", dir);
	ck_assert_int_eq(system(text), 0);
	ck_assert_int_eq(status, 0);
}
END_TEST

Suite *suite_unit_raft_fork(void)
{
	Suite *suite = suite_create("unit/raft_fork");
	TCase *tc = tcase_create("raft_fork");

	tcase_set_timeout(tc, 60);
	if (shared_store_available("raft"))
		tcase_add_test(tc, a_forked_child_can_exit);
	suite_add_tcase(suite, tc);
	return suite;
}
