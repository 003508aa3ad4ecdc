/* SPDX-License-Identifier: MIT */
#include "dtss/cluster/survey.h"

#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include "common/address/url.h"
#include "common/limits.h"
#include "dtss/client/call.h"
#include "dtss/client/members.h"
#include "dtss/view/view.h"

/*
 * Every request is GET /readyz, on which a leader checks and reports its store, and a standby names its leader. It needs no
 * token, and gets none. So the survey also works if the other store has other tokens, and it may follow a standby to an
 * address that the user has not listed.
 */

#define STORE_DIGITS ((size_t)2 * DTSS_IDENTITY_LEN)
#define HTTP_OK 200
#define HTTP_PRECONDITION_FAILED 412

/* One listed address, and the latest response on its behalf. */
struct target {
	const char *listed;       /* NULL: the cluster has named the address, and its leader is of no interest */
	char url[URL_MEMBER_MAX]; /* the listed address, or the leader that it has named */
	int has_responded;        /* 1: the listed address itself has. */
	CURL *easy;
	long status; /* 0: There was no response, and error has the reason. */
	char error[CURL_ERROR_SIZE];
	int is_unverified;           /* 1: that reason is a TLS failure that repeating cannot fix */
	char leader[URL_MEMBER_MAX]; /* the value of LEADER_HEADER, or "" */
	char store[STORE_DIGITS + 1];
};

struct survey {
	const struct cli *cli;
	CURLM *multi;
	uint64_t deadline_ms;
	struct curl_slist header;
	char header_line[sizeof STORE_HEADER ": " + STORE_DIGITS];
	const struct target *first; /* the first one with a leader; NULL: none */
	size_t count;
	struct target targets[DTSS_MEMBERS_MAX];
};

/* ---- requests ---- */

static void copy_header(char *text, size_t cap, const char *value)
{
	if (value)
		(void)snprintf(text, cap, "%.*s", (int)strcspn(value, "\r\n"), value);
}

static size_t take_header(char *line, size_t one, size_t count, void *ctx)
{
	struct target *t = ctx;

	copy_header(t->leader, sizeof t->leader, call_header_value(line, count, LEADER_HEADER));
	copy_header(t->store, sizeof t->store, call_header_value(line, count, STORE_HEADER));
	return one * count;
}

static size_t skip_body(char *data, size_t one, size_t count, void *ctx)
{
	(void)data;
	(void)ctx;
	return one * count;
}

/* Starts a round of requests that name this store. They share one deadline. */
static void begin_round(struct survey *s, const char *store)
{
	(void)snprintf(s->header_line, sizeof s->header_line, STORE_HEADER ": %s", store);
	s->header = (struct curl_slist){ .data = s->header_line };
	s->deadline_ms = clock_ms() + SURVEY_MS;
}

/* Starts a request to t->url. Returns 0, or -1 after printing an error. */
static int begin_request(struct survey *s, struct target *t)
{
	const uint64_t now_ms = clock_ms();
	char url[sizeof t->url + sizeof "/readyz"];

	t->status = 0;
	t->error[0] = t->leader[0] = t->store[0] = '\0';
	(void)snprintf(url, sizeof url, "%s/readyz", t->url);
	if (call_prepare_url(s->cli, &t->easy, "GET", url) != 0)
		return -1;
	/* These cannot fail. A timeout of 0 would mean no limit. */
	(void)curl_easy_setopt(t->easy, CURLOPT_TIMEOUT_MS,
			       now_ms < s->deadline_ms ? (long)(s->deadline_ms - now_ms) : 1L);
	(void)curl_easy_setopt(t->easy, CURLOPT_HTTPHEADER, &s->header);
	(void)curl_easy_setopt(t->easy, CURLOPT_HEADERFUNCTION, take_header);
	(void)curl_easy_setopt(t->easy, CURLOPT_HEADERDATA, t);
	(void)curl_easy_setopt(t->easy, CURLOPT_WRITEFUNCTION, skip_body);
	(void)curl_easy_setopt(t->easy, CURLOPT_ERRORBUFFER, t->error);
	(void)curl_easy_setopt(t->easy, CURLOPT_PRIVATE, t);
	if (curl_multi_add_handle(s->multi, t->easy) != CURLM_OK)
		return out_of_memory();
	return 0;
}

