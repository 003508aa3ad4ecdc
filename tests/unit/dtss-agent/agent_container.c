/* SPDX-License-Identifier: MIT */
/* What the agent sends to a container engine and concludes from its responses, for engines that CI cannot run. */
#include <check.h>
#include <poll.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/socket.h>
#include <unistd.h>
#include "common/log.h"
#include "dtss-agent/container/config.h"
#include "dtss-agent/container/image.h"
#include "dtss-agent/container/image_user.h"

Suite *suite_unit_agent_container(void);

#define DOCKER_20 "{\"Version\":\"20.10.24\",\"ApiVersion\":\"1.41\",\"MinAPIVersion\":\"1.12\"}"
#define PODMAN(version)                                                                                                \
	"{\"Version\":\"" version "\",\"ApiVersion\":\"1.41\",\"Components\":[{\"Name\":\"Podman Engine\"}]}"

static void json_is(const json_t *object, const char *name, const char *expected)
{
	char *text = json_dumps(json_object_get(object, name), JSON_COMPACT | JSON_ENCODE_ANY);

	ck_assert_pstr_eq(text, expected);
	free(text);
}

START_TEST(sockets_are_local_and_the_users_own_come_first)
{
	struct engine_sockets sockets;
	char long_path[UNIX_PATH_CAP + 1] = "";

	ck_assert_ptr_null(engine_sockets_parse(&sockets, "unix:///a/b.sock"));
	ck_assert_str_eq(sockets.paths[0], "/a/b.sock");
	ck_assert_ptr_nonnull(engine_sockets_parse(&sockets, "tcp://example.org:2375"));
	ck_assert_ptr_nonnull(engine_sockets_parse(&sockets, "unix://b.sock"));
	ck_assert_ptr_nonnull(engine_sockets_parse(&sockets, memset(long_path, '/', UNIX_PATH_CAP)));
	engine_sockets_usual(&sockets, "/run/user/7");
	ck_assert_uint_eq(sockets.count, 4);
	ck_assert_str_eq(sockets.paths[0], "/run/user/7/docker.sock");
	ck_assert_str_eq(sockets.paths[1], "/run/user/7/podman/podman.sock");
	engine_sockets_usual(&sockets, NULL);
	ck_assert_uint_eq(sockets.count, 2);
	ck_assert_str_eq(sockets.paths[0], "/var/run/docker.sock");
	ck_assert_str_eq(sockets.paths[1], "/run/podman/podman.sock");
}
END_TEST

/* ---- probes, against a stand-in on the second of two sockets ---- */

static struct container_engine engine;
static char directory[32];
static int listener;

static void stand_in_open(int other_users)
{
	struct engine_sockets sockets = { .count = 2 };

	snprintf(directory, sizeof directory, "/tmp/dtss-check-XXXXXX");
	ck_assert_ptr_nonnull(mkdtemp(directory));
	snprintf(sockets.paths[0], UNIX_PATH_CAP, "%s/absent", directory);
	snprintf(sockets.paths[1], UNIX_PATH_CAP, "%s/socket", directory);
	listener = socket(AF_UNIX, SOCK_STREAM | SOCK_NONBLOCK, 0);
	ck_assert_int_eq(unix_bind(listener, sockets.paths[1]), 0);
	ck_assert_int_eq(listen(listener, 4), 0);
	ck_assert_int_eq(container_engine_init(&engine, &sockets, 1, other_users), 0);
	log_open("check", LOG_TEXT, LOG_ERROR);
}

static void stand_in_close(void)
{
	char path[UNIX_PATH_CAP];

	container_engine_fini(&engine);
	close(listener);
	snprintf(path, sizeof path, "%s/socket", directory);
	ck_assert_int_eq(unlink(path), 0);
	ck_assert_int_eq(rmdir(directory), 0);
}

static void engine_turn(void)
{
	(void)poll(&(struct pollfd){ .fd = engine.client.fd, .events = POLLIN }, 1, 1);
	container_engine_step(&engine, dtss_now().mono_ns);
}

