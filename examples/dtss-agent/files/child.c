/* SPDX-License-Identifier: MIT */
#include "dtss-agent/files/child.h"

#include <ctype.h>
#include <errno.h>
#include <fcntl.h>
#include <jansson.h>
#include <stdlib.h>
#include <string.h>
#include <sys/prctl.h>
#include <sys/stat.h>
#include <sys/wait.h>
#include <unistd.h>
#include "common/away.h"
#include "common/bundle/courier.h"
#include "common/curl_http.h"
#include "common/log.h"
#include "dtss-agent/base/container_paths.h"
#include "dtss-agent/base/limits.h"
#include "dtss-agent/exec/account.h"
#include "dtss-agent/files/cache.h"
#include "dtss-agent/files/copies.h"
#include "dtss-agent/files/undeclared.h"
#include "dtss-agent/net/post.h"

/* The process does one job, and exits without freeing anything. */
static struct {
	const struct child_job *job;
	const gid_t *groups;
	off_t read_len; /* of stdin */
	struct child_target target;
	struct child_report report;
	struct post_client client;
	struct courier courier;
	struct cache cache;
	FILE *copies; /* the list of copies.h */
	char dir[32];
	char what[96];        /* the current bundle, for messages */
	uint64_t patience_ms; /* how long requests are repeated while the scheduler responds with errors */
	int tries_once;       /* 1: a failed request is not repeated. */
	struct text parts;    /* struct part: the bundles of the dependencies */
	const char *block;    /* of the current bundle, if it came with the manifest */
	size_t block_len;
} child;

/* A dependency, or one index of it. */
struct part {
	unsigned long long task;
	char index[24]; /* "": none */
};

int child_probe(void)
{
	const pid_t pid = fork();
	int status;

	if (pid == 0) {
		const char *why = bundle_unsupported();

		if (why)
			log_line(LOG_INFO, "not accepting tasks with files: %s", why);
		_exit(why != NULL);
	}
	return pid > 0 && waitpid(pid, &status, 0) == pid && status == 0;
}

static void explain(const char *why)
{
	child.report.why[0] = '\0';
	if (why[0])
		snprintf(child.report.why, sizeof child.report.why, "cannot %s %s: %.380s",
			 child.job->is_sending ? "store" : "receive", child.what, why);
}

static _Noreturn void finish(enum child_verdict verdict, const char *why)
{
	child.report.verdict = verdict;
	explain(why);
	_exit(pwrite(STDOUT_FILENO, &child.report, sizeof child.report, 0) < 0);
}

static void *take(size_t len)
{
	void *bytes = calloc(1, len + 1);

	if (!bytes || pread(STDIN_FILENO, bytes, len, child.read_len) != (ssize_t)len)
		_exit(2);
	child.read_len += (off_t)len;
	return bytes;
}

/*
 * Classifies every error of a transfer. A response blames the task only if it rejects the task's own files or dependencies.
 * All others are outages, including those that this release does not know.
 */
static enum child_verdict classify(int rc)
{
	const struct courier *c = &child.courier;

	if (rc == DTSS_E_INVALID || rc == DTSS_E_TOO_BIG || rc == DTSS_E_CONFLICT)
		return CHILD_FAILED;
	if (rc == DTSS_E_IO || rc == DTSS_E_NOMEM || rc == DTSS_E_UNSUPPORTED)
		return CHILD_UNABLE;
	if (rc != DTSS_E_STATE || c->status >= 500 || !c->code[0])
		return CHILD_UNAVAILABLE;
	if (strcmp(c->code, "FENCED") == 0)
		return CHILD_STOPPED;
	if (c->status == 400) /* UNSUPPORTED means that the scheduler has no file storage. */
		return strcmp(c->code, "UNSUPPORTED") == 0 ? CHILD_UNAVAILABLE : CHILD_FAILED;
	return !child.job->is_sending && (c->status == 404 || c->status == 409 || c->status == 410) ? CHILD_FAILED :
												      CHILD_UNAVAILABLE;
}

/* ---- the courier's hooks ---- */

