/* SPDX-License-Identifier: MIT */
#include "dtss-agent/net/join.h"

#include <errno.h>
#include <fcntl.h>
#include <fnmatch.h>
#include <jansson.h>
#include <limits.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <unistd.h>
#include "common/address/url.h"
#include "common/base64.h"
#include "common/text.h"
#include "dtss-agent/net/addresses.h"

#define PEM_WIDTH 64
#define JOIN_TIMEOUT_MS 30000
#define JOIN_FILE_MAX 65536
#define JOIN_PATH_MAX (PATH_LEN_MAX + 32)

/* ---- the line ---- */

static int join_invitation(const char *line, struct token *ret)
{
	const char *start = strchr(line, '#') + 1;
	char text[TOKEN_LEN_MAX + 2];
	struct problem p = { 0 };

	(void)snprintf(text, sizeof text, "%.*s", (int)strcspn(start, "."), start);
	return token_set(ret, text, &p);
}

/* Returns the certificates, or NULL. */
static const char *join_certificates(const char *line)
{
	const char *dot = strchr(strchr(line, '#'), '.');

	return dot ? dot + 1 : NULL;
}

int join_has_ca(const char *line)
{
	return join_certificates(line) != NULL;
}

static void join_server(const char *line, char server[JOIN_LINE_MAX + 1])
{
	(void)snprintf(server, JOIN_LINE_MAX + 1, "%.*s", (int)strcspn(line, "#"), line);
}

const char *join_check(const char *line)
{
	char server[JOIN_LINE_MAX + 1];
	struct token invitation;
	const char *ca;

	if (strlen(line) > JOIN_LINE_MAX)
		return "expected at most 16384 bytes";
	join_server(line, server);
	if (addresses_check(server) && url_may_have_password(line))
		return URL_PASSWORD_REFUSAL;
	if (!strchr(line, '#') || addresses_check(server) || join_invitation(line, &invitation) != 0)
		return "expected https://HOST:PORT#INVITATION, as dtss cluster invite prints it";
	ca = join_certificates(line);
	if (ca && (!ca[0] || ca[strspn(ca, BASE64_URL "~")]))
		return "the CA certificate in the invitation is damaged; copy the whole line from dtss cluster invite";
	if (ca && addresses_tls_count(server) != addresses_count(server))
		return "expected only https URLs in an invitation that has a CA certificate";
	return NULL;
}

/* Returns 1 if the lists have an item in common. Each ends at a '#' or with its string. */
static int lists_intersect(const char *list, const char *other, char separator)
{
	const char ends[] = { separator, '#', '\0' };

	for (size_t len; *list && *list != '#'; list += len + (list[len] == separator)) {
		const char *item = other;

		len = strcspn(list, ends);
		for (size_t n; *item && *item != '#'; item += n + (item[n] == separator)) {
			n = strcspn(item, ends);
			if (n == len && memcmp(item, list, len) == 0)
				return 1;
		}
	}
	return 0;
}

int join_is_same_cluster(const char *line, const char *other)
{
	if (join_has_ca(line) && join_has_ca(other))
		return lists_intersect(join_certificates(line), join_certificates(other), '~');
	return lists_intersect(line, other, ',');
}

static void join_add_pem(struct text *pem, const char *base64url, size_t len)
{
	static const char begin[] = "-----BEGIN CERTIFICATE-----", end[] = "\n-----END CERTIFICATE-----\n";

	text_add(pem, begin, strlen(begin));
	for (size_t i = 0; i < len; i++) {
		const char digit = base64_translate(base64url[i], BASE64_URL, BASE64_STANDARD);

		if (i % PEM_WIDTH == 0)
			text_add(pem, "\n", 1);
		text_add(pem, &digit, 1);
	}
	text_add(pem, "===", (4 - len % 4) % 4);
	text_add(pem, end, strlen(end));
}

/* ---- files ---- */

