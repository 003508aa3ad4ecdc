/* SPDX-License-Identifier: MIT */
#include "dtss-agent/attempt/heritage.h"

#include <errno.h>
#include <fcntl.h>
#include <jansson.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/stat.h>
#include <unistd.h>
#include "common/flow/withheld.h"
#include "common/limits.h"
#include "common/log.h"
#include "dtss-agent/base/limits.h"
#include "dtss-agent/exec/tree.h"
#include "dtss-agent/net/denied.h"

int heritage_init(struct heritage *h, const char *dir, uint64_t fence, const struct dtss_task_spec *spec)
{
	if (asprintf(&h->place, "%s/%llu.own", dir, (unsigned long long)fence) < 0) {
		h->place = NULL;
		return ENOMEM;
	}
	if (spec->after_count == 0)
		return 0;
	h->parts = calloc(spec->after_count, sizeof *h->parts);
	h->asks = calloc(HERITAGE_ASKS, sizeof *h->asks);
	if (!h->parts || !h->asks)
		return ENOMEM;
	for (size_t i = 0; i < spec->after_count; i++)
		h->parts[h->count++].task = spec->after[i].task.v;
	return 0;
}

int heritage_want_outcome(struct heritage *h, uint64_t task)
{
	struct heritage_part *parts = realloc(h->parts, (h->count + 1) * sizeof *parts);

	if (!parts)
		return ENOMEM;
	h->parts = parts;
	parts[h->count++] = (struct heritage_part){ .task = task };
	h->final_task = task;
	if (!h->asks)
		h->asks = calloc(HERITAGE_ASKS, sizeof *h->asks);
	return h->asks ? 0 : ENOMEM;
}

void heritage_fini(struct heritage *h, struct post_client *client)
{
	json_decref(h->outcome);
	text_fini(&h->sources);
	for (size_t i = 0; h->asks && i < HERITAGE_ASKS; i++)
		post_fini(client, &h->asks[i].post);
	for (size_t i = 0; i < h->count; i++)
		free(h->parts[i].name);
	if (h->made) {
		if (h->own >= 0)
			close(h->own);
		tree_remove_aside(
			h->place); /* Safe to delete: the attempt made it, and the scheduler has the originals. */
	}
	free(h->place);
	free(h->parts);
	free(h->asks);
	*h = (struct heritage){ 0 };
}

int heritage_make(struct heritage *h)
{
	char results[PATH_LEN_MAX];

	if (h->made)
		return 0;
	if (mkdir(h->place, 0700) < 0)
		return errno;
	h->made = 1;
	h->own = -1;
	if (!h->parts)
		return 0;
	snprintf(results, sizeof results, "%s/results", h->place);
	if (mkdir(results, 0700) < 0)
		return errno;
	h->own = open(results, O_RDONLY | O_DIRECTORY | O_CLOEXEC | O_NOFOLLOW);
	return h->own < 0 ? errno : 0;
}

/* Names that say another place, or could be the number of a task, have no link; of several that are the same the first has. */
static int links_make(struct heritage *h)
{
	int err = 0;

	for (size_t i = 0; !err && i < h->count; i++) {
		const char *name = h->parts[i].name ? h->parts[i].name : "";
		char file[24];

		snprintf(file, sizeof file, "%llu", (unsigned long long)h->parts[i].task);
		if (name[0] == '.' || strchr(name, '/') || !name[strspn(name, "0123456789")])
			continue;
		if (symlinkat(file, h->own, name) < 0 && errno != EEXIST)
			err = errno;
	}
	return err;
}

static int file_make(const struct heritage *h, const char *file, const struct account *account, const char *bytes,
		     size_t len)
{
	int fd = openat(h->own, file, O_WRONLY | O_CREAT | O_EXCL | O_CLOEXEC | O_NOFOLLOW, 0600);
	int err = fd < 0 ? errno : 0;

	if (err)
		return err == EEXIST ? 0 : err; /* it waited for the same task twice */
	for (size_t at = 0; !err && at < len;) {
		ssize_t n = write(fd, bytes + at, len - at);

		err = n < 0 && errno != EINTR ? errno : 0;
		at += n > 0 ? (size_t)n : 0;
	}
	if (!err && account->drop && fchown(fd, account->uid, account->gid) < 0)
		err = errno;
	close(fd);
	return err;
}