static void stand_in_responds(const char *expected, const char *body)
{
	const enum engine_probe probe = engine.probe;
	char request[1024] = "";
	int fd;

	while ((fd = accept(listener, NULL, NULL)) < 0)
		engine_turn();
	while (recv(fd, request, sizeof request - 1, MSG_DONTWAIT) < 0)
		engine_turn();
	ck_assert_msg(strncmp(request, expected, strlen(expected)) == 0, "%s", request);
	dprintf(fd, "HTTP/1.1 200 OK\r\nContent-Length: %zu\r\n\r\n%s", strlen(body), body);
	close(fd);
	while (engine.probe == probe && engine.request.state == ENGINE_BUSY)
		engine_turn();
}

static const struct {
	const char *version, *info_request, *info;
	int other_users;
	struct engine_traits traits;
	const char *refusal;
} engines[] = {
	{ DOCKER_20, "GET /v1.41/info ", "{}", 1, { .device_requests = 1 }, NULL },
	{ "{\"Version\":\"29.0.0\",\"ApiVersion\":\"1.52\",\"MinAPIVersion\":\"1.44\"}",
	  "GET /v1.44/info ",
	  "{\"SecurityOptions\":[\"name=rootless\"]}",
	  0,
	  { .rootless = 1, .device_requests = 1 },
	  NULL },
	{ PODMAN("4.3.1"), "GET /v1.41/info ", "{\"Rootless\":true}", 0, { .podman = 1, .rootless = 1 }, NULL },
	{ PODMAN("5.10.0"), "GET /v1.41/info ", "{}", 0, { .podman = 1, .device_requests = 1 }, NULL },
	{ PODMAN("4.3.1"), "GET /v1.41/info ", "{\"Rootless\":true}", 1, { 0 }, "it is rootless" },
	{ DOCKER_20, "GET /v1.41/info ", "{\"SecurityOptions\":[\"name=userns\"]}", 0, { 0 }, "userns-remap" },
	{ DOCKER_20, "GET /v1.41/info ", "{\"OperatingSystem\":\"Docker Desktop\"}", 0, { 0 }, "virtual machine" },
	{ "{\"Version\":\"19.03.1\",\"ApiVersion\":\"1.40\"}", NULL, NULL, 0, { 0 }, "version 1.41" },
	{ "not JSON", NULL, NULL, 0, { 0 }, "version 1.41" },
};

START_TEST(engines_are_told_apart)
{
	stand_in_open(engines[_i].other_users);
	stand_in_responds("GET /version ", engines[_i].version);
	if (engines[_i].info)
		stand_in_responds(engines[_i].info_request, engines[_i].info);
	ck_assert_int_eq(container_engine_is_up(&engine), !engines[_i].refusal);
	if (engines[_i].refusal)
		ck_assert_msg(strstr(engine.why, engines[_i].refusal), "%s", engine.why);
	else
		ck_assert_mem_eq(&engine.traits, &engines[_i].traits, sizeof engine.traits);
	stand_in_close();
}
END_TEST

/* ---- requests and responses ---- */

static json_t *config_for(struct engine_traits traits, const char *gpu_ids)
{
	static gid_t groups[] = { 20, 30 };
	const struct account account = { .uid = 10, .gid = 20, .groups = groups, .group_count = 2 };
	const struct dtss_resource cpu = { "cpu", 1 };
	const struct dtss_task_spec spec = { .resources = &cpu, .resource_count = 1 };
	const struct volumes volumes = { 0 };
	const struct container_config config = { .traits = traits,
						 .spec = &spec,
						 .image_id = "sha256:1",
						 .account = &account,
						 .volumes = &volumes,
						 .bin_dir = "/b",
						 .place = "/p",
						 .gpu_ids = gpu_ids,
						 .store = "s",
						 .agent = "a",
						 .work_dir = "/w" };

	return container_config_json(&config);
}

