/* SPDX-License-Identifier: MIT */
#include <poll.h>
#include <signal.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include "support/ha.h"
#include "support/outside.h"
#include "support/postgres.h"
#include "support/store/shared_store.h"
#include "support/tls.h"

Suite *suite_story_tls_operation(void);

#define PAUSE_MS 20

static const char *const scripts[] = {
	"tls_server.py versions",
	"tls_server.py server_certificates",
	"tls_server.py key_purpose",
	"tls_server.py idle_connections_end_with_close_notify",
	"tls_server.py client_certificates",
	"tls_server.py stalled_handshakes",
	"tls_server.py burst",
	"tls_server.py plain_http",
	"tls_server.py closed_links",
	"tls_server.py link_streams",
	"tls_server.py reload",
	"tls_server.py mistakes",
	"tls_setup.py init_and_renew",
	"tls_setup.py second_scheduler",
	"tls_setup.py foreign_certificate",
	"tls_setup.py advertise",
	"tls_setup.py mistakes",
	"tls_setup.py install_mistakes",
	"tls_setup.py invite",
	"tls_setup.py agent_install_refusals",
	"tls_setup.py rotate_joined",
	"tls_setup.py two_machines",
	"tls_setup.py ipv6_name",
	"tls_expiry.py renewal",
	"tls_expiry.py renewal_keeps_the_rest_of_the_file",
	"tls_expiry.py foreign_certificate",
	"tls_expiry.py reload_without_a_signal",
	"tls_expiry.py warnings",
	"tls_expiry.py agents",
	"tls_expiry.py shared_token",
	"tls_expiry.py updated_volume",
	"tls_expiry.py ten_years",
};

static struct tls_files files;

static void setup(void)
{
	struct tls_pair stranger;

	outside_enter();
	tls_files_make(&files);
	tls_files_client(&files, "stranger", &stranger); /* client-0.pem */
	setenv("CERTS", files.dir, 1);
}

static void teardown(void)
{
	tls_files_clean(&files);
	outside_leave();
}

/* A script prints nothing unless it fails or is skipped. */
START_TEST(the_script_passes)
{
	char command[256], output[4096];

	snprintf(command, sizeof command, "python3 -B \"$DTSS_SOURCE\"/tests/system/story/operation/%s", scripts[_i]);
	ck_assert_msg(outside_run(output, command) == 0, "%s: %.2000s", scripts[_i], output);
	if (strncmp(output, "skipped: ", strlen("skipped: ")) == 0)
		fprintf(stderr, "%s: %s", scripts[_i], output);
}
END_TEST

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

START_TEST(clients_follow_a_redirect_after_cluster_init)
{
	struct postgres pg;

	postgres_database(&pg);
	ck_assert_int_eq(setenv("URL", pg.url, 1), 0);
	ck_assert_int_eq(setenv("SCENARIO", _i == 0 ? "redirect" : "other_urls", 1), 0);
	outside_ok("python3 -B \"$DTSS_SOURCE\"/tests/system/story/operation/tls_setup.py $SCENARIO", "");
}
END_TEST

START_TEST(a_standby_with_another_ca_or_token_cannot_join)
{
	outside_ok("python3 -B \"$DTSS_SOURCE\"/tests/system/story/operation/tls_setup.py foreign_standby", "");
}
END_TEST

Suite *suite_story_tls_operation(void)
{
	Suite *suite = suite_create("story/tls_operation");
	TCase *tcase = tcase_create("all");

	tcase_add_checked_fixture(tcase, setup, teardown);
	suite_add_tcase(suite, tcase);
	if (!tls_available())
		return suite;
	tcase_add_loop_test(tcase, the_script_passes, 0, sizeof scripts / sizeof scripts[0]);
	if (shared_store_is_tested("redis"))
		tcase_add_test(tcase, a_standby_with_another_ca_or_token_cannot_join);
	if (postgres_available()) {
		tcase_add_test(tcase, a_standby_redirects_to_the_https_url_of_the_leader);
		tcase_add_loop_test(tcase, clients_follow_a_redirect_after_cluster_init, 0, 2);
	}
	return suite;
}
