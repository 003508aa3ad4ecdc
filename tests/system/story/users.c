/* SPDX-License-Identifier: MIT */
#include <check.h>
#include <sched.h>
#include <signal.h>
#include <stdio.h>
#include <string.h>
#include <sys/mount.h>
#include <sys/stat.h>
#include <unistd.h>
#include "support/cluster.h"
#include "support/fixture/http.h"
#include "support/root.h"

/* Who else is on this machine cannot hand commands to a scheduler without a token. Another user can be had as root alone. */
#define NOBODY 65534
#define UNKNOWN 64321 /* without a name */
#define STATS "/api/v2/stats"
#define GROUP 64242

/* The socket is that of the effective user. */
static void get_as(uid_t uid, const char *path, long status)
{
	ck_assert_int_eq(seteuid(uid), 0);
	http_get(&reply, &run, path);
	ck_assert_int_eq(seteuid(0), 0);
	ck_assert_msg(reply.status == status, "%s as %u: %ld %s", path, (unsigned)uid, reply.status, reply.body);
}

static void says(const char *words)
{
	ck_assert_msg(strstr(http_text(&reply, "error"), words) != NULL, "%s: %s", words, reply.body);
}

START_TEST(others_are_refused_and_hear_the_ways_on)
{
	dtssd_start(&run, NULL);
	http_get(&reply, &run, STATS);
	ck_assert_int_eq(reply.status, 200);
	if (!root_available(__func__))
		return;
	get_as(NOBODY, STATS, 403);
	says("access denied for user nobody");
	says("--token-file");
	says("--open-loopback");
	says("group dtss");
	get_as(UNKNOWN, "/api/v1/workers", 403);
	says("user 64321 is not served");
	get_as(NOBODY, "/healthz", 200);
	ck_assert_int_eq(dtssd_stop(&run, SIGTERM), 0);
	dtssd_again(&run, "--open-loopback", NULL);
	get_as(NOBODY, STATS, 200);
}
END_TEST

/* A group dtss with one member, in a view of the file system that is ours alone. */
static int make_group(void)
{
	char path[] = "/tmp/dtss-check-XXXXXX";
	int fd = mkstemp(path), rc;

	ck_assert_int_ge(fd, 0);
	ck_assert_int_gt(dprintf(fd, "root:x:0:\ndtss:x:%d:nobody\n", GROUP), 0);
	ck_assert_int_eq(fchmod(fd, 0644), 0);
	close(fd);
	rc = unshare(CLONE_NEWNS) == 0 && mount("none", "/", NULL, MS_REC | MS_PRIVATE, NULL) == 0 &&
	     mount(path, "/etc/group", NULL, MS_BIND, NULL) == 0;
	unlink(path);
	return rc;
}

START_TEST(as_a_service_it_serves_the_members_of_its_group)
{
	if (!root_available(__func__) || !privilege_available(make_group(), __func__, "a mount namespace"))
		return;
	ck_assert_int_eq(setegid(GROUP), 0);
	dtssd_start(&run, NULL);
	ck_assert_int_eq(setegid(0), 0);
	get_as(NOBODY, STATS, 200);
	get_as(UNKNOWN, STATS, 403);
	says("join that group");
}
END_TEST

START_TEST(an_agent_of_another_user_ends_and_says_why)
{
	struct cluster c;

	if (!root_available(__func__))
		return;
	cluster_open(&c, NULL);
	ck_assert_int_eq(cluster_wait(&c, cluster_agent(&c, CLUSTER_NOBODY, "w", NULL)), 1);
	cluster_log_has(&c, "w", "rejected this agent: access denied for user nobody");
	cluster_close(&c);
}
END_TEST

Suite *suite_story_users(void);
Suite *suite_story_users(void)
{
	Suite *suite = suite_create("story/users");
	TCase *tc = tcase_create("all");

	tcase_add_checked_fixture(tc, NULL, http_teardown);
	tcase_add_test(tc, others_are_refused_and_hear_the_ways_on);
	tcase_add_test(tc, as_a_service_it_serves_the_members_of_its_group);
	tcase_add_test(tc, an_agent_of_another_user_ends_and_says_why);
	suite_add_tcase(suite, tc);
	return suite;
}
