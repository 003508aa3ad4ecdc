/* SPDX-License-Identifier: MIT */
#include "dtss-agent/daemon/farewell.h"

#include <stdio.h>
#include <sys/time.h>
#include "dtss-agent/base/limits.h"
#include "dtss-agent/daemon/credentials.h"
#include "dtss-agent/daemon/daemon.h"
#include "dtss-agent/net/long_poll.h"

/* The agent's own client has sockets that the guard closed, and its token may have changed since the fork. */
static int farewell_client(struct post_client *client, const struct agent_daemon *d)
{
	const struct settings *s = d->settings;
	struct problem problem = { 0 };
	struct token token;

	if (credentials_reread(s, &token, &problem) != 1)
		token = s->token;
	if (post_client_init(client, d->finder.shared_url[0] ? d->finder.shared_url : d->client.base, token.text) < 0)
		return -1;
	client->tls = s->tls;
	if (near_borrow(&client->near, &d->client.near) == 0)
		return 0;
	post_client_fini(client);
	return -1;
}

/* The worker keeps its tags and resources, by which people are told what their tasks wait for. */
static int farewell_post(struct dtss_transport *polls, const struct agent_daemon *d)
{
	struct dtss_message message = { .size = sizeof message, .type = DTSS_MESSAGE_HEARTBEAT };
	const struct settings *s = d->settings;
	const char *tags[DTSS_WORKER_TAGS_MAX];
	size_t tag_count = agent_daemon_tags(d, tags);
	char releases[DTSS_RELEASE + 1][DTSS_TAG_LEN_MAX + 1];

	for (int release = 2; release <= DTSS_RELEASE && tag_count < DTSS_WORKER_TAGS_MAX; release++) {
		(void)snprintf(releases[release], sizeof releases[release], DTSS_TAG_RELEASE "%d", release);
		tags[tag_count++] = releases[release];
	}
	message.u.heartbeat.heartbeat = (struct dtss_heartbeat){
		.size = sizeof(struct dtss_heartbeat),
		.name = s->name,
		.incarnation = d->journal.incarnation + 1,
		.number = 1,
		.kind = DTSS_WORKER_AGENT,
		.flags = DTSS_HEARTBEAT_STOPPING,
		.max_tasks = s->slots,
		.tags = tags,
		.tag_count = tag_count,
		.resources = s->machine.resources,
		.resource_count = s->machine.count,
	};
	return polls->ops->send(polls, NULL, &message);
}

static void farewell_wait(struct dtss_transport *polls, struct post_client *client)
{
	const struct dtss_message *answer;
	const char *peer, *why;
	long status;

	while (polls->ops->poll(polls, &answer, &peer) == 0 &&
	       long_poll_link(polls, &status, &why) == AGENT_LINK_UNKNOWN)
		(void)curl_multi_poll(client->multi, NULL, 0, FAREWELL_MS, NULL);
}

/* SIGALRM ends the guard whatever hangs, be it the token's file or the resolver: the next agent waits for its lock. */
void farewell_send(const void *ctx)
{
	const struct itimerval limit = { .it_value = { FAREWELL_MS / 1000, FAREWELL_MS % 1000 * 1000 } };
	const struct agent_daemon *d = ctx;
	struct dtss_transport *polls;
	struct post_client client;
	sigset_t none;

	sigemptyset(&none);
	if (signal(SIGALRM, SIG_DFL) == SIG_ERR || sigprocmask(SIG_SETMASK, &none, NULL) < 0 ||
	    setitimer(ITIMER_REAL, &limit, NULL) < 0 || farewell_client(&client, d) < 0)
		return;
	if (long_poll_open(&polls, &client, d->settings->name) == 0) {
		if (farewell_post(polls, d) == 0)
			farewell_wait(polls, &client);
		polls->ops->close(polls);
	}
	post_client_fini(&client);
}
