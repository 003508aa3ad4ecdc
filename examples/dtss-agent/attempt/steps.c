/* SPDX-License-Identifier: MIT */
#include "dtss-agent/attempt/steps.h"

#include <endian.h>
#include <errno.h>
#include <fcntl.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/epoll.h>
#include <sys/socket.h>
#include <sys/stat.h>
#include <unistd.h>
#include "common/bundle/scan.h"
#include "common/limits.h"
#include "common/step.h"
#include "common/step_command.h"
#include "common/unix_path.h"
#include "dtss-agent/base/limits.h"
#include "dtss-agent/files/copies.h"
#include "dtss-agent/net/denied.h"
#include "dtss-agent/secret/mask.h"

#define FINGERPRINT_UNKNOWN 0
#define FINGERPRINT_EMPTY 1

enum client_state {
	CLIENT_SILENT = 0, /* it has not asked yet */
	CLIENT_ASKS,       /* the book is not there yet */
	CLIENT_WORKS,      /* it was told to do the step */
	CLIENT_TELLS       /* its record is under way */
};

struct steps_client {
	struct steps_client *next;
	int fd;
	enum client_state state;
	size_t end;                       /* of its record in the book */
	uint32_t hash;                    /* of its command and arguments; 0: they are unknown */
	uint64_t files;                   /* the files_fingerprint() when it began */
	char name[DTSS_NAME_LEN_MAX + 1]; /* with its number, from CLIENT_WORKS on */
};

void steps_init(struct steps *s)
{
	*s = (struct steps){ .fd = -1 };
}

static int steps_watch(struct steps *s, int fd)
{
	struct epoll_event event = { .events = EPOLLIN, .data.ptr = s };

	return epoll_ctl(s->epoll_fd, EPOLL_CTL_ADD, fd, &event) < 0 ? errno : 0;
}

int steps_open(struct steps *s, const char *place, const struct account *account, int fd, int epoll_fd)
{
	s->fd = fd;
	s->epoll_fd = epoll_fd;
	if (asprintf(&s->path, "%s/steps", place) < 0) {
		s->path = NULL;
		return ENOMEM;
	}
	if (fd >= 0)
		return steps_watch(s, fd);
	s->fd = socket(AF_UNIX, SOCK_SEQPACKET | SOCK_CLOEXEC | SOCK_NONBLOCK, 0);
	if (s->fd < 0)
		return errno;
	/* the socket's file gets the mode that the socket has */
	if (fchmod(s->fd, 0600) < 0 || unix_bind(s->fd, s->path) < 0 || listen(s->fd, STEPS_CLIENTS_MAX) < 0 ||
	    (account->drop && lchown(s->path, account->uid, account->gid) < 0))
		return errno;
	return steps_watch(s, s->fd);
}

int steps_detach(struct steps *s)
{
	const int fd = s->fd;

	if (epoll_ctl(s->epoll_fd, EPOLL_CTL_DEL, fd, NULL) < 0)
		return -1;
	free(s->path);
	s->path = NULL;
	s->fd = -1;
	return fd;
}

void steps_note_output(struct steps *s, int stream, int fd)
{
	struct stat st;

	if (fstat(fd, &st) == 0)
		s->outputs[stream] = st.st_ino;
}

static void client_free(struct steps_client *c)
{
	if (c->fd >= 0)
		close(c->fd);
	free(c);
}

static void clients_free(struct steps_client **first)
{
	while (*first) {
		struct steps_client *c = *first;

		*first = c->next;
		client_free(c);
	}
}

void steps_fini(struct steps *s, struct post_client *client)
{
	post_fini(client, &s->post);
	post_fini(client, &s->progress.post);
	clients_free(&s->clients);
	clients_free(&s->passed);
	if (s->fd >= 0)
		close(s->fd);
	if (s->path)
		(void)unlink(s->path); /* Safe to delete: it is our socket in the attempt's own directory. */
	free(s->path);
	free(s->book);
	steps_init(s);
}

