/* SPDX-License-Identifier: MIT */
#include <check.h>
#include <fcntl.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <unistd.h>
#include "dtssd/http/server.h"
#include "support/fixture/http.h"
#include "support/tls.h"
#include "support/tokens.h"

/*
 * Calls every route of dtssd's table with every role, on the objects of two teams. The callers belong to the team "own".
 * A route that has no case below fails the test.
 */
Suite *suite_story_http_access(void);

#define V2 "/api/v2"
#define ENV_VALUE "a-private-value"
#define BLOCK "982d9e3eb996f559e633f4d194def3761d909f5a3b647d1a851fead67c32c9d1" /* the SHA-256 of "text" */
#define NO_FILES "dtss-files 1$0"
#define ONE_FILE NO_FILES "f 4 $Q$0b 4 " BLOCK "$0"

enum caller_index {
	ADMIN,
	OPERATOR,
	OWNER,
	PEER,
	READER,
	WORKER,
	CALLERS,
	FOREIGN_OWNER = CALLERS,
	FOREIGN_WORKER,
	TOKENS
};

static const struct {
	const char *name, *role, *queues;
} people[TOKENS] = {
	[ADMIN] = { "boss", "admin", NULL },
	[OPERATOR] = { "ops", "operator", NULL },
	[OWNER] = { "own-owner", "submitter", "\"queues\":[\"own\"]" },
	[PEER] = { "peer", "submitter", "\"queues\":[\"own\"]" },
	[READER] = { "viewer", "reader", "\"queues\":[\"own\"]" },
	[WORKER] = { "own-worker", "worker", "\"queues\":[\"own\"]" },
	[FOREIGN_OWNER] = { "foreign-owner", "submitter", "\"queues\":[\"foreign\"]" },
	[FOREIGN_WORKER] = { "foreign-worker", "worker", "\"queues\":[\"foreign\"]" },
};

/*
 * expected has two letters for each caller, in the order of enum caller_index: for the own team's object and for the foreign one.
 * Y: allowed. N: 404. D: 403. U: 401. C: 409. G: 410. '-': allowed, but nothing is found or changed.
 *
 * In a target or a body, $Q is the team and its queue, $S its schedule, group and signal, and $W its worker. The tasks are
 * $R (running with the fencing token $F), $P (its dependency), $T (ready), $H (held), $L (delayed) and $X (cancelled). $S-flow is a
 * schedule of a workflow, and $N is its cancelled run. $I is the ID of its upload, and $0 a NUL byte.
 */
#define EVERYBODY "YY YY YY YY YY YY"
#define ADMINS "YY DD DD DD DD DD"
#define MANAGERS "YY YY DD DD DD DD"
#define AGENTS "YY DD DD DD DD YD"
#define NO_LEASE "NN DD DD DD DD NN"
#define CONTROL "YY YY YN NN DD DD"
#define CONTROL_MANY "YY YY Y- -- DD DD"
#define READ "YY YY YN NN YN DD"
#define READ_MANY "YY YY Y- -- Y- DD"
#define READ_ATTEMPT "YY YY YN NN YN YN"

