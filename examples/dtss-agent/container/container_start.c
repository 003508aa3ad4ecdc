/* SPDX-License-Identifier: MIT */
#include "dtss-agent/container/container.h"

#include <errno.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include "common/utf8.h"
#include "dtss-agent/container/config.h"
#include "dtss-agent/container/image.h"
#include "dtss-agent/container/program.h"

/* The states of a container before CONTAINER_RUNNING. The task's command cannot run in any of them. */

#define SHOWN_MAX 120 /* bytes of an image's name in a message */

static void start_log(const struct container *c, const char *what, const char *text)
{
	char *line;
	const int len = asprintf(&line, "dtss-agent: %s: %s\n", what, text);

	if (len < 0)
		return;
	c->task.log(c->task.ctx, line, (size_t)len);
	free(line);
}

/* This machine is at fault, so the attempt does not count. */
static void start_reject(struct container *c, int err)
{
	container_fail(c, FAULT_WORKER, err, "cannot start the container: %s", strerror(err));
}

static void start_without_engine(struct container *c)
{
	container_fail(c, FAULT_WORKER, ENOTCONN, "the container engine is unavailable: %s", c->all->engine.why);
}

/* An engine that is shutting down or recovering responds with errors too. Only a repeated error can be the task's fault. */
static void start_retry(struct container *c, const char *what, const char *why, uint64_t now_ns)
{
	if (c->retried) {
		container_fail(c, fault_of_engine(why), EIO, "%s: %s", what, why);
		return;
	}
	inventory_release(&c->entry);
	c->retried = 1;
	c->lookup = c->lookup ? LOOKUP_WANTED : LOOKUP_NONE;
	c->state = CONTAINER_NEW;
	c->due_ns = now_ns + ENGINE_RETRY_MS * NS_PER_MS;
}

static void start_request_failed(struct container *c, const struct engine_request *request, const char *what,
				 uint64_t now_ns)
{
	json_t *response = engine_request_json(request);
	const char *message = json_string_value(json_object_get(response, "message"));
	char why[sizeof request->error];

	snprintf(why, sizeof why, "%s", request->error);
	/* The cause is at the end of a long message. The attempt's detail keeps that end, and the log has all of it. */
	if (c->retried && message && strlen(what) + strlen(message) + 2 > DTSS_DETAIL_LEN_MAX) {
		const char *end = message + strlen(message) - (DTSS_DETAIL_LEN_MAX - strlen(what) - strlen(": ..."));

		start_log(c, what, message);
		snprintf(why, sizeof why, "...%s", strchr(end, ' ') ? strchr(end, ' ') : "");
	}
	json_decref(response);
	if (request->status != 0 && request->status <= 500) { /* An engine's own errors end at 500; 503 is an outage. */
		start_retry(c, what, why, now_ns);
		return;
	}
	container_engine_lost(&c->all->engine, request->error, now_ns);
	start_without_engine(c);
}

/* Returns 0 if the container has ended. */
static int start_check_volumes(struct container *c)
{
	char why[sizeof c->detail];
	const int err =
		volumes_resolve(&c->volumes, c->spec, &c->all->options->volume_roots, c->task.spawn->account, why);

	if (err)
		container_fail(c, fault_of_errno(err), err, "%s", why);
	return !err;
}

int container_listen(struct container *c, const char *place, const struct account *account)
{
	return control_listen(&c->control, place, account, c->all->epoll_fd);
}

void container_begin(struct container *c, const struct container_task *task)
{
	c->task = *task;
	if (c->spec->network == DTSS_NETWORK_HOST && !c->all->options->host_network)
		container_fail(c, FAULT_WORKER, EPERM, "the host network requires --allow-host-network");
	else if (task->gpu_ids && !c->all->engine.traits.device_requests)
		container_fail(c, FAULT_TASK, ENOTSUP,
			       "%s cannot give GPUs to a container through its API; upgrade to Podman 5.4",
			       c->all->engine.product);
	else if (!c->lookup)
		(void)start_check_volumes(c);
}

/* ---- the image ---- */