void steps_look(int epoll_fd)
{
	struct epoll_event events[64];
	int n = epoll_wait(epoll_fd, events, 64, 0); /* of more the next round hears */

	for (int i = 0; i < n; i++)
		((struct steps *)events[i].data.ptr)->ready = 1;
}

/* ---- the book ---- */

/* 1: it is there; 0: it is not, or cannot be read. */
static int book_find(const struct steps *s, const char *name, struct dtss_step *ret_step)
{
	size_t used;

	for (size_t at = 0; at < s->len; at += used) {
		if (dtss_step_decode(s->book + at, s->len - at, ret_step, &used) < 0)
			return 0;
		if (strcmp(ret_step->name, name) == 0)
			return 1;
	}
	return 0;
}

/* NULL, or why not. */
static const char *book_add(struct steps *s, const struct dtss_step *step)
{
	size_t len = dtss_step_encode(step, NULL, 0);
	char *more;

	if (s->len + len > DTSS_STEPS_BYTES_MAX)
		return "the steps of a task are limited to 1 MiB in total";
	more = realloc(s->book, s->len + len);
	if (!more)
		return "the agent is out of memory";
	s->book = more;
	s->len += dtss_step_encode(step, s->book + s->len, len);
	return NULL;
}

/* ---- the details of a step: 32 bits, little-endian, with its hash, plus 1 if it changed temporary files ---- */

/* An argument with a secret is left out, because the hash is stored and would confirm a guess. */
static uint32_t details_hash(const struct steps *s, const char *arguments, size_t len)
{
	/* The attempt's directory is DIR/FENCE, and its socket is DIR/FENCE.own/steps. */
	const char *own_end = strrchr(s->path, '.');
	const size_t own_len = own_end ? (size_t)(own_end - s->path) : 0;
	uint64_t hash = TEXT_HASH;

	for (size_t at = 0, n; at < len; at += n + 1) {
		n = strnlen(arguments + at, len - at);
		hash = step_hash_argument(hash, arguments + at, secrets_find(s->secrets, arguments + at, n) ? 0 : n,
					  s->path, own_len);
	}
	return (uint32_t)(hash ^ hash >> 32) & ~1U;
}

struct fingerprint {
	uint64_t sum;
	size_t entries;
};

/* A directory's time changes even if a file in it has only come and gone, so only its name counts. */
static int fingerprint_entry(void *ctx, const struct walk_entry *entry)
{
	struct fingerprint *f = ctx;

	f->sum += S_ISDIR(entry->st.st_mode) ? text_hash(TEXT_HASH, entry->path, strlen(entry->path)) :
					       received_hash(entry->path, &entry->st, 0);
	return ++f->entries > STEP_FILES_LOOK_MAX;
}

/* Returns a hash of the files that end with the attempt: its result and its temporary directory. */
static uint64_t files_fingerprint(const struct steps *s)
{
	struct fingerprint f = { 0 };
	char result[PATH_LEN_MAX];
	struct stat st;

	snprintf(result, sizeof result, "%.*s/result", (int)(strrchr(s->path, '/') - s->path), s->path);
	if (lstat(result, &st) == 0)
		f.sum = received_hash("", &st, 0);
	if (s->dir && !walk_tree(s->dir, fingerprint_entry, &f))
		return FINGERPRINT_UNKNOWN;
	return f.sum ? f.sum : FINGERPRINT_EMPTY;
}

static void details_add(struct steps *s, const struct steps_client *c)
{
	const int has_changed_files = c->files == FINGERPRINT_UNKNOWN || files_fingerprint(s) != c->files;
	const uint32_t value = htole32(c->hash | (uint32_t)has_changed_files);

	if (c->hash) /* If this fails, the step is skipped without a check. */
		(void)book_add(s, &(struct dtss_step){ STEP_DETAILS, &value, sizeof value });
}

