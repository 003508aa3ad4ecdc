/* SPDX-License-Identifier: MIT */
#include "dtss/client/members.h"

#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <strings.h>
#include "common/address/url.h"
#include "dtss/base/member.h"
#include "dtss/client/call.h"
#include "dtss/client/local_admin.h"
#include "dtss/client/pool.h"

#define LINK_SCHEME "dtss://"
#define LINK_TLS_SCHEME "dtsss://"

struct member {
	char url[URL_MEMBER_MAX];
	char tls_cause[CURL_ERROR_SIZE]; /* of its last request; "": none */
	int tried;                       /* in this round */
	int rejected;                    /* the user has been told that it rejects the token */
};

static struct {
	struct member all[2 * DTSS_MEMBERS_MAX]; /* The listed ones come first. */
	size_t listed, count, current;
	char leader[URL_MEMBER_MAX]; /* as the current scheduler has named it, or "" */
	uint64_t epoch;
	int is_cluster;
	int lack_leader;
} members;

static int starts_with(const char *text, const char *prefix)
{
	return strncmp(text, prefix, strlen(prefix)) == 0;
}

/* Returns members.count if the URL is unknown. */
static size_t member_find(const char *url)
{
	size_t i = 0;

	while (i < members.count && strcasecmp(members.all[i].url, url) != 0)
		i++;
	return i;
}

/* The address of a link is HOST:PORT and nothing else. url is that address after its HTTP scheme has been prepended. */
static int is_valid(const char *url, const char *scheme, int is_link)
{
	struct url parsed;

	if (url_parse(&parsed, url, strlen(url)) != 0)
		return 0;
	return !is_link || (parsed.port[0] && !strpbrk(url + strlen(scheme), "/@?#"));
}

/* Returns NULL, or why the address cannot be added. */
static const char *member_add(const char *text, size_t len, int is_link)
{
	const int is_tls = members.count > 0 ? members_have_tls() : starts_with(text, LINK_TLS_SCHEME);
	const char *link_scheme = is_tls ? LINK_TLS_SCHEME : LINK_SCHEME;
	size_t skip = is_link && starts_with(text, link_scheme) ? strlen(link_scheme) : 0;
	const char *http_scheme = is_tls ? "https://" : "http://";
	const char *scheme = is_link ? http_scheme : ""; /* Other addresses have their scheme already. */
	char *url = members.all[members.count].url;

	if (members.count == DTSS_MEMBERS_MAX)
		return "a list can have at most 32 addresses";
	if (is_link && starts_with(text, is_tls ? LINK_SCHEME : LINK_TLS_SCHEME))
		return "a list cannot mix addresses with and without TLS";
	while (!is_link && len > 0 && text[len - 1] == '/')
		len--;
	if (snprintf(url, URL_MEMBER_MAX, "%s%.*s", scheme, (int)(len - skip), text + skip) >= URL_MEMBER_MAX)
		return "an address can have at most 2047 bytes";
	if (!is_valid(url, scheme, is_link))
		return is_link ? "expected " LINK_SCHEME "HOST:PORT, or a list such as " LINK_SCHEME "a:8080,b:8080" :
				 "expected http://HOST:PORT, or a list such as http://a:8080,http://b:8080";
	if (member_find(url) < members.count)
		return "it is listed twice";
	members.listed = ++members.count;
	return NULL;
}

static int members_parse(const char *list, const char *source, int is_link)
{
	memset(&members, 0, sizeof members);
	for (const char *at = list; at; at = url_next(at)) {
		const size_t len = strcspn(at, ",");
		const char *problem = member_add(at, len, is_link);

		if (!problem)
			continue;
		if (url_may_have_password(list))
			say("invalid address in %s: " URL_PASSWORD_REFUSAL, source);
		else
			say("invalid %s \"%.*s\" in %s: %s", is_link ? "address" : "URL", (int)len, at, source,
			    problem);
		return -1;
	}
	return 0;
}

int members_set(const char *list, const char *source)
{
	return members_parse(list, source, 0);
}

int members_set_link(const char *list, const char *source)
{
	return members_parse(list, source, 1);
}

const char *members_listed(size_t index)
{
	return index < members.listed ? members.all[index].url : NULL;
}

void members_select(size_t index)
{
	members.current = index;
}

int members_have_tls(void)
{
	for (size_t i = 0; i < members.count; i++)
		if (url_is_tls(members.all[i].url))
			return 1;
	return 0;
}

void members_set_tls_cause(const char *cause)
{
	snprintf(members.all[members.current].tls_cause, CURL_ERROR_SIZE, "%s", cause);
}