START_TEST(each_engine_gets_its_own_form_of_users_and_devices)
{
	json_t *docker = config_for((struct engine_traits){ 0 }, "0,3");
	json_t *podman = config_for((struct engine_traits){ .podman = 1, .rootless = 1 }, "0,3");
	json_t *plain = config_for((struct engine_traits){ 0 }, NULL);

	json_is(docker, "User", "\"10:20\"");
	json_is(json_object_get(docker, "HostConfig"), "GroupAdd", "[\"30\"]");
	json_is(json_object_get(docker, "HostConfig"), "DeviceRequests",
		"[{\"Driver\":\"nvidia\",\"DeviceIDs\":[\"0\",\"3\"],\"Capabilities\":[[\"gpu\"]]}]");
	json_is(podman, "User", "\"0:0\"");
	json_is(json_object_get(podman, "HostConfig"), "GroupAdd", "[]");
	json_is(json_object_get(podman, "HostConfig"), "DeviceRequests",
		"[{\"Driver\":\"cdi\",\"DeviceIDs\":[\"nvidia.com/gpu=0\",\"nvidia.com/gpu=3\"]}]");
	json_is(plain, "Env", "[\"NVIDIA_VISIBLE_DEVICES=void\"]");
	json_is(json_object_get(plain, "HostConfig"), "DeviceRequests", NULL);
	json_is(json_object_get(plain, "HostConfig"), "CpuQuota", "1000");
	json_decref(docker);
	json_decref(podman);
	json_decref(plain);
}
END_TEST

START_TEST(the_digest_is_that_of_the_named_repository)
{
	json_t *image = json_pack("{s:s s:[sss]}", "Id", "sha256:0", "RepoDigests", "host:5000/myapp@sha256:1",
				  "docker.io/library/app@sha256:2", "tool@sha256:3");

	ck_assert_str_eq(image_digest(image, "host:5000/myapp:v1"), "sha256:1");
	ck_assert_str_eq(image_digest(image, "app"), "sha256:2");
	ck_assert_str_eq(image_digest(image, "docker.io/library/tool:3"), "sha256:3");
	ck_assert_str_eq(image_digest(image, "app:1@sha256:4"), "sha256:4");
	ck_assert_str_eq(image_digest(image, "local"), "sha256:0");
	json_decref(image);
}
END_TEST

/* Each command creates the file passwd, which tar then archives in this format. */
static const struct {
	const char *command, *format;
	uint32_t uid;
} archives[] = {
	{ "echo app:x:7:8: >passwd", "ustar", 7 },
	{ "printf 'root:x:0:0\\napp:x:7:8' >passwd", "gnu", 7 },
	{ "printf 'app:x:7:8:%0502d' 0 >passwd", "ustar", 7 }, /* It fills a block. */
	{ "echo app:x:7:8: >passwd", "pax --pax-option=comment:=app:x:1:1:", 7 },
	{ "touch passwd", "pax", UINT32_MAX },
	{ "ln -s app:x:1:1: passwd", "ustar", UINT32_MAX },
};

START_TEST(the_images_user_is_found_in_any_archive)
{
	char command[256], data[16384] = "";
	struct image_user u;
	FILE *tar;

	(void)snprintf(command, sizeof command,
		       "d=$(mktemp -d) && cd $d && %s && tar -cf - --format=%s passwd && rm -r $d",
		       archives[_i].command, archives[_i].format);
	tar = popen(command, "r"); /* NOLINT(cert-env33-c): The command consists of constants. */
	ck_assert_ptr_nonnull(tar);
	image_user_init(&u, "app");
	image_user_read_passwd(&u, data, fread(data, 1, sizeof data - 1, tar));
	ck_assert_int_eq(pclose(tar), 0);
	ck_assert_uint_eq(u.account.uid, archives[_i].uid);
}
END_TEST

Suite *suite_unit_agent_container(void)
{
	Suite *suite = suite_create("unit/agent_container");
	TCase *tcase = tcase_create("all");

	tcase_add_test(tcase, sockets_are_local_and_the_users_own_come_first);
	tcase_add_loop_test(tcase, engines_are_told_apart, 0, sizeof engines / sizeof engines[0]);
	tcase_add_test(tcase, each_engine_gets_its_own_form_of_users_and_devices);
	tcase_add_test(tcase, the_digest_is_that_of_the_named_repository);
	tcase_add_loop_test(tcase, the_images_user_is_found_in_any_archive, 0, sizeof archives / sizeof archives[0]);
	suite_add_tcase(suite, tcase);
	return suite;
}
