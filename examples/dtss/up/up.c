/* SPDX-License-Identifier: MIT */
#include "dtss/up/up.h"

#include <errno.h>
#include <limits.h>
#include <netinet/in.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/un.h>
#include <unistd.h>
#include <dtss.h>
#include "common/address/url.h"
#include "common/descriptors.h"
#include "common/packed.h"
#include "dtss/client/address.h"
#include "dtss/client/again.h"
#include "dtss/client/members.h"
#include "dtss/home/home.h"
#include "dtss/home/profile.h"
#include "dtss/up/chosen.h"
#include "dtss/up/grow.h"
#include "dtss/up/units.h"
#include "dtss/view/view.h"

#define ARGS_MAX (2 * UP_OPTIONS_MAX + 28)
#define HOST "127.0.0.1"

static const char agent_grace[] =
	"waiting up to 10s for running tasks; unfinished tasks will run again after the next dtss up";

const char *up_add(struct cli *cli, const struct option_def *def, const char *value)
{
	if (cli->up_count == UP_OPTIONS_MAX)
		return "too many options";
	snprintf(cli->up[cli->up_count].option, sizeof cli->up[0].option, "--%s", def->name);
	cli->up[cli->up_count].flags = def->flags;
	cli->up[cli->up_count++].value = def->value ? value : NULL;
	return NULL;
}

const char *up_set(const struct option_arg *arg)
{
	struct cli *cli = arg->ctx;
	const char *refusal = up_add(cli, arg->def, arg->value);

	cli->up_given = cli->up_count;
	return refusal;
}

/* ---- with what they are started ---- */

static int port_is_free(unsigned port)
{
	struct sockaddr_in at = { .sin_family = AF_INET,
				  .sin_port = htons((uint16_t)port),
				  .sin_addr = { htonl(INADDR_LOOPBACK) } };
	int fd = descriptor_socket(AF_INET, SOCK_STREAM, DESCRIPTOR_BLOCKING), one = 1, rc;

	if (fd < 0)
		return 0;
	rc = setsockopt(fd, SOL_SOCKET, SO_REUSEADDR, &one, sizeof one); /* as the scheduler will */
	if (rc == 0)
		rc = bind(fd, (struct sockaddr *)&at, sizeof at);
	close(fd);
	return rc == 0;
}

/*
 * The scheduler binds the port only later, and several users may start theirs at boot. An abstract socket reserves the port among
 * them until this process exits or asks for another port. If there are no such sockets, nothing is reserved.
 */
static int port_reserve(unsigned port)
{
	static int fd = -1;
	struct sockaddr_un at = { .sun_family = AF_UNIX };

	if (fd >= 0)
		close(fd);
	fd = descriptor_socket(AF_UNIX, SOCK_STREAM, DESCRIPTOR_BLOCKING);
	snprintf(at.sun_path + 1, sizeof at.sun_path - 1, "dtss-up-%u", port);
	return fd < 0 || bind(fd, (struct sockaddr *)&at, sizeof at) == 0 || errno != EADDRINUSE;
}

unsigned up_port(const char *before, unsigned first)
{
	unsigned port = 0;
	struct url url;

	if (url_parse(&url, before, strlen(before)) == 0 && !url.is_tls && strcmp(url.host, HOST) == 0)
		port = (unsigned)strtoul(url.port, NULL, 10);
	if (port > 0 && (first == 0 || port_reserve(port)) && port_is_free(port))
		return port;
	for (port = first; port < first + PORT_COUNT; port++)
		if ((first == 0 || port_reserve(port)) && port_is_free(port))
			return port;
	return 0;
}

static size_t add(char **args, size_t n, const char *option, const char *value)
{
	args[n] = (char *)option;
	args[n + 1] = (char *)value;
	return n + 2;
}

static size_t add_options(const struct cli *cli, unsigned for_agent, char **args, size_t n)
{
	for (size_t i = 0; i < cli->up_count; i++)
		if ((cli->up[i].flags & UP_AGENT) == for_agent)
			n = add(args, n, cli->up[i].option, cli->up[i].value) - (cli->up[i].value == NULL);
	return n;
}

