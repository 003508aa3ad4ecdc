/* SPDX-License-Identifier: MIT */
#include "dtss-agent/net/finder.h"

#include <errno.h>
#include <jansson.h>
#include <stdatomic.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/mman.h>
#include "common/limits.h"
#include "common/log.h"
#include "dtss-agent/net/transport.h"

int finder_open(struct finder *f, struct post_client *client, const char *server, const char *token)
{
	void *shared = mmap(NULL, PATH_LEN_MAX, PROT_READ | PROT_WRITE, MAP_SHARED | MAP_ANONYMOUS, -1, 0);

	*f = (struct finder){ .client = client, .lease_ms = DTSS_LEASE_MS_DEFAULT };
	if (shared == MAP_FAILED)
		return -1;
	f->shared_url = shared;
	if (strstr(server, "://") && addresses_open(&f->addresses, server) < 0)
		return -1;
	f->current = f->addresses.first;
	return post_client_init(client, f->current ? f->current->url : server, token);
}

void finder_close(struct finder *f)
{
	addresses_close(&f->addresses, f->client);
	post_fini(f->client, &f->ask);
	if (f->shared_url)
		(void)munmap(f->shared_url, PATH_LEN_MAX);
	*f = (struct finder){ 0 };
}

/* ---- members ---- */

void finder_learn(struct finder *f, const struct dtss_message_answer *answer)
{
	const char *url;

	if (!answer->members || !f->current)
		return;
	f->client->clustered = 1;
	f->lease_ms = answer->lease_ms;
	for (struct address *a = f->addresses.first; a; a = a->next)
		a->listed = 0;
	for (size_t i = 0; (url = dtss_agent_member(f->engine, i)) != NULL; i++) {
		struct address *a = addresses_add(&f->addresses, url);

		if (a)
			a->listed = 1;
	}
	addresses_prune(&f->addresses, f->client, f->current);
}

static int finder_get(struct finder *f, struct post *post, const struct address *a, const char *path, int with_token)
{
	char *url;
	int rc;

	post->status = post->refused = 0;
	if (asprintf(&url, "%s%s", a->url, path) < 0)
		return -1;
	rc = post_get(f->client, post, url, with_token, PROBE_TIMEOUT_MS);
	free(url);
	return rc;
}

/* The header of a probe's response is not authenticated, so it is only a reason to ask. */
static void finder_ask(struct finder *f, const struct address *a)
{
	if (f->ask.state == POST_IDLE && strcmp(a->probe.leader, "none") != 0 &&
	    !addresses_find(&f->addresses, a->probe.leader) && addresses_trust(&f->addresses, a))
		(void)finder_get(f, &f->ask, a, "/api/v2/cluster", 1); /* The next probe tries again. */
}

static void finder_asked(struct finder *f)
{
	json_t *body = f->ask.status == 200 && f->ask.len ? json_loadb(f->ask.response, f->ask.len, 0, NULL) : NULL;
	const json_t *members = json_object_get(body, "members");

	f->ask.state = POST_IDLE;
	for (size_t i = 0; i < json_array_size(members); i++) {
		const char *url = json_string_value(json_object_get(json_array_get(members, i), "url"));
		const char *state = json_string_value(json_object_get(json_array_get(members, i), "state"));

		/* In a copy of a store, the silent members are those of the original. */
		if (url && !(state && strcmp(state, "silent") == 0))
			(void)addresses_add(&f->addresses, url);
	}
	json_decref(body);
	if (f->ask.status > 200 && f->ask.status != f->ask_status)
		log_line(LOG_WARNING, "cannot list the cluster's members: HTTP %ld; add the leader's URL to --server",
			 f->ask.status);
	f->ask_status = f->ask.status;
}

/* ---- probes ---- */

/* The agent may be killed at any point, and the guard must not find half a URL. */
static void finder_share(struct finder *f, const char *url)
{
	f->shared_url[0] = '\0';
	atomic_thread_fence(memory_order_seq_cst);
	if (snprintf(f->shared_url + 1, PATH_LEN_MAX - 1, "%s", url + 1) >= PATH_LEN_MAX - 1)
		return;
	atomic_thread_fence(memory_order_seq_cst);
	f->shared_url[0] = url[0];
}

static int finder_lost(const struct finder *f, uint64_t now_ns)
{
	return (f->addresses.count > 1 || f->client->clustered) && now_ns >= agent_transport_lost_ns(f->transport);
}

