/* SPDX-License-Identifier: MIT */
#include <stdlib.h>
#include <string.h>
#include "common/log.h"
#include "dtssd/files/files.h"

/*
 * Verifies that the storage is writable, and that all schedulers of a cluster share it. Each one writes the unique name of its
 * process under the hash of its URL, and reads the markers of the others.
 */
#define CHECK_MS 60000
#define RECHECK_MS 500
#define DOUBT_MS 5000   /* A member that has just joined needs a moment to write its marker. */
#define SILENT_MS 10000 /* A member that is silent for this long may have died before it could. */

struct member_name {
	char holder[DTSS_NAME_LEN_MAX + 1];
	char url[DTSS_MEMBER_URL_MAX + 1];
};

static char *marker_key(char key[STORAGE_KEY_CAP], const struct member_name *m)
{
	digest_of(stpcpy(key, "members/"), m->url, strlen(m->url));
	return key;
}

/* The marker may name any of the first count members, because a restarted one is listed twice for a while. */
static int check_marker(const struct member_check *c, struct storage *storage, size_t i, size_t count)
{
	char key[STORAGE_KEY_CAP];
	const struct member_name *m = &c->members[i];
	struct text marker = { 0 };
	int rc, is_known = 0;

	rc = storage->ops->get(storage, marker_key(key, m), &marker);
	text_add(&marker, "", 1);
	for (size_t j = 0; rc == 0 && !marker.failed && j < count; j++)
		is_known |= strcmp(marker.bytes, c->members[j].holder) == 0;
	text_fini(&marker);
	if (is_known || (rc != 0 && rc != DTSS_E_NOT_FOUND))
		return rc;
	if (i == 0)
		return storage->ops->put(storage, key, m->holder, strlen(m->holder));
	return problem_set(&storage->problem, DTSS_E_CONFLICT,
			   "the scheduler at %s does not share it; check --files on every scheduler", m->url);
}

static int check_run(struct file_job *job, struct file_session *session)
{
	struct member_check *c = (struct member_check *)job;
	int rc = session->storage.ops->list(&session->storage, "members/", storage_visit_first, NULL);

	rc = rc < 0 ? rc : 0; /* Reads and cleanups need the permission to list. */
	rc = rc != 0 ? rc : check_marker(c, &session->storage, 0, 1);
	if (rc == 0 && !*session->storage.marker)
		*session->storage.marker = marker_key(c->marker, c->members);
	for (size_t i = 1; rc == 0 && i < c->count; i++)
		rc = check_marker(c, &session->storage, i, c->count);
	return rc;
}

static void check_done(struct file_job *job)
{
	struct member_check *c = (struct member_check *)job;
	struct file_service *f = c->files;
	const uint64_t now_ns = f->server->now.mono_ns;
	char expected[sizeof f->expected];

	c->is_running = 0;
	c->due_ns = now_ns + (job->result == 0 ? CHECK_MS : RECHECK_MS) * NS_PER_MS;
	c->warning[0] = '\0';
	if (job->result != 0 && job->result != DTSS_E_CONFLICT)
		snprintf(c->warning, sizeof c->warning, "this scheduler cannot use its file storage: %s",
			 job->problem.sentence);
	if (job->result == 0) {
		if (!c->is_verified)
			log_line(LOG_INFO, "verified the file storage %s", f->location);
		c->is_verified = 1;
		c->doubt_ns = 0;
		file_service_expect(f, "");
		return;
	}
	if (!c->doubt_ns && job->result != DTSS_E_CONFLICT)
		log_line(LOG_WARNING, "%s", job->problem.sentence);
	if (!c->doubt_ns || job->result == DTSS_E_AGAIN) /* Transfers wait for the end of an outage. */
		c->doubt_ns = now_ns + DOUBT_MS * NS_PER_MS;
	if (now_ns < c->doubt_ns && job->result != DTSS_E_IO)
		return;
	snprintf(expected, sizeof expected, "working file storage, but %.130s", job->problem.sentence);
	if (strcmp(expected, f->expected) != 0)
		log_line(LOG_ERROR, "refusing tasks with files: expected %s", expected);
	c->is_verified = 0;
	c->doubt_ns = now_ns;
	file_service_expect(f, expected);
}

static void add_member(struct member_check *c, const struct dtss_member *m)
{
	snprintf(c->members[c->count].holder, sizeof c->members->holder, "%s", m->holder);
	snprintf(c->members[c->count++].url, sizeof c->members->url, "%s", m->url);
}

void member_check_step(struct member_check *c)
{
	static const struct dtss_member alone = { .holder = "dtssd", .url = "" };
	const struct server *s = c->files->server;
	struct dtss_cluster cluster = { .size = sizeof cluster };
	const struct dtss_member *self = &alone;
	uint64_t signature = TEXT_HASH;

	if (c->is_running || (s->membership && (dtss_node_cluster(s->node, &cluster, &self) != 0 || !self)))
		return;
	for (size_t i = 0; i < cluster.member_count; i++)
		signature = text_hash(signature, cluster.members[i].holder, strlen(cluster.members[i].holder));
	if (signature == c->signature && s->now.mono_ns < c->due_ns)
		return;
	free(c->members);
	c->members = calloc(cluster.member_count + 1, sizeof *c->members);
	if (!c->members)
		return;
	c->count = 0;
	add_member(c, self);
	for (size_t i = 0; i < cluster.member_count; i++)
		if (cluster.members[i].age_ms < SILENT_MS)
			add_member(c, &cluster.members[i]);
	c->signature = signature;
	c->is_running = 1;
	c->job.run = check_run;
	c->job.done = check_done;
	file_service_run(c->files, &c->job);
}