/* Returns 0 or an errno. The rename is made durable too, because the invitation cannot be used again. */
static int join_replace(char *path, const char *bytes, size_t len)
{
	char fresh[JOIN_PATH_MAX + 8], *slash = strrchr(path, '/');
	int fd, error = 0;

	(void)snprintf(fresh, sizeof fresh, "%s.XXXXXX", path);
	fd = mkostemp(fresh, O_CLOEXEC); /* Its mode is 0600. */
	if (fd < 0)
		return errno;
	errno = ENOSPC; /* A short write sets none. */
	/* Safe to overwrite: the file has this worker's credentials, and the complete replacement is synced first. */
	if (write(fd, bytes, len) != (ssize_t)len || fsync(fd) != 0 || rename(fresh, path) != 0) {
		error = errno;
		(void)unlink(fresh);
	}
	close(fd);
	(void)snprintf(fresh, sizeof fresh, "%.*s/", (int)(slash - path), path);
	(void)file_sync(fresh); /* Some file systems cannot synchronize a directory. */
	return error;
}

static int join_write(char *path, const char *bytes, size_t len, struct problem *p)
{
	int error = join_replace(path, bytes, len);

	return error ? problem_set(p, DTSS_E_IO, "cannot write %s: %s", path, strerror(error)) : 0;
}

/* A file that has these certificates followed by others is kept, because the operator has appended the next CA. */
static int join_write_pem(char *path, const char *ca, struct problem *p)
{
	char existing[2 * JOIN_LINE_MAX];
	struct text pem = { 0 };
	int rc = 0;

	for (size_t len; ca && *ca; ca += len + (ca[len] != '\0')) {
		len = strcspn(ca, "~");
		join_add_pem(&pem, ca, len);
	}
	if (pem.failed)
		rc = problem_set(p, DTSS_E_NOMEM, "out of memory");
	else if (file_head(path, existing, sizeof existing) <= (ssize_t)pem.len || !pem.len ||
		 memcmp(existing, pem.bytes, pem.len) != 0)
		rc = join_write(path, pem.bytes ? pem.bytes : "", pem.len, p);
	text_fini(&pem);
	return rc;
}

int join_write_ca(struct join *j, struct problem *p)
{
	const char *ca = join_certificates(j->line);

	j->ca[0] = '\0';
	if (!ca)
		return 0;
	(void)snprintf(j->ca, sizeof j->ca, "%s.ca.pem", j->base);
	return join_write_pem(j->ca, ca, p);
}

/* Takes the name and the token from a response or from the saved state. Returns 0 if they are invalid. */
static int join_take(struct join *j, const char *line, const json_t *object)
{
	const char *name = json_string_value(json_object_get(object, "name"));
	const char *token = json_string_value(json_object_get(object, "token"));
	const char *members = json_string_value(json_object_get(object, "members"));
	struct problem p = { 0 };

	if (!line || join_check(line) || !name || strlen(name) >= sizeof j->name || !token ||
	    token_set(&j->token, token, &p) != 0)
		return 0;
	(void)snprintf(j->members, sizeof j->members, "%s", members && !addresses_check(members) ? members : "");
	(void)snprintf(j->line, sizeof j->line, "%s", line);
	(void)snprintf(j->name, sizeof j->name, "%s", name);
	join_server(line, j->server);
	return 1;
}

static int join_parse(const char *path, json_t **ret_state, struct problem *p)
{
	char *text;
	size_t len;
	int rc = file_read(path, JOIN_FILE_MAX, &text, &len, p);

	if (rc != 0)
		return rc;
	*ret_state = json_loadb(text, len, 0, NULL);
	free(text);
	return 0;
}

