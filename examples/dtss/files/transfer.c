/* SPDX-License-Identifier: MIT */
#include "dtss/files/transfer.h"

#include <signal.h>
#include <string.h>
#include "common/away.h"
#include "common/bundle/previous.h"
#include "common/step.h"
#include "dtss/client/again.h"
#include "dtss/client/identity.h"
#include "dtss/client/members.h"
#include "dtss/client/pool.h"
#include "dtss/client/prefetch.h"
#include "dtss/output/live.h"

#define MIB 1048576.0
#define BAR_BYTES_MIN 8388608 /* A smaller transfer gets a bar only if it is slow. */
#define BAR_DELAY_MS 500
#define BAR_PERIOD_MS 100

static const int signals[] = { SIGINT, SIGTERM, SIGHUP, SIGXFSZ };
static struct sigaction previous[LENGTH(signals)];
static volatile sig_atomic_t caught;

/* identity_check() is left out, because it would exit before the temporary file is removed. */
static size_t read_header(char *line, size_t one, size_t count, void *ctx)
{
	(void)ctx;
	members_header(line, count);
	return one * count;
}

static int prepare(void *ctx, CURL **easy, const char *method, const char *path)
{
	const struct transfer *t = ctx;

	if (call_prepare(t->cli, easy, method, path) != 0)
		return -1;
	(void)curl_easy_setopt(*easy, CURLOPT_HTTPHEADER, identity_headers(t->cli, CALL_BYTES));
	(void)curl_easy_setopt(*easy, CURLOPT_HEADERFUNCTION, read_header);
	return 0;
}

/* Several requests fail together, and only the first of them may select the next scheduler. */
static int recover(void *ctx, CURL *easy, CURLcode result)
{
	const size_t len = strlen(members_url());
	struct transfer *t = ctx;
	char *url = NULL;

	(void)result;
	(void)curl_easy_getinfo(easy, CURLINFO_EFFECTIVE_URL, &url);
	if (url && strncasecmp(url, members_url(), len) == 0 && url[len] == '/')
		(void)members_advance(t->cli);
	if (!t->has_warned)
		say("%s; retrying (press Ctrl-C to stop)", t->courier.problem.sentence);
	t->has_warned = 1;
	return 0;
}

static int show_progress(void *ctx, uint64_t done_bytes, uint64_t total_bytes)
{
	const uint64_t now_ms = clock_ms();
	struct transfer *t = ctx;
	char text[64];

	if (total_bytes > 0 && t->show_ms == 0)
		t->show_ms = now_ms + (total_bytes < BAR_BYTES_MIN ? BAR_DELAY_MS : 0);
	if (total_bytes > 0 && now_ms >= t->show_ms) {
		t->show_ms = now_ms + BAR_PERIOD_MS;
		snprintf(text, sizeof text, "%s %.1f of %.1f MiB", t->action, (double)done_bytes / MIB,
			 (double)total_bytes / MIB);
		live_show_bar(done_bytes, total_bytes, text);
	}
	return caught ? -1 : 0;
}

/* The courier checks the hash, so this cannot pass for another block. */
static int get_prefetched_block(void *ctx, const char *hash, void *data, size_t len)
{
	const struct transfer *t = ctx;

	(void)hash;
	if (t->block.len == len)
		memcpy(data, t->block.text, len);
	return t->block.len == len;
}

void transfer_init(struct transfer *t, const struct cli *cli)
{
	*t = (struct transfer){ .courier = { t, prepare, recover, show_progress, .retry_ms = ASK_MS_MAX }, .cli = cli };
	t->courier.cache_get = get_prefetched_block;
	t->courier.borrow_multi = pool_multi;
}

static int repeats(void *ctx, uint64_t failing_ms)
{
	const struct transfer *t = ctx;
	const long status = t->courier.status;

	if (t->cli->to) /* The task may time out while it waits here. */
		(void)step_previous(PREVIOUS_UNAVAILABLE, 0);
	return (status < 400 || status >= 500 || away_of(status) != AWAY_NOT) && failing_ms < DTSS_OUTAGE_MS_MAX;
}

