/* SPDX-License-Identifier: MIT */
#include "dtss-agent/container/registry_auth.h"

#include <errno.h>
#include <jansson.h>
#include <pwd.h>
#include <stdarg.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <strings.h>
#include <unistd.h>
#include "common/base64.h"
#include "common/log.h"
#include "common/text_file.h"
#include "dtss-agent/base/limits.h"

#define HUB_SERVER "https://index.docker.io/v1/"
#define HEADER_NAME "X-Registry-Auth: "
#define BLANKS " \t\r\n"
/* These two strings are part of the protocol of credential helpers. */
#define HELPER_NOT_FOUND "credentials not found in native keychain"
#define HELPER_TOKEN_USER "<token>"

__attribute__((format(printf, 2, 3))) static void auth_fail(struct registry_auth *auth, const char *format, ...)
{
	va_list args;

	va_start(args, format);
	vsnprintf(auth->error, sizeof auth->error, format, args);
	va_end(args);
	auth->state = REGISTRY_AUTH_FAILED;
}

static void auth_erase(char *text)
{
	if (text)
		explicit_bzero(text, strlen(text));
	free(text);
}

/* Returns NULL if the member is missing, empty or not a string. */
static const char *auth_text(const json_t *object, const char *name)
{
	const json_t *value = json_object_get(object, name);

	return json_string_length(value) > 0 ? json_string_value(value) : NULL;
}

/* ---- names of registries ---- */

/* Reduces "https://HOST/PATH" to HOST, and all names of Docker Hub to one. */
static void auth_host(const char *server, char host[DTSS_IMAGE_LEN_MAX + 1])
{
	const char *scheme_end = strstr(server, "://");

	server = scheme_end ? scheme_end + 3 : server;
	snprintf(host, DTSS_IMAGE_LEN_MAX + 1, "%.*s", (int)strcspn(server, "/"), server);
	if (strcasecmp(host, "index.docker.io") == 0 || strcasecmp(host, "registry-1.docker.io") == 0)
		snprintf(host, DTSS_IMAGE_LEN_MAX + 1, "docker.io");
}

/* The first component of a name is a registry only if it cannot be a user of Docker Hub. */
static void auth_server_of(const char *image, char server[DTSS_IMAGE_LEN_MAX + 1])
{
	auth_host(image, server);
	if (!strchr(image, '/') || strcasecmp(server, "docker.io") == 0 ||
	    (!strpbrk(server, ".:ABCDEFGHIJKLMNOPQRSTUVWXYZ") && strcmp(server, "localhost") != 0))
		snprintf(server, DTSS_IMAGE_LEN_MAX + 1, HUB_SERVER);
}

/* Writes the image's path in its registry without the tag and digest, between slashes, as in "/team/app/". */
static void auth_path_of(const char *image, const char *server, char path[AUTH_PATH_CAP])
{
	const int is_hub = strcmp(server, HUB_SERVER) == 0;
	char host[DTSS_IMAGE_LEN_MAX + 1];
	const char *name = strchr(image, '/');

	auth_host(image, host);
	name = name && (!is_hub || strcasecmp(host, "docker.io") == 0) ? name + 1 : image;
	snprintf(path, AUTH_PATH_CAP, "%s/%.*s/", is_hub && !strchr(name, '/') ? "/library" : "",
		 (int)strcspn(name, ":@"), name);
}

/*
 * Returns the length of the key's namespace if the path is in it, or -1. Podman writes keys such as "HOST/team". The path
 * of a URL and the API versions "/v1/" and "/v2/" are no namespaces, so such keys stand for the whole registry.
 */
static int auth_namespace_len(const char *key, const char *path)
{
	const char *prefix = key + strcspn(key, "/");
	size_t len = strlen(prefix);

	if (strstr(key, "://") || strcmp(prefix, "/v1/") == 0 || strcmp(prefix, "/v2/") == 0)
		return 0;
	len -= len > 0 && prefix[len - 1] == '/';
	return strncmp(path, prefix, len) == 0 && path[len] == '/' ? (int)len : -1;
}

/* Returns the member with the longest match, or NULL. Among equals, a key that is spelled exactly like the server wins. */
static json_t *auth_entry(json_t *entries, const struct registry_auth *auth)
{
	char wanted[DTSS_IMAGE_LEN_MAX + 1], host[DTSS_IMAGE_LEN_MAX + 1];
	json_t *entry, *best = json_object_get(entries, auth->server);
	int best_len = best ? 0 : -1;
	const char *key;

	auth_host(auth->server, wanted);
	json_object_foreach (entries, key, entry) {
		const int len = auth_namespace_len(key, auth->path);

		auth_host(key, host);
		if (len > best_len && strcasecmp(host, wanted) == 0) {
			best = entry;
			best_len = len;
		}
	}
	return best;
}