static int join_read(struct join *j, const char *work_dir, const char *name, struct problem *p)
{
	char path[JOIN_PATH_MAX];
	json_t *state;
	int rc;

	if (snprintf(j->base, sizeof j->base, "%s/join%s%s", work_dir, name ? "-" : "", name ? name : "") >=
	    (int)sizeof j->base)
		return problem_set(p, DTSS_E_TOO_BIG, "--work-dir: the path is too long");
	(void)snprintf(path, sizeof path, "%s.json", j->base);
	if (access(path, F_OK) != 0 && (errno == ENOENT || errno == ENAMETOOLONG))
		return 0;
	rc = join_parse(path, &state, p);
	if (rc != 0)
		return rc;
	rc = join_take(j, json_string_value(json_object_get(state, "line")), state);
	json_decref(state);
	return rc ? 1 : problem_set(p, DTSS_E_CORRUPT, "%s is damaged; join again with a new invitation", path);
}

/* An agent that took its name from the invitation may be started with that --name later. */
int join_load(struct join *j, const char *work_dir, const char *name, struct problem *p)
{
	struct problem ignored = { 0 };

	if (name && join_read(j, work_dir, name, p) == 0 && join_read(j, work_dir, NULL, &ignored) == 1 &&
	    strcmp(j->name, name) == 0)
		return 1;
	return join_read(j, work_dir, name, p);
}

int join_load_file(struct join *j, const char *work_dir, const char *file, struct problem *p)
{
	char name[NAME_MAX + 1];

	if (strcmp(file, "join.json") == 0)
		return join_read(j, work_dir, NULL, p);
	if (fnmatch("join-*.json", file, 0) != 0)
		return 0;
	(void)snprintf(name, sizeof name, "%.*s", (int)(strlen(file) - strlen("join-.json")), file + strlen("join-"));
	return join_read(j, work_dir, name, p);
}

int join_set_owner(const struct join *j, uid_t uid, gid_t gid, struct problem *p)
{
	char path[JOIN_PATH_MAX];

	(void)snprintf(path, sizeof path, "%s.json", j->base);
	if (lchown(path, uid, gid) != 0 || (j->ca[0] && lchown(j->ca, uid, gid) != 0))
		return problem_set(p, DTSS_E_IO, "cannot change the owner of %s.*: %s", j->base, strerror(errno));
	return 0;
}

int join_read_token(const struct join *j, struct token *ret_token, struct problem *p)
{
	struct problem ignored = { 0 };
	char path[JOIN_PATH_MAX];
	struct token token;
	const char *text;
	json_t *state;
	int rc;

	(void)snprintf(path, sizeof path, "%s.json", j->base);
	rc = join_parse(path, &state, p);
	if (rc != 0)
		return rc;
	text = json_string_value(json_object_get(state, "token"));
	if (text && token_set(&token, text, &ignored) == 0)
		*ret_token = token;
	else
		rc = problem_set(p, DTSS_E_CORRUPT, "%s: expected a JSON object with a valid \"token\"", path);
	json_decref(state);
	return rc;
}

static int join_save(const struct join *j, struct problem *p)
{
	json_t *state = json_pack("{ss ss ss ss}", "line", j->line, "name", j->name, "token", j->token.text, "members",
				  j->members);
	char path[JOIN_PATH_MAX], *text = state ? json_dumps(state, JSON_INDENT(2)) : NULL;
	int rc;

	(void)snprintf(path, sizeof path, "%s.json", j->base);
	rc = text ? join_write(path, text, strlen(text), p) : problem_set(p, DTSS_E_NOMEM, "out of memory");
	free(text);
	json_decref(state);
	return rc;
}

int join_set_members(struct join *j, const char *members, struct problem *p)
{
	struct problem ignored = { 0 };

	if (strcmp(j->members, members) == 0)
		return 0;
	/* The operator may have rotated the token in the file. If the file is unusable, the last known token is written. */
	(void)join_read_token(j, &j->token, &ignored);
	(void)snprintf(j->members, sizeof j->members, "%s", members);
	return join_save(j, p);
}

/* ---- the exchange ---- */