/* Reads a line of JSON and moves *at behind it. Returns NULL if there is none. */
static json_t *line_take(const struct post *post, size_t *at)
{
	const char *end = *at < post->len ? memchr(post->response + *at, '\n', post->len - *at) : NULL;
	size_t from = *at;

	if (!end)
		return NULL;
	*at = (size_t)(end + 1 - post->response);
	return json_loadb(post->response + from, *at - from, 0, NULL);
}

/* Adds the rest of a page as a further part. */
static int page_continue(struct heritage *h, size_t part, json_int_t skip)
{
	struct heritage_part *parts;

	if (skip <= (json_int_t)h->parts[part].skip || skip >= ARRAY_RESULTS_PAGE)
		return EBADMSG;
	parts = realloc(h->parts, (h->count + 1) * sizeof *parts);
	if (!parts)
		return ENOMEM;
	h->parts = parts;
	parts[h->count++] = (struct heritage_part){ parts[part].task, parts[part].page, (size_t)skip, NULL };
	return 0;
}

/* Each result on a page of an array has a line of JSON in front, with its index and its length. */
static int page_put(struct heritage *h, const char *dir, const struct account *account, const struct heritage_ask *ask,
		    size_t at)
{
	const struct post *post = &ask->post;
	int err = 0;

	if ((mkdirat(h->own, dir, 0700) < 0 && errno != EEXIST) ||
	    (account->drop && fchownat(h->own, dir, account->uid, account->gid, AT_SYMLINK_NOFOLLOW) < 0))
		return errno;
	while (!err && at < post->len) {
		json_t *line = line_take(post, &at);
		json_int_t index = 0, len = 0;
		int rc = json_unpack(line, "{s:I s:I}", "index", &index, "bytes", &len);
		json_int_t skip = json_integer_value(json_object_get(line, "skip"));
		char file[48];

		json_decref(line);
		if (skip != 0)
			return page_continue(h, ask->part, skip);
		if (rc != 0 || (uint64_t)len > post->len - at)
			return EBADMSG;
		snprintf(file, sizeof file, "%s/%lld", dir, (long long)index);
		err = file_make(h, file, account, post->response + at, (size_t)len);
		at += (size_t)len;
	}
	return err;
}

static int pages_add(struct heritage *h, uint64_t task, json_int_t pages)
{
	struct heritage_part *parts;

	if (pages > ARRAY_RESULTS_MAX)
		return EBADMSG;
	parts = realloc(h->parts, (h->count + (size_t)pages) * sizeof *parts);
	if (!parts)
		return ENOMEM;
	h->parts = parts;
	for (size_t page = 1; page < (size_t)pages; page++)
		parts[h->count++] = (struct heritage_part){ .task = task, .page = page };
	return 0;
}

/* A line of JSON that says whose it is, then the bytes, or a page of an array. */
static int result_put(struct heritage *h, const struct heritage_ask *ask, const struct account *account)
{
	const struct post *post = &ask->post;
	const uint64_t task = h->parts[ask->part].task;
	const int is_first = h->parts[ask->part].page == 0 && h->parts[ask->part].skip == 0;
	size_t head = 0;
	json_t *whose = line_take(post, &head);
	const char *name = json_string_value(json_object_get(whose, "name"));
	json_int_t pages = json_integer_value(json_object_get(whose, "pages"));
	char file[24];
	int err = whose ? 0 : EBADMSG;

	if (task == h->final_task) {
		h->outcome = whose;
		return err;
	}
	snprintf(file, sizeof file, "%llu", (unsigned long long)task);
	if (!err)
		err = pages > 0 ? page_put(h, file, account, ask, head) :
				  file_make(h, file, account, post->response + head, post->len - head);
	if (!err && is_first && !(h->parts[ask->part].name = strdup(name ? name : "")))
		err = ENOMEM;
	if (!err && is_first && pages > 1)
		err = pages_add(h, task, pages);
	json_decref(whose);
	return err;
}

static void ask_failed(struct heritage *h, const struct heritage_ask *ask, uint64_t now_ns)
{
	const int will_retry = !post_rejected(&ask->post) && now_ns - h->moved_ns <= HERITAGE_MS_MAX * NS_PER_MS;
	char why[sizeof h->outage];

	post_explain(&ask->post, why, sizeof why);
	if (will_retry && h->failures == 0)
		log_about(LOG_WARNING, h->task, NULL, "task %llu: cannot fetch the result of task %llu: %s; retrying",
			  (unsigned long long)h->task, (unsigned long long)h->parts[ask->part].task, why);
	h->retry_ns = post_again_ns(&ask->post, &h->failures, now_ns);
	/* Parallel requests share a slow store, so all of them may time out where a single one would succeed. */
	h->held_back = h->parallel - 1;
	if (will_retry)
		return;
	h->is_lost = post_rejected(&ask->post) && (ask->post.status == 404 || ask->post.status == 410);
	h->err = h->is_lost ? ENOENT : ETIMEDOUT;
	memcpy(h->outage, why, sizeof why);
}