/* Any port will do, so it stays the one that others know. */
static int takes_any_port(const struct cli *cli)
{
	for (size_t i = 0; i < cli->up_count; i++)
		if (strcmp(cli->up[i].option, "--listen") == 0)
			return strcmp(cli->up[i].value, HOST ":0") == 0;
	return 0;
}

/* The unit runs another dtss up, which needs the lock and reads the saved options. Options that fail do not stay saved. */
static int start_unit(const struct cli *cli, struct home *h, const struct service *s)
{
	struct cli old = { .table = cli->table };
	struct home old_home = *h;
	char *text = NULL;
	int rc = chosen_read(&old, &old_home, &text) == 0 ? chosen_write(cli, h) : -1;

	home_close(h);
	if (rc == 0 && (rc = units_control("restart", s)) != 0) {
		say("%s failed to start; see %s", s->program, s->log);
		(void)units_control("stop", s); /* Otherwise, systemd would keep trying. */
	}
	if (home_lock(h) != 0)
		rc = -1;
	else
		(void)chosen_write(&old, &old_home); /* bring_up() saves the new ones once both services run. */
	free(text);
	return rc;
}

static int has_option(const struct cli *cli, const char *option)
{
	for (size_t i = 0; i < cli->up_count; i++)
		if (strcmp(cli->up[i].option, option) == 0)
			return 1;
	return 0;
}

/* The agent is named after its host. Returns 0 if the host has no name. */
static int agent_name(char name[DTSS_NAME_LEN_MAX + 1])
{
	name[DTSS_NAME_LEN_MAX] = '\0';
	return gethostname(name, DTSS_NAME_LEN_MAX) == 0 && name[0];
}

/* args has n entries. A unit may start before the store's volume is mounted, so it never creates the store. */
static int run_scheduler(struct home *h, char **args, size_t n)
{
	n = add(args, n, "--log-file", h->scheduler.log);
	if (h->is_unit)
		args[n] = (char *)"--require-store";
	return service_start(&h->scheduler, args);
}

static int start_configured(struct home *h, const char *dir)
{
	char *args[ARGS_MAX] = { NULL };
	struct profile profile;

	profile_at(&profile, dir);
	return run_scheduler(h, args, add(args, 1, "--config", profile.paths[PROFILE_CONFIG]));
}

static int start_scheduler(const struct cli *cli, struct home *h)
{
	char *args[ARGS_MAX] = { NULL }, before[URL_LEN_MAX], listen[32], name[DTSS_NAME_LEN_MAX + 1];
	size_t n = add_options(cli, 0, args, 1);
	int any = takes_any_port(cli);

	if (h->has_units)
		return start_unit(cli, h, &h->scheduler);
	if (home_url(h, before) != 0) /* A failed installation may have stopped the scheduler that cli knows. */
		memcpy(before, cli->own_url, sizeof before);
	if (service_end(&h->scheduler, "waiting for dtssd to stop") !=
	    0) /* A unit replaces one from outside systemd. */
		return -1;
	if (h->cluster[0])
		return start_configured(h, h->cluster);
	snprintf(listen, sizeof listen, HOST ":%u", up_port(before, any ? 0 : PORT_FIRST));
	if (n == 1 || any) /* else it is said there */
		n = add(args, n, "--listen", listen);
	if (!has_option(cli, "--config") && access(h->config, F_OK) == 0)
		n = add(args, n, "--config", h->config);
	if (agent_name(name))
		n = add(args, n, "--own-agent", name);
	return run_scheduler(h, args, add(args, n, "--token-file", h->token_file));
}

/* With this variable, dtss in a task finds the scheduler and its token. The default directory of root needs none. */
static const char *state_home(const struct home *h, char path[PATH_LEN_MAX])
{
	const char *given = getenv("XDG_STATE_HOME");

	snprintf(path, PATH_LEN_MAX, "%.*s", (int)(strrchr(h->dir, '/') - h->dir), h->dir);
	return geteuid() != 0 || (given && given[0] == '/') ? path : NULL;
}

/*
 * After a power failure or a restore, the new agent's journal cannot vouch for the incarnation in the store, whose tasks would
 * wait for their extended leases. If it has not contacted this personal scheduler since its start, it is this directory's
 * previous agent, which is not running. Returns 1 and the tag that says so.
 */