/* The current address begins anew only if it has just become ready; otherwise the transport's own backoff applies. */
static void finder_ready(struct finder *f, struct address *a, uint64_t now_ns)
{
	if (!finder_lost(f, now_ns) || (a == f->current && !a->unready))
		return;
	if (!addresses_trust(&f->addresses, a)) {
		if (a->unready || !a->probed_ns)
			log_line(LOG_WARNING, "not connecting to the leader at %s, because --server requires TLS",
				 a->url);
	} else if (agent_transport_move(f->transport, a->url) == 0) {
		f->current = a;
		finder_share(f, a->url);
	}
}

static void finder_denied(struct finder *f, const struct address *a, struct dtss_time now)
{
	const char *url, *leader = strcmp(a->probe.leader, "none") != 0 ? a->probe.leader : NULL;

	if (a->probe.status && leader) {
		memcpy(f->named, leader, sizeof f->named);
		f->named_ns = a->probe.begun_ns;
	}
	for (size_t i = 0; (url = dtss_agent_member(f->engine, i)) != NULL; i++)
		if (address_is(a, url) && a->probe.status)
			dtss_agent_standby(f->engine, now, url, leader, a->probe.begun_ns);
		else if (address_is(a, url))
			dtss_agent_not_leader(f->engine, now, url, a->probe.begun_ns);
}

/* Tells the operator once about each member, while there is still time to fix its URL. */
static void finder_log(struct address *a)
{
	int state = a->probe.status ? 1 : -1;

	if (!a->listed || a->logged == 1 || a->logged == state)
		return;
	a->logged = state;
	if (a->probe.status)
		log_line(LOG_INFO, "cluster member %s is reachable", a->url);
	else
		log_line(LOG_WARNING,
			 "cannot reach cluster member %s: %s; until it is reachable or leaves the cluster, a "
			 "database outage stops this agent's tasks when their leases expire",
			 a->url, a->probe.error);
}

/* A refusal may come from a proxy, or from this machine if the member advertises 127.0.0.1, while the member leads. */
static void finder_probed(struct finder *f, struct address *a, struct dtss_time now)
{
	const struct post *probe = &a->probe;
	int standby = probe->status && probe->leader[0];

	a->probe.state = POST_IDLE;
	if ((standby || (probe->refused && a->direct)) && addresses_trust(&f->addresses, a))
		finder_denied(f, a, now);
	if (probe->status || (probe->refused && a->direct))
		a->heard_ns = probe->begun_ns;
	if (standby && finder_lost(f, now.mono_ns))
		finder_ask(f, a);
	if (probe->status == 200)
		finder_ready(f, a, now.mono_ns);
	if (probe->tls_cause && !a->tls_failed && !a->listed && a != f->current)
		log_line(LOG_WARNING, "cannot connect to the scheduler at %s: %s", a->url, probe->tls_cause);
	finder_log(a);
	a->probed_ns = now.mono_ns;
	a->tls_failed = probe->tls_cause != NULL;
	a->unready = probe->status != 200;
	if (probe->status)
		a->direct = post_direct(probe);
}

static uint64_t finder_pause_ns(const struct finder *f, const struct address *a)
{
	uint64_t ms = a->probed_ns > f->since_ns ? (a->probed_ns - f->since_ns) / NS_PER_MS : 0;

	ms = (ms < f->lease_ms ? ms : f->lease_ms) / PROBE_SHARE;
	if (ms < PROBE_MS_MIN)
		ms = PROBE_MS_MIN;
	if (ms > PROBE_MS_MAX)
		ms = PROBE_MS_MAX;
	return ms * NS_PER_MS;
}

/* A new member is probed while all is well, so that its refusals count later. */
static uint64_t finder_due_ns(const struct finder *f, const struct address *a)
{
	uint64_t due_ns = DTSS_NEVER, lost_ns = agent_transport_lost_ns(f->transport);

	if (a->probe.state != POST_IDLE)
		return a->probe.state == POST_DONE ? 0 : DTSS_NEVER;
	if (a == f->current && agent_transport_slow(f->transport))
		return DTSS_NEVER;
	if (f->addresses.count > 1 || f->client->clustered)
		due_ns = a->probed_ns + finder_pause_ns(f, a) > lost_ns ? a->probed_ns + finder_pause_ns(f, a) :
									  lost_ns;
	if (a->listed && a->logged == 0)
		return 0;
	if (a->listed && a->logged < 0 && a->probed_ns + PROBE_FIRST_MS * NS_PER_MS < due_ns)
		due_ns = a->probed_ns + PROBE_FIRST_MS * NS_PER_MS;
	return due_ns;
}

