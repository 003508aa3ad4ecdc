/* SPDX-License-Identifier: MIT */
/* dtss cluster remove and dtss cluster recover, for the members of a Raft cluster. */
#include <stdio.h>
#include <string.h>
#include <strings.h>
#include "common/store_address.h"
#include "dtss/client/again.h"
#include "dtss/cluster/setup.h"
#include "dtss/view/view.h"

static const json_t *find_member(const json_t *members, const char *name)
{
	size_t len = strlen(name), i;
	const json_t *member;

	len -= len > 0 && name[len - 1] == '/';
	json_array_foreach (members, i, member) {
		const char *url = task_text(member, "url");

		if (strcasecmp(task_text(member, "id"), name) == 0 ||
		    (strlen(url) == len && strncasecmp(url, name, len) == 0))
			return member;
	}
	return NULL;
}

static int remove_member(struct cli *cli, const json_t *cluster)
{
	const json_t *members = json_object_get(cluster, "raft_members"),
		     *member = find_member(members, cli->operands[0]);
	struct call call = { 0 };
	char path[64];
	int status = CLI_FAILED;

	if (!members) {
		say("only a Raft cluster has members to remove; with another store, just stop the scheduler");
		return status;
	}
	if (!member) {
		say("there is no member %s; expected an ID or a URL from dtss cluster status", cli->operands[0]);
		return status;
	}
	snprintf(path, sizeof path, "/cluster/members/%.16s/remove", task_text(member, "id"));
	if (call_ask(cli, &call, "POST", path, "") == 0) {
		output_printf(stdout, "removed the member %s at %s", task_text(member, "id"), task_text(member, "url"));
		putchar('\n');
		status = CLI_OK;
	}
	call_fini(&call);
	return status;
}

int command_cluster_remove(struct cli *cli)
{
	struct call call = { 0 };
	int status = call_ask(cli, &call, "GET", "/cluster", NULL) == 0 ? remove_member(cli, call.json) : CLI_FAILED;

	call_fini(&call);
	return status;
}

int command_cluster_recover(struct cli *cli)
{
	const char *dir = store_raft_dir(cli->operands[0]) ? store_raft_dir(cli->operands[0]) : cli->operands[0];
	char message[PROBLEM_SENTENCE_MAX];
	struct dtss_raft_summary log;
	int rc = dtss_raft_inspect(dir, &log, message, sizeof message);

	if (rc == 0 && cli->yes)
		rc = dtss_raft_recover(dir, message, sizeof message);
	if (rc != 0) {
		say("%s%s", message, rc == DTSS_E_BUSY ? "; stop it first" : "");
		return CLI_FAILED;
	}
	printf("term %llu, index %llu, %llu %s\n", (unsigned long long)log.term, (unsigned long long)log.index,
	       (unsigned long long)log.member_count, log.member_count == 1 ? "member" : "members");
	(void)fflush(stdout); /* main() reports write errors. */
	if (cli->yes)
		say("the member in %s is now the only member of its cluster; start its dtssd, then start "
		    "each other member with an empty directory and --join",
		    dir);
	else
		say("nothing was changed. Run this command on each surviving member, and choose the one with "
		    "the highest term (if tied, the highest index). Repeat the command there with --yes; "
		    "changes that the chosen member lacks will be lost");
	return cli->yes ? CLI_OK : CLI_FAILED;
}
