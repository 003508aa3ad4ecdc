/* SPDX-License-Identifier: MIT */
/* The precedence of dtssd's options, pinned file, configuration file and defaults, and the warning about an overridden line. */
#include <check.h>
#include <stdio.h>
#include <string.h>
#include "support/cli.h"
#include "support/cluster.h"

Suite *suite_story_overrides(void);

#define IGNORED " is ignored, because "
/* start runs dtssd until it listens, with its output in the files out and err. refused is for a dtssd that must not start. */
#define FUNCTIONS                                                                                                      \
	"umask 077; trap 'kill $pid 2>/dev/null' EXIT\n"                                                               \
	"await() { until grep -qs \"$1\" $2; do kill -0 $pid || { cat err >&2; exit 1; }; sleep 0.01; done; }\n"       \
	"start() { dtssd --default-listen 127.0.0.1:0 \"$@\" >out 2>err & pid=$!; await 'listening on' out; }\n"       \
	"refused() { dtssd --listen 127.0.0.1:0 --store memory \"$@\"; }\n"                                            \
	"stop() { kill $pid; wait $pid; }\n"

static struct cluster cluster;
static struct cli_run run;

static void open_cluster(void)
{
	cluster_open(&cluster, NULL);
}

static void close_cluster(void)
{
	cli_free(&run);
	cluster_close(&cluster);
}

static void shell(const char *commands, int status)
{
	char script[2048];

	ck_assert_int_lt(snprintf(script, sizeof script, FUNCTIONS "%s", commands), sizeof script);
	cli_shell(&cluster, &run, script);
	ck_assert_msg(run.status == status, "status %d: %s%s", run.status, run.out, run.err);
}

static void expect_output(const char *text, int count)
{
	ck_assert_msg(cli_count(run.out, text) == count, "expected %d times \"%s\" in: %s", count, text, run.out);
}

static const struct {
	const char *config, *pinned, *options, *store, *host, *warning;
} sources[] = {
	{ "", NULL, "", "default", "1", NULL },
	{ "store = sqlite:config.db\nlisten = 127.0.0.2:0", NULL, "", "config", "2", NULL },
	{ "", "store = sqlite:pinned.db\nlisten = 127.0.0.3:0", "", "pinned", "3", NULL },
	{ "listen = 127.0.0.2:0\nstore = sqlite:config.db", "store = sqlite:pinned.db", "", "pinned", "2",
	  "conf:2: store" IGNORED "pin sets a different value" },
	{ "listen = 127.0.0.2:0", "listen = 127.0.0.3:0", "", "default", "3", "conf:1: listen" IGNORED "pin sets" },
	{ "store = sqlite:pinned.db", "store = sqlite:pinned.db", "", "pinned", "1", NULL },
	{ "store = sqlite:config.db", "store = sqlite:pinned.db", "--store sqlite:option.db", "option", "1",
	  "conf:1: store" IGNORED "the option --store sets a different value" },
	{ "listen = 127.0.0.2:0", "listen = 127.0.0.3:0", "--listen 127.0.0.2:0", "default", "2", NULL },
};

START_TEST(each_source_overrides_the_next)
{
	char script[1024], text[64];

	snprintf(script, sizeof script,
		 "echo '%s' >conf; echo '%s' >%s\n"
		 "start --config conf --default-store sqlite:default.db --pinned pin %s; stop; cat out err",
		 sources[_i].config, sources[_i].pinned ? sources[_i].pinned : "",
		 sources[_i].pinned ? "pin" : "/dev/null", sources[_i].options);
	shell(script, 0);
	snprintf(text, sizeof text, "using the store sqlite:%s.db", sources[_i].store);
	expect_output(text, 1);
	snprintf(text, sizeof text, "listening on http://127.0.0.%s:", sources[_i].host);
	expect_output(text, 1);
	expect_output(IGNORED, sources[_i].warning != NULL);
	if (sources[_i].warning)
		expect_output(sources[_i].warning, 1);
}
END_TEST

static const struct {
	const char *line, *options;
	int warnings;
} options[] = {
	{ "store = MEMORY", "", 0 },
	{ "trace = OFF", "--trace off", 0 },
	{ "trace = traces", "--trace off", 1 },
	{ "own_agent = one", "--own-agent two --own-agent one", 0 },
	{ "own_agent = one", "--own-agent two", 1 },
	{ "cell = 07", "--cell 7", 0 },
	{ "cell = 7", "--cell 0", 1 },
	{ "log-format = JSON", "--log-format json", 0 },
	{ "log-format = json", "--log-format text", 1 },
	{ "paused = yes", "--paused", 0 },
	{ "paused = no", "--paused", 1 },
	{ "open-loopback = no", "--paused", 0 },
	{ "advertise = a.example", "", 0 },
};