int members_tell_tls_causes(void)
{
	int count = 0;

	for (size_t i = 0; i < members.count; i++) {
		if (members.all[i].tls_cause[0]) {
			say("cannot connect to the scheduler at %s: %s", members.all[i].url, members.all[i].tls_cause);
			count++;
		}
	}
	return count;
}

const char *members_url(void)
{
	return members.all[members.current].url;
}

int members_can_fail_over(void)
{
	return members.count > 1 || members.is_cluster;
}

uint64_t members_epoch(void)
{
	return members.epoch;
}

int members_lack_leader(void)
{
	return members.lack_leader;
}

void members_header(const char *line, size_t len)
{
	const char *epoch = call_header_value(line, len, "Dtss-Epoch");
	const char *leader = call_header_value(line, len, "Dtss-Leader");

	if (epoch)
		members.epoch = strtoull(epoch, NULL, 10);
	if (leader)
		snprintf(members.leader, sizeof members.leader, "%.*s", (int)strcspn(leader, "\r\n"), leader);
	if (epoch || leader) {
		members.is_cluster = 1;
		members.lack_leader = leader != NULL;
	}
}

void members_confirm(void)
{
	for (size_t i = 0; i < members.count; i++)
		members.all[i].tried = 0;
	members.leader[0] = '\0';
}

/* A token that was sent over TLS must not follow a redirect into plain HTTP. */
int members_may_follow(const char *from, const char *url)
{
	struct url source, target;

	if (strlen(url) >= URL_MEMBER_MAX || url_parse(&target, url, strlen(url)) != 0)
		return 0;
	return target.is_tls || (url_parse(&source, from, strlen(from)) == 0 && !source.is_tls);
}

static int is_trustworthy(const char *url)
{
	return members_may_follow(members_url(), url);
}

/* Replaces the learned members with those that the current scheduler names. A failure leaves the list as it is. */
static void members_learn(const struct cli *cli)
{
	struct cli entry = *cli;
	struct call call = { 0 };
	const json_t *member;
	size_t i;

	if (cli->only_cell) /* This request concerns the entry cell. */
		entry.headers[CALL_JSON] = cli->headers[CALL_JSON]->next;
	if (call_begin(&entry, &call, "GET", "/cluster", CALL_JSON, NULL) == 0) {
		(void)curl_easy_setopt(call.easy, CURLOPT_TIMEOUT_MS, (long)PROBE_SILENCE_MS); /* This cannot fail. */
		call_end(&call, curl_easy_perform(call.easy));
	}
	if (call.status == 200 && json_is_array(json_object_get(call.json, "members"))) {
		members.count = members.listed;
		json_array_foreach (json_object_get(call.json, "members"), i, member) {
			const char *url = task_text(member, "url");

			/* In a copy of a store, the silent members are those of the original. */
			if (i >= DTSS_MEMBERS_MAX || strcmp(task_text(member, "state"), "silent") == 0 ||
			    !is_trustworthy(url) || member_find(url) < members.count)
				continue;
			members.all[members.count] = (struct member){ 0 };
			snprintf(members.all[members.count++].url, URL_MEMBER_MAX, "%s", url);
		}
	}
	call_fini(&call);
}

int members_advance(const struct cli *cli)
{
	size_t next;

	pool_discard();
	if (members.count == 0)
		return 0; /* The command uses a store file. */
	members.all[members.current].tried = 1;
	members.epoch = 0;
	if (members.current < members.listed && is_trustworthy(members.leader) &&
	    member_find(members.leader) == members.count)
		members_learn(cli);
	next = member_find(members.leader);
	members.leader[0] = '\0';
	for (size_t i = 1; i < members.count && (next == members.count || members.all[next].tried); i++)
		next = (members.current + i) % members.count;
	if (next < members.count && !members.all[next].tried) {
		members.current = next;
		return 1;
	}
	members_confirm();
	members.current = (members.current + 1) % members.count;
	return 0;
}

int members_skip_rejecting(const struct cli *cli)
{
	struct member *rejecting = &members.all[members.current];

	if (local_admin_has_appeared(cli))
		return 1;
	if (members.count < 2 || members.epoch != 0)
		return 0;
	if (!members_advance(cli)) {
		members.current = (size_t)(rejecting - members.all); /* The error message names it. */
		return 0;
	}
	if (!rejecting->rejected)
		say("scheduler at %s %s; trying the next address", rejecting->url,
		    cli->token.text[0] ? "rejected the token" : "requires a token");
	rejecting->rejected = 1;
	return 1;
}