void finder_step(struct finder *f, struct dtss_time now)
{
	const char *why;
	long status;

	if (finder_lost(f, now.mono_ns))
		f->since_ns = f->since_ns ? f->since_ns : now.mono_ns;
	else if (agent_transport_link(f->transport, &status, &why) == AGENT_LINK_UP)
		f->since_ns = 0;
	if (f->ask.state == POST_DONE)
		finder_asked(f);
	for (struct address *a = f->addresses.first; a; a = a->next) {
		if (a->probe.state == POST_DONE)
			finder_probed(f, a, now);
		if (now.mono_ns >= finder_due_ns(f, a) && finder_get(f, &a->probe, a, "/readyz", 0) < 0)
			finder_probed(f, a, now); /* It has failed for lack of memory. */
	}
}

int finder_tls_failed(const struct finder *f)
{
	for (const struct address *a = f->addresses.first; a; a = a->next)
		if (a != f->current && !a->tls_failed)
			return 0;
	return 1;
}

/* A leader that responds to probes has another reason not to renew the leases, such as an invalid token. */
static int finder_reaches(const struct finder *f, const char *url, uint64_t now_ns)
{
	const struct address *a = addresses_find(&f->addresses, url);

	return a && !a->unready && a->heard_ns && now_ns < a->heard_ns + f->lease_ms / 2 * NS_PER_MS;
}

/* A task is stopped half a lease or more after the oldest of the members' denials. */
void finder_log_silent(const struct finder *f, uint64_t now_ns)
{
	for (const struct address *a = f->addresses.first; a; a = a->next)
		if (a->listed && (!a->heard_ns || now_ns >= a->heard_ns + f->lease_ms / 2 * NS_PER_MS))
			log_line(
				LOG_WARNING,
				"cluster member %s does not respond and might be the leader, so this agent's tasks stop "
				"when their leases expire",
				a->url);
	if (f->named_ns && now_ns < f->named_ns + f->lease_ms / 2 * NS_PER_MS && !finder_reaches(f, f->named, now_ns))
		log_line(LOG_WARNING,
			 "a standby reports that the leader is %s, but this agent cannot reach that address; check "
			 "whether a firewall blocks it",
			 f->named);
}

uint64_t finder_next_ns(const struct finder *f)
{
	uint64_t next_ns = DTSS_NEVER;

	for (const struct address *a = f->addresses.first; a; a = a->next) {
		uint64_t due_ns = finder_due_ns(f, a);

		next_ns = due_ns < next_ns ? due_ns : next_ns;
	}
	return next_ns;
}

/* ---- re-execution ---- */

static void address_transfer(struct finder *f, struct address *a, struct state s)
{
	STATE_NUMBER(s, "listed", a->listed);
	STATE_NUMBER(s, "logged", a->logged);
	STATE_NUMBER(s, "direct", a->direct);
	STATE_NUMBER(s, "heard_ns", a->heard_ns);
	if (!state_flag(s, "current", a == f->current) || a == f->current)
		return;
	if (agent_transport_move(f->transport, a->url) < 0)
		state_fail(s, ENOMEM);
	f->current = a;
	finder_share(f, a->url);
}

/* The scheduler that --server names may be gone by now, so the learned members must be kept. */
void finder_transfer(struct finder *f, struct state s)
{
	const struct state list = state_list(s, "addresses");

	STATE_NUMBER(s, "clustered", f->client->clustered);
	STATE_NUMBER(s, "lease_ms", f->lease_ms);
	for (struct address *a = f->addresses.first; state_saving(s) && a; a = a->next) {
		const struct state item = state_item(list, 0);
		char *url = a->url;

		state_string(item, "url", &url);
		address_transfer(f, a, item);
	}
	for (size_t i = 0; !state_saving(s) && i < state_count(list); i++) {
		struct address *a;
		char *url = NULL;

		state_string(state_item(list, i), "url", &url);
		if (url && (a = addresses_add(&f->addresses, url)) != NULL)
			address_transfer(f, a, state_item(list, i));
		free(url);
	}
}