static const struct access_case {
	const char *method, *route, *target, *body, *expected;
} cases[] = {
	{ "POST", "/api/v1/heartbeat", NULL, "{\"worker_id\":\"$W~v1\",\"address\":\"a:1\",\"max_tasks\":1}", AGENTS },
	{ "POST", "/api/v1/schedule", NULL, "{\"task_id\":\"t\"}", MANAGERS },
	{ "GET", "/api/v1/workers", NULL, NULL, EVERYBODY },
	{ "POST", V2 "/tasks", NULL, "{\"argv\":[\"a\"],\"queue\":\"$Q\",\"hold\":true}", "YY YY YD YD DD DD" },
	{ "GET", V2 "/tasks", V2 "/tasks?queue=$Q", NULL, READ_MANY },
	{ "GET", V2 "/tasks", V2 "/tasks?label=group=$S", NULL, READ_MANY },
	{ "GET", V2 "/tasks", V2 "/tasks?ids=$R,$X", NULL, READ_MANY },
	{ "GET", V2 "/tasks", V2 "/tasks?depends_on=$P", NULL, READ_MANY },
	{ "POST", V2 "/tasks/cancel", V2 "/tasks/cancel?ids=$T,$H", "", CONTROL_MANY },
	{ "POST", V2 "/tasks/cancel", V2 "/tasks/cancel?queue=$Q", "", CONTROL_MANY },
	{ "POST", V2 "/tasks/retry", V2 "/tasks/retry?queue=$Q&state=cancelled", "", CONTROL_MANY },
	{ "POST", V2 "/tasks/hold", V2 "/tasks/hold?queue=$Q", "", CONTROL_MANY },
	{ "POST", V2 "/tasks/release", V2 "/tasks/release?queue=$Q", "", CONTROL_MANY },
	{ "POST", V2 "/tasks/promote", V2 "/tasks/promote?queue=$Q", "", CONTROL_MANY },
	{ "POST", V2 "/tasks/priority", V2 "/tasks/priority?queue=$Q&priority=-1", "", CONTROL_MANY },
	{ "POST", V2 "/tasks/remove", V2 "/tasks/remove?queue=$Q&state=cancelled", "", CONTROL_MANY },
	{ "GET", V2 "/tasks/{id}", V2 "/tasks/$R", NULL, READ_ATTEMPT },
	{ "GET", V2 "/tasks/{id}", V2 "/tasks/$X", NULL, "YY YY YN NN YN NN" },
	{ "GET", V2 "/tasks/{id}/log", V2 "/tasks/$R/log", NULL, READ_ATTEMPT },
	{ "GET", V2 "/tasks/{id}/tail", V2 "/tasks/$R/tail", NULL, READ_ATTEMPT },
	{ "GET", V2 "/tasks/{id}/steps", V2 "/tasks/$R/steps", NULL, READ_ATTEMPT },
	{ "GET", V2 "/tasks/{id}/values", V2 "/tasks/$X/values", NULL, "YY YY YN NN DN NN" },
	{ "GET", V2 "/tasks/{id}/messages", V2 "/tasks/$T/messages", NULL, "YY YY YN NN YN NN" },
	{ "POST", V2 "/tasks/{id}/messages", V2 "/tasks/$J/messages", "{\"name\":\"m\"}", CONTROL },
	{ "POST", V2 "/messages", NULL, "{\"name\":\"m\",\"task_key\":\"$S-job\",\"queue\":\"$Q\"}",
	  "NN NN YN NN DD DD" }, /* A key belongs to its owner. */
	{ "GET", V2 "/tasks/{id}/result", V2 "/tasks/$P/result", NULL, READ_ATTEMPT },
	{ "GET", V2 "/tasks/{id}/input", V2 "/tasks/$X/input", NULL, "YY YY YN NN YN NN" },
	{ "POST", V2 "/tasks/{id}/input", V2 "/tasks/$T/input", "text", "YY YY YC CC DD DD" },
	{ "GET", V2 "/tasks/{id}/eta", V2 "/tasks/$T/eta", NULL, "YY YY YN NN YN DD" },
	{ "GET", V2 "/tasks/{id}/wait-check", V2 "/tasks/$T/wait-check?waiter=1&fence=1", NULL, "YY YY YN NN YN NN" },
	{ "GET", V2 "/tasks/{id}/explain", V2 "/tasks/$T/explain", NULL, "YY YY YN NN YN NN" },
	{ "GET", V2 "/tasks/{id}/explain", V2 "/tasks/$T/explain?at=$E", NULL, MANAGERS },
	{ "POST", V2 "/tasks/{id}/cancel", V2 "/tasks/$T/cancel", "", CONTROL },
	{ "POST", V2 "/tasks/{id}/remove", V2 "/tasks/$X/remove", "", CONTROL },
	{ "POST", V2 "/tasks/{id}/retry", V2 "/tasks/$X/retry", "", CONTROL },
	{ "POST", V2 "/tasks/{id}/retry-with", V2 "/tasks/$X/retry-with", "{\"timeout_ms\":1000}", CONTROL },
	{ "GET", V2 "/tasks/{id}/args", V2 "/tasks/$R/args", NULL, "YY YY YN NN DD YN" },
	{ "POST", V2 "/tasks/{id}/mark", V2 "/tasks/$X/mark", "{\"state\":\"succeeded\"}", CONTROL },
	{ "POST", V2 "/tasks/{id}/priority", V2 "/tasks/$T/priority", "{\"priority\":1}", CONTROL },
	{ "POST", V2 "/tasks/{id}/timeout", V2 "/tasks/$T/timeout", "{\"timeout_ms\":60000}", CONTROL },
	{ "POST", V2 "/tasks/{id}/promote", V2 "/tasks/$L/promote", "", CONTROL },
	{ "POST", V2 "/tasks/{id}/hold", V2 "/tasks/$T/hold", "", CONTROL },
	{ "POST", V2 "/tasks/{id}/release", V2 "/tasks/$H/release", "", CONTROL },
	{ "POST", V2 "/leases", NULL, "{\"worker\":\"$W~lease\",\"handlers\":[\"h\"]}", AGENTS },
	{ "POST", V2 "/leases", NULL, "{\"worker\":\"own-worker~queue\",\"handlers\":[\"h\"],\"queues\":[\"$Q\"]}",
	  AGENTS },
	/* story/grpc_scheduler tests real leases with the tokens of others. */
	{ "POST", V2 "/leases/{lease}/extend", V2 "/leases/none/extend", "", NO_LEASE },
	{ "POST", V2 "/leases/{lease}/complete", V2 "/leases/none/complete", "", NO_LEASE },
	{ "POST", V2 "/leases/{lease}/fail", V2 "/leases/none/fail", "", NO_LEASE },
	{ "POST", V2 "/leases/{lease}/release", V2 "/leases/none/release", "", NO_LEASE },
	{ "GET", V2 "/leases/{lease}/steps", V2 "/leases/none/steps", NULL, NO_LEASE },
	{ "POST", V2 "/leases/{lease}/steps", V2 "/leases/none/steps", "{\"steps\":[]}", NO_LEASE },
	{ "POST", V2 "/leases/{lease}/wait", V2 "/leases/none/wait", "{\"step\":\"s\",\"timeout_ms\":0}", NO_LEASE },
	{ "POST", V2 "/leases/{lease}/log", V2 "/leases/none/log", "{\"log\":\"a\",\"offset\":0}", NO_LEASE },
	{ "POST", V2 "/leases/{lease}/suspend", V2 "/leases/none/suspend", "", NO_LEASE },
	{ "GET", V2 "/workers", NULL, NULL, EVERYBODY },
	{ "POST", V2 "/workers/{name}/drain", V2 "/workers/$W/drain", "", MANAGERS },
	{ "POST", V2 "/workers/{name}/cordon", V2 "/workers/$W/cordon", "", MANAGERS },
	{ "POST", V2 "/workers/{name}/uncordon", V2 "/workers/$W/uncordon", "", MANAGERS },
	{ "POST", V2 "/workers/{name}/forget", V2 "/workers/$W/forget", "", "CC CC DD DD DD DD" }, /* It is online. */
	{ "POST", V2 "/workers/{name}/poll", V2 "/workers/$W/poll", "{\"name\":\"$W\",\"incarnation\":2,\"number\":1}",
	  AGENTS },
	{ "POST", V2 "/workers/{name}/log", V2 "/workers/$W/log?task=$R&fence=$F", "text", AGENTS },
	{ "POST", V2 "/workers/{name}/log", V2 "/workers/$W/log?task=$R&fence=$F&recent=1", "text", AGENTS },
	{ "POST", V2 "/workers/{name}/log", V2 "/workers/$O/log?task=$R&fence=$F&recent=1", "text",
	  "YC DD DD DD DD YC" },
	{ "POST", V2 "/workers/{name}/input", V2 "/workers/$W/input?task=$R&fence=$F", "", AGENTS },
	{ "POST", V2 "/workers/{name}/result", V2 "/workers/$W/result?task=$R&fence=$F&of=$P", "", AGENTS },
	{ "POST", V2 "/workers/{name}/result", V2 "/workers/$O/result?task=$R&fence=$F&of=$P", "",
	  "YC DD DD DD DD YC" },
	{ "POST", V2 "/workers/{name}/steps", V2 "/workers/$W/steps?task=$R&fence=$F", "", AGENTS },
	{ "GET", V2 "/workers/{name}/files", V2 "/workers/$W/files?task=$R&fence=$F&block=1", NULL, AGENTS },
	{ "GET", V2 "/workers/{name}/files", V2 "/workers/$O/files?task=$R&fence=$F&of=$P&block=1", NULL,
	  "YC DD DD DD DD YC" },
	{ "GET", V2 "/workers/{name}/files", V2 "/workers/$W/files?task=$R&fence=$F&of=$X", NULL, "CC DD DD DD DD CD" },
	{ "POST", V2 "/workers/{name}/files", V2 "/workers/$W/files?task=$R&fence=$F", NO_FILES, AGENTS },
	{ "POST", V2 "/workers/{name}/files", V2 "/workers/$O/files?task=$R&fence=$F", NO_FILES, "YC DD DD DD DD YC" },
	{ "GET", V2 "/tasks/{id}/artifacts", V2 "/tasks/$R/artifacts", NULL, READ_ATTEMPT },
	{ "GET", V2 "/tasks/{id}/files", V2 "/tasks/$R/files?path=$Q", NULL, READ_ATTEMPT },
	{ "GET", V2 "/files", NULL, NULL, EVERYBODY },
	/* Only the admin and the owners have sent the block. */
	{ "GET", V2 "/files/blocks/{name}", V2 "/files/blocks/" BLOCK, NULL, "YY NN YY NN DD NN" },
	{ "POST", V2 "/files/uploads", NULL, ONE_FILE, "YY GG YY GG DD GG" },
	{ "POST", V2 "/files/blocks/{name}", V2 "/files/blocks/" BLOCK, "text", "YY YY YY YY DD YY" },
	{ "POST", V2 "/files/gc", NULL, "", ADMINS },
	{ "POST", V2 "/tasks", NULL, "{\"argv\":[\"a\"],\"queue\":\"own\",\"hold\":true,\"uploads\":\"$I\"}",
	  "YY YY YD DD DD DD" },
	{ "POST", V2 "/schedules", NULL,
	  "{\"name\":\"$S\",\"signal\":\"other\",\"task\":{\"argv\":[\"a\"],\"queue\":\"$Q\"}}", "YY YY YC CC DD DD" },
	{ "GET", V2 "/schedules", V2 "/schedules?signal=$S", NULL, "YY YY Y- -- Y- --" },
	{ "GET", V2 "/schedules/{name}", V2 "/schedules/$S", NULL, READ },
	{ "GET", V2 "/schedules/{name}/zone", V2 "/schedules/$S/zone", NULL, READ },
	{ "GET", V2 "/schedules/{name}/runs", V2 "/schedules/$S/runs", NULL, READ },
	{ "GET", V2 "/schedules/{name}/times", V2 "/schedules/$S/times", NULL, READ },
	{ "POST", V2 "/schedules/{name}/remove", V2 "/schedules/$S/remove", "", CONTROL },
	{ "POST", V2 "/schedules/{name}/pause", V2 "/schedules/$S/pause", "", CONTROL },
	{ "POST", V2 "/schedules/{name}/resume", V2 "/schedules/$S/resume", "", CONTROL },
	{ "POST", V2 "/schedules/{name}/fire", V2 "/schedules/$S/fire", "", CONTROL },
	{ "POST", V2 "/schedules/{name}/file", V2 "/schedules/$S-file/file", "/in/a", "YY YY YN NN DD YN" },
	{ "GET", V2 "/schedules/{name}/workflow", V2 "/schedules/$S-flow/workflow", NULL, READ },
	{ "POST", V2 "/schedules/{name}/rerun", V2 "/schedules/$S-flow/rerun",
	  "{\"from\":\"2020-01-01T00:00:00Z\",\"to\":\"2021-01-01T00:00:00Z\"}", CONTROL },
	{ "POST", V2 "/schedules/{name}/backfill/cancel", V2 "/schedules/$S-flow/backfill/cancel", "", CONTROL },
	{ "POST", V2 "/runs", NULL,
	  "{\"workflow\":\"w\",\"tasks\":[{\"argv\":[\"a\"],\"queue\":\"$Q\",\"hold\":true,\"labels\":{\"group\":\"$S-new\"}}]}",
	  "YY YY YD YD DD DD" },
	{ "GET", V2 "/runs", V2 "/runs?schedule=$S-flow&tasks=1", NULL, READ_MANY },
	{ "GET", V2 "/runs/{name}", V2 "/runs/$N", NULL, READ },
	{ "POST", V2 "/runs/{name}/rerun", V2 "/runs/$N/rerun", "", CONTROL },
	{ "POST", V2 "/signals/{name}", V2 "/signals/$S", "", CONTROL_MANY },
	{ "GET", V2 "/groups", NULL, NULL, "YY YY YY -- YY DD" },
	{ "GET", V2 "/groups/{name}", V2 "/groups/$S", NULL, READ },
	{ "GET", V2 "/groups", V2 "/groups?order=newest", NULL, "YY YY YY -- YY DD" },
	{ "GET", V2 "/groups/{name}/graph", V2 "/groups/$S/graph", NULL, READ },
	{ "POST", V2 "/groups/{name}/close", V2 "/groups/$S/close", "", CONTROL },
	{ "POST", V2 "/outboxes", NULL, "$D/app.db", ADMINS },
	{ "GET", V2 "/outboxes", NULL, NULL, ADMINS },
	{ "POST", V2 "/outboxes/remove", NULL, "$D/app.db", "NN DD DD DD DD DD" },
	{ "POST", V2 "/outboxes/accept", NULL, "$D/app.db", "NN DD DD DD DD DD" },
	{ "POST", V2 "/outboxes/drop", NULL, "$D/app.db", "NN DD DD DD DD DD" },
	{ "GET", V2 "/outboxes/rows/{name}", V2 "/outboxes/rows/00112233445566778899aabbccddeeff", NULL, ADMINS },
	{ "POST", V2 "/tokens", NULL, "{\"name\":\"$S\",\"role\":\"admin\"}", ADMINS },
	{ "GET", V2 "/tokens", NULL, NULL, ADMINS },
	{ "POST", V2 "/tokens/{name}/rotate", V2 "/tokens/$Q-spare/rotate", "{}", ADMINS },
	{ "POST", V2 "/tokens/{name}/revoke", V2 "/tokens/$Q-spare/revoke", "", ADMINS },
	{ "POST", V2 "/invitations", NULL, "{}", ADMINS },
	{ "POST", V2 "/join", NULL, "{\"name\":\"$S\"}", "UU UU UU UU UU UU" },
	{ "GET", V2 "/whoami", NULL, NULL, EVERYBODY },
	{ "POST", V2 "/session", NULL, "{\"token\":\"wrong\"}", "UU UU UU UU UU UU" }, /* Only the body counts. */
	{ "GET", V2 "/session", NULL, NULL, EVERYBODY },
	{ "POST", V2 "/session/code", NULL, "", EVERYBODY },
	{ "POST", V2 "/signout", NULL, "", EVERYBODY },
	{ "GET", V2 "/audit", NULL, NULL, MANAGERS },
	{ "GET", V2 "/link", NULL, NULL, "LL LL LL LL LL LL" }, /* L: admitted, but the request is no upgrade */
	{ "GET", V2 "/events", NULL, NULL, EVERYBODY },
	{ "GET", V2 "/events?queue=default", NULL, NULL, EVERYBODY },
	{ "GET", V2 "/stats", NULL, NULL, "YY YY YY YY YY DD" },
	{ "GET", V2 "/usage", NULL, NULL, "YY YY YY YY YY DD" },
	{ "GET", V2 "/stats/series", NULL, NULL, MANAGERS },
	{ "GET", V2 "/queues", NULL, NULL, "YY YY YY YY YY DD" },
	{ "POST", V2 "/queues/{name}/set", V2 "/queues/$Q/set", "{\"max_waiting\":1000}", MANAGERS },
	{ "POST", V2 "/queues/{name}/pause", V2 "/queues/$Q-unused/pause", "", MANAGERS },
	{ "POST", V2 "/queues/{name}/resume", V2 "/queues/$Q-unused/resume", "", MANAGERS },
	{ "GET", V2 "/queues/{name}/cells", V2 "/queues/$Q/cells", NULL, "YY YY YD YD YD YY" },
	{ "GET", V2 "/cells", NULL, NULL, MANAGERS },
	/* These three are rejected, because there is no other cell. */
	{ "POST", V2 "/queues/{name}/cells", V2 "/queues/$Q/cells", "{\"cells\":[0]}", "CC CC DD DD DD DD" },
	{ "POST", V2 "/cells", NULL, "{\"url\":\"$U\"}", "CC DD DD DD DD DD" },
	{ "POST", V2 "/cells/{name}/remove", V2 "/cells/1/remove", "", "CC DD DD DD DD DD" },
	{ "GET", V2 "/limits", NULL, NULL, "YY YY YY YY YY DD" },
	{ "GET", V2 "/limits", V2 "/limits?owner=$Q-owner", NULL, "YY YY YD DD DD DD" },
	{ "POST", V2 "/limits/{name}/set", V2 "/limits/$Q/set", "{\"concurrency\":5}", MANAGERS },
	{ "POST", V2 "/what-if", NULL, "{}", MANAGERS },
	{ "GET", V2 "/errors", NULL, NULL, "YY YY YY YY YY DD" },
	{ "GET", V2 "/errors", V2 "/errors?arg=a", NULL, "YY YY YY YY DD DD" },
	{ "GET", V2 "/failures", NULL, NULL, "YY YY YY YY YY DD" }, /* See also story/http_summary. */
	{ "GET", V2 "/cluster", NULL, NULL, EVERYBODY },
	{ "POST", V2 "/cluster/resume", NULL, "", "YY DD DD DD DD DD" },
	{ "POST", V2 "/cluster/members", NULL, "{}", "CC DD DD DD DD DD" }, /* The store is not a Raft store. */
	{ "POST", V2 "/cluster/members/{name}/remove", V2 "/cluster/members/0123456789abcdef/remove", "",
	  "CC DD DD DD DD DD" },
	{ "GET", V2 "/cluster/peer", NULL, NULL, "UU UU UU UU UU UU" },
	{ "GET", V2 "/openapi.json", NULL, NULL, EVERYBODY },
	{ "GET", "/metrics", NULL, NULL, MANAGERS },
	{ "GET", "/healthz", NULL, NULL, EVERYBODY },
	{ "GET", "/readyz", NULL, NULL, EVERYBODY },
};
#define CASES (sizeof cases / sizeof cases[0])

