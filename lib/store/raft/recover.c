/* SPDX-License-Identifier: MIT */
/* Makes a stopped member a cluster of one, after the majority of its cluster was lost. */
#include <errno.h>
#include <string.h>
#include <sys/stat.h>
#include <unistd.h>
#include "store/raft/member.h"

static int summarize(struct rs *s, struct dtss_raft_summary *ret, char problem[DTSS_STORE_PROBLEM_MAX])
{
	struct raft_configuration configuration;
	struct rs_loaded loaded;
	int rc = rs_disk_load(s, &loaded, problem);

	if (rc < 0)
		return rc;
	*ret = (struct dtss_raft_summary){ .index = loaded.first + loaded.count - 1 };
	if (loaded.snapshot != NULL) {
		ret->term = loaded.snapshot->term;
		ret->member_count = loaded.snapshot->configuration.n;
	}
	for (size_t i = 0; i < loaded.count; i++) {
		ret->term = loaded.entries[i].term;
		if (loaded.entries[i].type == RAFT_CHANGE &&
		    raft_configuration_decode(&loaded.entries[i].buf, &configuration) == 0) {
			ret->member_count = configuration.n;
			raft_configuration_close(&configuration);
		}
	}
	rs_loaded_free(&loaded);
	return 0;
}

/* The new secret comes first. If the process ends before the new configuration, the member merely has no majority. */
static int recover(struct rs *s, char problem[DTSS_STORE_PROBLEM_MAX])
{
	struct raft_configuration configuration;
	struct rs_identity fresh;
	int status, rc = rs_identity_generate(&fresh, problem);

	fresh.id = s->identity.id;
	fresh.since = s->identity.since > 1 ? s->identity.since :
					      2; /* A founder would reject a leftover join option. */
	memcpy(fresh.log, s->identity.log, sizeof fresh.log);
	if (rc < 0 || (rc = rs_identity_write(&fresh, s->log_dir, problem)) < 0)
		return rc;
	raft_configuration_init(&configuration);
	status = raft_configuration_add(&configuration, fresh.id, "", RAFT_VOTER); /* It sets its URL when it leads. */
	if (status == 0)
		status = s->io.recover(&s->io, &configuration);
	raft_configuration_close(&configuration);
	return status == 0 ? 0 : rs_disk_error(s, status, problem);
}

static int with_log(const char *dir, int recovers, struct dtss_raft_summary *ret, char problem[DTSS_STORE_PROBLEM_MAX])
{
	char path[PATH_MAX];
	struct stat status;
	struct rs *s;
	int rc;

	if (rs_path(path, dir, "log") != 0 || stat(path, &status) != 0)
		return errno == ENOENT || errno == ENOTDIR ?
			       rs_problem(problem, DTSS_E_NOT_FOUND, "%s is not the directory of a Raft member", dir) :
			       rs_file_problem(problem, "open", dir);
	if (status.st_uid != geteuid()) /* The scheduler could not read the files that another user has written. */
		return rs_problem(problem, DTSS_E_DENIED,
				  "%s belongs to the user with the ID %u; run the command as that user", dir,
				  (unsigned)status.st_uid);
	rc = rs_create(&s, dir, problem);
	if (rc < 0)
		return rc;
	rc = rs_identity_read(&s->identity, s->log_dir, problem);
	if (rc >= 0 && (rc = rs_disk_open(s, s->log_dir, problem)) == 0) {
		rc = summarize(s, ret, problem);
		if (rc == 0 && recovers && ret->index < s->identity.since)
			rc = rs_problem(
				problem, DTSS_E_STATE,
				"the member in %s never received all of its cluster's data; recover another member",
				dir);
		if (rc == 0 && recovers)
			rc = recover(s, problem);
		rs_disk_close(s);
	}
	rs_destroy(s);
	return rc;
}

int dtss_raft_inspect(const char *dir, struct dtss_raft_summary *ret_summary, char *message, size_t message_cap)
{
	char problem[DTSS_STORE_PROBLEM_MAX] = "";

	return rs_report(with_log(dir, 0, ret_summary, problem), problem, message, message_cap);
}

int dtss_raft_recover(const char *dir, char *message, size_t message_cap)
{
	char problem[DTSS_STORE_PROBLEM_MAX] = "";
	struct dtss_raft_summary summary;

	return rs_report(with_log(dir, 1, &summary, problem), problem, message, message_cap);
}
