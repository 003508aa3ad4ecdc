/* SPDX-License-Identifier: MIT */
/* Tokens with the CLI, agents, certificates and outboxes. */
#include <check.h>
#include <signal.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/wait.h>
#include <unistd.h>
#include <dtss.h>
#include "support/fixture/script.h"
#include "support/root.h"
#include "support/tls.h"
#include "support/tokens.h"

Suite *suite_story_tokens_use(void);

/* The shell functions print an HTTP status, and insert a row into an outbox. */
#define STATUS                                                                                                         \
	"status() { curl -s -o /dev/null -w '%{http_code}\\n' -H \"Authorization: Bearer $(cat $1)\" $DTSS_URL$2; }; "
#define SQL                                                                                                            \
	"sql() { python3 -c 'import sqlite3, sys; db = sqlite3.connect(\"app.db\", 30); "                              \
	"[print(*row) for row in db.execute(sys.argv[1])]; db.commit()' \"$1\"; }; "                                   \
	"row() { sql \"INSERT INTO dtss_outbox(task) VALUES ('{\\\"argv\\\": [\\\"true\\\"]$1}')\"; }; "               \
	"settle() { while sql 'SELECT 1 FROM dtss_outbox WHERE task_id IS NULL AND error IS NULL' | grep -q 1; "       \
	"do sleep 0.02; done; }; "

static struct dtssd_run server;

static void setup(void)
{
	cluster_prepare(&c, NULL);
	dtssd_start(&server, NULL);
	memcpy(c.url, server.url, sizeof c.url);
	ck_assert_int_eq(setenv("SERVER", server.dir, 1), 0);
}

static void teardown(void)
{
	cli_free(&run);
	cluster_close(&c);
	dtssd_clean(&server);
}

START_TEST(the_first_token_warns_of_the_keys_of_earlier_tasks)
{
	yields("dtss submit --hold --key k -- true && dtss token create ci --role submitter | wc -c", "1\n70\n");
	ck_assert_ptr_nonnull(strstr(run.err, "repeats it, so that task runs again"));
}
END_TEST

START_TEST(the_cli_creates_lists_and_rotates_tokens)
{
	yields("dtss token create ci --role submitter --queue a --queue b --run-as bob --expires 90d | wc -c", "70\n");
	ck_assert_ptr_nonnull(strstr(run.err, "this is the first token"));
	ck_assert_ptr_null(strstr(run.err, "warning"));
	ck_assert_ptr_nonnull(strstr(run.err, "are exempt unless dtssd has --token-file"));
	yields("umask 077; dtss token create alice --role submitter >old && dtss --token-file old submit --hold -- true",
	       "1\n");
	ck_assert_str_eq(run.err, "");
	yields("dtss token revoke alice && dtss token ls | cut -f 1-5",
	       "alice\tsubmitter\trevoked\t-\t-\nci\tsubmitter\tactive\ta,b\tbob\n");
	yields("umask 077; dtss token create alice --role submitter >new", "");
	ck_assert_ptr_nonnull(strstr(run.err, "the new token takes over the tasks"));
	yields("! dtss --token-file old ls && dtss --token-file new ls --columns id && ! dtss --token-file new token ls",
	       "1\n");
}
END_TEST

START_TEST(a_file_that_receives_a_token_is_private)
{
	yields("umask 022; dtss token create ci --role reader >a && dtss token rotate ci --json >b && "
	       "dtss token ls >c && stat -c %a a b c",
	       "600\n600\n644\n");
}
END_TEST

static const char *const mistakes[][2] = {
	{ "create x", "missing --role" },
	{ "create x --role boss", "--role: expected admin, operator, submitter, reader or worker" },
	{ "create x --role reader --expires 0", "--expires: expected a duration" },
	{ "create 'a b' --role reader", "name: expected 1 to 255 printable" },
	{ "create dtss:root --role admin", "does not start with \"dtss:\"" },
	{ "create x --role admin --queue q", "admins and operators use all queues" },
	{ "create x --role reader --run-as bob", "only to the role submitter" },
	{ "revoke dtss_$(printf %064d 0)", "not the token itself" },
	{ "revoke x", "there is no token with that name" },
};