/* After status 401, SIGHUP may bring the agent a new token. After 410, the blocks must be sent again. */
static int repeats(void *ctx, uint64_t failing_ms)
{
	const long status = child.courier.status;
	const int is_unreachable = status < 400 || status == 401 || (status != 503 && away_of(status) != AWAY_NOT);

	(void)ctx;
	if (child.tries_once || classify(DTSS_E_STATE) != CHILD_UNAVAILABLE || status == 410)
		return 0;
	return failing_ms < child.patience_ms || (is_unreachable && failing_ms < TRANSFER_RETRY_MS);
}

static int prepare(void *ctx, CURL **easy, const char *method, const char *path)
{
	struct child_target next;
	char url[3 * PATH_LEN_MAX];

	(void)ctx;
	for (; pread(STDIN_FILENO, &next, sizeof next, child.read_len) == sizeof next; child.read_len += sizeof next) {
		child.target = next;
		if (post_client_token(&child.client, next.token.text) < 0)
			return -1;
	}
	if (!*easy && !(*easy = curl_easy_init()))
		return -1;
	curl_easy_reset(*easy);
	near_close(&child.client.near); /* A restarted scheduler has a new socket. */
	if (child.job->near.socket[0]) {
		(void)near_borrow(&child.client.near, &child.job->near); /* If this fails, so does the request. */
		if (curl_easy_setopt(*easy, CURLOPT_UNIX_SOCKET_PATH,
				     child.client.near.socket[0] ? child.client.near.socket : child.job->near.path))
			return -1;
	}
	if (child.courier.problem.sentence[0]) /* The last request has failed, perhaps because the name has moved. */
		(void)curl_easy_setopt(*easy, CURLOPT_DNS_CACHE_TIMEOUT, 0L);
	snprintf(url, sizeof url, "%s/api/v2%s", child.target.url, path);
	return -(curl_easy_setopt(*easy, CURLOPT_URL, url) || curl_easy_setopt(*easy, CURLOPT_CUSTOMREQUEST, method) ||
		 curl_easy_setopt(*easy, CURLOPT_HTTPHEADER, child.client.headers[POST_BYTES]) ||
		 curl_easy_setopt(*easy, CURLOPT_CONNECTTIMEOUT_MS, (long)POST_CONNECT_MS) ||
		 curl_easy_setopt(*easy, CURLOPT_PROXY, "") || curl_http_only(*easy) ||
		 dtss_tls_curl(*easy, &child.client.tls));
}

static int progress(void *ctx, uint64_t done_bytes, uint64_t total_bytes)
{
	const char *why = child.courier.problem.sentence;
	const char *waits = why[0] ? "0" : ""; /* Leading zeros report a wait for the storage; see dtss_link(7). */

	(void)ctx;
	explain(why);
	snprintf(child.report.progress, sizeof child.report.progress, "%s%llu %s%llu %s %s%s%.150s", waits,
		 (unsigned long long)done_bytes, waits, (unsigned long long)total_bytes,
		 child.job->is_sending ? "storing" : "receiving", child.what, why[0] ? "; retrying: " : "", why);
	return -(pwrite(STDOUT_FILENO, &child.report, offsetof(struct child_report, undeclared_count), 0) < 0);
}

static int get_block(void *ctx, const char *hash, void *data, size_t len)
{
	if (len != child.block_len)
		return cache_get(ctx, hash, data, len);
	memcpy(data, child.block, len);
	return 1;
}

static void note_sent(void *ctx, const char *path)
{
	(void)ctx;
	copies_add(child.copies, ".", path, COPY_SENT);
}

/* The kernel forgets the parent-death signal whenever the IDs change. */
static void as_user(void *ctx, int is_on)
{
	const struct child_job *job = child.job;

	(void)ctx;
	if (job->drops && (is_on ? account_set_file_rights(job->uid, job->gid, child.groups, (int)job->group_count) :
				   account_set_file_rights(geteuid(), getegid(), NULL, 0)))
		finish(CHILD_UNABLE, "cannot switch to the task's user");
	if (prctl(PR_SET_PDEATHSIG, SIGKILL) < 0 || getppid() != job->agent)
		_exit(1);
}