static int find_previous_agent(const struct cli *cli, const char *name, char tag[DTSS_TAG_LEN_MAX + 1])
{
	struct call call = { 0 };
	const json_t *worker;
	size_t i;

	tag[0] = '\0';
	if (call_round(cli, &call, "GET", "/workers", CALL_JSON, NULL) == 0 && !members_can_fail_over())
		json_array_foreach (json_object_get(call.json, "workers"), i, worker)
			if (strcmp(task_text(worker, "name"), name) == 0 && !json_object_get(worker, "last_seen_at"))
				packed_replaces_tag(tag, (unsigned long long)task_number(worker, "incarnation"));
	call_fini(&call);
	return tag[0] != '\0';
}

static int start_agent(const struct cli *cli, struct home *h)
{
	char *args[ARGS_MAX] = { NULL }, name[DTSS_NAME_LEN_MAX + 1] = "", state[PATH_LEN_MAX],
	     tag[DTSS_TAG_LEN_MAX + 1];
	size_t n = add(args, 1, "--secrets-dir", h->secrets_dir); /* The user's own option follows and replaces it. */

	if (h->has_units)
		return start_unit(cli, h, &h->agent);
	if (!has_option(cli, "--container-engine"))
		n = add(args, n, "--container-engine", "auto");
	n = add_options(cli, UP_AGENT, args, n);
	if (agent_name(name))
		n = add(args, n, "--name", name);
	if (!h->cluster[0] && find_previous_agent(cli, name, tag))
		n = add(args, n, "--tag", tag);
	if (h->path[0])
		n = add(args, n, "--path", h->path);
	if (state_home(h, state))
		n = add(args, n, "--state-home", state);
	else /* The agent recognizes a personal installation by that option. */
		args[n++] = (char *)"--allow-shared-secrets";
	n = add(args, n, "--server", cli->url);
	if (h->cluster[0])
		n = add(args, add(args, n, "--ca", cli->tls.ca), "--tag", DTSS_TAG_LOCAL);
	n = add(args, n, "--token-file", cli->token_file);
	n = add(args, n, "--log-file", h->agent.log);
	if (geteuid() == 0) /* who may read the token is root already */
		args[n] = (char *)"--allow-root";
	return service_start(&h->agent, args);
}

/* ---- until they serve ---- */

/* 1: the agent, if it is one of since_ms or later, is known there; and what to say about it. */
static int agent_serves(const struct cli *cli, const struct home *h, struct call *call, uint64_t since_ms,
			char about[SENTENCE_MAX])
{
	char args[SERVICE_ARGS_MAX];
	const char *name = service_option(&h->agent, "--name", NULL, args);
	const json_t *worker;
	size_t i;

	if (!name || call_round(cli, call, "GET", "/workers", CALL_JSON, NULL) != 0)
		return 0;
	json_array_foreach (json_object_get(call->json, "workers"), i, worker) {
		if (strcmp(task_text(worker, "name"), name) != 0 ||
		    strcmp(task_text(worker, "status"), "online") != 0 ||
		    task_number(worker, "incarnation") < (json_int_t)since_ms)
			continue;
		if (task_number(worker, "max_tasks") == 0) /* It offers its slots after the first response. */
			return 0;
		snprintf(about, SENTENCE_MAX, "agent %s with %lld slots", name,
			 (long long)task_number(worker, "max_tasks"));
		return 1;
	}
	return 0;
}

/* Waits until the scheduler says where it is, or, with room for what to say about it, until the agent is known there. 0, or
 * -1: told. */
static int wait_until(struct cli *cli, struct home *h, char *about, uint64_t since_ms)
{
	struct service *s = about ? &h->agent : &h->scheduler;
	uint64_t until_ns = dtss_now().mono_ns + SERVICE_START_MS * NS_PER_MS;
	struct call call = { 0 };
	int done;

	while (!(done = about ? agent_serves(cli, h, &call, since_ms, about) : home_url(h, cli->own_url) == 0)) {
		if (service_failed(s))
			break;
		if (call.status == 401) {
			say("the token in %s has changed since dtssd started; run dtss down first", h->token_file);
			break;
		}
		if (dtss_now().mono_ns > until_ns) {
			say("%s started but is not ready after %ds; see %s", s->program, SERVICE_START_MS / 1000,
			    s->log);
			break;
		}
		usleep(SERVICE_LOOK_MS * 1000);
	}
	call_fini(&call);
	return done ? 0 : -1;
}