static void ask_answered(struct heritage *h, struct heritage_ask *ask, const struct account *account, uint64_t now_ns)
{
	const struct heritage_part part = h->parts[ask->part];
	long status = ask->post.status;

	ask->post.state = POST_IDLE;
	if (status == 200 || status == 204) {
		if (ask->post.artifacts[0] && part.page == 0 && part.skip == 0 && part.task != h->final_task)
			text_add(&h->sources, (const char *)&part.task, sizeof part.task);
		if (ask->post.incomplete[0])
			h->incomplete = part.task;
		h->err = h->sources.failed ? ENOMEM : status == 200 ? result_put(h, ask, account) : 0;
		if (h->err == EBADMSG)
			snprintf(h->outage, sizeof h->outage, "the scheduler's response is malformed");
		h->failures = 0;
		h->held_back -= h->held_back > 0;
		h->moved_ns = now_ns;
		h->answered++;
		ask->open = 0;
	} else {
		ask_failed(h, ask, now_ns);
	}
}

static void ask_next(struct heritage *h, struct heritage_ask *ask, struct post_client *client, const char *path,
		     uint64_t now_ns)
{
	char full[PATH_LEN_MAX];

	if (!ask->open && h->asked == h->count)
		return;
	if (!ask->open)
		ask->part = h->asked++;
	ask->open = 1;
	snprintf(full, sizeof full, "%s&of=%llu&page=%zu", path, (unsigned long long)h->parts[ask->part].task,
		 h->parts[ask->part].page);
	if (h->parts[ask->part].skip > 0)
		snprintf(full + strlen(full), sizeof full - strlen(full), "&skip=%zu", h->parts[ask->part].skip);
	if (post_transfer(client, &ask->post, full, calloc(1, 1), 0) < 0)
		ask_failed(h, ask, now_ns);
}

void heritage_step(struct heritage *h, const struct account *account, struct post_client *client, const char *path,
		   uint64_t now_ns, uint64_t *ret_again_ns)
{
	size_t busy = 0;

	if (heritage_ready(h))
		return;
	h->moved_ns = h->moved_ns ? h->moved_ns : now_ns;
	h->err = heritage_make(h);
	for (size_t i = 0; i < HERITAGE_ASKS && !h->err; i++) {
		if (h->asks[i].post.state == POST_DONE)
			ask_answered(h, &h->asks[i], account, now_ns);
		busy += h->asks[i].post.state == POST_BUSY;
	}
	for (size_t i = 0; i < h->parallel && !h->err && now_ns >= h->retry_ns; i++) {
		if (h->asks[i].post.state != POST_IDLE || busy + h->held_back >= h->parallel)
			continue;
		ask_next(h, &h->asks[i], client, path, now_ns);
		busy += h->asks[i].post.state == POST_BUSY;
	}
	if (!h->err && h->answered == h->count)
		h->err = links_make(h);
	if (h->retry_ns > now_ns && h->retry_ns < *ret_again_ns)
		*ret_again_ns = h->retry_ns;
}

int heritage_ready(const struct heritage *h)
{
	return h->err || h->answered == h->count;
}

/* If the file system cannot show whether the command uses the results, the command must not start. */
static int withhold(struct heritage *h)
{
	const int err = withheld_begin(h->place);

	if (err == ENOTSUP) {
		snprintf(h->outage, sizeof h->outage, HERITAGE_INCOMPLETE_TEXT, (unsigned long long)h->incomplete);
		h->is_lost = 1;
	}
	return err;
}

int heritage_give(struct heritage *h, const struct account *account, char detail[DTSS_DETAIL_LEN_MAX + 1])
{
	int err = h->err;

	if (!h->place)
		return 0;
	if (!err && h->incomplete)
		err = withhold(h);
	if (!err && account->drop &&
	    ((h->own >= 0 && fchown(h->own, account->uid, account->gid) < 0) ||
	     chown(h->place, account->uid, account->gid) < 0))
		err = errno;
	if (err)
		snprintf(detail, DTSS_DETAIL_LEN_MAX + 1, "cannot provide the results of the task's dependencies: %s",
			 h->outage[0] ? h->outage : strerror(err));
	return err;
}