/* ---- transfers ---- */

/* Returns 0 after a success, and 1 if the call must be repeated. Any other error ends the process. */
static int must_repeat(int rc)
{
	if (rc != 0 && !(rc == DTSS_E_IO && cache_abandon(&child.cache)))
		finish(classify(rc), child.courier.problem.sentence);
	return rc != 0;
}

/* Splits a response to with_block=1 into child.block and the manifest. Returns 1, or 0 if the manifest must be requested. */
static int unpack(const struct text *response, struct manifest *ret)
{
	const char *line_end = response && response->len ? memchr(response->bytes, '\n', response->len) : NULL;
	const size_t rest = line_end ? (size_t)(response->bytes + response->len - line_end - 1) : 0;
	const size_t len = line_end && isdigit((unsigned char)response->bytes[0]) ? strtoul(response->bytes, NULL, 10) :
										    rest;
	char *text = len < rest ? malloc(rest - len) : NULL;
	struct problem ignored;

	*ret = (struct manifest){ 0 };
	child.block_len = text ? len : 0;
	if (!text)
		return response && response->len == 0; /* Status 204 means that there is no bundle. */
	child.block = line_end + 1;
	return manifest_parse(ret, memcpy(text, child.block + len, rest - len), rest - len, &ignored) == 0;
}

static void note_received(const struct manifest *m, const char *subdir, enum copy_origin origin)
{
	char path[PATH_LEN_MAX];

	as_user(NULL, 1);
	for (size_t i = 0; i < m->entry_count; i++) {
		snprintf(path, sizeof path, "%s%s%s", subdir ? subdir : "", subdir ? "/" : "", m->entries[i].name);
		copies_add(child.copies, child.dir, path, origin);
	}
	as_user(NULL, 0);
}

static void receive_bundle(const char *route, const char *subdir, const struct text *response)
{
	struct manifest m;

	while (!unpack(response, &m) && must_repeat(bundle_manifest(&child.courier, route, &m)))
		continue;
	cache_select(&child.cache, &m);
	while (m.text && must_repeat(bundle_receive(&child.courier, route, &m, child.dir, subdir, 0)))
		continue;
	cache_release(&child.cache);
	note_received(&m, subdir, route == child.job->route ? COPY_OF_UPLOAD : COPY_OF_DEPENDENCY);
	manifest_fini(&m);
}

static char *route_of(char route[HTTP_TARGET_MAX], const struct part *part, const char *query)
{
	snprintf(route, HTTP_TARGET_MAX, "%.1024s&of=%llu%s%s%s", child.job->route, part->task,
		 part->index[0] ? "&index=" : "", part->index, query);
	return route;
}

static void receive_part(const struct part *part, const struct text *response)
{
	char route[HTTP_TARGET_MAX];

	receive_bundle(route_of(route, part, ""), part->index[0] ? part->index : NULL, response);
}

/* Adds the dependency to child.parts, or else each of its indices. */
static void list_parts(const struct part *dependency, const struct text *response)
{
	char route[HTTP_TARGET_MAX], *body = NULL;
	size_t len = response ? response->len : 0, i;
	struct part part = *dependency;
	json_t *list, *index;

	while (!response && must_repeat(courier_get(&child.courier, route_of(route, &part, "&indices=1"), &body, &len)))
		continue;
	list = json_loadb(response ? response->bytes : body, len, 0, NULL);
	if (!body && len == 0)
		text_add(&child.parts, (const char *)&part, sizeof part);
	else if (!json_is_array(json_object_get(list, "indices")))
		finish(CHILD_UNAVAILABLE, "the scheduler's list of indices is malformed");
	json_array_foreach (json_object_get(list, "indices"), i, index) {
		snprintf(part.index, sizeof part.index, "%lld", (long long)json_integer_value(index));
		text_add(&child.parts, (const char *)&part, sizeof part);
	}
	if (child.parts.failed)
		finish(CHILD_UNABLE, "out of memory");
	json_decref(list);
	free(body);
}

