/* SPDX-License-Identifier: MIT */
/* The gRPC transport: the port, limits, access, health and reflection. The scenarios are in transport.py. */
#include <stdlib.h>
#include <unistd.h>
#include "support/grpc_story.h"
#include "support/outside.h"
#include "support/postgres.h"
#include "support/tls.h"

Suite *suite_story_grpc_transport(void);

static const char *const scenarios[] = {
	"one_port_serves_both_protocols",
	"other_http2_requests_are_rejected",
	"bytes_after_a_protocol_error_are_not_a_request",
	"health_reports_each_service",
	"reflection_describes_the_services",
	"malformed_requests_get_a_clear_status",
	"gzip_requests_are_accepted_within_the_limits",
	"oversized_requests_are_rejected",
	"damaged_requests_do_no_harm",
	"deadlines_are_honoured",
	"cancelled_calls_are_released",
	"flow_control_holds_back_one_stream",
	"streams_per_connection_are_limited",
	"slow_clients_are_limited",
	"connections_count_towards_the_http_limit",
	"a_shutdown_ends_streams_and_completes_requests",
	"a_token_file_protects_everything_but_health",
#ifdef WITH_GNUTLS
	"roles_revocation_and_audit_apply",
#endif
};

START_TEST(the_scenario_passes)
{
	grpc_story_run("transport.py", scenarios[_i]);
}
END_TEST

START_TEST(other_local_users_are_rejected)
{
	grpc_story_run("transport.py", "other_local_users_are_rejected");
}
END_TEST

START_TEST(tls_chooses_the_protocol_by_alpn)
{
	struct tls_files files;

	tls_files_make(&files);
	ck_assert_int_eq(setenv("CERTS", files.dir, 1), 0);
	grpc_story_run("transport.py", "tls_chooses_the_protocol_by_alpn");
	tls_files_clean(&files);
}
END_TEST

START_TEST(a_standby_is_unavailable_until_it_leads)
{
	struct postgres pg;

	postgres_database(&pg);
	ck_assert_int_eq(setenv("URL", pg.url, 1), 0);
	grpc_story_run("transport.py", "a_standby_is_unavailable_until_it_leads");
}
END_TEST

Suite *suite_story_grpc_transport(void)
{
	Suite *s = suite_create("story/grpc_transport");
	TCase *tc;

	if (!grpc_story_available())
		return s;
	tc = tcase_create("grpc_transport");
	tcase_set_timeout(tc, 180);
	tcase_add_checked_fixture(tc, outside_enter, outside_leave);
	tcase_add_loop_test(tc, the_scenario_passes, 0, sizeof scenarios / sizeof scenarios[0]);
	if (geteuid() == 0)
		tcase_add_test(tc, other_local_users_are_rejected);
	if (tls_available())
		tcase_add_test(tc, tls_chooses_the_protocol_by_alpn);
	if (postgres_available())
		tcase_add_test(tc, a_standby_is_unavailable_until_it_leads);
	suite_add_tcase(s, tc);
	return s;
}