static void start_find(struct container *c)
{
	char path[DTSS_IMAGE_LEN_MAX + 16];
	const struct engine_call call = { .method = "GET", .path = path, .timeout_ms = ENGINE_REQUEST_MS };

	snprintf(path, sizeof path, "/images/%s/json", c->spec->image);
	engine_request_begin(&c->all->engine.client, &c->request, &call);
	c->state = CONTAINER_FINDING;
}

static void start_pull(struct container *c)
{
	c->pull =
		pull_begin(&c->all->engine.client, c->spec->image, c->all->options->pull_ms, c->task.log, c->task.ctx);
	c->state = CONTAINER_PULLING;
	if (!c->pull)
		start_reject(c, ENOMEM);
}

static void start_pulling(struct container *c, uint64_t now_ns, uint64_t *ret_again_ns)
{
	char why[sizeof c->detail] = "";
	const enum pull_state state = pull_step(c->pull, now_ns, ret_again_ns, why);

	if (state == PULL_FAILED || state == PULL_TIMED_OUT) {
		container_fail(c, state == PULL_TIMED_OUT ? FAULT_TRANSIENT : fault_of_engine(why), ENOENT, "%s", why);
	} else if (state == PULL_ENGINE_LOST) {
		container_engine_lost(&c->all->engine, "the connection broke during a pull", now_ns);
		start_without_engine(c);
	} else if (state == PULL_DONE) {
		pull_free(c->pull);
		c->pull = NULL;
		c->pulled = 1;
		start_find(c);
	}
}

/* ---- the container ---- */

/* The container is created from the image's ID, so a tag that moves meanwhile cannot falsify the recorded digest. */
static void start_create(struct container *c, const char *image_id)
{
	struct containers *all = c->all;
	const struct container_config config = {
		.traits = all->engine.traits,
		.spec = c->spec,
		.image_id = image_id,
		.account = c->task.spawn->account,
		.volumes = &c->volumes,
		.bin_dir = all->bin_dir,
		.place = c->lookup ? NULL : c->task.place,
		.files = c->task.files,
		.gpu_ids = c->task.gpu_ids,
		.grace_ms = all->grace_ms,
		.store = all->store,
		.agent = all->inventory.agent,
		.work_dir = all->inventory.work_dir,
		.task = c->kin.task,
		.fence = c->kin.fence,
	};
	char path[sizeof c->entry->name + 32];
	json_t *body = container_config_json(&config);
	const struct engine_call call = {
		.method = "POST", .path = path, .body = body, .timeout_ms = ENGINE_REQUEST_MS
	};

	c->entry = body ? inventory_add(&all->inventory, c->kin.task, c->kin.attempt) : NULL;
	if (c->entry) {
		snprintf(path, sizeof path, "/containers/create?name=%s", c->entry->name);
		engine_request_begin(&all->engine.client, &c->entry->request, &call);
		c->state = CONTAINER_CREATING;
	} else {
		start_reject(c, ENOMEM);
	}
	json_decref(body);
}

/* The volumes are checked again, because a pull can take long. A cleaner of old files may have removed dtss-init. */
static void start_with_image(struct container *c, uint64_t now_ns)
{
	const char *why = init_program_install(c->all->bin_dir, 0), *id;
	char shown[SHOWN_MAX];

	free(c->argv);
	json_decref(c->image);
	c->image = engine_request_json(&c->request);
	c->argv = image_command(c->image, c->spec, c->task.spawn->argv);
	c->digest = image_digest(c->image, c->spec->image);
	id = json_string_value(json_object_get(c->image, "Id"));
	if (why)
		container_fail(c, FAULT_WORKER, EIO, "%s", why);
	else if (!c->argv)
		start_reject(c, ENOMEM);
	else if (!id)
		start_retry(c, "cannot inspect the image", "the engine's response has no image ID", now_ns);
	else if (!c->argv[0])
		container_fail(c, FAULT_TASK, EINVAL, "image \"%s\" has no command of its own; give the task a command",
			       utf8_cut(shown, sizeof shown, c->spec->image));
	else if (c->lookup && !image_user_text(c->image)[0])
		c->lookup = LOOKUP_DONE;
	else if (c->lookup || start_check_volumes(c))
		start_create(c, id);
}