/*
 * Sends the query for several parts at once, and passes the responses to use() in order. If any of a batch fails, use() gets
 * NULL and makes its own requests, which wait for an outage and name the part in an error.
 */
static void for_each_part(const struct part *parts, size_t total, const char *query,
			  void (*use)(const struct part *part, const struct text *response))
{
	for (size_t at = 0; at < total; at += COURIER_WINDOW) {
		const size_t count = total - at < COURIER_WINDOW ? total - at : COURIER_WINDOW;
		char routes[COURIER_WINDOW][HTTP_TARGET_MAX];
		struct text responses[COURIER_WINDOW] = { 0 };
		int has_responses;

		for (size_t i = 0; i < count; i++)
			route_of(routes[i], &parts[at + i], query);
		child.tries_once = 1;
		has_responses = total > 1 && courier_get_all(&child.courier, routes, count, responses) == 0;
		child.tries_once = 0;
		child.courier.problem.sentence[0] = '\0';
		for (size_t i = 0; i < count; i++) {
			const struct part *part = &parts[at + i];

			snprintf(child.what, sizeof child.what, "the artifacts of task %llu%s%s", part->task,
				 part->index[0] ? ", index " : "", part->index);
			use(part, has_responses ? &responses[i] : NULL);
			text_fini(&responses[i]);
		}
	}
}

static void receive_all(const uint64_t *sources)
{
	struct part *dependencies = calloc(child.job->source_count + 1, sizeof *dependencies);

	if (!dependencies)
		finish(CHILD_UNABLE, "out of memory");
	for (size_t i = 0; i < child.job->source_count; i++)
		dependencies[i].task = sources[i];
	cache_open(&child.cache, child.job->cache, child.job->cache_bytes);
	if (child.job->has_uploads)
		receive_bundle(child.job->route, NULL, NULL);
	for_each_part(dependencies, child.job->source_count, "&indices=1", list_parts);
	for_each_part((const void *)child.parts.bytes, child.parts.len / sizeof(struct part),
		      "&times=1&modes=1&with_block=1", receive_part);
	free(dependencies);
	if (!child.copies || fflush(child.copies) != 0)
		finish(CHILD_UNABLE, "cannot write to the agent's work directory");
}

static struct bundle_source source_of(const char *const *patterns, size_t count, unsigned flags)
{
	return (struct bundle_source){ child.dir, patterns, count, flags,
				       child.job->has_container ? INIT_FILES : child.job->dir };
}

/* Ends the process once it has stored all that it can. */
static _Noreturn void finish_sending(enum child_verdict verdict, const char *why)
{
	if (child.copies)
		(void)fflush(child.copies); /* A shorter list only makes the worker keep more files. */
	as_user(NULL, 1);
	child.report.is_disposable = undeclared_none_left(child.dir, child.copies);
	as_user(NULL, 0);
	finish(verdict, why);
}

static _Noreturn void send_artifacts(const char *list)
{
	const char *patterns[DTSS_ARTIFACTS_MAX] = { NULL };
	struct bundle_source source = source_of(patterns, 0, child.job->is_partial ? BUNDLE_PARTIAL : 0);
	char id[BUNDLE_ID_CAP];
	struct problem problem;
	int rc;

	for (; *list && source.count < DTSS_ARTIFACTS_MAX; list += strlen(list) + 1)
		patterns[source.count++] = list;
	rc = bundle_send(&child.courier, &source, child.job->route, id);
	if (rc == DTSS_E_INVALID) { /* The attempt fails, and a failed attempt keeps the files that exist. */
		problem = child.courier.problem;
		source.flags = BUNDLE_PARTIAL;
		(void)bundle_send(&child.courier, &source, child.job->route, id);
		finish_sending(CHILD_FAILED, problem.sentence);
	}
	if (rc != 0)
		finish(classify(rc), child.courier.problem.sentence);
	if (child.courier.lacks_file && !child.job->is_partial && !child.job->allows_links) {
		problem_set(&problem, DTSS_E_INVALID,
			    "\"%s\" is a link without its target; copy the target, or use --allow literal_value",
			    child.courier.loose_link);
		finish_sending(CHILD_FAILED, problem.sentence);
	}
	if (!child.job->allows_links)
		snprintf(child.report.loose_link, sizeof child.report.loose_link, "%s", child.courier.loose_link);
	finish_sending(CHILD_SUCCEEDED, "");
}

