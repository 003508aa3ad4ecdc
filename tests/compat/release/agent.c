/* SPDX-License-Identifier: MIT */
/*
 * Today's agent with a scheduler of each release. It is played: it refuses, as that release does, every member of a
 * heartbeat that heartbeat.json does not have, and answers with the members of that time. One task is run through.
 */
#include <arpa/inet.h>
#include <check.h>
#include <glob.h>
#include <microhttpd.h>
#include <pthread.h>
#include <signal.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <time.h>
#include "support/cluster.h"

Suite *suite_release_agent(void);

#define ASSIGN                                                                                                         \
	"\"assign\":[{\"task\":1,\"fence\":1,\"attempt\":1,\"epoch\":1,\"incarnation\":%lld,\"lease_ms\":30000,"       \
	"\"spec\":{\"name\":\"n\",\"queue\":\"default\",\"argv\":[\"sh\",\"-c\",\"echo hi; exit 3\"],\"retry\":"       \
	"{\"attempts_max\":1,\"lost_max\":3,\"backoff_ms_min\":1000,\"backoff_ms_max\":300000,\"multiplier\":2,"       \
	"\"jitter\":true}}}]"

/* The server's thread writes; the test reads when it may. */
static struct {
	pthread_mutex_t lock;
	const json_t *known;
	char refused[512]; /* the first member that was not known */
	char log[64];
	size_t log_len;
	int beats;
	int exit_code; /* -1: its end is not reported yet */
} old;

/* 1: each member is known, and of that type. "*" is any name. */
static int takes(const json_t *known, const json_t *value, const char *name)
{
	const json_t *like;
	const char *member;
	json_t *one;
	size_t i;
	int fine = json_typeof(known) == json_typeof(value) || (json_is_boolean(known) && json_is_boolean(value));

	json_array_foreach (value, i, one)
		fine = fine && takes(json_array_get(known, 0), one, name);
	json_object_foreach ((json_t *)value, member, one) {
		like = json_object_get(known, member);
		like = like ? like : json_object_get(known, "*");
		if (!like)
			snprintf(old.refused, sizeof old.refused, "%s", member);
		fine = fine && like && takes(like, one, member);
	}
	if (!fine && !old.refused[0])
		snprintf(old.refused, sizeof old.refused, "the type of %s", name);
	return fine;
}

/* Every report is acknowledged; the task is given until it is reported. */
static void answer_beat(const json_t *beat, char *text, size_t cap)
{
	long long number = cluster_number(beat, "number"), incarnation = cluster_number(beat, "incarnation");
	json_t *acks = json_array(), *report;
	char assign[1024], *list;
	size_t i;

	json_array_foreach (json_object_get(beat, "reports"), i, report) {
		if (strcmp(cluster_text(report, "kind"), "ended") == 0)
			old.exit_code = (int)cluster_number(report, "exit_code");
		json_array_append_new(acks, json_pack("{s:i, s:i, s:s, s:s}", "task", 1, "fence", 1, "kind",
						      cluster_text(report, "kind"), "result", "OK"));
	}
	old.beats++;
	list = json_dumps(acks, JSON_COMPACT);
	snprintf(assign, sizeof assign, "," ASSIGN, incarnation);
	snprintf(text, cap,
		 "{\"answer\":{\"number\":%lld,\"incarnation\":%lld,\"epoch\":1,\"identity\":"
		 "\"00112233445566778899aabbccddeeff\",\"result\":\"OK\",\"lease_ms\":30000,\"heartbeat_ms\":100,"
		 "\"acks\":%s}%s}",
		 number, incarnation, list,
		 json_array_size(json_object_get(beat, "held")) || old.exit_code >= 0 || i ? "" : assign);
	free(list);
	json_decref(acks);
}

static int answer(const char *url, const char *body, size_t len, char *text, size_t cap)
{
	json_t *beat;
	int status = MHD_HTTP_OK;

	if (strstr(url, "/log")) {
		memcpy(old.log + old.log_len, body, len < sizeof old.log - old.log_len ? len : 0);
		old.log_len += len;
		snprintf(text, cap, "{\"offset\":%zu}", old.log_len);
		return status;
	}
	beat = json_loadb(body, len, 0, NULL);
	if (beat && takes(old.known, beat, "the body")) {
		answer_beat(beat, text, cap);
	} else {
		snprintf(text, cap, "{\"error\":\"unknown field\",\"code\":\"INVALID\"}");
		status = MHD_HTTP_BAD_REQUEST;
	}
	json_decref(beat);
	return status;
}

struct body {
	char bytes[65536];
	size_t len;
};