/* Returns the details that follow this step of the book, or 0 if it has none. */
static uint32_t details_of(const struct steps *s, struct dtss_step step)
{
	const size_t next = (size_t)((const char *)step.value - s->book) + step.value_len;
	uint32_t value;

	if (dtss_step_decode(s->book + next, s->len - next, &step, &(size_t){ 0 }) < 0 ||
	    strcmp(step.name, STEP_DETAILS) != 0 || step.value_len < sizeof value)
		return 0;
	memcpy(&value, step.value, sizeof value);
	return le32toh(value);
}

/* Returns 1 if both commands are known, and differ. */
static int has_other_command(const struct steps *s, const struct steps_client *c, struct dtss_step step)
{
	const uint32_t hash = details_of(s, step) & ~1U;

	return c->hash && hash && c->hash != hash;
}

static int allows_lost_files(const struct steps *s)
{
	return (s->warnings->allow & DTSS_WARNING_BIT(DTSS_WARNING_STEP_FILES_LOST)) != 0;
}

/* Returns 1 if this step of the book has produced something that this attempt lacks. */
static int has_lost_files(const struct steps *s, struct dtss_step step)
{
	const int wrote_file = step.value_len == strlen(STEP_WROTE_FILE) &&
			       memcmp(step.value, STEP_WROTE_FILE, step.value_len) == 0;

	return wrote_file || (details_of(s, step) & 1);
}

/* ---- who asks ---- */

static void client_say(struct steps_client *c, char what, const void *data, size_t len)
{
	char message[1 + DTSS_STEP_VALUE_LEN_MAX];

	message[0] = what;
	memcpy(message + 1, data, len);
	(void)send(c->fd, message, 1 + len, MSG_NOSIGNAL | MSG_DONTWAIT); /* who has gone is found by recv() */
}

static void client_refuse(struct steps_client *c, const char *why)
{
	client_say(c, '-', why, strlen(why));
	c->state = CLIENT_SILENT;
}

static int name_is_taken(const struct steps *s, const char *name)
{
	for (const struct steps_client *c = s->passed; c; c = c->next)
		if (strcmp(c->name, name) == 0)
			return 1;
	for (const struct steps_client *c = s->clients; c; c = c->next)
		if (c->state >= CLIENT_WORKS && strcmp(c->name, name) == 0)
			return 1;
	return 0;
}

static void name_pass(struct steps *s, const char *name)
{
	struct steps_client *c = calloc(1, sizeof *c);

	if (!c)
		return; /* used again, it is found to be done: better than not to go on */
	c->fd = -1;
	memcpy(c->name, name, sizeof c->name);
	c->next = s->passed;
	s->passed = c;
}

/* Finds an unused step with this name, any number and the client's command, because the order of a loop may vary. */
static int find_same_command(const struct steps *s, const struct steps_client *c, const char *name,
			     struct dtss_step *ret_step)
{
	size_t used;

	for (size_t at = 0; at < s->len && dtss_step_decode(s->book + at, s->len - at, ret_step, &used) == 0;
	     at += used)
		if (step_has_name(ret_step->name, name) && (details_of(s, *ret_step) & ~1U) == c->hash &&
		    !name_is_taken(s, ret_step->name))
			return 1;
	return 0;
}

/* The book is there. */
static void client_answer(struct steps *s, struct steps_client *c)
{
	char name[STEP_NAME_LEN_MAX + 1];
	struct dtss_step step;

	memcpy(name, c->name, sizeof name);
	name[sizeof name - 1] = '\0';
	for (int n = 2; name_is_taken(s, c->name); n++)
		snprintf(c->name, sizeof c->name, "%s#%d", name, n);
	if (!book_find(s, c->name, &step)) {
		c->files = files_fingerprint(s);
		client_say(c, '!', c->name, strlen(c->name));
		c->state = CLIENT_WORKS;
	} else if (has_other_command(s, c, step) && !find_same_command(s, c, name, &step)) {
		snprintf(s->refusal, sizeof s->refusal, STEP_OTHER_COMMAND, name);
		client_refuse(c, s->refusal);
	} else if (has_lost_files(s, step) && !allows_lost_files(s)) {
		snprintf(s->refusal, sizeof s->refusal, STEP_OUTPUT_LOST, name);
		client_refuse(c, s->refusal);
	} else if ((size_t)((const char *)step.value - s->book) > s->stored) {
		memcpy(c->name, name,
		       sizeof name); /* The record is not durable yet, so the client is answered later. */
	} else {
		snprintf(c->name, sizeof c->name, "%s", step.name);
		name_pass(s, c->name);
		client_say(c, '=', step.value, step.value_len);
		c->state = CLIENT_SILENT;
	}
}