/* ---- dtss up ---- */

/* 0: what was asked for is what runs, or can be started. */
static int check_options(const struct cli *cli, const struct home *h)
{
	char args[SERVICE_ARGS_MAX];

	for (size_t i = 0; i < (cli->defaults ? cli->up_count : cli->up_given); i++) {
		const char *option = cli->up[i].option, *value = cli->up[i].value;
		const struct service *s = cli->up[i].flags & UP_AGENT ? &h->agent : &h->scheduler;
		int wanted = i < cli->up_given;

		if (service_pid(s) == 0 || (service_option(s, option, value, args) != NULL) == wanted)
			continue;
		say("%s is already running %s %s%s%s; run dtss down first", s->program, wanted ? "without" : "with",
		    option, value ? " " : "", value ? value : "");
		return -1;
	}
	if (service_pid(&h->scheduler) >= 0 && service_pid(&h->agent) >= 0)
		return 0;
	say("%s is in use on another machine or in a container; set XDG_STATE_HOME to another directory", h->dir);
	return -1;
}

/* An agent that outlived a crash goes on, unless the scheduler had to go elsewhere. */
static int bring_agent(struct cli *cli, struct home *h, char about[SENTENCE_MAX])
{
	char args[SERVICE_ARGS_MAX];
	const char *server = service_option(&h->agent, "--server", NULL, args);
	uint64_t since_ms = 0;

	if (server && strcmp(server, cli->url) != 0 && service_end(&h->agent, agent_grace) != 0)
		return -1;
	if (service_pid(&h->agent) == 0) {
		since_ms = (uint64_t)(dtss_now().wall_ns / 1000000);
		if (!h->is_unit)
			chosen_path(h->path);
		if (start_agent(cli, h) != 0)
			return -1;
	}
	return wait_until(cli, h, about, since_ms);
}

/* 0: the options hold, with those of before that nobody has changed. */
static int settle_options(struct cli *cli, struct home *h)
{
	char text[SENTENCE_MAX];

	if (check_options(cli, h) != 0)
		return -1;
	if (cli->defaults)
		cli->up_count = cli->up_given;
	if (cli->up_count == cli->up_given || (service_pid(&h->scheduler) && service_pid(&h->agent)))
		return 0;
	chosen_text(cli, text, sizeof text);
	say("using saved options: %s (discard them with --defaults)", text);
	return 0;
}

/* The agent and the CLI would need the CA and a name from the certificate. */
static int refuse_tls(const struct cli *cli, const struct home *h)
{
	if (h->cluster[0] || strncmp(cli->own_url, "https://", strlen("https://")) != 0)
		return 0;
	if (h->scheduler.child > 0)
		(void)service_end(&h->scheduler, "waiting for dtssd to stop");
	say("dtss up does not support a scheduler with TLS; start such a scheduler with dtss cluster "
	    "init --start, and add agents with dtss cluster invite");
	return -1;
}

/* Points cli at the running scheduler. A cluster is reached by the name in its certificate, which may not work on this machine. */
static int use_scheduler(struct cli *cli, const struct home *h)
{
	static char url[DTSS_MEMBERS_MAX * URL_LEN_MAX]; /* These two live as long as cli. */
	static struct profile profile;
	struct call call = { 0 };
	int rc;

	cli->url = cli->own_url;
	cli->token_file = h->token_file;
	if (!h->cluster[0])
		return address_find(cli);
	profile_at(&profile, h->cluster);
	if ((rc = profile_url(&profile, url, sizeof url)) == 0)
		say("%s is missing; run dtss cluster init again", profile.paths[PROFILE_URL]);
	cli->url = url;
	cli->tls.ca = profile.paths[PROFILE_CA];
	cli->token_file = profile.paths[PROFILE_TOKEN];
	rc = rc > 0 && address_find(cli) == 0 ? call_ask(cli, &call, "GET", "/whoami", NULL) : -1;
	call_fini(&call);
	return rc;
}

