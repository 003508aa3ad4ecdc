/* SPDX-License-Identifier: MIT */
#include <check.h>
#include <ctype.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include "dtssd/metrics/metrics.h"
#include "support/cli.h"
#include "support/dtssd.h"
#include "support/files.h"
#include "support/page.h"

Suite *suite_story_metrics(void);

static struct cluster c;
static struct cli_run run;

static struct http_reply reply;

/* What a monitor gets. */
static void scrape(void)
{
	struct dtssd_run server = { 0 };

	snprintf(server.url, sizeof server.url, "%s", c.url);
	http_get(&reply, &server, "/metrics");
	ck_assert_int_eq(reply.status, 200);
}

static void has(const char *line)
{
	ck_assert_msg(strstr(reply.body, line) != NULL, "not there: %s\n%s", line, reply.body);
}

static void close_all(void)
{
	cli_free(&run);
	http_free(&reply);
	cluster_close(&c);
}

START_TEST(numbers_follow_what_happens)
{
	cluster_open(&c, NULL);
	scrape();
	has("\ndtss_leader 1\n");
	has("\ndtss_worker_slots 0\n");
	(void)cluster_agent(&c, CLUSTER_SAME, "one", "--slots", "3", NULL);
	cluster_agent_online(&c, "one");
	cli(&c, &run, "run", "--queue", "night \"shift\"\\", "--", c.probe, "exit", "0", NULL);
	cli(&c, &run, "run", "--", c.probe, "exit", "3", NULL);
	cli(&c, &run, "submit", "--hold", "--", c.probe, "exit", "0", NULL);
	scrape();
	has("\ndtss_tasks{queue=\"default\",state=\"held\"} 1\n");
	has("\ndtss_tasks{queue=\"default\",state=\"running\"} 0\n");
	has("\ndtss_tasks_submitted_total{queue=\"default\"} 2\n");
	has("\ndtss_tasks_finished_total{queue=\"default\",state=\"failed\"} 1\n");
	has("\ndtss_tasks_finished_total{queue=\"night \\\"shift\\\"\\\\\",state=\"succeeded\"} 1\n");
	has("\ndtss_task_wait_seconds_count{queue=\"default\"} 1\n");
	has("\ndtss_task_dispatch_seconds_bucket{le=\"+Inf\"} 2\n");
	has("\ndtss_attempts_total{outcome=\"succeeded\"} 1\n");
	has("\ndtss_attempts_total{outcome=\"exit\"} 1\n");
	has("\ndtss_workers{status=\"online\"} 1\n");
	has("\ndtss_worker_slots 3\n");
	has("\ndtss_store_commit_failures_total 0\n");
	has("\ndtss_http_requests_total{method=\"POST\",route=\"/api/v2/tasks\",code=\"201\"} 3\n");
	has("\ndtss_http_requests_total{method=\"GET\",route=\"/metrics\",code=\"200\"} 1\n");
	ck_assert_ptr_null(strstr(reply.body, "\ndtss_store_commit_seconds_count 0\n"));
	has("\ndtss_longest_round_seconds ");
	ck_assert_ptr_null(strstr(reply.body, "\ndtss_longest_round_seconds 0\n"));
	close_all();
}
END_TEST

START_TEST(the_longest_round_is_reported_for_at_least_a_minute)
{
	const uint64_t second_ns = 1000000000;
	static struct metrics m;

	for (uint64_t second = 1; second < 200; second++) {
		metrics_round(&m, second * second_ns, second * second_ns + (second == 59 ? 440 : 7));
		ck_assert_uint_eq(metrics_round_max_ns(&m), second >= 59 && second < 120 ? 440 : 7);
	}
}
END_TEST

/* Names of metrics in a text, each as long as it goes, without what a histogram adds. */
static const char *next_name(const char *at, char name[64])
{
	static const char *const parts[] = { "_bucket", "_sum", "_count" };
	size_t len = 0;

	at = strstr(at, "dtss_");
	if (!at)
		return NULL;
	while (len < 63 && (isalnum((unsigned char)at[len]) || at[len] == '_'))
		len++;
	snprintf(name, 64, "%.*s", (int)len, at);
	for (size_t i = 0; i < 3; i++) {
		char *end = strstr(name, parts[i]);

		if (end && !end[strlen(parts[i])])
			*end = '\0';
	}
	return at + len;
}

START_TEST(each_is_described_and_the_alerts_rest_on_them)
{
	char *page = page_read("man/dtssd.8"), *alerts = page_read("examples/dtssd/alerts.yml"), name[64], type[80];
	size_t count = 0;

	cluster_open(&c, NULL);
	scrape();
	for (const char *at = reply.body; (at = next_name(at, name)); count++)
		ck_assert_msg(strstr(page, name) != NULL, "dtssd(8) does not mention %s", name);
	ck_assert_uint_gt(count, 20);
	for (const char *at = alerts; (at = next_name(at, name));) {
		snprintf(type, sizeof type, "# TYPE %s ", name);
		if (strcmp(name, "dtss_cell_reachable") == 0 || strstr(name, "dtss_store_bytes"))
			continue; /* They exist only with a cell map, and in a store with a size limit. */
		ck_assert_msg(strstr(reply.body, type) != NULL, "alerts.yml rests on %s, which there is not", name);
	}
	free(page);
	free(alerts);
	close_all();
}
END_TEST

START_TEST(the_dashboard_uses_only_existing_metrics)
{
	char *dashboard = page_read("examples/dtssd/grafana.json"), name[64], type[80];
	size_t count = 0;

	cluster_open(&c, NULL);
	scrape();
	for (const char *at = dashboard; (at = next_name(at, name)); count++) {
		snprintf(type, sizeof type, "# TYPE %s ", name);
		ck_assert_msg(strstr(reply.body, type) != NULL, "grafana.json uses %s, which does not exist", name);
	}
	ck_assert_uint_gt(count, 20);
	free(dashboard);
	close_all();
}
END_TEST

START_TEST(prometheus_has_nothing_to_say_against_them)
{
	char command[512], path[128];

	cluster_open(&c, NULL);
	cli_shell(&c, &run, "command -v promtool");
	if (run.status != 0) {
		fprintf(stderr, "not tried: promtool is not there; run make deps-proof\n");
	} else {
		cli(&c, &run, "submit", "--", "true", NULL);
		scrape();
		cluster_path(&c, "metrics", path);
		write_text(path, reply.body);
		cli_shell(&c, &run, "promtool check metrics <metrics 2>&1");
		ck_assert_msg(run.status == 0 && run.out_len == 0, "%s", run.out);
		snprintf(command, sizeof command, "promtool check rules %s/examples/dtssd/alerts.yml 2>&1",
			 getenv("DTSS_SOURCE"));
		cli_shell(&c, &run, command);
		ck_assert_msg(run.status == 0, "%s", run.out);
	}
	close_all();
}
END_TEST

Suite *suite_story_metrics(void)
{
	Suite *s = suite_create("story/metrics");
	TCase *t = tcase_create("metrics");

	tcase_add_test(t, numbers_follow_what_happens);
	tcase_add_test(t, the_longest_round_is_reported_for_at_least_a_minute);
	tcase_add_test(t, each_is_described_and_the_alerts_rest_on_them);
	tcase_add_test(t, the_dashboard_uses_only_existing_metrics);
	tcase_add_test(t, prometheus_has_nothing_to_say_against_them);
	suite_add_tcase(s, t);
	return s;
}
