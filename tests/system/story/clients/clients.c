/* SPDX-License-Identifier: MIT */
/* TLS and tokens in every client. The scenarios are in scenarios.py; this file provides their certificates and database. */
#include <stdio.h>
#include <stdlib.h>
#include "suites.h"
#include "support/outside.h"
#include "support/postgres.h"
#include "support/root.h"
#include "support/tls.h"

Suite *suite_story_clients(void);

static struct tls_files files;

static void export_pair(const char *name, const struct tls_pair *pair)
{
	char variable[64], value[sizeof *pair + 1];

	(void)snprintf(variable, sizeof variable, "PEM_%s", name);
	(void)snprintf(value, sizeof value, "%s %s", pair->cert, pair->key);
	ck_assert_int_eq(setenv(variable, value, 1), 0);
}

static void setup(void)
{
	tls_files_make(&files);
	export_pair("ca", &files.ca);
	export_pair("foreign_ca", &files.foreign_ca);
	export_pair("good", &files.good);
	export_pair("expired", &files.expired);
	export_pair("wrong_name", &files.wrong_name);
	export_pair("foreign", &files.foreign);
	export_pair("client", &files.client);
	export_pair("client_expired", &files.client_expired);
	export_pair("client_foreign", &files.client_foreign);
	outside_enter();
}

static void teardown(void)
{
	outside_leave();
	tls_files_clean(&files);
}

static void scenario(const char *name)
{
	char command[256];

	(void)snprintf(command, sizeof command,
		       "python3 -B \"$DTSS_SOURCE\"/tests/system/story/clients/scenarios.py %s", name);
	outside_ok(command, "");
}

static const char *const scenarios[] = {
	"server_failures_have_the_same_words",
	"credential_failures_have_the_same_words",
	"jobs_submit_for_their_owner",
	"tasks_from_transactions_need_the_outbox_token",
	"every_worker_reads_the_results_of_its_owner",
	"workers_keep_to_their_queues",
	"python_works_in_processes_and_coroutines",
	"a_replaced_certificate_loses_no_work",
	"no_client_follows_a_plain_leader",
	"an_agent_joins_once",
	"a_submitter_declares_what_a_worker_runs",
	"the_admin_token_goes_only_to_the_saved_url",
	"another_user_can_enter_a_new_state_directory",
	"a_store_file_accepts_a_token",
};

START_TEST(scenario_passes)
{
	scenario(scenarios[_i]);
}
END_TEST

#define SYSTEM_CA "python3 -B \"$DTSS_SOURCE\"/tests/system/story/clients/system_ca.py "

START_TEST(errors_name_the_ca_file)
{
	outside_ok(SYSTEM_CA "errors_name_the_file", "");
}
END_TEST

START_TEST(s3_uses_the_ca_variables)
{
	outside_ok(SYSTEM_CA "s3_uses_the_variables", "");
}
END_TEST

START_TEST(the_ca_files_of_other_distributions_are_found)
{
	if (!privilege_available(system("unshare -rm true 2>/dev/null") == 0, __func__, "a mount namespace"))
		return;
	outside_ok(SYSTEM_CA "other_distributions", "");
}
END_TEST

START_TEST(every_client_follows_the_leader_over_tls)
{
	struct postgres pg;

	postgres_database(&pg);
	ck_assert_int_eq(setenv("CONNINFO", pg.conninfo, 1), 0);
	scenario("every_client_follows_the_leader");
}
END_TEST

START_TEST(the_example_of_the_page_needs_the_library)
{
	outside_ok(
		"sed -n '/^#include <stdio/,/^[.]Ed/{/^[.]Ed/d; s/\\\\e/\\\\/g; p}' $DTSS_SOURCE/man/dtss_tls_open.3 "
		">client.c && cc client.c $(pkg-config --cflags --libs libdtss-tls) -o with && "
		"sed 's/dtss_tls_open(\\(.*\\), &tls,/dtss_wire_open(\\1,/' client.c >plain.c && "
		"cc plain.c $(pkg-config --cflags --libs libdtss) -o without",
		"");
	scenario("a_c_program_connects");
}
END_TEST

Suite *suite_story_clients(void)
{
	Suite *suite = suite_create("story/clients");
	TCase *tcase = tcase_create("all");

	tcase_set_timeout(tcase, COMPILE_TIMEOUT_S);
	tcase_add_checked_fixture(tcase, setup, teardown);
	if (tls_available()) {
		tcase_add_loop_test(tcase, scenario_passes, 0, sizeof scenarios / sizeof scenarios[0]);
		tcase_add_test(tcase, the_example_of_the_page_needs_the_library);
		tcase_add_test(tcase, errors_name_the_ca_file);
		tcase_add_test(tcase, s3_uses_the_ca_variables);
		tcase_add_test(tcase, the_ca_files_of_other_distributions_are_found);
		if (postgres_available())
			tcase_add_test(tcase, every_client_follows_the_leader_over_tls);
	}
	suite_add_tcase(suite, tcase);
	return suite;
}
