/* SPDX-License-Identifier: MIT */
#include "dtss/client/probe.h"

#include <string.h>
#include "common/away.h"
#include "dtss/client/identity.h"
#include "dtss/client/members.h"

static size_t probe_body(char *data, size_t one, size_t count, void *ctx)
{
	struct probe *p = ctx;
	size_t len = count < sizeof p->body - p->len ? count : sizeof p->body - p->len;

	memcpy(p->body + p->len, data, len);
	p->len += len;
	return one * count;
}

static size_t probe_header(char *line, size_t one, size_t count, void *ctx)
{
	(void)ctx;
	if (call_header_value(line, count, "Dtss-Epoch"))
		members_header(line, count);
	return one * count;
}

static void probe_stop(struct probe *p, CURLM *multi)
{
	if (!p->easy)
		return;
	(void)curl_multi_remove_handle(multi, p->easy);
	curl_easy_cleanup(p->easy);
	p->easy = NULL;
}

/* If the probe cannot be started, the request still has its own timeout. */
static void probe_start(struct probe *p, const struct cli *cli, CURLM *multi)
{
	p->len = 0;
	if (call_prepare_at(cli, &p->easy, "GET", "", "/healthz") == 0) {
		(void)curl_easy_setopt(p->easy, CURLOPT_HTTPHEADER, NULL); /* These cannot fail. */
		(void)curl_easy_setopt(p->easy, CURLOPT_TIMEOUT_MS, (long)(PROBE_SILENCE_MS - PROBE_MS));
		(void)curl_easy_setopt(p->easy, CURLOPT_WRITEFUNCTION, probe_body);
		(void)curl_easy_setopt(p->easy, CURLOPT_WRITEDATA, p);
		(void)curl_easy_setopt(p->easy, CURLOPT_HEADERFUNCTION, probe_header);
		(void)curl_easy_setopt(p->easy, CURLOPT_PRIVATE, p);
		if (curl_multi_add_handle(multi, p->easy) == CURLM_OK)
			return;
	}
	probe_stop(p, multi);
}

/* Until its first response, a single address may turn out to be a load balancer in front of a cluster. */
int probe_is_useful(const struct cli *cli)
{
	return !cli->near.socket[0] && (members_can_fail_over() || identity_is_pending());
}

int probe_step(struct probe *p, const struct cli *cli, CURLM *multi, uint64_t progress)
{
	uint64_t now = clock_ms();

	if (p->heard_ms == 0 || (p->epoch == 0 && progress != p->progress))
		p->epoch = members_epoch();
	if (p->heard_ms == 0 || progress != p->progress) {
		p->heard_ms = now;
		p->next_ms = now + PROBE_MS;
		p->progress = progress;
		p->missed = 0;
	}
	if (!probe_is_useful(cli))
		return BACKOFF_MS_MAX;
	if (!p->easy && now >= p->next_ms) {
		p->next_ms = now + PROBE_MS;
		probe_start(p, cli, multi);
	}
	return p->next_ms > now ? (int)(p->next_ms - now) : PROBE_MS;
}

static int probe_found_standby(const struct probe *p)
{
	json_t *health = json_loadb(p->body, p->len, 0, NULL);
	int standby = json_is_false(json_object_get(health, "leader"));

	json_decref(health);
	return standby;
}

int probe_done(struct probe *p, CURLM *multi, CURLcode result, struct call *waiting)
{
	long status = 0;
	int replaced;

	(void)curl_easy_getinfo(p->easy, CURLINFO_RESPONSE_CODE, &status);
	probe_stop(p, multi);
	if (result != CURLE_OK || (status >= 500 && away_of(status) != AWAY_NOT) || probe_found_standby(p)) {
		p->missed = 1;
		return members_can_fail_over() && clock_ms() - p->heard_ms >= PROBE_SILENCE_MS - PROBE_SLACK_MS;
	}
	/* A load balancer sends the probe to the new leader, while the requests are stuck at the old one. */
	replaced = members_epoch() != p->epoch && (p->epoch != 0 || p->missed);
	/*
	 * A first request has not learned which leader has it, and the balancer may have switched since. Every member of a
	 * cluster knows idempotency keys, so it is safe to send most requests to the leader that has just responded.
	 */
	if (!replaced && p->epoch == 0 && members_epoch() != 0 && waiting && !waiting->is_unrepeatable) {
		(void)curl_multi_remove_handle(multi, waiting->easy);
		call_doubt(waiting);
		replaced = curl_multi_add_handle(multi, waiting->easy) != CURLM_OK;
	}
	p->epoch = members_epoch();
	p->heard_ms = clock_ms();
	p->next_ms = p->heard_ms + PROBE_MS;
	return replaced;
}

void probe_end(struct probe *p, CURLM *multi)
{
	probe_stop(p, multi);
	p->heard_ms = 0;
}