/* Records the outcome, and follows a listed standby to its leader. Returns 1 if it does, 0 if not, or -1 after an error. */
static int end_request(struct survey *s, struct target *t, CURLcode result)
{
	const int is_first_response = !t->has_responded;

	(void)curl_multi_remove_handle(s->multi, t->easy);
	if (result != CURLE_OK) {
		if (!t->error[0])
			(void)snprintf(t->error, sizeof t->error, "%s", curl_easy_strerror(result));
		t->is_unverified = dtss_tls_explain(&s->cli->tls, (int)result, t->error, t->error, sizeof t->error);
		return 0;
	}
	(void)curl_easy_getinfo(t->easy, CURLINFO_RESPONSE_CODE, &t->status);
	t->has_responded = 1;
	if (!is_first_response || !t->listed || !members_may_follow(t->listed, t->leader))
		return 0;
	memcpy(t->url, t->leader, sizeof t->url);
	return begin_request(s, t) == 0 ? 1 : -1;
}

/* Waits for this many started requests. Returns 0, or -1 after printing an error. */
static int finish_round(struct survey *s, size_t open)
{
	int running, left;

	while (open > 0) {
		if (curl_multi_poll(s->multi, NULL, 0, SURVEY_MS, NULL) != CURLM_OK ||
		    curl_multi_perform(s->multi, &running) != CURLM_OK)
			return out_of_memory();
		for (const CURLMsg *msg; (msg = curl_multi_info_read(s->multi, &left));) {
			struct target *t = NULL;
			int follows;

			(void)curl_easy_getinfo(msg->easy_handle, CURLINFO_PRIVATE, &t);
			follows = end_request(s, t, msg->data.result);
			if (follows < 0)
				return -1;
			open -= !follows;
		}
	}
	return 0;
}

/* ---- results ---- */

/* Returns 1 if a leader is ready, and has accepted the request. One that still loads may not know its store. */
static int has_store(const struct target *t)
{
	return t->status == HTTP_OK && t->store[0];
}

/* A proxy's own 412 would lack the header. */
static int has_refused(const struct target *t)
{
	return t->status == HTTP_PRECONDITION_FAILED && t->store[0];
}

/* If no address has a leader, the command reports that itself, so only the unreachable addresses get a warning. */
static void warn_if_unchecked(const struct survey *s, const struct target *t)
{
	const char *reason = "it is not ready, or is not a scheduler";

	if (!t->status && strcmp(t->url, t->listed) != 0)
		say("warning: no response from %s, the leader behind %s: %s", t->url, t->listed, t->error);
	else if (!t->status)
		say("warning: no response from %s: %s", t->listed, t->error);
	if (!t->status || !s->first || has_store(t) || has_refused(t))
		return;
	if (t->leader[0])
		reason = "it names no leader that this client can use";
	else if (t->status == HTTP_OK)
		reason = "it does not name its store";
	say("warning: cannot tell whether %s belongs to this cluster: %s (HTTP %ld)", t->listed, reason, t->status);
}

static int find_leaders(struct survey *s)
{
	begin_round(s, "*");
	for (size_t i = 0; i < s->count; i++) {
		struct target *t = &s->targets[i];

		t->listed = members_listed(i);
		(void)snprintf(t->url, sizeof t->url, "%s", t->listed);
		if (begin_request(s, t) != 0)
			return -1;
	}
	if (finish_round(s, s->count) != 0)
		return -1;
	for (size_t i = 0; i < s->count && !s->first; i++)
		if (has_store(&s->targets[i]))
			s->first = &s->targets[i];
	for (size_t i = 0; i < s->count; i++)
		warn_if_unchecked(s, &s->targets[i]);
	return 0;
}

