/* SPDX-License-Identifier: MIT */
#include <errno.h>
#include <fcntl.h>
#include <jansson.h>
#include <stdlib.h>
#include <string.h>
#include <unistd.h>
#include "common/bundle/courier.h"
#include "common/bundle/previous.h"
#include "common/bundle/scan.h"
#include "common/os/libc.h"

#define OWN_BLOCKS_MIN                                                                                                 \
	262144 /* A file of this size shares no block, so it is stored once whatever its neighbors are. */
#define BLOCK_RECORD_LEN (sizeof "b 2097152 " + DIGEST_LEN)
#define SEND_TRIES 3

struct sending {
	struct courier *courier;
	const char *path; /* NULL: only hash */
	struct tree_scan scan;
	struct text manifest;
	size_t blocks;
	size_t filled; /* bytes of the current block */
};

static struct parcel *current(const struct sending *s)
{
	return &s->courier->state->parcels[s->blocks % COURIER_WINDOW];
}

/* Sends the current block, and waits until the buffer of the next one is free. */
static int flush(struct sending *s)
{
	struct parcel *p = current(s);
	char hash[DIGEST_LEN + 1];

	if (s->filled == 0)
		return 0;
	manifest_add(&s->manifest,
		     &(struct manifest_record){ RECORD_BLOCK, s->filled, digest_of(hash, p->body, s->filled), NULL });
	if (s->path) {
		p->body_len = s->filled;
		p->is_offer = s->filled >= OFFER_MIN;
		courier_queue(p, "POST", "/files/blocks/%s", hash);
	}
	s->courier->state->done_bytes += s->filled;
	s->filled = 0;
	s->blocks++;
	return courier_wait(s->courier, current(s));
}

static int cannot_read(struct sending *s, const struct scanned *file, int err)
{
	return problem_set(&s->courier->problem, bundle_read_error(err), "cannot send \"%.200s\": %s",
			   file->record.name, err ? strerror(err) : "it changed while it was being read");
}

static int is_unchanged(int fd, const struct scanned *file)
{
	struct stat st;

	return fstat(fd, &st) == 0 && st.st_dev == file->device && st.st_ino == file->inode &&
	       (uint64_t)st.st_size == file->record.size && stat_modified(&st).tv_sec == file->modified.tv_sec &&
	       stat_modified(&st).tv_nsec == file->modified.tv_nsec;
}

static int read_file(struct sending *s, const struct scanned *file, int fd)
{
	int rc = 0;

	for (uint64_t left = file->record.size; rc == 0 && left > 0;) {
		const size_t room = BLOCK_BYTES_MAX - s->filled;
		struct parcel *p = current(s);
		ssize_t n;

		p->body = p->body ? p->body : malloc(BLOCK_BYTES_MAX);
		if (!p->body)
			return cannot_read(s, file, errno);
		n = read(fd, p->body + s->filled, left < room ? (size_t)left : room);
		if (n <= 0 || !is_unchanged(fd, file))
			return cannot_read(s, file, n < 0 ? errno : 0);
		left -= (uint64_t)n;
		s->filled += (size_t)n;
		rc = s->filled == BLOCK_BYTES_MAX ? flush(s) : courier_tick(s->courier);
	}
	return rc;
}

static int send_file(struct sending *s, const struct scanned *file)
{
	const int is_large = file->record.size >= OWN_BLOCKS_MIN;
	int rc = is_large ? flush(s) : 0, fd;

	if (rc != 0 || file->record.size == 0)
		return rc;
	fd = open(file->source, O_RDONLY | O_NONBLOCK | O_CLOEXEC);
	if (fd < 0)
		return cannot_read(s, file, errno);
	rc = read_file(s, file, fd);
	close(fd);
	return rc == 0 && is_large ? flush(s) : rc;
}

static int list_entries(struct sending *s)
{
	uint64_t blocks = 0, shared = 0;

	manifest_add(&s->manifest, NULL);
	for (size_t i = 0; i < s->scan.count; i++) {
		const struct manifest_record *r = &s->scan.entries[i].record;

		manifest_add(&s->manifest, r);
		if (r->size >= OWN_BLOCKS_MIN)
			blocks +=
				(shared + BLOCK_BYTES_MAX - 1) / BLOCK_BYTES_MAX + (r->size - 1) / BLOCK_BYTES_MAX + 1;
		shared = r->size >= OWN_BLOCKS_MIN ? 0 : shared + r->size;
	}
	if (s->manifest.len + (blocks + shared / BLOCK_BYTES_MAX + 1) * BLOCK_RECORD_LEN > MANIFEST_BYTES_MAX)
		return problem_set(&s->courier->problem, DTSS_E_TOO_BIG,
				   "the list of the %zu files exceeds 6 MiB; pack them into an archive", s->scan.count);
	s->courier->state->total_bytes = s->scan.bytes;
	return 0;
}