START_TEST(mistakes_are_explained_and_leave_the_store_without_tokens)
{
	for (size_t i = 0; i < sizeof mistakes / sizeof mistakes[0]; i++) {
		char script[128];

		snprintf(script, sizeof script, "! dtss token %s", mistakes[i][0]);
		yields(script, "");
		ck_assert_msg(strstr(run.err, mistakes[i][1]), "%s: %s", script, run.err);
	}
	yields("curl -s $DTSS_URL/api/v2/whoami", "{}\n");
}
END_TEST

/* dtssd reads both requests in one round, and closes the link before it responds. The client repeats its request as an admin. */
START_TEST(the_first_token_loses_and_repeats_no_submission)
{
	static const char head[] = "POST /api/v2/tokens HTTP/1.1\r\nHost: localhost\r\nContent-Length: 28\r\n\r\n";
	const struct dtss_task_spec spec = { .size = sizeof spec, .argv = (const char *const[]){ "true" }, .argc = 1 };
	const struct dtss_request request = { sizeof request, .type = DTSS_REQUEST_SUBMIT, .u.submit = { &spec, 1 } };
	struct dtss_node_config config = { .size = sizeof config };
	struct dtss_answer answer = { .size = sizeof answer };
	int fd = http_raw(&server, head, strlen(head));
	char path[128], response[1024] = "";
	struct dtss_node *node;
	dtss_task_id first;

	snprintf(path, sizeof path, "%s/s.db", server.dir);
	config.path = path;
	ck_assert_int_eq(dtss_node_open(&node, &config, dtss_now()), 0);
	ck_assert_int_eq(dtss_node_submit(node, dtss_now(), &spec, &first), 0);
	ck_assert_int_eq(kill(server.pid, SIGSTOP), 0);
	ck_assert_int_eq(waitpid(server.pid, NULL, WUNTRACED), server.pid);
	ck_assert_int_eq(dprintf(fd, "{\"name\":\"a\",\"role\":\"reader\"}"), 28);
	ck_assert_int_eq(dtss_node_request(node, dtss_now(), &request), 0);
	ck_assert_int_eq(dtss_node_step(node, dtss_now()), 0);
	ck_assert_int_eq(kill(server.pid, SIGCONT), 0);
	ck_assert_msg(http_raw_until(fd, response, sizeof response, "HTTP/1.1 201"), "%s", response);
	while (dtss_node_answer(node, &answer) != 1)
		ck_assert_int_ge(dtss_node_run(node, 100), 0);
	ck_assert_int_eq(answer.result, 0);
	dtss_node_close(node);
	close(fd);
	yields("dtss ls --columns id", "1\n2\n");
}
END_TEST

/* Task 1 of alice saves its token, submits task 2, and runs until the file "stop" exists. */
static void start_attempt(void)
{
	char path[128];

	yields("umask 077; dtss token create alice --role admin >alice && dtss token create w --role worker >w", "");
	cluster_path(&c, "w", path);
	(void)cluster_agent(&c, CLUSTER_SAME, "w", "--token-file", path, "--slots", "2", NULL);
	yields("dtss --token-file alice submit --cwd $PWD -- sh -c 'echo $DTSS_TOKEN >attempt; '$(command -v dtss)' submit --hold -- "
	       "true && touch began; until [ -e stop ]; do sleep 0.02; done'",
	       "1\n");
	cluster_file_appears(&c, "began");
}

START_TEST(an_attempt_acts_for_its_owner_until_it_ends)
{
	start_attempt();
	yields("dtss show --json 2 | grep -o '\"owner\": *\"[a-z]*\"' | tr -d ' '", "\"owner\":\"alice\"\n");
	yields(STATUS "status attempt /api/v2/tasks/2; status attempt /api/v2/tokens", "200\n403\n");
	yields(STATUS "sed 's/.$/x/' attempt >changed; status changed /api/v2/tasks/2", "401\n");
	yields(STATUS "dtss token revoke alice && status attempt /api/v2/tasks/2", "401\n");
	yields(STATUS "dtss token create alice --role reader >/dev/null && status attempt /api/v2/tasks/2", "200\n");
	ck_assert_int_eq(dtssd_stop(&server, SIGKILL), 128 + SIGKILL);
	dtssd_again(&server, NULL);
	yields(STATUS "status attempt /api/v2/tasks/2", "200\n");
	yields(STATUS "touch stop && dtss wait 1 && status attempt /api/v2/tasks/2", "401\n");
	yields("dtss why --at $(dtss stats | awk '$1 ~ /^seq/ { print $2 }') 2 >&2",
	       ""); /* The trace can be replayed. */
}
END_TEST

