/* SPDX-License-Identifier: MIT */
/* The last step of dtss cluster init --install: start the service, and wait until it has found its place in the cluster. */
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/stat.h>
#include <unistd.h>
#include "common/address/url.h"
#include "common/system_unit.h"
#include "dtss/client/address.h"
#include "dtss/client/call.h"
#include "dtss/install/install.h"
#include "dtss/view/view.h"

#define STATUS_TIMEOUT_MS 3000
#define HTTP_UNAUTHORIZED 401
#define POLL_US 100000
#define URL_LIST_MAX ((size_t)DTSS_MEMBERS_MAX * URL_LEN_MAX)

/* Requests the status at the listening address, because the scheduler's name may lead to a load balancer, or not resolve here. */
static void request_status(const struct cli *cli, const struct install *in, struct call *call)
{
	char route[URL_LEN_MAX];
	struct curl_slist routes = { .data = route };

	call_fini(call);
	*call = (struct call){ .timeout_ms = STATUS_TIMEOUT_MS };
	snprintf(route, sizeof route, "::%s", conf_file_get(&in->config, "listen")); /* A wildcard reaches loopback. */
	if (call_begin(cli, call, "GET", "/cluster", CALL_JSON, NULL) != 0)
		return;
	(void)curl_easy_setopt(call->easy, CURLOPT_CONNECT_TO, &routes);
	call_end(call, curl_easy_perform(call->easy));
	(void)curl_easy_setopt(call->easy, CURLOPT_CONNECT_TO, NULL);
}

/* The responding scheduler lists itself first. */
static const char *own_state(const struct call *call)
{
	return task_text(json_array_get(json_object_get(call->json, "members"), 0), "state");
}

static int is_leading(const struct call *call)
{
	return strcmp(own_state(call), "leading") == 0;
}

static int is_ready(const struct call *call)
{
	if (!call_succeeded(call) || task_text(call->json, "problem")[0])
		return 0;
	return is_leading(call) || (strcmp(own_state(call), "standby") == 0 && task_text(call->json, "leader_url")[0]);
}

/*
 * A new service that exits is disabled again. The cluster may have refused its keys, and if systemd kept restarting it, it would
 * take the lead as soon as the other members are down.
 */
static void give_up(const struct system_unit_start *start, const struct install *in, const struct call *call)
{
	const int has_exited = system_unit_has_exited(start);
	const char *state = "stays enabled";
	struct problem p;

	if (has_exited)
		say(SERVICE_NAME ".service has exited; its log ends with:");
	else
		say(SERVICE_NAME ".service neither leads nor stands by after %d seconds (%s); its log ends with:",
		    SYSTEM_UNIT_WAIT_S, call_succeeded(call) ? own_state(call) : call->error);
	system_unit_print_log(start);
	if (has_exited && !start->was_enabled) {
		if (system_unit_stop(SERVICE_NAME, &p) == 0)
			state = "was stopped and disabled";
		else
			say("%s", p.sentence);
	}
	say("the service %s; fix the cause, or correct %s, and run this command again", state, in->config.path);
}

static int wait_until_ready(const struct cli *cli, const struct install *in, const struct system_unit_start *start,
			    struct call *call)
{
	const uint64_t deadline_ms = clock_ms() + (uint64_t)SYSTEM_UNIT_WAIT_S * 1000;
	int has_named_problem = 0;

	while (!system_unit_has_exited(start) && clock_ms() < deadline_ms) {
		request_status(cli, in, call);
		if (is_ready(call))
			return 0;
		if (!has_named_problem && task_text(call->json, "problem")[0]) {
			say("waiting for the store: %s", task_text(call->json, "problem"));
			has_named_problem = 1;
		}
		(void)usleep(POLL_US);
	}
	give_up(start, in, call);
	return -1;
}

/* Returns 1 if the leader has another CA or admin token than this machine. reason then receives the error. */
static int has_foreign_leader(const struct cli *cli, const char *leader, char reason[CURL_ERROR_SIZE])
{
	struct call call = { .timeout_ms = STATUS_TIMEOUT_MS };
	char url[URL_LEN_MAX + sizeof "/api/v2/cluster"];
	int is_foreign = 0;

	snprintf(url, sizeof url, "%s/api/v2/cluster", leader);
	if (url_is_tls(leader) && call_begin(cli, &call, "GET", "/cluster", CALL_JSON, NULL) == 0 &&
	    curl_easy_setopt(call.easy, CURLOPT_URL, url) == CURLE_OK) {
		call_end(&call, curl_easy_perform(call.easy));
		is_foreign = call.result == CURLE_PEER_FAILED_VERIFICATION || call.status == HTTP_UNAUTHORIZED;
		snprintf(reason, CURL_ERROR_SIZE, "%s",
			 call.status ? "it rejects this admin token" : "this CA does not verify its certificate");
	}
	call_fini(&call);
	return is_foreign;
}

