/* SPDX-License-Identifier: MIT */
/* How the CLI and the programs in C++, Go and Python treat a list of addresses. One scheduler on SQLite is the leader. */
#include <arpa/inet.h>
#include <check.h>
#include <limits.h>
#include <poll.h>
#include <signal.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <unistd.h>
#include "support/dtssd.h"
#include "support/fixture/script.h"
#include "support/proxy.h"

Suite *suite_story_cluster_addresses(void);

/* "each ADDRESSES" runs one job in every language that has been built. */
#define EACH                                                                                                           \
	"each() { for l in cpp go python; do command -v wrapper-$l >/dev/null || continue; "                           \
	"rm -f in; mkfifo in; wrapper-$l dtss://$1 work 1 <in & exec 3>in; "                                           \
	"test \"$(wrapper-$l dtss://$1 do greet 1 1)\" = 'hello, 0' || exit; exec 3>&-; wait; done; }; "

/* On a shared store, even a single scheduler is a member of a cluster. Each test runs in its own process. */
static void setup_unshared(void)
{
	ck_assert_int_eq(unsetenv("DTSS_TEST_STORE"), 0);
	cli_setup_without_agent();
}

/* Sets the variable to the HOST:PORT of a URL. */
static void set_address(const char *name, const char *url)
{
	ck_assert_int_eq(setenv(name, url + strlen("http://"), 1), 0);
}

/* A port that refuses connections until it listens. The variable gets its HOST:PORT. */
static int reserve(const char *name)
{
	struct sockaddr_in address = { .sin_family = AF_INET, .sin_addr.s_addr = htonl(INADDR_LOOPBACK) };
	socklen_t len = sizeof address;
	int fd = socket(AF_INET, SOCK_STREAM | SOCK_CLOEXEC, 0);
	char url[64];

	ck_assert_int_eq(bind(fd, (struct sockaddr *)&address, len), 0);
	ck_assert_int_eq(getsockname(fd, (struct sockaddr *)&address, &len), 0);
	snprintf(url, sizeof url, "http://127.0.0.1:%u", ntohs(address.sin_port));
	set_address(name, url);
	return fd;
}

/* $S is the scheduler, so a list that is wrongly accepted succeeds. */
static const struct {
	const char *list, *message;
} bad_lists[] = {
	{ "$S,", "invalid address \"\"" },
	{ "$S,localhost", "invalid address \"localhost\"" },
	{ "$S,localhost:65536", "invalid address \"localhost:65536\"" },
	{ "$S,http://localhost:1", "invalid address \"http://localhost:1\"" },
	{ "\"$S, localhost:1\"", "invalid address \" localhost:1\"" },
	{ "$S,$S", "it is listed twice" },
	{ "$S$(seq -f ,localhost:%g -s '' 32)", "at most 32 addresses" },
};

START_TEST(a_bad_list_is_rejected)
{
	static const char *const clients[] = { "dtss ls --path dtss://%s", "wrapper-cpp dtss://%s work 1",
					       "wrapper-python dtss://%s do greet 1 1", "wrapper-go dtss://%s work 1" };
	char script[256];

	set_address("S", c.url);
	for (size_t i = 0; i < sizeof clients / sizeof clients[0]; i++) {
		snprintf(script, sizeof script, clients[i], bad_lists[_i].list);
		cli_shell(&c, &run, script);
		if (run.status == 127 && strstr(script, "wrapper-go"))
			continue; /* Go is not installed. */
		ck_assert_msg(run.status != 0 && (strstr(run.err, bad_lists[_i].message) ||
						  strstr(run.out, bad_lists[_i].message)),
			      "%s\nstatus %d: %.2000s", script, run.status, run.err);
	}
}
END_TEST

START_TEST(a_bad_list_of_urls_is_rejected)
{
	yields("dtss ls --server $DTSS_URL,localhost:1 2>&1; echo $?; dtss ls --url $DTSS_URL,$DTSS_URL/ 2>&1 | grep -c twice",
	       "dtss: invalid URL \"localhost:1\" in --url or DTSS_URL: expected http://HOST:PORT, or a list such as "
	       "http://a:8080,http://b:8080\n2\n1\n");
}
END_TEST

START_TEST(a_list_without_a_listener_fails_at_once)
{
	int fds[] = { reserve("A"), reserve("B") };

	yields("export DTSS_URL=http://$A,http://$B; for command in ls 'submit true' 'run true'; do "
	       "dtss $command 2>&1 | grep -c \"cannot reach the scheduler at $DTSS_URL\"; done; "
	       "wrapper-cpp dtss://$A,$B work 1 2>&1 | grep -c \"$A: Connection refused; dtss://$B: Connection refused\"",
	       "1\n1\n1\n1\n");
	close(fds[0]);
	close(fds[1]);
}
END_TEST