static enum MHD_Result serve(void *ctx, struct MHD_Connection *connection, const char *url, const char *method,
			     const char *version, const char *data, size_t *len, void **request)
{
	struct body *body = *request;
	struct MHD_Response *response;
	enum MHD_Result rc;
	char text[4096];
	int status;

	(void)ctx, (void)method, (void)version;
	if (!body) {
		*request = calloc(1, sizeof *body);
		return *request ? MHD_YES : MHD_NO;
	}
	if (*len > 0) {
		if (*len > sizeof body->bytes - body->len)
			return MHD_NO;
		memcpy(body->bytes + body->len, data, *len);
		body->len += *len;
		*len = 0;
		return MHD_YES;
	}
	pthread_mutex_lock(&old.lock);
	status = answer(url, body->bytes, body->len, text, sizeof text);
	pthread_mutex_unlock(&old.lock);
	free(body);
	*request = NULL;
	response = MHD_create_response_from_buffer(strlen(text), text, MHD_RESPMEM_MUST_COPY);
	rc = MHD_queue_response(connection, (unsigned)status, response);
	MHD_destroy_response(response);
	return rc;
}

/* 1: the task has ended, or something was refused. */
static int is_over(void)
{
	int over;

	pthread_mutex_lock(&old.lock);
	over = old.exit_code >= 0 || old.refused[0];
	pthread_mutex_unlock(&old.lock);
	return over;
}

static struct MHD_Daemon *start_old(struct cluster *c, const json_t *known)
{
	struct sockaddr_in at = { .sin_family = AF_INET, .sin_addr.s_addr = htonl(INADDR_LOOPBACK) };
	struct MHD_Daemon *server;

	ck_assert_ptr_nonnull(known);
	memset(&old, 0, sizeof old);
	pthread_mutex_init(&old.lock, NULL);
	old.known = known;
	old.exit_code = -1;
	cluster_open(c, NULL);
	cluster_scheduler_kill(c); /* its address is free */
	at.sin_port = htons((uint16_t)atoi(strrchr(c->url, ':') + 1));
	server = MHD_start_daemon(MHD_USE_INTERNAL_POLLING_THREAD, 0, NULL, NULL, serve, NULL, MHD_OPTION_SOCK_ADDR,
				  &at, MHD_OPTION_LISTENING_ADDRESS_REUSE, 1u, MHD_OPTION_END);
	ck_assert_ptr_nonnull(server);
	return server;
}

static void run_task(const char *path)
{
	const struct timespec pause = { 0, 10000000 };
	json_t *known = json_load_file(path, 0, NULL);
	struct cluster c;
	struct MHD_Daemon *server = start_old(&c, known);
	pid_t agent;

	agent = cluster_agent(&c, CLUSTER_SAME, "one", "--tags", "x,y", "--address", "127.0.0.1:9", "--grace", "1",
			      NULL);
	for (int i = 0; !is_over(); i++) {
		ck_assert_msg(i < CLUSTER_WAIT_MS / 10, "after %d heartbeats the task has not ended", old.beats);
		nanosleep(&pause, NULL);
	}
	cluster_kill(&c, agent, SIGTERM); /* it says goodbye */
	MHD_stop_daemon(server);
	ck_assert_msg(!old.refused[0], "%s: the scheduler refuses %s", path, old.refused);
	ck_assert_int_eq(old.exit_code, 3);
	ck_assert_str_eq(old.log, "hi\n");
	cluster_close(&c);
	json_decref(known);
}

START_TEST(an_agent_works_for_the_schedulers_of_each_release)
{
	char pattern[512];
	glob_t found;

	snprintf(pattern, sizeof pattern, "%s/tests/compat/release/*/heartbeat.json", getenv("DTSS_SOURCE"));
	ck_assert_int_eq(glob(pattern, 0, NULL, &found), 0);
	for (size_t i = 0; i < found.gl_pathc; i++)
		run_task(found.gl_pathv[i]);
	globfree(&found);
}
END_TEST

START_TEST(an_agent_with_queues_refuses_a_scheduler_that_ignores_them)
{
	struct MHD_Daemon *server;
	struct cluster c;
	char path[512];
	json_t *known;

	snprintf(path, sizeof path, "%s/tests/compat/release/0.1.0/heartbeat.json", getenv("DTSS_SOURCE"));
	known = json_load_file(path, 0, NULL);
	server = start_old(&c, known);
	ck_assert_int_eq(cluster_wait(&c, cluster_agent(&c, CLUSTER_SAME, "one", "--queues", "other", NULL)), 1);
	MHD_stop_daemon(server);
	cluster_log_has(&c, "one", "cannot restrict an agent to queues");
	ck_assert_uint_eq(old.log_len, 0);
	cluster_close(&c);
	json_decref(known);
}
END_TEST

Suite *suite_release_agent(void)
{
	Suite *suite = suite_create("release/agent");
	TCase *tcase = tcase_create("all");

	tcase_add_test(tcase, an_agent_works_for_the_schedulers_of_each_release);
	tcase_add_test(tcase, an_agent_with_queues_refuses_a_scheduler_that_ignores_them);
	suite_add_tcase(suite, tcase);
	return suite;
}