static void start_found(struct container *c, uint64_t now_ns)
{
	char shown[SHOWN_MAX], what[SHOWN_MAX + 32];

	(void)utf8_cut(shown, sizeof shown, c->spec->image);
	snprintf(what, sizeof what, "cannot inspect image \"%s\"", shown);
	if (c->request.status == 200)
		start_with_image(c, now_ns);
	else if (c->request.status != 404 || c->pulled)
		start_request_failed(c, &c->request, what, now_ns);
	else if (c->spec->pull == DTSS_PULL_NEVER)
		container_fail(c, FAULT_TASK, ENOENT, "image \"%s\" is not on this worker, and pull is \"never\"",
			       shown);
	else
		start_pull(c);
}

/* Docker drops a limit that the kernel cannot enforce, and says so in a warning. Most kernels lack only the one on swap. */
static void start_created(struct container *c, uint64_t now_ns)
{
	const struct engine_request *request = &c->entry->request;
	const json_t *warning;
	json_t *response;
	size_t i;

	if (request->status != 201) {
		start_request_failed(c, request, "cannot create the container", now_ns);
		return;
	}
	response = engine_request_json(request);
	json_array_foreach (json_object_get(response, "Warnings"), i, warning)
		if (json_is_string(warning) && !strstr(json_string_value(warning), "swap limit"))
			start_log(c, "warning from the container engine", json_string_value(warning));
	json_decref(response);
	container_request(c, "POST", "start");
	c->deadline_ns = now_ns + ENGINE_REQUEST_MS * NS_PER_MS;
	c->state = CONTAINER_STARTING;
}

static void start_adopt_user(struct container *c, const char *why)
{
	char shown[SHOWN_MAX];

	if (!why && c->user.account.uid == 0 && !c->all->allow_root)
		why = "is root, which needs an agent with --allow-root";
	if (why) {
		container_fail(c, FAULT_TASK, EPERM, "the image's USER %s %s; choose a user with --user",
			       utf8_cut(shown, sizeof shown, image_user_text(c->image)), why);
		return;
	}
	inventory_release(&c->entry);
	c->task.spawn->account = &c->user.account;
	c->lookup = LOOKUP_DONE;
	c->state = CONTAINER_FINDING; /* The second pass uses the same response, even if the tag has moved. */
}

static void start_look_up(struct container *c, uint64_t now_ns)
{
	const struct engine_request *request = &c->entry->request;
	const size_t len = request->status == 200 ? request->len : 0;

	if (request->status / 100 != 2 && (request->status != 404 || c->lookup == LOOKUP_WANTED)) {
		start_request_failed(c, request, "cannot look up the image's USER", now_ns);
	} else if (c->lookup == LOOKUP_WANTED) {
		container_request(c, "GET", "archive?path=/etc/passwd");
		c->lookup = LOOKUP_PASSWD;
	} else if (c->lookup == LOOKUP_PASSWD) {
		image_user_init(&c->user, image_user_text(c->image));
		image_user_read_passwd(&c->user, request->response, len);
		container_request(c, "GET", "archive?path=/etc/group");
		c->lookup = LOOKUP_GROUP;
	} else {
		start_adopt_user(c, image_user_read_group(&c->user, request->response, len));
	}
}

/* ---- dtss-init ---- */

/* Returns the command's working directory, or NULL for the image's. */
static const char *start_directory(const struct container *c)
{
	if (c->spec->cwd && c->spec->cwd[0])
		return c->spec->cwd;
	return c->task.files ? INIT_FILES : NULL;
}