/*
 * A standby with keys of its own looks healthy, but once it leads, no client or agent accepts it. So a service that this command
 * has started is stopped again. One that ran before may be the cluster's rightful member.
 */
static int check_leader(const struct cli *cli, const struct system_unit_start *start, const struct call *call)
{
	const char *leader = task_text(call->json, "leader_url");
	char reason[CURL_ERROR_SIZE];
	struct problem p;

	if (is_leading(call) || !has_foreign_leader(cli, leader, reason))
		return 0;
	say("this machine lacks the keys of the store's leader, %s: %s", leader, reason);
	if (start->since.tv_sec == 0)
		return -1;
	if (system_unit_stop(SERVICE_NAME, &p) != 0)
		say("%s", p.sentence);
	else
		say(SERVICE_NAME
		    ".service was stopped and disabled, because clients could not use it after a failover");
	say("copy the leader's ca.pem, ca.key and admin.token into " PROFILE_SYSTEM_DIR
	    ", remove server.pem and server.key there, and run this command again");
	return -1;
}

/* No address is removed: its scheduler may only be down, and dtss cluster status compares the stores of all that are listed. */
static int record_members(const struct install *in, const json_t *members)
{
	const char *path = in->profile->paths[PROFILE_URL];
	char list[URL_LIST_MAX];
	const json_t *member;
	struct problem p;
	size_t i, len, old_len;

	if (profile_url(in->profile, list, sizeof list) <= 0)
		return -1;
	len = old_len = strlen(list);
	json_array_foreach (members, i, member) {
		const char *url = task_text(member, "url");
		const int is_other = i > 0 && url_is_tls(url);

		if (is_other && !url_is_listed(url, list) && len + strlen(url) + sizeof ",\n" < sizeof list)
			len += (size_t)snprintf(list + len, sizeof list - len, ",%s", url);
	}
	if (len == old_len)
		return 0;
	snprintf(list + len, sizeof list - len, "\n");
	if (system_file_write(path, list, S_IRUSR | S_IWUSR | S_IRGRP | S_IROTH, &p) < 0) {
		say("%s", p.sentence);
		return -1;
	}
	output_printf(stdout, "%-7s %s\n", "updated", path);
	return 0;
}

static int report(const struct install *in, const char *url, const struct call *call)
{
	const json_t *members = json_object_get(call->json, "members"), *warning;
	size_t i;

	if (record_members(in, members) != 0)
		return -1;
	output_printf(stdout, SERVICE_NAME ".service is enabled, and %s at %s\n",
		      is_leading(call) ? "leads" : "stands by", url);
	(void)fflush(stdout); /* The result comes before the warnings; main() reports write errors. */
	json_array_foreach (json_object_get(call->json, "warnings"), i, warning)
		say("warning: %s", json_is_string(warning) ? json_string_value(warning) : "");
	if (in->joins && json_array_size(members) == 1)
		say("warning: no other scheduler is registered in this store; check that they run, and use the same store");
	return 0;
}

int install_start(struct cli *cli, const struct install *in, const char *url, int has_changed)
{
	struct system_unit_start start;
	struct call call = { 0 };
	struct problem p;
	int rc;

	/* The caller's own variables may be meant for another scheduler. */
	cli->url = url;
	cli->path = NULL;
	cli->token_file = in->profile->paths[PROFILE_TOKEN];
	cli->tls.ca = in->profile->paths[PROFILE_CA];
	if (address_find(cli) != 0)
		return -1;
	request_status(cli, in, &call);
	/* A service that is not ready may still have a setting that the operator has corrected since. */
	rc = system_unit_start(&start, SERVICE_NAME, has_changed || !is_ready(&call), &p);
	if (rc != 0)
		say("%s", p.sentence);
	if (rc != 0 && start.since.tv_sec != 0) /* The creation of the store may have failed. */
		system_unit_print_log(&start);
	if (rc == 0)
		rc = wait_until_ready(cli, in, &start, &call);
	if (rc == 0)
		rc = check_leader(cli, &start, &call);
	if (rc == 0)
		rc = report(in, url, &call);
	call_fini(&call);
	return rc == 0 ? 0 : -1;
}