/* ---- the header ---- */

/* Decodes base64 in place. Returns 0, or -1 if the text is not base64 or contains a NUL. */
static int auth_decode(char *text)
{
	const char *padding = text + strspn(text, BASE64_STANDARD BLANKS); /* The base64 command wraps its output. */
	const size_t encoded_len = strlen(text);
	size_t len;

	if (padding[strspn(padding, "=" BLANKS)] != '\0')
		return -1;
	len = base64_decode(text, text);
	memset(text + len, 0, encoded_len - len);
	return strlen(text) == len ? 0 : -1;
}

/* Each value may be NULL. */
static void auth_finish(struct registry_auth *auth, const char *user, const char *password, const char *identity_token,
			const char *registry_token)
{
	json_t *object;
	char *text;

	auth->state = REGISTRY_AUTH_DONE;
	if (!password && !identity_token && !registry_token)
		return;
	object = json_pack("{s:s*,s:s*,s:s*,s:s*,s:s}", "username", user, "password", password, "identitytoken",
			   identity_token, "registrytoken", registry_token, "serveraddress", auth->server);
	text = object ? json_dumps(object, JSON_COMPACT) : NULL;
	auth->header = text ? malloc(sizeof HEADER_NAME + BASE64_LEN(strlen(text))) : NULL;
	if (auth->header) /* Padded base64url is the only form that both engines accept. */
		base64_encode(stpcpy(auth->header, HEADER_NAME), text, strlen(text), BASE64_URL);
	else
		auth_fail(auth, "out of memory");
	auth_erase(text);
	json_decref(object);
}

/* ---- the configuration ---- */

static int auth_is_utf8(const char *text)
{
	json_t *string = json_string(text);

	json_decref(string);
	return string != NULL;
}

static void auth_from_entry(struct registry_auth *auth, const json_t *entry, const char *path)
{
	const char *user = auth_text(entry, "username"), *password = auth_text(entry, "password");
	const char *encoded = auth_text(entry, "auth");
	char *pair = encoded ? strdup(encoded) : NULL, *colon = NULL;

	if (pair && auth_decode(pair) == 0 && auth_is_utf8(pair) && (colon = strchr(pair, ':')) != NULL) {
		*colon = '\0';
		user = pair;
		password = colon + 1;
	}
	if (encoded && !pair)
		auth_fail(auth, "out of memory");
	else if ((encoded && !colon) || (entry && !json_is_object(entry)))
		auth_fail(auth,
			  "%s: the entry for %s must have \"auth\": USER:PASSWORD in base64; run docker login again",
			  path, auth->server);
	else
		auth_finish(auth, user, password, auth_text(entry, "identitytoken"), auth_text(entry, "registrytoken"));
	if (colon)
		*colon = ':';
	auth_erase(pair);
}

static void auth_from_helper(struct registry_auth *auth, const char *name, const char *path, uint64_t timeout_ms)
{
	const char *const argv[] = { auth->helper, "get", NULL };
	int err;

	if (name[strspn(name, BASE64_ALPHANUMERIC "._-")] != '\0' ||
	    snprintf(auth->helper, sizeof auth->helper, "docker-credential-%s", name) >= (int)sizeof auth->helper) {
		auth_fail(auth, "%s: the name of a credential helper must be a word, such as \"pass\"", path);
		return;
	}
	err = tool_start(&auth->tool, argv, auth->server, timeout_ms);
	if (err == ENOENT)
		auth_fail(auth, "%s is not in the agent's PATH; install it or remove it from %s", auth->helper, path);
	else if (err)
		auth_fail(auth, "cannot run %s: %s", auth->helper, strerror(err));
}

/* Docker's own parser treats null like a missing member. */
static int auth_has_type(const json_t *value, json_type type)
{
	return !value || json_is_null(value) || json_typeof(value) == type;
}

static void auth_from_config(struct registry_auth *auth, json_t *config, const char *path, uint64_t timeout_ms)
{
	json_t *auths = json_object_get(config, "auths"), *helpers = json_object_get(config, "credHelpers");
	const json_t *helper = auth_entry(helpers, auth);

	if (!helper)
		helper = json_object_get(config, "credsStore");
	if (!json_is_object(config) || !auth_has_type(auths, JSON_OBJECT) || !auth_has_type(helpers, JSON_OBJECT) ||
	    !auth_has_type(helper, JSON_STRING))
		auth_fail(
			auth,
			"%s: expected a JSON object; auths and credHelpers must be objects, and each helper name a string",
			path);
	else if (json_string_length(helper) > 0)
		auth_from_helper(auth, json_string_value(helper), path, timeout_ms);
	else
		auth_from_entry(auth, auth_entry(auths, auth), path);
}