/* A masked value would differ from the real one when the step is skipped, so the step is refused instead. */
static const char *secret_refusal(const struct steps *s, const char *message, size_t len)
{
	static char why[DTSS_DETAIL_LEN_MAX + 1];
	const char *name = secrets_find(s->secrets, message + 1, len - 1);

	if (!name)
		return NULL;
	snprintf(why, sizeof why, "the step cannot be recorded, because its %s contains the value of %s",
		 message[0] == '?' ? "name" : "output", name);
	return why;
}

static void client_reports(struct steps *s, struct steps_client *c, const char *text, size_t len)
{
	const char *why = secrets_find(s->secrets, text, len) ?
				  "the progress cannot be reported, because it contains a secret" :
				  progress_note(&s->progress, text, len);

	if (why)
		client_refuse(c, why);
	else
		client_say(c, '=', "", 0);
}

static void client_loses_output(struct steps *s, struct steps_client *c, const char *why, size_t len)
{
	if (allows_lost_files(s)) {
		client_say(c, '=', "", 0);
		return;
	}
	if (secrets_find(s->secrets, why, len))
		snprintf(s->refusal, sizeof s->refusal, STEP_OUTPUT_LOST, MASK_TEXT);
	else
		snprintf(s->refusal, sizeof s->refusal, "%.*s", (int)len, why);
	client_refuse(c, s->refusal);
}

static int has_received(const struct steps *s, const char *hash)
{
	char path[PATH_LEN_MAX], hashes[4096 * sizeof(uint64_t)];
	FILE *file = s->dir && snprintf(path, sizeof path, "%s" COPIES_SUFFIX, s->dir) > 0 ? fopen(path, "re") : NULL;
	int found = 0;

	for (size_t len; file && !found && (len = fread(hashes, 1, sizeof hashes, file)) > 0;)
		found = memmem(hashes, len, hash, sizeof(uint64_t)) != NULL;
	return file && fclose(file) == 0 && found;
}

static void client_hears(struct steps *s, struct steps_client *c, const char *message, size_t len)
{
	const struct dtss_step step = { c->name, message + 1, len - 1 };
	const char *why = s->over ? s->over : secret_refusal(s, message, len);

	if (message[0] == '?' && c->state == CLIENT_SILENT && len > 1 && len - 1 <= STEP_NAME_LEN_MAX) {
		memcpy(c->name, message + 1, len - 1);
		c->name[len - 1] = '\0';
		c->state = CLIENT_ASKS;
		if (s->over && !s->passed) /* This tells attempt_files_send() that the task uses steps. */
			name_pass(s, c->name);
		if (why)
			client_refuse(c, why);
	} else if (message[0] == '+' && c->state == CLIENT_WORKS && step.value_len <= DTSS_STEP_VALUE_LEN_MAX) {
		why = why ? why : book_add(s, &step);
		if (why)
			client_refuse(c, why);
		else
			details_add(s, c);
		c->state = why ? c->state : CLIENT_TELLS;
		c->end = s->len;
	} else if (message[0] == '-' && len > 1 && (c->state == CLIENT_SILENT || c->state == CLIENT_WORKS)) {
		client_loses_output(s, c, message + 1, len - 1);
	} else if (message[0] == '~' && c->state == CLIENT_SILENT) {
		c->hash = details_hash(s, message + 1, len - 1);
		client_say(c, '=', "", 0);
	} else if (message[0] == '%' && c->state == CLIENT_SILENT) {
		client_reports(s, c, message + 1, len - 1);
	} else if (message[0] == '<' && c->state == CLIENT_SILENT && len == 3) {
		s->previous = (uint8_t)message[1];
		s->previous_err = (uint8_t)message[2];
		s->previous_ns = dtss_now().mono_ns;
		client_say(c, '=', "", 0);
	} else if (message[0] == '^' && c->state == CLIENT_SILENT && len == 1 + sizeof(uint64_t)) {
		client_say(c, has_received(s, message + 1) ? '=' : '!', "", 0);
	} else if (message[0] == '|' && c->state == CLIENT_SILENT && len == 1 + sizeof s->outputs[0]) {
		uint64_t inode;
		int is_own;

		memcpy(&inode, message + 1, sizeof inode);
		is_own = inode == s->outputs[0] || inode == s->outputs[1];
		client_say(c, is_own ? '=' : '!', "", 0);
	} else {
		client_refuse(c, "the agent received an invalid step request");
	}
}

