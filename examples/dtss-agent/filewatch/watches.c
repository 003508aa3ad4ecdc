/* SPDX-License-Identifier: MIT */
#include "dtss-agent/filewatch/watches.h"

#include <errno.h>
#include <jansson.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <unistd.h>
#include "common/away.h"
#include "common/file_pattern.h"
#include "common/log.h"
#include "dtss-agent/base/limits.h"
#include "dtss-agent/net/denied.h"

#define RETRY_NS (UINT64_C(1) * 1000000000)

int watches_init(struct watches *w, const struct accounts *accounts, const char *name, const char *base,
		 uint64_t quiet_ms)
{
	char host[DTSS_NAME_LEN_MAX + 1] = "";

	*w = (struct watches){ .accounts = accounts, .quiet_ms = quiet_ms };
	snprintf(w->told, sizeof w->told, "%s.files", base);
	if (asprintf(&w->prefixes[0], DTSS_SIGNAL_FILE "%s:", name) < 0)
		w->prefixes[0] = NULL;
	if (gethostname(host, sizeof host - 1) == 0 && strcmp(host, name) != 0 &&
	    asprintf(&w->prefixes[1], DTSS_SIGNAL_FILE "%s:", host) < 0)
		w->prefixes[1] = NULL;
	return w->prefixes[0] ? 0 : -1;
}

void watches_fini(struct watches *w, struct post_client *client)
{
	post_fini(client, &w->ask);
	post_fini(client, &w->tell);
	watcher_end(w->watcher);
	watch_list_free(w->list);
	free(w->prefixes[0]);
	free(w->prefixes[1]);
}

int watches_fd(const struct watches *w)
{
	return w->watcher ? watcher_fd(w->watcher) : -1;
}

void watches_identity(struct watches *w, const uint8_t identity[DTSS_IDENTITY_LEN])
{
	w->new_store |= w->watcher && memcmp(w->identity, identity, DTSS_IDENTITY_LEN) != 0;
	memcpy(w->identity, identity, DTSS_IDENTITY_LEN);
}

static uint32_t schedule_runs(const json_t *schedule)
{
	return (uint32_t)json_integer_value(json_object_get(schedule, "runs"));
}

/* ---- what to look for ---- */

/* Behind the prefix: "/in/…" or "USER:/in/…". */
static int watch_make(const struct watches *w, const char *signal, struct watch *ret)
{
	const char *rest = signal + strlen(w->prefixes[w->part]), *path = strchr(rest, '/');
	char user[DTSS_USER_LEN_MAX + 1] = "";
	const struct account *account;

	if (!path || (path != rest && (path[-1] != ':' || path - rest > DTSS_USER_LEN_MAX + 1)))
		return 0; /* for somebody else, whose name begins as ours */
	if (path != rest)
		snprintf(user, sizeof user, "%.*s", (int)(path - rest - 1), rest);
	account = accounts_of(w->accounts, user[0] ? user : NULL);
	if (!account) {
		log_line(LOG_WARNING, "not watching %s: this agent does not run tasks as user %s", signal, user);
		return 0;
	}
	*ret = (struct watch){ .signal = strdup(signal),
			       .drop = account->drop,
			       .uid = account->uid,
			       .gid = account->gid,
			       .group_count = account->group_count,
			       .groups = calloc((size_t)account->group_count + 1, sizeof *ret->groups) };
	if (ret->groups && account->group_count > 0)
		memcpy(ret->groups, account->groups, (size_t)account->group_count * sizeof *ret->groups);
	return ret->signal && ret->groups ? 1 : -1;
}

/* Where to tell the schedule of a file: by its name and when it was created, which no other has. NULL: no memory. */
static char *schedule_to(const json_t *schedule)
{
	const char *created = json_string_value(json_object_get(schedule, "created"));
	char *name = curl_easy_escape(NULL, json_string_value(json_object_get(schedule, "name")), 0), *to = NULL;

	if (!name || asprintf(&to, "/api/v2/schedules/%s/file?created=%s", name, created ? created : "") < 0)
		to = NULL;
	curl_free(name);
	return to;
}

