/* SPDX-License-Identifier: MIT */
#include <poll.h>
#include <signal.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include "support/ha.h"
#include "support/outside.h"
#include "support/postgres.h"
#include "support/tls.h"

Suite *suite_story_tls_operation(void);

#define PAUSE_MS 20

static struct tls_files files;

static void setup(void)
{
	outside_enter();
	tls_files_make(&files);
}

static void teardown(void)
{
	tls_files_clean(&files);
	outside_leave();
}

static void until_status(struct http_reply *reply, const struct dtssd_run *run, long status)
{
	for (int ms = 0; http_get(reply, run, "/api/v2/tasks"), reply->status != status; ms += PAUSE_MS) {
		ck_assert_msg(ms < CLUSTER_WAIT_MS, "expected %ld, got %ld: %s", status, reply->status, reply->body);
		poll(NULL, 0, PAUSE_MS);
	}
}

START_TEST(a_standby_redirects_to_the_https_url_of_the_leader)
{
	char config[512], location[128], *log;
	struct http_reply reply = { 0 };
	struct ha h;

	snprintf(config, sizeof config, "tls-cert = %s\ntls-key = %s\nlead_ms = 20000\n", files.good.cert,
		 files.good.key);
	ha_open_on(&h, "postgres", NULL, 0, config);
	ha_start(&h, 0);
	until_status(&reply, &h.members[0], 200);
	ha_start(&h, 1);
	until_status(&reply, &h.members[1], 307);
	snprintf(location, sizeof location, "Location: https://127.0.0.1:%u/api/v2/tasks\r\n", h.members[0].port);
	ck_assert_msg(strstr(reply.headers, location) != NULL, "%s", reply.headers);
	ck_assert_int_eq(ha_stop(&h, 0, SIGTERM), 0);
	until_status(&reply, &h.members[1], 200);

	snprintf(config, sizeof config, "tls-cert = %s\ntls-key = %s\n", files.wrong_name.cert, files.wrong_name.key);
	ha_configure(&h, 2, config);
	ha_start(&h, 2);
	for (size_t i = 1; i <= 2; i++) {
		log = file_text(h.members[i].err);
		ck_assert_msg((strstr(log, "is not valid for https://127.0.0.1:") != NULL) == (i == 2), "%s", log);
		free(log);
	}
	http_free(&reply);
	ha_close(&h);
}
END_TEST

Suite *suite_story_tls_operation(void)
{
	Suite *suite = suite_create("story/tls_operation");
	TCase *tcase = tcase_create("all");

	tcase_add_checked_fixture(tcase, setup, teardown);
	suite_add_tcase(suite, tcase);
	if (tls_available() && postgres_available())
		tcase_add_test(tcase, a_standby_redirects_to_the_https_url_of_the_leader);
	return suite;
}