/* 0: it has gone. */
static int client_listen(struct steps *s, struct steps_client *c)
{
	char message[2 + DTSS_STEP_VALUE_LEN_MAX];
	ssize_t n = recv(c->fd, message, sizeof message, MSG_DONTWAIT);

	if (n > 0)
		client_hears(s, c, message, (size_t)n);
	return n > 0 || (n < 0 && (errno == EAGAIN || errno == EINTR));
}

static void steps_accept(struct steps *s)
{
	size_t count = 0;
	int fd;

	for (const struct steps_client *c = s->clients; c; c = c->next)
		count++;
	while (count < STEPS_CLIENTS_MAX && (fd = accept4(s->fd, NULL, NULL, SOCK_CLOEXEC | SOCK_NONBLOCK)) >= 0) {
		struct steps_client *c = calloc(1, sizeof *c);

		if (!c || steps_watch(s, fd) != 0) {
			close(fd);
			free(c);
			return;
		}
		c->fd = fd;
		c->next = s->clients;
		s->clients = c;
		count++;
	}
}

static void steps_listen(struct steps *s)
{
	struct steps_client **at = &s->clients;

	s->ready = 0;
	steps_accept(s);
	while (*at) {
		struct steps_client *c = *at;

		if (client_listen(s, c)) {
			at = &c->next;
			continue;
		}
		*at = c->next;
		client_free(c);
	}
}

/* ---- the scheduler ---- */

static void steps_answered(struct steps *s, uint64_t now_ns)
{
	long status = s->post.status;

	s->post.state = POST_IDLE;
	if (now_ns < s->stall_ns && (status / 100 == 2 || post_rejected(&s->post)))
		s->stall_ns = 0;
	if (status >= 200 && status < 300) {
		s->failures = 0;
		if (!s->loading) {
			s->own += s->sending;
			s->stored = s->own;
		} else if (s->post.len == 0 || (s->book = malloc(s->post.len))) {
			s->len = s->stored = s->post.len;
			if (s->len > 0)
				memcpy(s->book, s->post.response, s->len);
			s->known = 1;
		}
	} else if (post_rejected(&s->post)) {
		s->over = status == 409 ? "this attempt has ended, so the scheduler no longer records its steps" :
					  "the scheduler does not record steps";
	} else {
		s->retry_ns = post_again_ns(&s->post, &s->failures, now_ns);
	}
}

/* Who waits for that is told. */
static void steps_tell(struct steps *s)
{
	for (struct steps_client *c = s->clients; c; c = c->next) {
		if (s->over && (c->state == CLIENT_ASKS || c->state == CLIENT_TELLS)) {
			client_refuse(c, s->over);
		} else if (c->state == CLIENT_ASKS && s->known) {
			client_answer(s, c);
		} else if (c->state == CLIENT_TELLS && c->end <= s->stored) {
			name_pass(s, c->name);
			client_say(c, '=', "", 0);
			c->state = CLIENT_SILENT;
		}
	}
}

