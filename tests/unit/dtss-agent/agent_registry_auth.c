/* SPDX-License-Identifier: MIT */
/* Registry credentials from the Docker configuration. tests/system/containers/test_pull.py uses them with a real registry. */
#include <check.h>
#include <poll.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/stat.h>
#include <sys/wait.h>
#include "dtss-agent/base/limits.h"
#include "dtss-agent/container/registry_auth.h"
#include "support/stand_in.h"

Suite *suite_unit_agent_registry_auth(void);

#define HUB "https://index.docker.io/v1/"
#define LOGIN "{'auth':'bWU6cDp3'}" /* me:p:w */
#define OTHER "{'auth':'eDp5'}"
#define AS_ME(server) "{'username':'me','password':'p:w','serveraddress':'" server "'}"
#define ECHO_HELPER                                                                                                    \
	"[ $1 = get ] && read -r server; echo \"{\\\"Username\\\":\\\"u\\\",\\\"Secret\\\":\\\"$server\\\"}\""

/* The tables use single quotes, which are easier to read in C. */
static const char *quoted(const char *text)
{
	static char json[1024];

	snprintf(json, sizeof json, "%s", text);
	for (char *at = json; (at = strchr(at, '\'')) != NULL;)
		*at = '"';
	return json;
}

/* Returns the decoded header, "anonymous" or the error. */
static const char *look_up(const char *image, uint64_t timeout_ms)
{
	static char result[1024];
	struct registry_auth auth;
	char command[1024];
	FILE *decoded;

	for (registry_auth_begin(&auth, image, timeout_ms); auth.state == REGISTRY_AUTH_BUSY; registry_auth_step(&auth))
		(void)poll(NULL, 0, TOOL_POLL_MS);
	snprintf(result, sizeof result, "%s", auth.state == REGISTRY_AUTH_FAILED ? auth.error : "anonymous");
	if (auth.header) {
		ck_assert_mem_eq(auth.header, "X-Registry-Auth: ", 17);
		snprintf(command, sizeof command, "echo %s | /usr/bin/basenc -d --base64url", auth.header + 17);
		decoded = popen(command, "r");
		ck_assert(decoded && fgets(result, sizeof result, decoded) && pclose(decoded) == 0);
	}
	registry_auth_fini(&auth);
	return result;
}

static void configure(const char *config)
{
	ck_assert(unsetenv("DOCKER_CONFIG") == 0 && mkdir(".docker", 0700) == 0);
	if (config)
		stand_in_file(".docker/config.json", quoted(config));
}

static void expect(const char *result, const char *wanted)
{
	ck_assert_msg(strstr(result, quoted(wanted)), "expected %s, got %s", wanted, result);
}

static const struct {
	const char *image, *config, *result;
} files[] = {
	{ "alpine", NULL, "anonymous" },
	{ "alpine", " \n", "anonymous" },
	{ "alpine", "{'auths':null,'credsStore':''}", "anonymous" },
	{ "alpine:3.19", "{'auths':{'" HUB "':" LOGIN "}}", AS_ME(HUB) },
	{ "team/app", "{'auths':{'docker.io':" LOGIN "}}", AS_ME(HUB) },
	{ "docker.io/team/app", "\xef\xbb\xbf{'auths':\r\n{'" HUB "':" LOGIN "}}\r\n", AS_ME(HUB) },
	{ "r.test/app", "{'auths':{'" HUB "':" LOGIN ",'r.test:5000':" LOGIN ",'r.test.evil':" LOGIN "}}",
	  "anonymous" },
	{ "r.test", "{'auths':{'r.test':" LOGIN "}}", "anonymous" },
	{ "r.test:5000/a/b:1", "{'auths':{'https://r.test:5000/v2/':" LOGIN "}}", AS_ME("r.test:5000") },
	{ "localhost/app", "{'auths':{'http://localhost':{'auth':'eDp5'},'localhost':" LOGIN "}}", AS_ME("localhost") },
	{ "r.test/team/p", "{'auths':{'r.test/other':" OTHER ",'r.test/team':" LOGIN "}}", AS_ME("r.test") },
	{ "r.test/team/p:1", "{'auths':{'r.test':" OTHER ",'r.test/team/p':" LOGIN ",'r.test/team':" OTHER "}}",
	  AS_ME("r.test") },
	{ "r.test/team/p", "{'auths':{'r.test/te':" OTHER ",'r.test/team/p/q':" OTHER ",'r.test/v2/':" LOGIN "}}",
	  AS_ME("r.test") },
	{ "r.test/team/p", "{'auths':{'r.test/other':" OTHER ",'s.test/team':" OTHER "}}", "anonymous" },
	{ "team/app", "{'auths':{'" HUB "':" OTHER ",'docker.io/team/':" LOGIN "}}", AS_ME(HUB) },
	{ "docker.io/alpine", "{'auths':{'docker.io/team':" OTHER ",'docker.io/library':" LOGIN "}}", AS_ME(HUB) },
	{ "r.test/a", "{'auths':{'r.test':{'username':'me','password':'p:w'}}}", AS_ME("r.test") },
	{ "r.test/a", "{'auths':{'r.test':{'auth':'bWU6\\nPz8/Pj4+fg==\\n'}}}", "'password':'\?\?\?>>>~'" },
	{ "r.test/a", "{'auths':{'r.test':{'auth':'bWU6','identitytoken':'t'}}}", "'identitytoken':'t'" },
	{ "r.test/a", "{'auths':{'r.test':{'registrytoken':'t'}}}", "{'registrytoken':'t'," },
	{ "r.test/a", "{'auths':{'r.test':{}}}", "anonymous" },
	{ "r.test/a", "{'credsStore':'absent','credHelpers':{'r.test':''},'auths':{'r.test':" LOGIN "}}",
	  AS_ME("r.test") },
	{ "r.test/a", "{'auths':{'r.test':{'auth':'me:pw'}}}", "config.json: the entry for r.test must have 'auth'" },
	{ "r.test/a", "{'auths':{'r.test':{'auth':'bWU='}}}", "USER:PASSWORD in base64" },
	{ "r.test/a", "{'auths':{'r.test':{'auth':'bWU6/w=='}}}", "USER:PASSWORD in base64" },
	{ "r.test/a", "{'auths':{'r.test':'me:pw'}}", "USER:PASSWORD in base64" },
	{ "alpine", "{\n'auths': hunter2}", "config.json:2: the Docker configuration is not valid JSON" },
	{ "alpine", "{'auths':[]}", "expected a JSON object" },
	{ "alpine", "{'credsStore':1}", "expected a JSON object" },
	{ "alpine", "{'credsStore':'../x'}", "must be a word" },
	{ "alpine", "{'credsStore':'absent'}", "docker-credential-absent is not in the agent" },
};