/* The scheduler refuses here what it could not store, before anything is read. */
static int announce(struct sending *s, unsigned flags)
{
	courier_queue(current(s), "GET", "/files?bytes=%llu&upload=%d%s", (unsigned long long)s->scan.bytes,
		      strcmp(s->path, "/files/uploads") == 0, flags & BUNDLE_UNDECLARED ? "&undeclared=1" : "");
	return courier_wait(s->courier, current(s));
}

/* A receiver needs the modes only to keep an entry private. */
static void add_modes(struct sending *s)
{
	size_t readable = 0;

	while (readable < s->scan.count && s->scan.entries[readable].mode & S_IROTH)
		readable++;
	if (readable == s->scan.count)
		return;
	for (size_t i = 0; i < s->scan.count; i++)
		manifest_add_mode(&s->manifest, i, s->scan.entries[i].mode);
	text_add(&s->manifest, "", 1);
}

static int commit(struct sending *s, char ret_id[BUNDLE_ID_CAP])
{
	struct parcel *p = current(s);
	json_t *response;
	const char *id;
	size_t plain_len;
	int rc = 0;

	for (int i = 0; rc == 0 && i < COURIER_WINDOW; i++)
		rc = courier_wait(s->courier, &s->courier->state->parcels[i]);
	plain_len = s->manifest.len;
	for (size_t i = 0; i < s->scan.count; i++)
		manifest_add_time(&s->manifest, i, s->scan.entries[i].modified);
	if (s->scan.count > 0)
		text_add(&s->manifest, "", 1);
	add_modes(s);
	if (rc != 0 || s->manifest.failed)
		return rc != 0 ? rc : problem_set(&s->courier->problem, DTSS_E_NOMEM, "out of memory");
	digest_of(ret_id, s->manifest.bytes, plain_len);
	if (!s->path)
		return 0;
	free(p->body);
	p->body = s->manifest.bytes;
	p->body_len = s->manifest.len;
	p->is_manifest = 1;
	s->manifest = (struct text){ 0 };
	courier_queue(p, "POST", "%s", s->path);
	rc = courier_wait(s->courier, p);
	response = rc == 0 ? json_loadb(p->response.bytes, p->response.len, 0, NULL) : NULL;
	id = json_string_value(json_object_get(response, "id"));
	if (id && strncmp(id, ret_id, DIGEST_LEN) == 0)
		snprintf(ret_id, BUNDLE_ID_CAP, "%s", id);
	else if (rc == 0)
		rc = problem_set(&s->courier->problem, DTSS_E_CORRUPT, "the list of files was damaged in transit");
	json_decref(response);
	return rc;
}

static void report_sent(const struct sending *s)
{
	for (size_t i = 0; i < s->scan.count; i++) {
		const char *path = s->scan.entries[i].source;

		if (s->scan.entries[i].record.type != RECORD_DIRECTORY)
			s->courier->sent(s->courier->ctx, strncmp(path, "./", 2) == 0 ? path + 2 : path);
	}
}

static int send_once(struct courier *c, const struct bundle_source *source, const char *path,
		     char ret_id[BUNDLE_ID_CAP], struct bundle_packed *packed)
{
	struct sending s = { .courier = c, .path = path };
	int rc = courier_enter(c, source->dir);

	if (rc != 0)
		return rc;
	rc = tree_scan(&s.scan, c, source);
	if (rc == 0)
		rc = list_entries(&s);
	if (rc == 0 && packed && s.scan.bytes + s.manifest.len >= OFFER_MIN)
		rc = problem_set(&c->problem, DTSS_E_TOO_BIG, "the files are too large to be packed");
	if (rc == 0 && path)
		rc = announce(&s, source->flags);
	for (size_t i = 0; rc == 0 && i < s.scan.count; i++)
		rc = send_file(&s, &s.scan.entries[i]);
	if (rc == 0)
		rc = flush(&s);
	if (rc == 0)
		rc = commit(&s, ret_id);
	if (rc == 0 && path && c->sent)
		report_sent(&s);
	if (rc == 0 && packed) {
		if (s.blocks > 0)
			text_add(&packed->block, c->state->parcels[0].body, (size_t)s.scan.bytes);
		packed->manifest = s.manifest;
		s.manifest = (struct text){ 0 };
	}
	courier_leave(c);
	tree_scan_fini(&s.scan);
	text_fini(&s.manifest);
	return rc;
}

int bundle_pack(struct courier *c, const struct bundle_source *source, struct bundle_packed *ret)
{
	*ret = (struct bundle_packed){ 0 };
	return send_once(c, source, NULL, ret->hash, ret);
}

int bundle_send(struct courier *c, const struct bundle_source *source, const char *path, char ret_id[BUNDLE_ID_CAP])
{
	int rc, tries = 0;

	do /* Status 410 means that a cleanup has removed one of the blocks in the meantime. */
		rc = send_once(c, source, path, ret_id, NULL);
	while (rc == DTSS_E_STATE && c->status == 410 && ++tries < SEND_TRIES);
	return rc;
}
