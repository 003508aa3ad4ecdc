/* SPDX-License-Identifier: MIT */
#include "dtss-agent/container/engine.h"

#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/stat.h>
#include <unistd.h>
#include "common/json/json.h"
#include "common/log.h"
#include "dtss-agent/base/limits.h"

#define UNIX_SCHEME "unix://"

/* ---- sockets ---- */

static int sockets_add(struct engine_sockets *sockets, const char *dir, const char *name)
{
	const int fits = (size_t)snprintf(sockets->paths[sockets->count], UNIX_PATH_CAP, "%s%s", dir, name) <
			 UNIX_PATH_CAP;

	sockets->count += (size_t)fits;
	return fits;
}

const char *engine_sockets_parse(struct engine_sockets *sockets, const char *url)
{
	const char *path = strncmp(url, UNIX_SCHEME, strlen(UNIX_SCHEME)) == 0 ? url + strlen(UNIX_SCHEME) : url;

	sockets->count = 0;
	if (path[0] != '/')
		return "expected a socket on this machine, such as unix:///var/run/docker.sock";
	return sockets_add(sockets, "", path) ? NULL : "expected a socket path of at most 107 bytes";
}

void engine_sockets_usual(struct engine_sockets *sockets, const char *runtime_dir)
{
	sockets->count = 0;
	if (runtime_dir && runtime_dir[0] == '/') {
		(void)sockets_add(sockets, runtime_dir, "/docker.sock");
		(void)sockets_add(sockets, runtime_dir, "/podman/podman.sock");
	}
	(void)sockets_add(sockets, "/var/run", "/docker.sock");
	(void)sockets_add(sockets, "/run", "/podman/podman.sock");
}

/* ---- responses to probes ---- */

static const char *member_text(const json_t *object, const char *name)
{
	const char *text = json_string_value(json_object_get(object, name));

	return text ? text : "";
}

/* Returns NULL, or why the engine cannot be used. */
static const char *engine_read_version(struct container_engine *e, const json_t *response)
{
	const char *version = member_text(response, "Version"), *oldest = member_text(response, "MinAPIVersion");
	const json_t *component;
	size_t i;

	if (strverscmp(member_text(response, "ApiVersion"), ENGINE_API_VERSION) < 0)
		return "it does not support version " ENGINE_API_VERSION " of the Docker Engine API; upgrade it";
	e->traits = (struct engine_traits){ 0 };
	json_array_foreach (json_object_get(response, "Components"), i, component)
		e->traits.podman |= strcmp(member_text(component, "Name"), "Podman Engine") == 0;
	e->traits.device_requests = !e->traits.podman || strverscmp(version, "5.4") >= 0;
	snprintf(e->product, sizeof e->product, "%s %.40s", e->traits.podman ? "Podman" : "Docker", version);
	/* Some releases of Docker 29 reject 1.41. The requests that the agent makes are the same in later versions. */
	if (strverscmp(oldest, ENGINE_API_VERSION) < 0 || oldest[strspn(oldest, "0123456789.")])
		oldest = ENGINE_API_VERSION;
	snprintf(e->client.version, sizeof e->client.version, "%s", oldest);
	return NULL;
}

/* Returns NULL, or why the engine cannot be used. */
static const char *engine_read_info(struct container_engine *e, const json_t *info)
{
	struct stat st;

	e->traits.rootless = json_lists(info, "SecurityOptions", "name=rootless") ||
			     json_is_true(json_object_get(info, "Rootless"));
	if (strcmp(member_text(info, "OperatingSystem"), "Docker Desktop") == 0)
		return "Docker Desktop runs containers in a virtual machine; use Docker Engine or Podman";
	if (json_lists(info, "SecurityOptions", "name=userns"))
		return "it remaps user IDs (userns-remap), so containers cannot run as the task's user";
	if (e->traits.rootless && (e->other_users || stat(e->client.socket, &st) < 0 || st.st_uid != geteuid()))
		return "it is rootless, so the agent and its tasks must run as the engine's user";
	return NULL;
}

/* ---- probes ---- */

/* Until one socket has worked, each is tried in turn. */
static void engine_try_next_socket(struct container_engine *e, uint64_t now_ns)
{
	const size_t next = (e->current + 1) % e->sockets.count;
	char *path = strdup(e->sockets.paths[next]);

	if (!path)
		return;
	free(e->client.socket);
	e->client.socket = path;
	e->current = next;
	if (next > 0)
		e->probe_ns = now_ns;
}