/* The values of $A to $Z. */
struct team {
	char values['Z' - 'A' + 1][80];
	enum caller_index owner;
};

static struct test_token tokens[TOKENS];
static struct team teams[2];
static int generation;
static int has_runs, has_files; /* Only the cases that need them pay for them. */

#define SET(team, letter, ...) (void)snprintf((team)->values[(letter) - 'A'], sizeof(team)->values[0], __VA_ARGS__)

static size_t expand(char *out, size_t cap, const struct team *team, const char *text)
{
	size_t len = 0;

	for (; *text; text++) {
		const int variable = *text == '$';

		text += variable;
		if (variable && *text != '0')
			len += (size_t)snprintf(out + len, cap - len, "%s", team->values[*text - 'A']);
		else
			out[len++] = (char)(variable ? 0 : *text);
		ck_assert_uint_lt(len, cap);
	}
	out[len] = '\0';
	return len;
}

static void call(enum caller_index who, const struct team *team, const char *method, const char *target,
		 const char *body)
{
	char path[256], text[1024];

	expand(path, sizeof path, team, target);
	http_call(&reply, &run, method, path, tokens[who].header, body ? text : NULL,
		  body ? expand(text, sizeof text, team, body) : 0);
}

static void post(enum caller_index who, const struct team *team, const char *target, const char *body)
{
	call(who, team, "POST", target, body);
	ck_assert_msg(reply.status / 100 == 2, "%s: %ld %s", target, reply.status, reply.body);
}

