/* SPDX-License-Identifier: MIT */
#include "common/place.h"

#include <errno.h>
#include <stdlib.h>
#include <string.h>
#include <sys/stat.h>
#include <time.h>
#include <unistd.h>
#include "common/caller_env.h"
#include "common/limits.h"
#include "common/os/host.h"
#include "common/packed.h"
#include "common/task_spec.h"
#include "common/text.h"

/*
 *	boot = kernel's boot, device, inode      a container has its host's boot and devices
 *	host = machine, inode, its birth         devices are numbered anew at each boot, and a birth tells one root of
 *	                                         a file system from another, though all have the same inode
 *
 * machine-id(5) is for this machine alone, so nothing leaves it but half of a sum.
 */

/* Returns the hash of an ID, or 0 if there is none. */
static uint64_t place_identity(ssize_t (*read_id)(char[HOST_ID_CAP]))
{
	char text[HOST_ID_CAP];
	const ssize_t len = read_id(text);

	return len > 1 ? text_hash(TEXT_HASH, text, (size_t)len) : 0;
}

static uint64_t place_number(uint64_t identity, const uint64_t *parts, size_t size)
{
	uint64_t sum = text_hash(identity, parts, size);

	return identity ? (sum ^ sum >> 53) % (JSON_INTEGER_MAX - 1) + 1 : 0;
}

uint64_t place_boot(void)
{
	return place_identity(host_boot_id);
}

int place_of(const char *path, struct place *ret_place)
{
	static _Thread_local uint64_t boot_id, machine_id;
	static _Thread_local time_t read_at = -1;
	const time_t now = time(NULL);
	struct host_file file;

	if (host_file_of(path, &file) != 0)
		return -errno;
	uint64_t boot[] = { file.device_major, file.device_minor, file.inode };
	uint64_t host[] = { file.inode, file.birth_s, file.birth_ns };

	if (now != read_at || !boot_id || !machine_id) { /* An agent gets here twice for each task. */
		boot_id = place_boot();
		machine_id = place_identity(host_machine_id);
		read_at = now;
	}
	ret_place->boot = place_number(boot_id, boot, sizeof boot);
	ret_place->host = file.has_birth ? place_number(machine_id, host, sizeof host) : 0;
	return 0;
}

int place_same(const struct place *a, const struct place *b)
{
	return (a->boot && a->boot == b->boot) || (a->host && b->host && packed_host_has_directory(a->host, b->host));
}

/* Machines that were cloned from one image can share a machine ID, and containers often have none. */
uint64_t place_machine(void)
{
	const uint64_t id = place_identity(host_machine_id);
	char name[256] = "";

	(void)gethostname(name, sizeof name - 1);
	return place_number(text_hash(TEXT_HASH, name, strlen(name)), &id, sizeof id);
}

/* The fingerprint is in here_env or here_host. Before 0.5, there may be only a file that this user alone can find. */
static int submitted_on_this_machine(const struct dtss_task_spec *spec)
{
	char *env;
	int found;

	if (spec->here_env == 0)
		return 0;
	env = caller_env_find(spec->here_env, spec->owner, &(mode_t){ 0 }, &(int){ 0 });
	found = env != NULL;
	free(env);
	return found || spec->here_env == place_machine() || packed_host_has_machine(spec->here_host, place_machine());
}

int place_is_bound_to_submitter(const struct dtss_task_spec *spec)
{
	char tag[sizeof DTSS_TAG_ON + DTSS_NAME_LEN_MAX] = DTSS_TAG_ON;

	return spec->tag_count == 1 && gethostname(tag + strlen(DTSS_TAG_ON), DTSS_NAME_LEN_MAX) == 0 &&
	       strcmp(spec->tags[0], tag) == 0 && submitted_on_this_machine(spec);
}

/* With --no-env, here_env is the fingerprint that here_host has too. */
int place_wants_env(const struct dtss_task_spec *spec)
{
	return spec->here_env != 0 && !packed_host_has_machine(spec->here_host, spec->here_env) &&
	       !task_spec_label(spec, "schedule") && !task_spec_label(spec, "notice_of") &&
	       !task_spec_variable(spec, DTSS_ANYWHERE_VARIABLE);
}

/* A deployment replaces a directory and keeps its path. Nobody watches a scheduled task, so it must not fall back. */
enum place_use place_use(const struct dtss_task_spec *spec)
{
	const struct place theirs = { spec->here_boot, spec->here_host };
	const int is_scheduled = task_spec_label(spec, "schedule") != NULL;
	struct place ours = { 0, 0 };
	int rc;

	if (is_scheduled && spec->here_env == place_machine())
		return PLACE_REQUIRED;
	/* In an empty directory, a backup or a sync would destroy data. A notification must run, to report that failure. */
	if ((rc = place_of(spec->here, &ours)) != 0)
		return rc != -EACCES && !task_spec_label(spec, "notice_of") && submitted_on_this_machine(spec) ?
			       PLACE_GONE :
			       PLACE_MISSING;
	if (is_scheduled && spec->here_env == 0) /* Release 0.2 stored no fingerprint, so the path has to do. */
		return PLACE_PREFERRED;
	return place_same(&theirs, &ours) || submitted_on_this_machine(spec) ? PLACE_PREFERRED : PLACE_MISSING;
}