START_TEST(the_file_is_read_as_docker_reads_it)
{
	configure(files[_i].config);
	expect(look_up(files[_i].image, CREDENTIAL_HELPER_MS), files[_i].result);
}
END_TEST

static const struct {
	const char *image, *script, *result, *warning;
} helpers[] = {
	{ "alpine", ECHO_HELPER, "{'username':'u','password':'" HUB "'", "" },
	{ "r.test/a", "echo noise >&2; " ECHO_HELPER, "'password':'r.test'", "" },
	{ "own.test/a", "exit 1", "{'identitytoken':'t',", "" },
	{ "r.test/a", "echo 'credentials not found in native keychain'; exit 1", "anonymous", "" },
	{ "r.test/a", "echo '{\"Username\":\"\",\"Secret\":\"\"}'", "anonymous", "" },
	{ "r.test/a", "echo locked; exit 1", "docker-credential-store failed; see", "failed for r.test: locked\n" },
	{ "r.test/a", "echo expired >&2; exit 1", "docker-credential-store failed", "failed for r.test: expired\n" },
	{ "r.test/a", "echo '{\"Secret\":\"hunter2'", "docker-credential-store failed", "r.test: expected a JSON" },
	{ "r.test/a", "/usr/bin/head -c 300000 /dev/zero", "printed more than 262144 bytes", "" },
};

START_TEST(a_helper_takes_precedence_over_the_file)
{
	configure("{'credsStore':'store','credHelpers':{'own.test':'own'},'auths':{'r.test':" LOGIN "}}");
	stand_in_program("docker-credential-store", helpers[_i].script);
	stand_in_program("docker-credential-own", "echo '{\"Username\":\"<token>\",\"Secret\":\"t\"}'");
	expect(look_up(helpers[_i].image, CREDENTIAL_HELPER_MS), helpers[_i].result);
	stand_in_logged(helpers[_i].warning);
}
END_TEST

START_TEST(a_hanging_helper_is_stopped)
{
	configure("{'credsStore':'store'}");
	stand_in_program("docker-credential-store", "exec /bin/sleep 1000");
	expect(look_up("alpine", 50), "docker-credential-store did not finish in time");
	(void)wait(NULL); /* The test times out here if the helper still runs. */
	ck_assert_int_eq(waitpid(-1, NULL, WNOHANG), -1);
}
END_TEST

START_TEST(docker_config_names_another_directory)
{
	configure("not JSON");
	stand_in_file("config.json", quoted("{'auths':{'r.test':" LOGIN "}}"));
	ck_assert_int_eq(setenv("DOCKER_CONFIG", ".", 1), 0);
	expect(look_up("r.test/a", CREDENTIAL_HELPER_MS), AS_ME("r.test"));
}
END_TEST

Suite *suite_unit_agent_registry_auth(void)
{
	Suite *suite = suite_create("unit/agent_registry_auth");
	TCase *tcase = tcase_create("all");

	tcase_add_checked_fixture(tcase, stand_in_enter, stand_in_leave);
	tcase_add_loop_test(tcase, the_file_is_read_as_docker_reads_it, 0, sizeof files / sizeof files[0]);
	tcase_add_loop_test(tcase, a_helper_takes_precedence_over_the_file, 0, sizeof helpers / sizeof helpers[0]);
	tcase_add_test(tcase, a_hanging_helper_is_stopped);
	tcase_add_test(tcase, docker_config_names_another_directory);
	suite_add_tcase(suite, tcase);
	return suite;
}