static void submit(struct team *team, char letter, const char *members)
{
	char body[512];

	(void)snprintf(body, sizeof body,
		       "{\"argv\":[\"$Q\"],\"queue\":\"$Q\",\"labels\":{\"group\":\"$S\"},\"env\":{\"A\":\"" ENV_VALUE
		       "\"},%s%s}",
		       members, has_files ? ",\"uploads\":\"$I\",\"artifacts\":[\"*\"]" : "");
	post(team->owner, team, V2 "/tasks", body);
	SET(team, letter, "%lld", (long long)http_int(&reply, "id"));
}

/* A heartbeat of the team's worker. It waits for an assignment, and sets $F to its fencing token. */
static void take(struct team *team, int number, const char *reports)
{
	char body[512];

	(void)snprintf(
		body, sizeof body,
		"{\"name\":\"$W\",\"incarnation\":1,\"number\":%d,\"max_tasks\":8,\"address\":\"a:1\","
		"\"tags\":[\"$S\",\"dtss:2\",\"dtss:3\",\"dtss:4\",\"dtss:files\"],\"fence_seen\":$F,\"reports\":[%s]}",
		number, reports);
	post(team->owner == OWNER ? WORKER : FOREIGN_WORKER, team, V2 "/workers/$W/poll?wait_ms=3000", body);
	ck_assert_msg(http_int(&reply, "assign.0.fence") > 0, "no assignment: %s", reply.body);
	SET(team, 'F', "%lld", (long long)http_int(&reply, "assign.0.fence"));
	if (has_files)
		post(ADMIN, team,
		     number == 1 ? V2 "/workers/$W/files?task=$P&fence=$F" : V2 "/workers/$W/files?task=$R&fence=$F",
		     ONE_FILE);
}

