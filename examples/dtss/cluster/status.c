/* SPDX-License-Identifier: MIT */
#include <stdio.h>
#include <string.h>
#include "dtss/base/cli.h"
#include "dtss/client/again.h"
#include "dtss/cluster/setup.h"
#include "dtss/cluster/survey.h"
#include "dtss/output/table.h"
#include "dtss/view/view.h"

static void seconds_text(char text[32], json_int_t ms)
{
	snprintf(text, 32, "%.1fs", (double)ms / 1000);
}

/* member is NULL for a Raft member whose scheduler has not registered. raft is NULL for other stores. */
static void add_member(struct table *t, const struct cli *cli, const json_t *member, const json_t *raft)
{
	const char *url = task_text(raft ? raft : member, "url"), *state = task_text(member, "state");
	char seq[24] = "", lag[32] = "", seen[32] = "", behind[24], version[24];

	if (member) {
		snprintf(seq, sizeof seq, "%lld", (long long)task_number(member, "seq"));
		seconds_text(lag, task_number(member, "lag_ms"));
		seconds_text(seen, task_number(member, "age_ms"));
	}
	if (raft && !json_is_true(json_object_get(raft, "online")))
		state = "silent";
	else if (raft && task_text(raft, "problem")[0])
		state = "unreachable";
	else if (!member)
		state = "loading";
	snprintf(behind, sizeof behind, "%lld", (long long)task_number(raft, "behind"));
	const char *cells[COLUMNS_MAX] = { url[0] ? url : cli->url,
					   state,
					   seq,
					   lag,
					   seen,
					   task_text(member, "holder"),
					   task_text(raft, "role"),
					   behind,
					   task_text(raft, "id") };

	if (cli->terminal)
		cells[t->columns - 1] = table_version(version, sizeof version, member);
	table_add(t, cells);
}

static const json_t *member_at(const json_t *cluster, const char *url)
{
	const json_t *member;
	size_t i;

	json_array_foreach (json_object_get(cluster, "members"), i, member)
		if (strcmp(task_text(member, "url"), url) == 0)
			return member;
	return NULL;
}

/* A Raft member is listed until it is removed, however long it has been down. */
static void print_cluster(const struct cli *cli, const json_t *cluster)
{
	const json_t *raft = json_object_get(cluster, "raft_members");
	struct table t = { cli,
			   { "URL", "STATE", "EVENT", "LAG", "SEEN", "PROCESS", "ROLE", "BEHIND", "ID" },
			   .columns = raft ? 9 : 6,
			   .whole = 1 };
	const char *name;
	json_t *one;
	size_t i;

	if (cli->terminal) /* Programs count on the released columns, and get the release with --json. */
		t.heads[t.columns++] = "VERSION";
	if (raft) {
		json_array_foreach (raft, i, one)
			add_member(&t, cli, member_at(cluster, task_text(one, "url")), one);
	} else {
		json_array_foreach (json_object_get(cluster, "members"), i, one)
			add_member(&t, cli, one, NULL);
	}
	table_print(&t);
	if (!cli->terminal)
		return;
	printf("\nepoch %lld\n", (long long)task_number(cluster, "epoch"));
	json_object_foreach (json_object_get(cluster, "settings"), name, one) {
		output_printf(stdout, "%s = %s", name, json_is_string(one) ? json_string_value(one) : "");
		putchar('\n');
	}
}

/* The registrations in a Raft store stop changing without a leader, so only the connections show who is running. */
static int raft_is_available(const json_t *cluster, const json_t *leader)
{
	unsigned voters = 0, reachable = 0;
	int leader_is_lost = 0;
	const json_t *member;
	size_t i;

	json_array_foreach (json_object_get(cluster, "raft_members"), i, member) {
		int votes = strcmp(task_text(member, "role"), "joining") != 0;
		int is_up = json_is_true(json_object_get(member, "online")) && !task_text(member, "problem")[0];

		voters += (unsigned)votes;
		reachable += votes && is_up;
		leader_is_lost |= leader && !is_up && strcmp(task_text(member, "url"), task_text(leader, "url")) == 0;
	}
	if (voters > 0 && reachable <= voters / 2) {
		say("there is no majority: the responding scheduler reaches only %u of %u voting members; "
		    "start the others, or see \"Lost majority\" in dtss_raft(7)",
		    reachable, voters);
		return 0;
	}
	if (leader_is_lost)
		say("the responding scheduler cannot reach the last known leader, %s", task_text(leader, "url"));
	return !leader_is_lost;
}