static int bring_up(struct cli *cli, struct home *h)
{
	char about[SENTENCE_MAX];

	if (settle_options(cli, h) != 0 || (service_pid(&h->scheduler) == 0 && start_scheduler(cli, h) != 0) ||
	    wait_until(cli, h, NULL, 0) != 0 || refuse_tls(cli, h) != 0 || use_scheduler(cli, h) != 0)
		return -1;
	if (bring_agent(cli, h, about) != 0) {
		if (h->scheduler.child > 0) /* nothing is left of what did not work */
			(void)service_end(&h->scheduler, "waiting for dtssd to stop");
		return -1;
	}
	output_printf(stdout, "scheduler at %s, %s; state and logs in %s\n", cli->url, about, h->dir);
	(void)chosen_write(cli, h);
	return 0;
}

/* ---- under systemd ---- */

/* The command of a unit starts one service, and reports its PID. Tasks keep the saved PATH instead of that of systemd. */
static int run_unit(struct cli *cli, struct home *h, struct service *s)
{
	const char *pid_file = getenv("PIDFILE");
	FILE *file;

	unsetenv(UNIT_VARIABLE); /* A task may run dtss up too. */
	if (service_pid(&h->scheduler) && home_url(h, cli->own_url) == 0 && refuse_tls(cli, h) != 0)
		return -1;
	if ((s == &h->scheduler && start_scheduler(cli, h) != 0) || wait_until(cli, h, NULL, 0) != 0 ||
	    refuse_tls(cli, h) != 0)
		return -1;
	if (s == &h->agent && (use_scheduler(cli, h) != 0 || service_end(s, agent_grace) != 0 ||
			       bring_agent(cli, h, (char[SENTENCE_MAX]){ 0 }) != 0))
		return -1;
	file = pid_file ? fopen(pid_file, "we") : NULL; /* Safe to overwrite: systemd names it for this unit. */
	if (file)
		fprintf(file, "%d\n", (int)s->child);
	if (file && fclose(file) == 0)
		return 0;
	say("cannot write the unit's PID file: %s", pid_file ? strerror(errno) : "this needs systemd 243 or later");
	return -1;
}

static int is_idle(const struct cli *cli)
{
	struct call call = { 0 };
	int idle = call_ask(cli, &call, "GET", "/workers", NULL) == 0;
	const json_t *worker;
	size_t i;

	json_array_foreach (json_object_get(call.json, "workers"), i, worker)
		idle &= task_number(worker, "used") == 0;
	call_fini(&call);
	return idle;
}

/* systemd cannot adopt a process, so services that were already up must restart. That is not worth interrupting a task. */
static int hand_over(const struct cli *cli, struct home *h)
{
	if (unit_is_active(&h->scheduler) && unit_is_active(&h->agent))
		return 0;
	if (!is_idle(cli)) {
		say("tasks are running, so systemd has not taken over yet; when they have finished, run dtss up --install again");
		return 0;
	}
	if (service_end(&h->agent, agent_grace) != 0 || start_unit(cli, h, &h->scheduler) != 0)
		return -1;
	return start_unit(cli, h, &h->agent);
}

/* Starts the services that ran before a failed installation. */
static void restart_stopped(struct cli *cli, struct home *h, int had_scheduler, int had_agent)
{
	if (had_scheduler && service_pid(&h->scheduler) == 0 &&
	    (start_scheduler(cli, h) != 0 || wait_until(cli, h, NULL, 0) != 0))
		return;
	if (had_scheduler && had_agent && use_scheduler(cli, h) == 0)
		(void)bring_agent(cli, h, (char[SENTENCE_MAX]){ 0 });
}

/* The scheduler's unit refuses a missing store, so a scheduler first runs once without it. */
static int create_store(struct cli *cli, struct home *h)
{
	int rc;

	if (cli->defaults)
		cli->up_count = cli->up_given;
	h->has_units = 0;
	rc = start_scheduler(cli, h) == 0 ? wait_until(cli, h, NULL, 0) : -1;
	if (service_end(&h->scheduler, "waiting for dtssd to stop") != 0)
		rc = -1;
	h->scheduler.child = 0;
	h->has_units = 1;
	return rc;
}