static void run_create(struct team *team)
{
	post(team->owner, team, V2 "/schedules",
	     "{\"name\":\"$S-flow\",\"cron\":\"0 0 29 2 *\",\"source\":\"" ENV_VALUE "\","
	     "\"parameters\":[{\"name\":\"A\",\"value\":\"" ENV_VALUE "\"}],"
	     "\"tasks\":[{\"name\":\"a\",\"argv\":[\"$Q\"],\"queue\":\"$Q\",\"hold\":true}]}");
	post(team->owner, team, V2 "/schedules/$S-flow/fire?slot=2020-02-29T00:00:00Z", "");
	SET(team, 'N', "%s", http_text(&reply, "last_group"));
	post(team->owner, team, V2 "/tasks/cancel?group=$N", "");
}

static void team_create(struct team *team, const char *name, enum caller_index owner)
{
	team->owner = owner;
	SET(team, 'Q', "%s", name);
	SET(team, 'S', "%s-%03d", name, ++generation);
	SET(team, 'W', "%s-worker~%d", name, generation);
	SET(team, 'O', "%s", teams[0].values['W' - 'A']);
	SET(team, 'D', "%s", run.dir);
	SET(team, 'U', "%s", run.url);
	SET(team, 'F', "0");
	if (has_files) {
		post(ADMIN, team, V2 "/files/blocks/" BLOCK, "text");
		post(owner, team, V2 "/files/blocks/" BLOCK, "text");
		post(owner, team, V2 "/files/uploads", ONE_FILE);
		SET(team, 'I', "%s", http_text(&reply, "id"));
	}
	submit(team, 'P', "\"tags\":[\"$S\"]");
	submit(team, 'R', "\"tags\":[\"$S\"],\"after\":[$P],\"input\":1");
	submit(team, 'T', "\"tags\":[\"none\"],\"input\":2");
	submit(team, 'H', "\"tags\":[\"none\"],\"hold\":true,\"key\":\"$S\"");
	submit(team, 'L', "\"tags\":[\"none\"],\"not_before\":\"2099-01-02T03:04:05Z\"");
	submit(team, 'X', "\"tags\":[\"none\"]");
	post(owner, team, V2 "/tasks", "{\"handler\":\"$Q\",\"queue\":\"$Q\",\"hold\":true,\"key\":\"$S-job\"}");
	SET(team, 'J', "%lld", (long long)http_int(&reply, "id")); /* Only the job of a handler takes messages. */
	post(owner, team, V2 "/tasks/$X/cancel", "");
	post(owner, team, V2 "/tasks/$R/input?end=1", "$Q");
	take(team, 1, "");
	post(ADMIN, team, V2 "/workers/$W/log?task=$P&fence=$F&stream=result", "$Q");
	take(team, 2, "{\"task\":$P,\"fence\":$F,\"attempt\":1,\"kind\":\"ended\",\"cause\":\"exit\"}");
	post(ADMIN, team, V2 "/workers/$W/log?task=$R&fence=$F", "$Q");
	post(owner, team, V2 "/schedules",
	     "{\"name\":\"$S\",\"signal\":\"$S\",\"cron\":\"0 0 29 2 *\",\"tz\":\"Europe/Berlin\","
	     "\"task\":{\"argv\":[\"$Q\"],\"queue\":\"$Q\",\"hold\":true,\"env\":{\"A\":\"" ENV_VALUE "\"}}}");
	post(owner, team, V2 "/schedules",
	     "{\"name\":\"$S-file\",\"signal\":\"file:$W:/in/*\",\"task\":{\"argv\":[\"$Q\"],\"queue\":\"$Q\",\"hold\":true}}");
	if (has_runs)
		run_create(team);
	call(ADMIN, team, "GET", V2 "/stats", NULL);
	SET(team, 'E', "%lld", (long long)http_int(&reply, "seq"));
}