/* Reports what is wrong with the cluster, and returns the exit status. */
static int diagnose(const json_t *cluster)
{
	const json_t *member, *warning, *leader = NULL;
	size_t i;

	json_array_foreach (json_object_get(cluster, "members"), i, member)
		if (json_is_true(json_object_get(member, "leader")))
			leader = member;
	if (task_number(cluster, "lost") > 0)
		say("the last failover or restore of the store lost at least %lld %s; see dtss_cluster(7)",
		    (long long)task_number(cluster, "lost"), task_number(cluster, "lost") == 1 ? "event" : "events");
	json_array_foreach (json_object_get(cluster, "warnings"), i, warning)
		say("%s", json_is_string(warning) ? json_string_value(warning) : "");
	json_array_foreach (json_object_get(cluster, "raft_members"), i, member)
		if (task_text(member, "problem")[0])
			say("the responding scheduler cannot connect to %s: %s", task_text(member, "url"),
			    task_text(member, "problem"));
	if (task_text(cluster, "problem")[0])
		say("the responding scheduler cannot use its store: %s", task_text(cluster, "problem"));
	if (!raft_is_available(cluster, leader))
		return CLI_FAILED;
	if (!leader && !task_text(cluster, "problem")[0])
		say("there is no leader; a standby takes over once it has loaded the store and the last leader's lease has expired");
	return leader ? CLI_OK : CLI_FAILED;
}

/*
 * Only the leader knows the state of the backlog and of the file storage. A standby redirects the first request, so the leader
 * gets the second.
 */
static void print_leader_warnings(const struct cli *cli, const json_t *known)
{
	struct call call = { .timeout_ms = PROBE_SILENCE_MS };
	const json_t *warning;
	size_t i, j;

	if (call_round(cli, &call, "GET", "/whoami", CALL_JSON, NULL) == 0 && call_succeeded(&call))
		(void)call_round(cli, &call, "GET", "/cluster", CALL_JSON, NULL);
	json_array_foreach (json_object_get(call.json, "warnings"), i, warning) {
		for (j = 0; j < json_array_size(known) && !json_equal(json_array_get(known, j), warning);)
			j++;
		if (j == json_array_size(known) && json_is_string(warning))
			say("the leader reports: %s", json_string_value(warning));
	}
	call_fini(&call);
}

int command_cluster_status(struct cli *cli)
{
	struct survey *survey = survey_run(cli);
	struct call call = { 0 };
	int status = CLI_FAILED;

	if (!survey)
		return CLI_FAILED;
	if (call_ask(cli, &call, "GET", "/cluster", NULL) == 0) {
		if (cli->json)
			print_json(call.json);
		else
			print_cluster(cli, call.json);
		(void)fflush(stdout); /* The table comes before the diagnosis; main() reports write errors. */
		status = diagnose(call.json);
		if (status == CLI_OK &&
		    !json_is_true(json_object_get(json_array_get(json_object_get(call.json, "members"), 0), "leader")))
			print_leader_warnings(cli, json_object_get(call.json, "warnings"));
		if (survey_report_unverified(cli, call.json))
			status = CLI_FAILED;
	}
	if (survey_report_split(survey))
		status = CLI_FAILED;
	survey_free(survey);
	call_fini(&call);
	return status;
}

int command_cluster_resume(struct cli *cli)
{
	struct call call = { 0 };
	const int rc = call_ask(cli, &call, "POST", "/cluster/resume", "");

	if (rc == 0)
		puts(json_is_true(json_object_get(call.json, "awaits_workers")) ?
			     "resumed; tasks start once the workers have reported after the restore" :
			     "resumed");
	call_fini(&call);
	return rc == 0 ? CLI_OK : CLI_FAILED;
}