/* Returns 0 if there is no configuration. */
static int auth_config_path(char path[PATH_LEN_MAX])
{
	const char *dir = getenv("DOCKER_CONFIG"), *home = getenv("HOME");
	const struct passwd *user;

	if (dir && dir[0])
		snprintf(path, PATH_LEN_MAX, "%s/config.json", dir);
	else if (home && home[0])
		snprintf(path, PATH_LEN_MAX, "%s/.docker/config.json", home);
	else if ((user = getpwuid(geteuid())) != NULL)
		snprintf(path, PATH_LEN_MAX, "%s/.docker/config.json", user->pw_dir);
	else
		return 0;
	return access(path, F_OK) == 0 || (errno != ENOENT && errno != ENOTDIR);
}

void registry_auth_begin(struct registry_auth *auth, const char *image, uint64_t helper_timeout_ms)
{
	struct problem problem = { 0 };
	char path[PATH_LEN_MAX], *text = NULL;
	json_t *config = NULL;
	json_error_t error;
	size_t len;

	*auth = (struct registry_auth){ .state = REGISTRY_AUTH_BUSY };
	auth_server_of(image, auth->server);
	auth_path_of(image, auth->server, auth->path);
	if (auth_config_path(path) && text_file_read(path, DOCKER_CONFIG_MAX, &text, &len, &problem) != 0)
		auth_fail(auth, "%s", problem.sentence);
	else if (!text || text[strspn(text, BLANKS)] == '\0')
		auth->state = REGISTRY_AUTH_DONE;
	else if (!(config = json_loads(text, 0, &error))) /* Jansson's message would quote the file. */
		auth_fail(auth, "%s:%d: the Docker configuration is not valid JSON", path, error.line);
	else
		auth_from_config(auth, config, path, helper_timeout_ms);
	json_decref(config);
	auth_erase(text);
}

/* ---- the helper's response ---- */

/* Its message goes only to the agent's log, because the task's submitter may not be entitled to see it. */
static void auth_helper_failed(struct registry_auth *auth)
{
	const char *out = auth->tool.out + strspn(auth->tool.out, BLANKS);
	const char *message = out[0] && !strchr(out, '{') ? out : auth->tool.err + strspn(auth->tool.err, BLANKS);

	if (!message[0])
		message = "expected a JSON object with Username and Secret";
	log_line(LOG_WARNING, "%s failed for %s: %.*s", auth->helper, auth->server, (int)strcspn(message, "\r\n"),
		 message);
	auth_fail(auth, "%s failed; see the agent's log", auth->helper);
}

static void auth_helper_exited(struct registry_auth *auth)
{
	json_t *response = json_loads(auth->tool.out, 0, NULL);
	const char *user = auth_text(response, "Username"), *secret = auth_text(response, "Secret");

	if (user && strcmp(user, HELPER_TOKEN_USER) == 0 && secret)
		auth_finish(auth, NULL, NULL, secret, NULL);
	else if (json_is_string(json_object_get(response, "Secret")))
		auth_finish(auth, user, secret, NULL, NULL);
	else if (strstr(auth->tool.out, HELPER_NOT_FOUND)) /* text-match: from the credential helper */
		auth->state = REGISTRY_AUTH_DONE;
	else
		auth_helper_failed(auth);
	json_decref(response);
}

void registry_auth_step(struct registry_auth *auth)
{
	if (auth->state != REGISTRY_AUTH_BUSY)
		return;
	switch (tool_poll(&auth->tool, 0)) {
	case TOOL_RUNNING:
		return;
	case TOOL_EXITED:
		auth_helper_exited(auth);
		break;
	case TOOL_TIMED_OUT:
		auth->timed_out = 1;
		auth_fail(auth, "%s did not finish in time; it may be waiting for a passphrase", auth->helper);
		break;
	case TOOL_TOO_MUCH_OUTPUT:
		auth_fail(auth, "%s printed more than %d bytes", auth->helper, TOOL_OUTPUT_MAX);
		break;
	case TOOL_NO_MEMORY:
		auth_fail(auth, "out of memory");
		break;
	}
	tool_fini(&auth->tool);
}

void registry_auth_fini(struct registry_auth *auth)
{
	tool_fini(&auth->tool);
	auth_erase(auth->header);
	auth->header = NULL;
}