/* The team's tasks, schedules and group, as an admin sees them. The caller frees the text. */
static char *team_state(const struct team *team)
{
	static const char *const targets[] = { V2 "/tasks?queue=$Q&limit=1000",
					       V2 "/schedules/$S",
					       V2 "/schedules/$S-file",
					       V2 "/groups/$S",
					       V2 "/tasks/$R/log",
					       V2 "/tokens",
					       V2 "/tasks/$R/artifacts" };
	char *text = NULL;
	size_t len = 0;
	FILE *out = open_memstream(&text, &len);

	for (size_t i = 0; i < sizeof targets / sizeof targets[0] - !has_files; i++) {
		call(ADMIN, team, "GET", targets[i], NULL);
		ck_assert_int_eq(reply.status, 200);
		(void)fputs(reply.body, out);
	}
	ck_assert_int_eq(fclose(out), 0);
	return text;
}

static int reply_is_empty(void)
{
	static const char *const lists[] = { "tasks", "schedules", "groups", "runs" };

	for (size_t i = 0; i < sizeof lists / sizeof lists[0]; i++)
		if (json_is_array(json_object_get(reply.json, lists[i])))
			return json_array_size(json_object_get(reply.json, lists[i])) == 0;
	return http_int(&reply, "found") == 0 || http_int(&reply, "schedules") == 0;
}