void transfer_outlast_outages(struct transfer *t)
{
	t->courier.repeats = repeats;
}

int transfer_check(const struct cli *cli)
{
	struct call call = { 0 };
	const int rc = call_fetch(cli, &call, "/files?bytes=0&upload=1");

	call_fini(&call);
	return rc;
}

/* A file size limit also makes the write fail, which is reported. */
static void on_signal(int number)
{
	if (number != SIGXFSZ)
		caught = number;
}

static void begin(struct transfer *t, const char *action)
{
	const struct sigaction handler = { .sa_handler = on_signal, .sa_flags = SA_RESTART };

	t->action = action;
	for (size_t i = 0; i < LENGTH(signals); i++)
		if (sigaction(signals[i], NULL, &previous[i]) == 0 && previous[i].sa_handler != SIG_IGN)
			(void)sigaction(signals[i], &handler, NULL);
}

static int end(int rc)
{
	live_show("");
	members_confirm();
	for (size_t i = 0; i < LENGTH(signals); i++)
		(void)sigaction(signals[i], &previous[i], NULL);
	if (caught)
		(void)raise(caught);
	return rc;
}

int transfer_send(struct transfer *t, const struct bundle_source *source, const char *path, char ret_id[BUNDLE_ID_CAP])
{
	begin(t, path ? "uploading" : "reading");
	return end(bundle_send(&t->courier, source, path, ret_id));
}

void transfer_prefetch(const char *path, uint64_t bytes)
{
	prefetch_get(NULL, 0, "%s&times=1&modes=1", path);
	if (bytes > 0 && bytes <= PREFETCH_FILES_MAX)
		prefetch_get(NULL, 0, "%s&block=1", path);
}

/* Returns 1 if the manifest was prefetched and is valid. Also takes the first block. */
static int take_prefetched(struct transfer *t, const char *path, struct manifest *ret)
{
	char query[PREFETCH_PATH_MAX];
	struct call call = { 0 };
	int is_valid = 0;

	snprintf(query, sizeof query, "%s&block=1", path);
	(void)prefetch_take(t->cli, &t->block, query);
	snprintf(query, sizeof query, "%s&times=1&modes=1", path);
	if (prefetch_take(t->cli, &call, query) && call.text) {
		is_valid = manifest_parse(ret, call.text, call.len, &t->courier.problem) == 0;
		call.text = NULL;
	}
	call_fini(&call);
	return is_valid;
}

int transfer_receive(struct transfer *t, const char *path, const json_t *patterns, const char *dir, const char *subdir)
{
	const char *allowed[DTSS_ARTIFACTS_MAX];
	struct manifest m;
	size_t count = 0;
	int rc, is_prefetched;

	while (count < LENGTH(allowed) && (allowed[count] = json_string_value(json_array_get(patterns, count))))
		count++;
	is_prefetched = take_prefetched(t, path, &m);
	begin(t, "downloading");
	rc = is_prefetched ? 0 : bundle_manifest(&t->courier, path, &m);
	if (rc == 0 && !m.text)
		rc = problem_set(&t->courier.problem, DTSS_E_STATE, "the artifacts have been removed");
	if (rc == 0 && count == 0)
		rc = manifest_check_undeclared(&m, &t->courier.problem);
	else if (rc == 0) /* data 0.4: its scheduler stored any files that the worker sent. */
		rc = manifest_check(&m, allowed, count, &t->courier.problem);
	if (rc == 0 && t->is_restore)
		rc = bundle_prune(&t->courier, &(struct bundle_source){ dir, allowed, count, BUNDLE_PARTIAL, NULL },
				  &m);
	if (rc == 0)
		rc = bundle_receive(&t->courier, path, &m, dir, subdir, t->cli->force ? BUNDLE_FORCE : 0);
	manifest_fini(&m);
	call_fini(&t->block);
	return end(rc);
}