/* As for a process, the journal has the PID before the command runs. The guard can then wait until the container is dead. */
static int start_hand_over(struct container *c, pid_t pid)
{
	struct spawn spawn = *c->task.spawn;
	const struct control_login login = {
		.user = c->all->engine.traits.rootless ? "root" : spawn.account->name,
		/* An image that chooses its HOME may keep programs or settings there. */
		.home = image_sets_variable(c->image, "HOME=") ? NULL : INIT_PLACE "/home",
	};
	int err = 0;

	c->kin.start = pid > 0 ? kin_start_of(pid) : 0;
	c->kin.pid = c->kin.start ? pid : 0;
	if (c->kin.pid)
		err = -journal_pid(c->all->journal, c->kin.fence, c->kin.pid, c->kin.start);
	spawn.argv = c->argv;
	spawn.cwd = start_directory(c);
	return err ? err : control_run(&c->control, &spawn, &c->volumes, &login);
}

static void start_accept(struct container *c)
{
	const struct account *account = c->task.spawn->account;
	pid_t pid = 0;
	int err = control_accept(&c->control, account, c->all->engine.traits.rootless, &pid);

	if (err == EAGAIN)
		return;
	if (err == EPERM) {
		container_fail(c, FAULT_TASK, err,
			       "the container did not start with the user and group IDs of user %s; check the image's "
			       "/etc/group and the engine's user namespace settings",
			       account->name);
	} else if (err || (err = start_hand_over(c, pid)) != 0) {
		start_reject(c, err);
	} else {
		container_close_pipes(c);
		c->handed_over = 1;
		c->due_ns = c->deadline_ns = 0;
		c->state = CONTAINER_RUNNING;
	}
}

/* If dtss-init cannot connect, it exits with the errno. Only the engine can report that. */
static void start_answered(struct container *c, uint64_t now_ns)
{
	struct engine_request *request = &c->entry->request;
	int status, out_of_memory;
	char why[128];

	if (request->status / 100 != 2) {
		start_request_failed(c, request, "cannot start the container", now_ns);
	} else if (!container_has_stopped(c, &status, &out_of_memory)) {
		engine_request_fini(&c->all->engine.client, request);
		c->due_ns = now_ns + ENGINE_RETRY_MS * NS_PER_MS;
	} else if (out_of_memory) {
		container_end_with(c, (struct dtss_typed_outcome){ .cause = DTSS_CAUSE_OOM },
				   "the memory limit is too low to start the container; raise it with --mem");
	} else {
		snprintf(why, sizeof why, INIT_NAME " exited with status %d before it reached the agent", status);
		start_retry(c, "cannot start the container", why, now_ns);
	}
}

static void start_starting(struct container *c, uint64_t now_ns, uint64_t *ret_again_ns)
{
	if (c->control.ready)
		start_accept(c);
	if (c->state == CONTAINER_STARTING && c->entry->request.state == ENGINE_DONE)
		start_answered(c, now_ns);
	if (c->state != CONTAINER_STARTING || c->entry->request.state != ENGINE_IDLE)
		return;
	if (now_ns >= c->deadline_ns)
		start_reject(c, ETIMEDOUT);
	else if (now_ns >= c->due_ns)
		container_request(c, "GET", "json");
	else if (c->due_ns < *ret_again_ns)
		*ret_again_ns = c->due_ns;
}

/* The states are in order, so one step can pass through several of them. */
void container_start_step(struct container *c, uint64_t now_ns, uint64_t *ret_again_ns)
{
	if (c->control.ready && c->state != CONTAINER_STARTING)
		control_turn_away(&c->control);
	if (!container_engine_is_up(&c->all->engine))
		start_without_engine(c);
	if (c->state == CONTAINER_NEW && now_ns >= c->due_ns)
		(c->spec->pull == DTSS_PULL_ALWAYS && !c->pulled ? start_pull : start_find)(c);
	if (c->state == CONTAINER_FINDING && c->request.state == ENGINE_DONE)
		start_found(c, now_ns);
	if (c->state == CONTAINER_PULLING)
		start_pulling(c, now_ns, ret_again_ns);
	if (c->state == CONTAINER_CREATING && c->entry->request.state == ENGINE_DONE)
		(c->lookup ? start_look_up : start_created)(c, now_ns);
	if (c->state == CONTAINER_STARTING)
		start_starting(c, now_ns, ret_again_ns);
	if (c->state == CONTAINER_NEW && c->due_ns < *ret_again_ns)
		*ret_again_ns = c->due_ns;
}