static char verdict(const struct access_case *c)
{
	if (reply.status / 100 == 2)
		return strchr(c->expected, '-') && reply_is_empty() ? '-' : 'Y';
	if (strcmp(c->route, V2 "/link") == 0 && reply.status == 426)
		return 'L';
	return (char)(reply.status == 401 ? 'U' :
		      reply.status == 403 ? 'D' :
		      reply.status == 404 ? 'N' :
		      reply.status == 409 ? 'C' :
		      reply.status == 410 ? 'G' :
					    '?');
}

static void check_cell(const struct access_case *c, enum caller_index who, int foreign)
{
	const struct team *team = &teams[foreign];
	const char expected = c->expected[3 * (int)who + foreign], *target = c->target ? c->target : c->route;
	char *before = c->body && expected != 'Y' ? team_state(team) : NULL, *after;

	call(who, team, c->method, target, c->body);
	ck_assert_msg(verdict(c) == expected, "%s %s by %s on %s: expected %c, got %ld %.300s", c->method, target,
		      people[who].name, team->values['Q' - 'A'], expected, reply.status, reply.body);
	if (who > OPERATOR && expected == 'Y' && reply.body && strcmp(c->route, V2 "/openapi.json") != 0)
		ck_assert_msg(!strstr(reply.body, "foreign"), "%s shows %s: %.300s", target, people[who].name,
			      reply.body);
	if ((who == PEER || who == READER) && reply.body)
		ck_assert_msg(!strstr(reply.body, ENV_VALUE), "%s shows %s: %.300s", target, people[who].name,
			      reply.body);
	if (before) {
		after = team_state(team);
		ck_assert_msg(strcmp(before, after) == 0, "%s by %s changed something", target, people[who].name);
		free(before);
		free(after);
	} else if (c->body && who != ADMIN) {
		team_create(&teams[foreign], foreign ? "foreign" : "own", team->owner);
		SET(&teams[1], 'O', "%s", teams[0].values['W' - 'A']);
	}
}