/* The search also covers the raw bytes of each token, and proves that it can find a name. */
START_TEST(no_token_appears_in_a_file_log_metric_or_response)
{
	start_attempt();
	yields("curl -s --unix-socket $SERVER/s.db.sock -d '{}' localhost/api/v2/invitations | "
	       "sed 's/.*\"token\":\"//; s/\".*//' >invitation && "
	       "curl -s -H \"Authorization: Bearer $(cat invitation)\" -d '{\"name\": \"v\"}' $DTSS_URL/api/v2/join | "
	       "sed 's/.*\"token\":\"//; s/\".*//' >joined && cat alice w attempt invitation joined | grep -c '^dtss'",
	       "5\n");
	yields("touch stop && dtss wait 1 && ! dtss token revoke $(cat alice) 2>$SERVER/revoke && dtss token revoke v && "
	       "urls=$(printf \"$DTSS_URL%s \" /metrics /api/v2/tasks /api/v2/tasks/1 /api/v2/tasks/1/log /api/v2/tasks/1/explain?at=9 "
	       "/api/v2/tokens /api/v2/events /api/v2/audit /api/v2/workers /api/v2/stats /api/v2/whoami /nowhere) && "
	       "for token in alice w attempt invitation joined; do "
	       "curl -si -H \"Authorization: Bearer $(cat $token)\" $urls; done >$SERVER/responses && "
	       "test $(grep -o 'HTTP/1.1 [0-9]' $SERVER/responses | wc -l) = 60 && "
	       "cp w.log $SERVER && cp $SERVER/s.db-wal $SERVER/wal",
	       "");
	cluster_stop_agents(&c);
	ck_assert_int_eq(dtssd_stop(&server, SIGTERM), 0);
	yields("python3 -c 'import os, pathlib\n"
	       "files = {p: p.read_bytes() for p in pathlib.Path(os.environ[\"SERVER\"]).rglob(\"*\") if p.is_file()}\n"
	       "for name in \"alice w attempt invitation joined\".split():\n"
	       "    digits = open(name).read().strip()[-64:]\n"
	       "    [print(name, p) for p, data in files.items() if digits.encode() in data or bytes.fromhex(digits) in data]\n"
	       "print(*sorted({p.parent.name if \"trace\" in str(p) else p.name for p, data in files.items() if b\"token/alice\" in data} - {\"wal\"}))'",
	       "s.db s.db.trace\n");
}
END_TEST

START_TEST(a_certificate_stands_in_for_the_token_of_its_name)
{
	struct tls_files files;
	struct tls_pair root;

	tls_files_make(&files);
	tls_files_client(&files, "dtss:root", &root);
	ck_assert_int_eq(dtssd_stop(&server, SIGTERM), 0);
	dtssd_again(&server, TLS_OPTIONS(files.good), "--tls-client-ca", files.ca.cert, NULL);
	ck_assert_int_eq(setenv("URL", server.url, 1) | setenv("CURL_CA_BUNDLE", files.ca.cert, 1) |
				 setenv("CERT", files.client.cert, 1) | setenv("KEY", files.client.key, 1) |
				 setenv("ROOT_CERT", root.cert, 1) | setenv("ROOT_KEY", root.key, 1),
			 0);
#define AS_ALICE "curl -s --cert $CERT --key $KEY $URL/api/v2/whoami "
#define ONLY_STATUS "-o /dev/null -w '%{http_code}'"
	tokens_create(&(struct test_token){ 0 }, server.url, "bob", "admin", NULL);
	yields(AS_ALICE ONLY_STATUS, "401");
	tokens_create(&(struct test_token){ 0 }, server.url, "alice", "reader", NULL);
	yields(AS_ALICE, "{\"name\":\"alice\",\"role\":\"reader\"}\n");
	yields(AS_ALICE "-H 'Origin: https://page.example' " ONLY_STATUS, "403");
	yields("curl -s --cert $ROOT_CERT --key $ROOT_KEY $URL/api/v2/whoami " ONLY_STATUS, "401");
	tokens_revoke(server.url, "alice");
	yields(AS_ALICE ONLY_STATUS, "401");
	tls_files_clean(&files);
}
END_TEST

