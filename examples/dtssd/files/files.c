/* SPDX-License-Identifier: MIT */
#include "dtssd/files/files.h"

#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/stat.h>
#include "common/store_address.h"
#include "dtssd/config/settings.h"
#include "dtssd/files/api_files.h"

#define REFUSAL_SHOWN_MS 300000 /* A smaller write may succeed meanwhile, so a success does not end the warning. */

static int choose_storage(struct file_service *f, const char *setting, const char *store_file, struct problem *p)
{
	size_t len;

	f->is_default = !setting;
	if (!digest_is_available()) {
		file_service_expect(f, "a dtssd that was built with GnuTLS (libgnutls28-dev)");
		return setting ? problem_set(p, DTSS_E_UNSUPPORTED, "expected %s", f->expected) : 0;
	}
	len = (size_t)snprintf(f->location, sizeof f->location, "%s%s", setting ? setting : store_file,
			       setting ? "" : ".files");
	if (len >= sizeof f->location || (!setting && !store_file[0])) {
		f->location[0] = '\0';
		file_service_expect(
			f, "file storage; start every scheduler with --files s3://BUCKET or --files SHARED_DIRECTORY");
		return setting ? problem_set(p, DTSS_E_TOO_BIG, "expected at most %d bytes", STORAGE_LOCATION_MAX) : 0;
	}
	while (len > 1 && f->location[len - 1] == '/' && strcmp(f->location, "s3://") != 0)
		f->location[--len] = '\0';
	f->check.is_verified = !f->server->membership;
	file_service_expect(f, "");
	if (!f->check.is_verified) /* Only uploads wait for the check. A refusal would be final for the row of an outbox. */
		snprintf(f->expected, sizeof f->expected, "verified file storage; try again in a few seconds");
	if (strncmp(f->location, "s3://", strlen("s3://")) == 0)
		f->pool.prototype.storage.ops = storage_s3(f->location, p);
	else if (f->location[strcspn(f->location, ":/")] == ':')
		problem_set(p, DTSS_E_INVALID, "expected a directory or s3://BUCKET/PREFIX");
	else
		f->pool.prototype.storage.ops = &storage_directory;
	return f->pool.prototype.storage.ops ? 0 : p->code;
}

static int is_mount(const char *dir)
{
	char path[PATH_LEN_MAX];
	struct stat st, parent;

	snprintf(path, sizeof path, "%s/..", dir);
	return stat(dir, &st) == 0 && stat(path, &parent) == 0 && st.st_dev != parent.st_dev;
}

int file_service_open(struct server *s, const struct settings *settings, const char *store_file, struct problem *p)
{
	struct file_service *f = s->files = calloc(1, sizeof *f);
	char site[SITE_LEN + 1];
	int rc;

	if (!f)
		return problem_set(p, DTSS_E_NOMEM, "out of memory");
	f->server = s;
	ring_init(&f->incoming);
	f->cleanup.files = f->check.files = f->cells.files = f;
	f->repository.bytes_max = settings->files_bytes_max ? settings->files_bytes_max : FILES_BYTES_DEFAULT;
	pthread_mutex_init(&f->repository.lock, NULL);
	pthread_cond_init(&f->repository.has_removed, NULL);
	f->process = (uint64_t)dtss_now().wall_ns;
	file_pool_init(&f->pool, &f->repository, f->location);
	rc = choose_storage(f, settings->files, store_file, p);
	f->is_mount = is_mount(f->location);
	ownership_init(&f->ownership, f, site_of_store(site, settings, store_file), store_type_of(settings->store));
	return rc;
}

void file_service_step(struct file_service *f)
{
	if (!f->location[0])
		return;
	file_pool_step(&f->pool);
	ownership_step(&f->ownership);
	if (!f->is_default || f->is_mount)
		member_check_step(&f->check);
	cell_check_step(&f->cells);
	file_cleanup_step(&f->cleanup);
}

void file_service_close(struct file_service *f)
{
	if (!f)
		return;
	f->cleanup.sweep.valid_ms = 0;
	f->ownership.leading_ms = 0;
	ownership_stop(&f->ownership);
	file_pool_fini(&f->pool);
	sweep_clear(&f->cleanup.sweep);
	unfetched_fini(&f->unfetched);
	name_set_clear(&f->repository.in_use);
	free(f->check.members);
	free(f);
}

int file_service_is_transferring(const struct file_service *f)
{
	return f && (f->held[TRANSFER_IN] || f->held[TRANSFER_OUT] || f->held[TRANSFER_STREAM]);
}

uint64_t file_service_epoch(const struct file_service *f)
{
	struct dtss_node_info info = { .size = sizeof info };

	dtss_node_info(f->server->node, &info);
	return info.state == DTSS_NODE_LEADING ? info.epoch : 0;
}

void file_service_run(struct file_service *f, struct file_job *job)
{
	ownership_run(&f->ownership, job, 0);
}

void file_service_expect(struct file_service *f, const char *expected)
{
	snprintf(f->expected, sizeof f->expected, "%s", expected);
	(void)dtss_node_files(f->server->node, expected[0] ? f->expected : NULL); /* This node is no client. */
}

/* An attempt's transfer can wait for a leader that has storage. It begins with one of these routes. */
static int should_wait(const struct exchange *x)
{
	return x->route->rule == ROUTE_RULE_WORKER || x->route->handle == api_files_get ||
	       dtss_node_lacks_files(x->server->node, NULL);
}

int file_service_refuses(struct exchange *x, int is_upload)
{
	const struct file_service *f = x->server->files;

	if (!f || !f->location[0])
		reply_field(x, !is_upload && should_wait(x) ? DTSS_E_AGAIN : DTSS_E_UNSUPPORTED, "files",
			    f ? f->expected : "file storage");
	else if (is_upload && f->expected[0])
		reply_field(x,
			    f->check.doubt_ns && x->server->now.mono_ns > f->check.doubt_ns ? DTSS_E_UNSUPPORTED :
											      DTSS_E_AGAIN,
			    "uploads", f->expected);
	return x->status != 0;
}

/* Clients repeat a request after status 503, which would not help with a full, damaged or misconfigured storage. */
void reply_storage_problem(struct exchange *x, const struct problem *p)
{
	if (p->code == DTSS_E_NOSPC)
		reply_status(x, MHD_HTTP_INSUFFICIENT_STORAGE, p);
	else if (p->code == DTSS_E_IO || p->code == DTSS_E_CORRUPT)
		reply_status(x, MHD_HTTP_INTERNAL_SERVER_ERROR, p);
	else
		reply_problem(x, p);
}

const char *file_service_full_warning(const struct file_service *f, char *text, size_t cap)
{
	const struct file_pool *pool = &f->pool;
	const uint64_t bytes = (uint64_t)f->repository.bytes, bytes_max = f->repository.bytes_max;

	if (pool->full_ns && f->server->now.mono_ns < pool->full_ns + REFUSAL_SHOWN_MS * NS_PER_MS)
		snprintf(text, cap, "a file was refused in the last 5 minutes: %s", pool->full.sentence);
	else if (file_service_epoch(f) && repository_is_crowded(&f->repository, 0))
		snprintf(text, cap,
			 "the file storage uses %llu of %llu bytes; remove tasks and run dtss store gc, or raise "
			 "files_bytes_max%s",
			 (unsigned long long)bytes, (unsigned long long)bytes_max,
			 f->unfetched.is_enabled ? "; after a week, old artifacts that nobody has fetched are removed" :
						   "");
	else
		return NULL;
	return text;
}