static void engine_down(struct container_engine *e, const char *why, uint64_t now_ns)
{
	const int absent = e->quiet && access(e->client.socket, F_OK) < 0;

	snprintf(e->why, sizeof e->why, "%s", why);
	if (!absent && !(e->logged & 1U << e->current)) {
		log_line(LOG_WARNING,
			 "cannot use the container engine at " UNIX_SCHEME
			 "%s: %s; taking no container tasks until it works",
			 e->client.socket, e->why);
		e->logged |= 1U << e->current;
	}
	engine_request_fini(&e->client, &e->request);
	e->probe = ENGINE_PROBE_VERSION;
	e->probe_ns = now_ns + (absent ? ENGINE_PING_MS : ENGINE_RETRY_MS) * NS_PER_MS;
	engine_try_next_socket(e, now_ns);
}

/* The agent stays with this socket, because its containers are there. */
static void engine_up(struct container_engine *e)
{
	log_line(LOG_INFO, "running container tasks with %s%s at " UNIX_SCHEME "%s",
		 e->traits.rootless ? "rootless " : "", e->product, e->client.socket);
	(void)engine_sockets_parse(&e->sockets, e->client.socket);
	e->current = 0;
	e->logged = 0;
	e->quiet = 0;
}

static void engine_probed(struct container_engine *e, uint64_t now_ns)
{
	json_t *response = engine_request_json(&e->request);
	const char *why = e->request.status == 200 ? NULL : e->request.error;

	if (!why && e->probe == ENGINE_PROBE_VERSION)
		why = engine_read_version(e, response);
	else if (!why && e->probe == ENGINE_PROBE_INFO)
		why = engine_read_info(e, response);
	json_decref(response);
	if (why) {
		engine_down(e, why, now_ns);
		return;
	}
	engine_request_fini(&e->client, &e->request);
	if (e->probe == ENGINE_PROBE_INFO)
		engine_up(e);
	e->probe = e->probe == ENGINE_PROBE_VERSION ? ENGINE_PROBE_INFO : ENGINE_PROBE_PING;
	e->probe_ns = e->probe == ENGINE_PROBE_PING ? now_ns + ENGINE_PING_MS * NS_PER_MS : now_ns;
}

static void engine_probe(struct container_engine *e)
{
	static const char *const paths[] = { "/version", "/info", "/_ping" };
	const uint64_t timeout_ms = e->probe == ENGINE_PROBE_PING ? ENGINE_PROBE_MS : ENGINE_DESCRIBE_MS;
	const struct engine_call call = { .method = "GET", .path = paths[e->probe], .timeout_ms = timeout_ms };
	struct engine_client *client = &e->client;
	const char first = client->version[0];

	/* The first probe has no version in its path, because it asks which versions there are. */
	if (e->probe == ENGINE_PROBE_VERSION)
		client->version[0] = '\0';
	engine_request_begin(client, &e->request, &call);
	client->version[0] = first;
}

int container_engine_init(struct container_engine *e, const struct engine_sockets *sockets, int quiet, int other_users)
{
	*e = (struct container_engine){ .sockets = *sockets, .quiet = quiet, .other_users = other_users };
	return engine_client_init(&e->client, sockets->paths[0]);
}

void container_engine_fini(struct container_engine *e)
{
	engine_request_fini(&e->client, &e->request);
	engine_client_fini(&e->client);
}

void container_engine_step(struct container_engine *e, uint64_t now_ns)
{
	(void)engine_client_step(&e->client, now_ns);
	if (e->request.state == ENGINE_DONE)
		engine_probed(e, now_ns);
	if (e->request.state == ENGINE_IDLE && now_ns >= e->probe_ns)
		engine_probe(e);
}

void container_engine_deadline(const struct container_engine *e, uint64_t *ret_again_ns)
{
	if (e->client.timer_ns < *ret_again_ns)
		*ret_again_ns = e->client.timer_ns;
	if (e->request.state == ENGINE_IDLE && e->probe_ns < *ret_again_ns)
		*ret_again_ns = e->probe_ns;
}

int container_engine_is_up(const struct container_engine *e)
{
	return e->probe == ENGINE_PROBE_PING;
}

void container_engine_lost(struct container_engine *e, const char *why, uint64_t now_ns)
{
	if (container_engine_is_up(e))
		engine_down(e, why, now_ns);
}