static int list_add(struct watches *w, const json_t *schedule, const char *signal)
{
	struct watch watch;
	int rc;

	if (w->list->count == WATCHES_MAX) {
		log_line(LOG_WARNING, "reached the limit of %d file patterns; not watching %s", WATCHES_MAX, signal);
		return 0;
	}
	rc = watch_make(w, signal, &watch);
	if (rc == 0)
		return 0;
	if (!(watch.to = schedule_to(schedule)))
		rc = -1;
	watch.runs = schedule_runs(schedule);
	w->list->all[w->list->count++] = watch;
	return rc < 0 ? -1 : 0;
}

/* Each alternative of {a,b} is a watch of its own. */
static int list_add_expanded(struct watches *w, const json_t *schedule, const char *signal)
{
	const int head = (int)strcspn(signal, "/");
	char one[2 * DTSS_NAME_LEN_MAX + 1];
	struct file_patterns patterns;
	struct problem p = { 0 };

	if (file_pattern_expand(&patterns, signal + head, &p) != 0) {
		log_line(LOG_WARNING, "not watching %s: %s", signal, p.sentence);
		return 0;
	}
	for (size_t i = 0; i < patterns.count; i++)
		if (snprintf(one, sizeof one, "%.*s%s", head, signal, patterns.all[i]) >= (int)sizeof one ||
		    list_add(w, schedule, one) != 0)
			return -1;
	return 0;
}

static int list_begin(struct watches *w)
{
	watch_list_free(w->list);
	w->part = 0;
	w->list = calloc(1, sizeof *w->list + WATCHES_MAX * sizeof w->list->all[0]);
	return w->list ? 0 : -1;
}

/* From the first schedule after that name. */
static int ask(struct watches *w, struct post_client *client, const char *after)
{
	char *signal = curl_easy_escape(NULL, w->prefixes[w->part], 0), *name = curl_easy_escape(NULL, after, 0);
	char *path = NULL;
	int rc = -1;

	if (signal && name &&
	    asprintf(&path, "/api/v2/schedules?signal=%s%s%s", signal, after[0] ? "&after=" : "", name) >= 0)
		rc = post_begin(client, &w->ask, path, POST_JSON, NULL, 0, POST_TIMEOUT_MS);
	free(path);
	curl_free(signal);
	curl_free(name);
	return rc;
}

/* 1: there is more to ask for, from *ret_after on; 0: that was all; -1: it was no answer. */
static int take_page(struct watches *w, char ret_after[DTSS_NAME_LEN_MAX + 1])
{
	json_t *page = json_loads(w->ask.response ? w->ask.response : "", 0, NULL), *schedule;
	const char *next = json_string_value(json_object_get(page, "next"));
	int rc = json_is_array(json_object_get(page, "schedules")) ? 0 : -1;
	size_t i;

	json_array_foreach (json_object_get(page, "schedules"), i, schedule) {
		const char *signal = json_string_value(json_object_get(schedule, "signal"));

		if (rc == 0 && signal && strncmp(signal, w->prefixes[w->part], strlen(w->prefixes[w->part])) == 0 &&
		    !json_is_true(json_object_get(schedule, "paused")))
			rc = list_add_expanded(w, schedule, signal);
	}
	snprintf(ret_after, DTSS_NAME_LEN_MAX + 1, "%s", next ? next : "");
	json_decref(page);
	return rc == 0 ? next != NULL : -1;
}

/* Returns 0 if the token may not see these schedules, so that the others are still watched, and -1 to try again. */
static int take_refusal(const struct watches *w)
{
	if (!post_denied(&w->ask))
		return -1;
	log_line(LOG_WARNING, "not watching %s*: this agent's token does not permit it", w->prefixes[w->part]);
	return 0;
}

static void list_end(struct watches *w)
{
	if (!w->watcher && w->list->count > 0 && !(w->watcher = watcher_start(w->told, w->quiet_ms))) {
		log_line(LOG_ERROR, "cannot start the file watcher: %s", strerror(errno));
		return; /* and tries again */
	}
	w->have = w->asked;
	w->new_store &= memcmp(w->asked_identity, w->identity, DTSS_IDENTITY_LEN) != 0;
	if (w->watcher)
		watcher_list(w->watcher, w->list);
	else
		watch_list_free(w->list);
	w->list = NULL;
}