START_TEST(outbox_rows_have_the_rights_of_a_submitter)
{
	yields(SQL
	       ": >app.db && sql 'PRAGMA journal_mode=WAL' && dtss outbox app.db | python3 -c "
	       "'import sqlite3, sys; sqlite3.connect(\"app.db\", 30).executescript(sys.stdin.read())' && row && settle",
	       "wal\n");
	yields(SQL "dtss token create alice --role admin >/dev/null && row && row ', \"user\": \"root\"' && "
		   "row ', \"owner\": \"alice\"' && settle",
	       "");
	yields(SQL "umask 077; dtss token create dtss:outbox --role submitter --queue app >app && "
		   "dtss --token-file app ls --columns id && dtss token revoke dtss:outbox",
	       "2\n3\n4\n");
	ck_assert_int_eq(dtssd_stop(&server, SIGTERM), 0);
	yields(SQL "row ', \"queue\": \"other\"' && row", ""); /* These are read during the start. */
	dtssd_again(&server, NULL);
	yields(SQL "settle; sql 'SELECT task_id, substr(error, 1, 47) FROM dtss_outbox ORDER BY id'",
	       "1 None\n2 None\nNone permission denied: \"dtss:outbox\" may not run ta\nNone owner: expected none, because a row cannot choo\n"
	       "None permission denied: \"dtss:outbox\" may not use th\n6 None\n");
	yields("dtss ls --jsonl | grep -c '\"owner\": *\"dtss:outbox\"'", "5\n");
	yields("dtss ls --state failed --columns queue | xargs", "default default dtss:outbox\n");
}
END_TEST

/* The wildcard address is that of a network namespace with nothing but loopback. */
START_TEST(stored_tokens_allow_a_public_address)
{
	cli_shell(&c, &run, "unshare -rn true");
	if (!privilege_available(run.status == 0, __func__, "a network namespace"))
		return;
#define LISTEN "unshare -rn dtssd --listen 0.0.0.0:0 --allow-plaintext --store sqlite:"
	yields(LISTEN "new.db; echo $?; ls new.db* 2>/dev/null | wc -l", "2\n0\n");
	ck_assert_int_eq(dtssd_stop(&server, SIGTERM), 0);
	yields(LISTEN "$SERVER/s.db; echo $?", "2\n");
	ck_assert_ptr_nonnull(strstr(run.err, "is not a loopback address"));
	dtssd_again(&server, NULL);
	yields("dtss token create alice --role admin >/dev/null && dtss store backup --path $SERVER/s.db backup.db >&2 && "
	       "dtss store restore --path restored.db backup.db >&2 && mkfifo out && "
	       "{ " LISTEN "restored.db >out & read -r first rest <out; kill $!; wait $!; echo $first $?; }",
	       "listening 0\n");
}
END_TEST

Suite *suite_story_tokens_use(void)
{
	Suite *suite = suite_create("story/tokens_use");
	TCase *tc = tcase_create("all");

	suite_add_tcase(suite, tc);
	if (!tls_available())
		return suite;
	tcase_set_timeout(tc, 90);
	tcase_add_checked_fixture(tc, setup, teardown);
	tcase_add_test(tc, the_cli_creates_lists_and_rotates_tokens);
	tcase_add_test(tc, a_file_that_receives_a_token_is_private);
	tcase_add_test(tc, the_first_token_warns_of_the_keys_of_earlier_tasks);
	tcase_add_test(tc, mistakes_are_explained_and_leave_the_store_without_tokens);
	tcase_add_test(tc, the_first_token_loses_and_repeats_no_submission);
	tcase_add_test(tc, an_attempt_acts_for_its_owner_until_it_ends);
	tcase_add_test(tc, no_token_appears_in_a_file_log_metric_or_response);
	tcase_add_test(tc, a_certificate_stands_in_for_the_token_of_its_name);
	tcase_add_test(tc, outbox_rows_have_the_rights_of_a_submitter);
	tcase_add_test(tc, stored_tokens_allow_a_public_address);
	return suite;
}