START_TEST(any_option_warns_only_about_a_different_value)
{
	char script[512];

	snprintf(script, sizeof script, "echo '%s' >conf; start --config conf --store memory %s; stop; cat err",
		 options[_i].line, options[_i].options);
	shell(script, 0);
	expect_output(IGNORED, options[_i].warnings);
}
END_TEST

/* A local store refuses the option, so no database server is needed. The warning is logged all the same. */
START_TEST(an_advertised_url_agrees_with_its_bare_host)
{
	shell("echo 'advertise = a.example' >conf; refused --config conf --advertise http://A.example:1 2>&1", 2);
	expect_output(IGNORED, 0);
	shell("refused --config conf --advertise http://b.example:1 2>&1", 2);
	expect_output("conf:1: advertise" IGNORED "the option --advertise", 1);
}
END_TEST

START_TEST(the_warning_is_logged_without_a_password)
{
	shell("echo 'store = postgres://dtss:hunter2@127.0.0.1:1/dtss' >conf\n"
	      "start --config conf --store memory --log-file log --log-format json; stop\n"
	      "! grep hunter2 log out err && ! grep ignored err && grep ignored log",
	      0);
	expect_output("\"level\":\"warning\"", 1);
	expect_output("conf:1: store" IGNORED, 1);
}
END_TEST

START_TEST(a_reload_warns_about_a_new_line)
{
	shell(": >conf; echo 'store = memory' >pin; start --config conf --pinned pin\n"
	      "echo 'store = sqlite:new.db' >conf; kill -HUP $pid; await reloaded err; stop; cat err",
	      0);
	expect_output("conf:1: store" IGNORED "pin sets", 1);
}
END_TEST

static const struct {
	const char *command, *message;
} mistakes[] = {
	{ "echo 'keep = 1d' >pin; refused --pinned pin",
	  "pin:1: keep: a pinned file can set only listen, store and allow-plaintext" },
	{ "echo 'listen = 80' >pin; refused --pinned pin", "pin:1: listen: expected HOST:PORT" },
	{ "mkdir pin.d; refused --pinned pin.d", "pin.d" },
	{ "echo 'pinned = pin' >conf; refused --config conf",
	  "pinned: this option is allowed only on the command line" },
	{ "echo 'default-store = memory' >conf; refused --config conf", "allowed only on the command line" },
	{ "refused --default-store mysql:x", "expected memory, sqlite:PATH" },
	{ "refused --default-listen 80", "expected HOST:PORT" },
};

START_TEST(bad_input_is_refused)
{
	shell(mistakes[_i].command, 2);
	ck_assert_msg(strstr(run.err, mistakes[_i].message) != NULL, "%s", run.err);
}
END_TEST

START_TEST(the_example_unit_yields_to_a_configuration_file)
{
	shell("printf 'listen = 127.0.0.2:0\\nstore = sqlite:config.db\\n' >conf\n"
	      "start $(sed -n 's/^ExecStart=[^ ]*//p' \"$DTSS_SOURCE/examples/dtssd/dtssd.service\") --config conf\n"
	      "stop; cat out err",
	      0);
	expect_output("listening on http://127.0.0.2:", 1);
	expect_output("using the store sqlite:config.db", 1);
	expect_output(IGNORED, 0);
}
END_TEST

Suite *suite_story_overrides(void)
{
	Suite *suite = suite_create("story/overrides");
	TCase *tc = tcase_create("all");

	tcase_add_checked_fixture(tc, open_cluster, close_cluster);
	tcase_add_loop_test(tc, each_source_overrides_the_next, 0, sizeof sources / sizeof sources[0]);
	tcase_add_loop_test(tc, any_option_warns_only_about_a_different_value, 0, sizeof options / sizeof options[0]);
	tcase_add_test(tc, an_advertised_url_agrees_with_its_bare_host);
	tcase_add_test(tc, the_warning_is_logged_without_a_password);
	tcase_add_test(tc, a_reload_warns_about_a_new_line);
	tcase_add_loop_test(tc, bad_input_is_refused, 0, sizeof mistakes / sizeof mistakes[0]);
	tcase_add_test(tc, the_example_unit_yields_to_a_configuration_file);
	suite_add_tcase(suite, tc);
	return suite;
}