static void setup(void)
{
	struct test_token spare;
	char path[128];

	dtssd_start(&run, NULL);
	(void)snprintf(path, sizeof path, "%s/app.db", run.dir);
	ck_assert_int_eq(close(creat(path, 0600)), 0);
	for (int i = 0; i < TOKENS; i++)
		tokens_create(&tokens[i], run.url, people[i].name, people[i].role, people[i].queues);
	tokens_create(&spare, run.url, "own-spare", "reader", NULL);
	tokens_create(&spare, run.url, "foreign-spare", "reader", NULL);
	post(ADMIN, &teams[0], "/api/v1/heartbeat", "{\"worker_id\":\"placed\",\"address\":\"a:1\",\"max_tasks\":99}");
}

START_TEST(every_route_has_a_case)
{
	for (size_t i = 0; i < route_count; i++) {
		size_t k = 0;

		while (k < CASES &&
		       (strcmp(cases[k].method, routes[i].method) != 0 || strcmp(cases[k].route, routes[i].path) != 0))
			k++;
		ck_assert_msg(k < CASES, "no case for %s %s", routes[i].method, routes[i].path);
	}
}
END_TEST

/* The admin comes last, because the objects are not created again after it has changed them. */
START_TEST(each_role_has_exactly_its_rights)
{
	const struct access_case *c = &cases[_i];
	const int open = strcmp(c->route, "/healthz") == 0 || strcmp(c->route, "/readyz") == 0;

	has_runs = c->target && (strstr(c->target, "$N") || strstr(c->target, "$S-flow"));
	has_files = strstr(c->route, "/files") || strstr(c->route, "/artifacts") || (c->body && strstr(c->body, "$I"));
	team_create(&teams[0], "own", OWNER);
	team_create(&teams[1], "foreign", FOREIGN_OWNER);
	for (int who = CALLERS - 1; who >= 0; who--) {
		check_cell(c, (enum caller_index)who, 1);
		check_cell(c, (enum caller_index)who, 0);
	}
	tokens_adopt(&tokens[ADMIN], "wrong");
	call(ADMIN, &teams[0], c->method, c->target ? c->target : c->route, c->body);
	ck_assert_int_eq(reply.status, open ? 200 : 401);
}
END_TEST

Suite *suite_story_http_access(void)
{
	Suite *s = suite_create("story_http_access");
	TCase *table = tcase_create("table"), *roles = tcase_create("roles");

	tcase_add_test(table, every_route_has_a_case);
	suite_add_tcase(s, table);
	tcase_add_checked_fixture(roles, setup, http_teardown);
	tcase_set_timeout(roles, 120);
	if (tls_available())
		tcase_add_loop_test(roles, each_role_has_exactly_its_rights, 0, (int)CASES);
	suite_add_tcase(s, roles);
	return s;
}