static int install(struct cli *cli, struct home *h)
{
	const int had_scheduler = service_pid(&h->scheduler) > 0, had_agent = service_pid(&h->agent) > 0;
	const int may_lack_store = !had_scheduler && !units_installed(h);
	struct units_backup backup;
	int was_active;

	h->has_units = units_available();
	if (!h->has_units) {
		if (bring_up(cli, h) == 0 && fflush(stdout) == 0)
			units_print_crontab(h);
		return -1;
	}
	if (check_options(cli, h) != 0)
		return -1;
	was_active = units_installed(h) && unit_is_active(&h->scheduler);
	units_back_up(h, &backup);
	if (units_install(h) != 0 || (may_lack_store && create_store(cli, h) != 0) || bring_up(cli, h) != 0 ||
	    hand_over(cli, h) != 0) {
		units_restore(h, &backup);
		h->has_units = was_active;
		restart_stopped(cli, h, had_scheduler, had_agent);
		return -1;
	}
	units_explain();
	return 0;
}

/* These options describe a personal scheduler, and so does a cluster's deleted configuration. */
static int leaves_cluster(const struct cli *cli, const struct home *h)
{
	struct profile profile;

	profile_at(&profile, h->cluster);
	return cli->defaults || has_option(cli, "--listen") || has_option(cli, "--config") ||
	       access(profile.paths[PROFILE_CONFIG], F_OK) != 0;
}

static int start(struct cli *cli, struct home *h)
{
	const char *unit = env_value(UNIT_VARIABLE);

	if (h->cluster[0] && leaves_cluster(cli, h)) {
		say("using a personal scheduler instead of the cluster in %s", h->cluster);
		h->cluster[0] = '\0';
	}
	h->is_unit = unit != NULL;
	if (unit)
		return run_unit(cli, h, strcmp(unit, h->agent.program) == 0 ? &h->agent : &h->scheduler);
	if (cli->install)
		return install(cli, h);
	if (units_installed(h) && !(service_pid(&h->scheduler) && service_pid(&h->agent))) {
		h->has_units = units_available();
		if (!h->has_units)
			say("systemctl --user does not work here, so the scheduler and agent start outside their units");
	}
	return bring_up(cli, h);
}

/* The programs run in another directory. 0, or -1: told. */
static int resolve_paths(struct cli *cli)
{
	static char paths[UP_OPTIONS_MAX][PATH_MAX]; /* The options point to them. */

	for (size_t i = 0; i < cli->up_count; i++) {
		if (!(cli->up[i].flags & UP_PATH))
			continue;
		if (!realpath(cli->up[i].value, paths[i])) {
			say("%s %s: %s", cli->up[i].option, cli->up[i].value, strerror(errno));
			return -1;
		}
		cli->up[i].value = paths[i];
	}
	return 0;
}

int command_up(struct cli *cli)
{
	const char *url = getenv("DTSS_URL");
	char *before = NULL;
	struct home home;
	int rc;

	if (cli->url || cli->token_file) {
		say("--url and --token-file cannot be used with dtss up; use --listen to set the scheduler's address");
		return CLI_USAGE;
	}
	if (cli->tls.ca || cli->tls.cert || cli->tls.key) {
		say("--ca, --client-cert and --client-key cannot be used with dtss up; for TLS, see dtss cluster init");
		return CLI_USAGE;
	}
	if (cli->uninstall && (cli->install || cli->defaults || cli->up_count > 0))
		return options_refuse(cli->program, "--uninstall cannot be combined with other options");
	if (resolve_paths(cli) != 0)
		return CLI_USAGE;
	if (home_open(&home) != 0)
		return CLI_FAILED;
	if (cli->uninstall) {
		rc = units_remove(&home);
		home_close(&home);
		return rc == 0 ? CLI_OK : CLI_FAILED;
	}
	rc = chosen_read(cli, &home, &before);
	if (rc == 0)
		rc = start(cli, &home);
	free(before);
	home_close(&home);
	if (rc == 0 && url && url[0] && cli->url && strcmp(url, cli->url) != 0 && fflush(stdout) == 0)
		say("DTSS_URL is set, so other commands will connect to %s; unset it to use this scheduler",
		    url_for_message(url));
	return rc == 0 ? CLI_OK : CLI_FAILED;
}

/* ---- dtss cluster init --start ---- */