/* Returns 0, DTSS_E_AGAIN if another scheduler of the list may do better, or another error. */
static int join_outcome(struct join *j, const char *line, const char *url, const struct post *post, struct problem *p)
{
	json_t *body = post->status && post->len ? json_loadb(post->response, post->len, 0, NULL) : NULL;
	const char *error = json_string_value(json_object_get(body, "error"));
	int rc = post->status == 0 || post->status >= 500 ? DTSS_E_AGAIN : DTSS_E_DENIED;

	if (post->status / 100 == 2 && join_take(j, line, body))
		rc = 0;
	else if (post->status == 0)
		problem_set(p, rc, "cannot connect to %s: %s", url, post->error);
	else if (post->status == 401)
		problem_set(
			p, rc,
			"%s rejected the invitation; it is wrong, expired or already used, so get a new one with dtss cluster invite",
			url);
	else if (post->leader[0])
		problem_set(
			p, rc,
			"%s is not the leader (leader: %s); try again, or put the leader's URL into the --join argument",
			url, post->leader);
	else
		problem_set(p, rc, "%s: %s (HTTP %ld)", url, error ? error : "unexpected response", post->status);
	json_decref(body);
	return rc;
}

static int join_post(struct join *j, const char *line, struct post_client *client, const char *name, struct problem *p)
{
	json_t *request = json_pack("{ss}", "name", name);
	char *body = request ? json_dumps(request, JSON_COMPACT) : NULL;
	struct post post = { 0 };
	int rc;

	json_decref(request);
	if (!body || post_begin(client, &post, "/api/v2/join", POST_JSON, body, strlen(body), JOIN_TIMEOUT_MS) < 0) {
		post_fini(client, &post);
		return problem_set(p, DTSS_E_INVALID, "cannot build the request; the worker name must be UTF-8");
	}
	while (post_step(client) == 0)
		(void)curl_multi_poll(client->multi, NULL, 0, JOIN_TIMEOUT_MS, NULL);
	rc = join_outcome(j, line, client->base, &post, p);
	post_fini(client, &post);
	return rc;
}

/* Tries each URL once. The problem lists the failure of each. */
static int join_round(struct join *j, const char *line, const char *server, const char *name,
		      const struct dtss_tls_config *tls, struct problem *p)
{
	struct addresses set = { 0 };
	struct post_client client;
	struct token invitation;
	int rc = DTSS_E_AGAIN;

	if (join_invitation(line, &invitation) != 0 || post_client_init(&client, server, invitation.text) < 0)
		return problem_set(p, DTSS_E_NOMEM, "out of memory");
	client.tls = *tls;
	if (addresses_open(&set, server) < 0)
		rc = problem_set(p, DTSS_E_NOMEM, "out of memory");
	for (const struct address *a = set.first; a && rc == DTSS_E_AGAIN; a = a->next) {
		struct problem one = { 0 };
		size_t len = strlen(p->sentence);

		rc = post_client_move(&client, a->url) < 0 ? problem_set(&one, DTSS_E_NOMEM, "out of memory") :
							     join_post(j, line, &client, name, &one);
		(void)snprintf(p->sentence + len, sizeof p->sentence - len, "%s%s", len ? "; " : "", one.sentence);
	}
	addresses_close(&set, &client);
	post_client_fini(&client);
	return rc;
}

/* The trial file leaves an earlier join intact, and proves that the directory is writable before the invitation is spent. */
int join_exchange(struct join *j, const char *line, const char *server, const char *name,
		  const struct dtss_tls_config *tls, struct problem *p)
{
	struct dtss_tls_config pinned = *tls;
	const char *ca = join_certificates(line);
	char trial[JOIN_PATH_MAX], own[JOIN_LINE_MAX + 1];
	int rc;

	*p = (struct problem){ 0 };
	(void)snprintf(trial, sizeof trial, "%s.ca.new", j->base);
	rc = join_write_pem(trial, ca, p);
	if (rc != 0)
		return rc;
	pinned.ca = ca ? trial : tls->ca;
	join_server(line, own);
	rc = join_round(j, line, server ? server : own, name, &pinned, p);
	(void)unlink(trial); /* Safe to delete: it is the trial file that was just written. */
	return rc == 0 ? join_save(j, p) : rc;
}
