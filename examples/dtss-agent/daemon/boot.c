/* SPDX-License-Identifier: MIT */
#include "dtss-agent/daemon/boot.h"

#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include "common/away.h"
#include "common/log.h"
#include "dtss-agent/net/denied.h"

#define RETRY_NS (UINT64_C(5) * 1000000000)
#define BOOT_TIMEOUT_MS 10000

void boot_init(struct boot *b, const char *name, const char *id, const char *base)
{
	char *escaped = curl_easy_escape(NULL, name, 0), last[40] = "";
	FILE *f;

	*b = (struct boot){ .wanted = escaped != NULL && id[0] };
	snprintf(b->name, sizeof b->name, "%s", name);
	snprintf(b->id, sizeof b->id, "%s", id);
	snprintf(b->path, sizeof b->path, "/api/v2/signals/boot%%3A%s", escaped ? escaped : "");
	/* several agents of a host say the same */
	snprintf(b->key, sizeof b->key, "Idempotency-Key: boot/%s/%s", id, escaped ? escaped : "");
	snprintf(b->file, sizeof b->file, "%s.boot-%.*s", base, 64, escaped ? escaped : "");
	curl_free(escaped);
	f = fopen(b->file, "re");
	if (f && fscanf(f, "%39s", last) == 1 && strcmp(last, id) == 0)
		b->wanted = 0;
	if (f)
		fclose(f);
	b->post.key.data = b->key;
}

static void boot_told(struct boot *b)
{
	FILE *f = fopen(b->file, "we");

	b->wanted = 0;
	if (!f || fprintf(f, "%s\n", b->id) < 0)
		log_line(LOG_WARNING, "cannot write %s; the next start of this agent will be treated as a reboot",
			 b->file);
	if (f)
		fclose(f);
}

/* The denial is recorded like a success, so that later starts of the agent do not repeat it. */
static void boot_denied(struct boot *b)
{
	boot_told(b);
	log_line(
		LOG_INFO,
		"if you have @reboot or --on-file schedules for the host %s, they do not fire, because a worker token is "
		"valid only for the worker's own name; create such schedules with --on WORKER",
		b->name);
}

void boot_step(struct boot *b, const struct dtss_transport *transport, struct post_client *client, uint64_t now_ns,
	       uint64_t *ret_again_ns)
{
	long status = b->post.status, link_status;
	const char *why;

	if (!b->wanted || b->post.state == POST_BUSY)
		return;
	if (agent_transport_link(transport, &link_status, &why) != AGENT_LINK_UP)
		return; /* a scheduler that wants to be left alone is */
	if (b->post.state == POST_DONE) {
		b->post.state = POST_IDLE;
		b->retry_ns = now_ns + RETRY_NS;
		if (status == 200)
			boot_told(b);
		else if (post_denied(&b->post))
			boot_denied(b);
		else if (status >= 400 && status < 500 && status != 401 && status != 403 && away_of(status) == AWAY_NOT)
			b->wanted = 0; /* a scheduler that knows no signals */
	}
	if (b->wanted && now_ns >= b->retry_ns &&
	    post_begin(client, &b->post, b->path, POST_BYTES, calloc(1, 1), 0, BOOT_TIMEOUT_MS) < 0)
		b->retry_ns = now_ns + RETRY_NS;
	if (b->wanted && b->post.state != POST_BUSY && b->retry_ns < *ret_again_ns)
		*ret_again_ns = b->retry_ns;
}

void boot_fini(struct boot *b, struct post_client *client)
{
	post_fini(client, &b->post);
}