/* Runs the personal scheduler one last time, without an agent. Returns the same as grow_keep_work(). */
static int prepare_growth(struct cli *cli, struct home *h, const struct profile *profile)
{
	int rc = -1;

	cli->tls = (struct dtss_tls_config){ 0 };
	if (start_scheduler(cli, h) == 0 && wait_until(cli, h, NULL, 0) == 0 && use_scheduler(cli, h) == 0)
		rc = grow_keep_work(cli, profile->paths[PROFILE_CONFIG]);
	if (service_end(&h->scheduler, "waiting for dtssd to stop") != 0)
		rc = -1;
	h->scheduler.child = 0;
	return rc;
}

/* The cluster's configuration file replaces the scheduler's saved options. */
static void keep_agent_options(struct cli *cli, const struct profile *profile)
{
	size_t count = 0;

	for (size_t i = 0; i < cli->up_count; i++)
		if (cli->up[i].flags & UP_AGENT)
			cli->up[count++] = cli->up[i];
		else if (strcmp(cli->up[i].option, "--config") == 0)
			say("the cluster does not read %s; copy its settings into %s", cli->up[i].value,
			    profile->paths[PROFILE_CONFIG]);
	cli->up_count = count;
}

/* The cluster works without the agent, so only a failure of the scheduler is an error. */
static int start_with_agent(struct cli *cli, struct home *h, const struct profile *profile)
{
	char about[SENTENCE_MAX];

	memcpy(h->cluster, profile->dir, sizeof h->cluster);
	keep_agent_options(cli, profile);
	h->has_units = units_installed(h) && units_available();
	if (start_scheduler(cli, h) != 0 || wait_until(cli, h, NULL, 0) != 0 || chosen_write(cli, h) != 0)
		return -1;
	if (use_scheduler(cli, h) != 0 || bring_agent(cli, h, about) != 0)
		say("this machine's agent is not running; fix the cause, and run dtss up");
	else
		say("%s stays; its tasks run as you and can read the admin token, so create other people's tokens with --user",
		    about);
	return 0;
}

static int start_cluster(struct cli *cli, struct home *h, const struct profile *profile)
{
	const int keeps_agent = h->cluster[0] ? 1 : chosen_exist(h) ? prepare_growth(cli, h, profile) : 0;

	if (keeps_agent != 0)
		return keeps_agent > 0 ? start_with_agent(cli, h, profile) : -1;
	return start_configured(h, profile->dir) == 0 ? wait_until(cli, h, NULL, 0) : -1;
}

int up_start_cluster(struct cli *cli, const struct profile *profile)
{
	char running[SERVICE_ARGS_MAX], *saved = NULL;
	struct home home;
	int rc = -1;

	if (home_open(&home) != 0)
		return -1;
	if (service_pid(&home.scheduler) != 0)
		say("dtssd is already running%s; run dtss down first",
		    service_option(&home.scheduler, "--config", profile->paths[PROFILE_CONFIG], running) ?
			    "" :
			    " without this configuration");
	else if (chosen_read(cli, &home, &saved) == 0 && (rc = start_cluster(cli, &home, profile)) == 0)
		output_printf(stdout, "scheduler at %s; state and logs in %s; stop it with dtss down\n", cli->own_url,
			      home.dir);
	free(saved);
	home_close(&home);
	return rc;
}

/* ---- dtss down ---- */

int command_down(struct cli *cli)
{
	struct home home;
	int any, rc;

	(void)cli;
	if (home_open(&home) != 0)
		return CLI_FAILED;
	any = service_pid(&home.scheduler) || service_pid(&home.agent);
	rc = service_end(&home.agent, agent_grace);
	if (rc == 0) /* the agent has told it all */
		rc = service_end(&home.scheduler, "waiting for dtssd to finish its requests and stop");
	if (rc == 0 && units_installed(&home) && units_available()) {
		rc = units_control("stop", NULL); /* systemd may be about to restart a service that has crashed. */
		say("the systemd units start again after a reboot; to remove them, run dtss up --uninstall");
	}
	if (rc == 0)
		output_printf(stdout,
			      any ? "scheduler and agent stopped; unfinished tasks are kept in %s\n" :
				    "no scheduler or agent from dtss up is running; the state directory is %s\n",
			      home.dir);
	home_close(&home);
	return rc == 0 ? CLI_OK : CLI_FAILED;
}