static void steps_send(struct steps *s, struct post_client *client, const char *path, const char *log_path,
		       uint64_t now_ns)
{
	char full[PATH_LEN_MAX], *body;

	s->stall_ns = s->stall_ns ? s->stall_ns : now_ns + STEPS_STALL_MS * NS_PER_MS;
	s->loading = !s->known;
	s->sending = s->loading ? 0 : s->len - s->own;
	body = malloc(s->sending + 1);
	if (body && s->sending > 0)
		memcpy(body, s->book + s->own, s->sending);
	snprintf(full, sizeof full, s->loading ? "%s" : "%s&stream=steps&offset=%zu", s->loading ? path : log_path,
		 s->own);
	if (!body || post_transfer(client, &s->post, full, body, s->sending) < 0)
		s->retry_ns = post_again_ns(&s->post, &s->failures, now_ns);
}

/* 1: there is something to ask or to tell. */
static int steps_wanted(const struct steps *s)
{
	const struct steps_client *c = s->clients;

	if (s->over || s->known)
		return !s->over && s->len > s->stored;
	while (c && c->state != CLIENT_ASKS)
		c = c->next;
	return c != NULL;
}

void steps_step(struct steps *s, struct post_client *client, const char *path, const char *log_path, uint64_t now_ns,
		uint64_t *ret_again_ns)
{
	if (s->fd < 0)
		return;
	if (s->ready)
		steps_listen(s);
	if (s->post.state == POST_DONE)
		steps_answered(s, now_ns);
	steps_tell(s);
	progress_step(&s->progress, client, log_path, now_ns, ret_again_ns);
	if (!steps_wanted(s) || s->post.state == POST_BUSY)
		return;
	if (now_ns >= s->retry_ns)
		steps_send(s, client, path, log_path, now_ns);
	if (s->post.state != POST_BUSY && s->retry_ns < *ret_again_ns)
		*ret_again_ns = s->retry_ns;
}

/* ---- re-execution ---- */

static void steps_descriptor_transfer(struct steps *s, int *fd, struct state state)
{
	state_descriptor(state, "socket", fd);
	if (!state_saving(state) && *fd >= 0)
		state_fail(state, steps_watch(s, *fd));
}

static void clients_transfer(struct steps *s, struct steps_client **at, struct state list)
{
	for (size_t i = 0; state_saving(list) ? *at != NULL : i < state_count(list); i++, at = &(*at)->next) {
		const struct state item = state_item(list, i);

		if (!*at && !(*at = calloc(1, sizeof **at))) {
			state_fail(list, ENOMEM);
			return;
		}
		steps_descriptor_transfer(s, &(*at)->fd, item);
		STATE_NUMBER(item, "state", (*at)->state);
		STATE_NUMBER(item, "end", (*at)->end);
		STATE_NUMBER(item, "hash", (*at)->hash);
		if (!state_saving(item)) /* data 0.9: its state has no fingerprint. */
			(*at)->files = FINGERPRINT_EMPTY;
		STATE_NUMBER(item, "fingerprint", (*at)->files);
		STATE_CHARS(item, "name", (*at)->name);
	}
}

void steps_transfer(struct steps *s, int epoll_fd, struct state state)
{
	s->epoll_fd = epoll_fd;
	steps_descriptor_transfer(s, &s->fd, state);
	state_string(state, "path", &s->path);
	state_bytes(state, "book", &s->book, &s->len, 0);
	STATE_NUMBER(state, "stored", s->stored);
	STATE_NUMBER(state, "own", s->own);
	STATE_NUMBER(state, "known", s->known);
	STATE_NUMBER(state, "stall_ns", s->stall_ns);
	STATE_NUMBER(state, "previous", s->previous);
	STATE_NUMBER(state, "previous_err", s->previous_err);
	STATE_NUMBER(state, "previous_ns", s->previous_ns);
	STATE_NUMBER(state, "stdout", s->outputs[0]);
	STATE_NUMBER(state, "stderr", s->outputs[1]);
	STATE_CHARS(state, "refusal", s->refusal);
	STATE_CHARS(state, "progress", s->progress.text);
	clients_transfer(s, &s->clients, state_list(state, "clients"));
	clients_transfer(s, &s->passed, state_list(state, "passed"));
}