static void ask_step(struct watches *w, uint64_t watched, struct post_client *client, uint64_t now_ns)
{
	char after[DTSS_NAME_LEN_MAX + 1] = "";
	int more = 1;

	if (w->ask.state == POST_BUSY || now_ns < w->ask_ns)
		return;
	/* Lists and reports take turns, so that the counts of runs in a list include every finished report. */
	if (w->ask.state == POST_IDLE && ((watched == w->have && !w->new_store) || w->tell.state == POST_BUSY))
		return;
	w->ask_ns = now_ns + RETRY_NS;
	if (w->ask.state == POST_DONE) {
		w->ask.state = POST_IDLE;
		more = w->ask.status == 200 ? take_page(w, after) : take_refusal(w);
		if (more < 0)
			return;
		if (more == 0 && w->part == 0 && w->prefixes[1])
			more = ++w->part;
	} else {
		w->asked = watched;
		memcpy(w->asked_identity, w->identity, DTSS_IDENTITY_LEN);
		if (list_begin(w) < 0)
			return;
	}
	if (!more)
		list_end(w);
	else if (ask(w, client, after) == 0)
		w->ask_ns = 0;
}

/* ---- what was found ---- */

static int tell(struct watches *w, struct post_client *client)
{
	char *body = strdup(w->found.path);

	snprintf(w->key, sizeof w->key, "Idempotency-Key: file/%016llx", (unsigned long long)w->found.id);
	w->tell.key.data = w->key;
	return body ? post_begin(client, &w->tell, w->found.to, POST_BYTES, body, strlen(body), POST_TIMEOUT_MS) : -1;
}

/* 1: it was taken; 0: nobody wants it; -1: it has to be told again. */
static int told(const struct post *post)
{
	if (post->status == 200)
		return 1;
	if (post_denied(post)) /* Repeating it would hold up all other files. */
		return 0;
	return post->status >= 400 && post->status < 500 && post->status != 401 && post->status != 403 &&
			       away_of(post->status) == AWAY_NOT ?
		       0 :
		       -1;
}

static uint32_t runs_in(const struct post *post)
{
	json_t *schedule = json_loads(post->response ? post->response : "", 0, NULL);
	const uint32_t runs = schedule_runs(schedule);

	json_decref(schedule);
	return runs;
}

static void tell_step(struct watches *w, struct post_client *client, uint64_t now_ns)
{
	int rc;

	if (!w->watcher || w->tell.state == POST_BUSY || now_ns < w->tell_ns)
		return;
	if (w->tell.state == POST_DONE) {
		w->tell.state = POST_IDLE;
		rc = told(&w->tell);
		if (rc == 0 && w->tell.status != 404 && w->tell.status != 409) /* it has gone, or is paused */
			log_line(LOG_WARNING, "the scheduler rejected the file %s: %.200s", w->found.path,
				 w->tell.response);
		if (rc >= 0)
			watcher_done(w->watcher, rc, runs_in(&w->tell));
		else
			w->tell_ns = now_ns + RETRY_NS;
		if (rc < 0)
			return;
	}
	/* watcher_found() comes first, because it also clears the descriptor. */
	if (watcher_found(w->watcher, &w->found) && !w->new_store && w->ask.state == POST_IDLE && tell(w, client) < 0)
		w->tell_ns = now_ns + RETRY_NS;
}

void watches_step(struct watches *w, uint64_t watched, const struct dtss_transport *transport,
		  struct post_client *client, uint64_t now_ns, uint64_t *ret_again_ns)
{
	long status;
	const char *why;

	if (agent_transport_link(transport, &status, &why) != AGENT_LINK_UP)
		return; /* a scheduler that wants to be left alone is */
	ask_step(w, watched, client, now_ns);
	tell_step(w, client, now_ns);
	if (w->ask_ns > now_ns && w->ask_ns < *ret_again_ns)
		*ret_again_ns = w->ask_ns;
	if (w->tell_ns > now_ns && w->tell_ns < *ret_again_ns)
		*ret_again_ns = w->tell_ns;
}