/* Each cell has its own store, so a different identity proves nothing. The leader decides whether it knows the first one. */
static int compare_stores(struct survey *s)
{
	struct target *others[DTSS_MEMBERS_MAX];
	size_t count = 0;

	if (!s->first)
		return 0;
	for (size_t i = 0; i < s->count; i++)
		if (has_store(&s->targets[i]) && strcmp(s->targets[i].store, s->first->store) != 0)
			others[count++] = &s->targets[i];
	begin_round(s, s->first->store);
	for (size_t i = 0; i < count; i++)
		if (begin_request(s, others[i]) != 0)
			return -1;
	if (finish_round(s, count) != 0)
		return -1;
	for (size_t i = 0; i < count; i++)
		warn_if_unchecked(s, others[i]);
	return 0;
}

/* The command would otherwise wait for each silent address again, one after the other. */
static void skip_silent_addresses(const struct survey *s)
{
	size_t i = 0;

	while (i < s->count && !s->targets[i].has_responded)
		i++;
	if (i < s->count)
		members_select(i);
}

/* Returns NULL after printing an error. */
static struct survey *survey_new(const struct cli *cli)
{
	struct survey *s = calloc(1, sizeof *s);

	if (!s || !(s->multi = curl_multi_init())) {
		free(s);
		(void)out_of_memory();
		return NULL;
	}
	s->cli = cli;
	return s;
}

struct survey *survey_run(const struct cli *cli)
{
	struct survey *s = survey_new(cli);

	if (!s || !members_listed(1))
		return s;
	while (members_listed(s->count))
		s->count++;
	if (find_leaders(s) != 0 || compare_stores(s) != 0) {
		survey_free(s);
		return NULL;
	}
	skip_silent_addresses(s);
	return s;
}

static void print_store(const struct target *t)
{
	if (strcmp(t->url, t->listed) == 0)
		say("%s leads the store %s", t->listed, t->store);
	else
		say("%s is a standby of %s, which leads the store %s", t->listed, t->url, t->store);
}

int survey_report_split(const struct survey *survey)
{
	size_t refusals = 0;

	for (size_t i = 0; i < survey->count; i++) {
		if (!has_refused(&survey->targets[i]))
			continue;
		if (refusals++ == 0)
			print_store(survey->first);
		print_store(&survey->targets[i]);
	}
	if (refusals > 0)
		say("these schedulers have unrelated stores, so they are not one cluster; give them the same shared store, "
		    "or correct the list of addresses; see \"Split cluster\" in dtss_cluster(7)");
	return refusals > 0;
}

static int verify_members(struct survey *s, const json_t *cluster)
{
	const json_t *member;
	size_t i;

	begin_round(s, "*");
	json_array_foreach (json_object_get(cluster, "members"), i, member) {
		const char *url = task_text(member, "url");
		const int is_running = task_number(member, "age_ms") < MEMBER_SILENT_MS;

		if (!is_running || !url_is_tls(url) || s->count == DTSS_MEMBERS_MAX)
			continue;
		(void)snprintf(s->targets[s->count].url, URL_MEMBER_MAX, "%s", url);
		if (begin_request(s, &s->targets[s->count++]) != 0)
			return -1;
	}
	return finish_round(s, s->count);
}

int survey_report_unverified(const struct cli *cli, const json_t *cluster)
{
	struct survey *s = survey_new(cli);
	int has_failed;

	if (!s)
		return 1;
	has_failed = verify_members(s, cluster) != 0;
	for (const struct target *t = s->targets; t < s->targets + s->count; t++) {
		if (t->is_unverified)
			say("cannot verify the member %s, so clients cannot use it as the leader: %s", t->url,
			    t->error);
		has_failed |= t->is_unverified;
	}
	survey_free(s);
	return has_failed;
}

void survey_free(struct survey *survey)
{
	for (size_t i = 0; i < survey->count; i++)
		curl_easy_cleanup(survey->targets[i].easy); /* This also removes it from the multi handle. */
	(void)curl_multi_cleanup(survey->multi);
	free(survey);
}