/* The files can stay on the worker, so the task waits for no outage. */
static _Noreturn void send_undeclared(void)
{
	struct undeclared found;
	struct bundle_source source;
	char id[BUNDLE_ID_CAP];
	const char *why;

	as_user(NULL, 1);
	why = undeclared_select(&found, child.dir, child.copies);
	as_user(NULL, 0);
	child.tries_once = 1;
	source = source_of(found.paths, found.count, BUNDLE_UNDECLARED);
	if (!why && found.count > 0 && bundle_send(&child.courier, &source, child.job->route, id) != 0)
		why = child.courier.problem.sentence;
	child.report.undeclared_count = why ? 0 : found.count;
	undeclared_fini(&found);
	if (why)
		finish(CHILD_FAILED, why);
	finish_sending(CHILD_SUCCEEDED, "");
}

static const char *first_bundle(const struct child_job *job)
{
	if (job->is_sending && job->patterns_len == 0)
		return "the undeclared files";
	return job->has_uploads && !job->is_sending ? "the uploads" : "the artifacts";
}

void child_main(void)
{
	const struct child_job *job = child.job = take(sizeof *job);
	const uint64_t *sources = take(job->source_count * sizeof *sources);
	const char **tls[] = { &child.client.tls.ca, &child.client.tls.cert, &child.client.tls.key }, *patterns;
	char path[PATH_LEN_MAX + sizeof COPIES_SUFFIX];
	int dir_fd;

	child.groups = take(job->group_count * sizeof *child.groups);
	patterns = take(job->patterns_len);
	for (int i = 0; i < 3; i++)
		*tls[i] = job->tls[i][0] ? job->tls[i] : NULL;
	child.courier = (struct courier){ &child.cache,       .prepare = prepare,     .progress = progress,
					  .as_user = as_user, .cache_get = get_block, .cache_put = cache_put,
					  .repeats = repeats, .sent = note_sent };
	child.patience_ms = job->is_sending ? DTSS_OUTAGE_MS_MAX : TRANSFER_RELEASE_MS;
	snprintf(child.what, sizeof child.what, "%s", first_bundle(job));
	(void)prctl(PR_SET_NAME, "dtss-transfer");
	(void)signal(SIGPIPE, SIG_IGN);
	(void)signal(SIGXFSZ, SIG_IGN);
	(void)signal(SIGTERM,
		     SIG_IGN); /* A service manager may signal all processes, but the agent sets the grace period. */
	as_user(NULL, 0);
	if ((!job->is_sending || patterns[0]) && bundle_unsupported())
		finish(CHILD_UNABLE, bundle_unsupported());
	/* A task that runs as the agent's own user can rename its directory. */
	dir_fd = open(job->dir, O_PATH | O_DIRECTORY | O_NOFOLLOW);
	if (dir_fd < 0 && bundle_read_error(errno) == DTSS_E_IO)
		finish(CHILD_UNABLE, strerror(errno));
	if (dir_fd < 0)
		finish(CHILD_FAILED, "the task's directory was removed or replaced");
	snprintf(child.dir, sizeof child.dir, "/proc/self/fd/%d/.", dir_fd);
	snprintf(path, sizeof path, "%s" COPIES_SUFFIX, job->dir);
	umask(077);
	child.copies = fopen(path, job->is_sending ? "a+" : "w");
	umask(022);
	if (job->is_sending && patterns[0])
		send_artifacts(patterns);
	if (job->is_sending && job->stores_undeclared)
		send_undeclared();
	if (job->is_sending)
		finish_sending(CHILD_SUCCEEDED, "");
	receive_all(sources);
	finish(CHILD_SUCCEEDED, "");
}