/* The second address is a name, which is looked up in the background. */
START_TEST(a_redirect_to_an_unknown_address_is_not_followed)
{
	struct pollfd stranger = { reserve("STRANGER"), POLLIN, 0 };
	struct proxy standby;
	char response[200];

	ck_assert_int_eq(listen(stranger.fd, 8), 0);
	snprintf(response, sizeof response, "307 Redirect\r\nLocation: http://%s/\r\nDtss-Leader: http://%s",
		 getenv("STRANGER"), getenv("STRANGER"));
	proxy_open(&standby, c.url);
	proxy_answer(&standby, INT_MAX, response);
	set_address("A", standby.url);
	set_address("S", c.url);
	yields(EACH "B=localhost:${S#*:}; dtss submit --server http://$A,http://$B --hold true; each $A,$B", "1\n");
	ck_assert_str_eq(run.err, "");
	ck_assert_int_eq(poll(&stranger, 1, 0), 0);
	proxy_close(&standby);
	close(stranger.fd);
}
END_TEST

START_TEST(ipv6_addresses_work)
{
	struct sockaddr_in6 loopback = { .sin6_family = AF_INET6, .sin6_addr = IN6ADDR_LOOPBACK_INIT };
	int fd = socket(AF_INET6, SOCK_STREAM, 0), down = reserve("A");

	if (fd >= 0 && bind(fd, (struct sockaddr *)&loopback, sizeof loopback) == 0)
		yields(EACH "mkfifo up; dtssd --listen '[::1]:0' --open-loopback --store memory >up 2>log & pid=$!; "
			    "trap 'kill $pid' EXIT; read -r line <up; B=${line##*http://}; "
			    "dtss submit --url \"http://$A,http://$B\" --hold true; (each \"$A,$B\")",
		       "1\n");
	else
		fputs("skipped: this machine has no IPv6 loopback address\n", stderr);
	close(fd);
	close(down);
}
END_TEST

/* The first address passes every request on and loses its response. */
START_TEST(a_write_whose_response_is_lost_takes_effect_once)
{
	struct proxy lossy;

	(void)cluster_agent(&c, CLUSTER_SAME, "one", "--slots", "4", "--grace", "1", NULL);
	cluster_agent_online(&c, "one");
	proxy_open(&lossy, c.url);
	proxy_cut(&lossy, INT_MAX);
	set_address("A", lossy.url);
	yields("set -e; d() { DTSS_URL=http://$A,$DTSS_URL dtss \"$@\"; }; q() { d \"$@\" >/dev/null; }; "
	       "d submit --in 1h true; q hold 1; q release 1; q cancel 1; d retry 1; q cancel 2; q rm 2; "
	       "d run -- sh -c 'echo once >>ran; cat ran'; printf 'true\\ntrue\\n' | d submit --lines - --group g; "
	       "q group close g; q cordon one; q drain one; q uncordon one; "
	       "q schedule add s --on-signal go -- true; q schedule pause s; q schedule resume s; "
	       "q schedule fire s; dtss wait s >/dev/null; q signal go; dtss wait s >/dev/null; q schedule rm s; "
	       "d submit true",
	       "1\n2\nonce\n4\n5\n8\n");
	proxy_close(&lossy);
}
END_TEST

START_TEST(a_single_slow_scheduler_is_not_abandoned)
{
	set_address("S", c.url);
	ck_assert_int_eq(kill(c.scheduler, SIGSTOP), 0);
	cli_shell_start(
		&c, &run,
		"dtss run --start-deadline 1ms --on nobody true 2>&1 | grep -c unavailable & dtss ls >/dev/null; wait");
	poll(NULL, 0, 3500); /* A member of a cluster would be abandoned after 3 seconds. */
	ck_assert_int_eq(kill(c.scheduler, SIGCONT), 0);
	cli_end(&c, &run);
	ck_assert_str_eq(run.out, "0\n");
	ck_assert_str_eq(run.err, "");
}
END_TEST

Suite *suite_story_cluster_addresses(void)
{
	Suite *suite = suite_create("story/cluster_addresses");
	TCase *tcase = tcase_create("all");

	tcase_set_timeout(tcase, 120);
	tcase_add_checked_fixture(tcase, cli_setup_without_agent, cli_teardown);
	tcase_add_loop_test(tcase, a_bad_list_is_rejected, 0, sizeof bad_lists / sizeof bad_lists[0]);
	tcase_add_test(tcase, a_bad_list_of_urls_is_rejected);
	tcase_add_test(tcase, a_list_without_a_listener_fails_at_once);
	tcase_add_test(tcase, a_redirect_to_an_unknown_address_is_not_followed);
	tcase_add_test(tcase, ipv6_addresses_work);
	tcase_add_test(tcase, a_write_whose_response_is_lost_takes_effect_once);
	suite_add_tcase(suite, tcase);

	tcase = tcase_create("unshared");
	tcase_set_timeout(tcase, 120);
	tcase_add_checked_fixture(tcase, setup_unshared, cli_teardown);
	tcase_add_test(tcase, a_single_slow_scheduler_is_not_abandoned);
	suite_add_tcase(suite, tcase);
	return suite;
}
