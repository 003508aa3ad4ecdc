/* SPDX-License-Identifier: MIT */
#include <errno.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/stat.h>
#include <unistd.h>
#include "common/address/link_url.h"
#include "common/address/url.h"
#include "common/log.h"
#include "common/options.h"
#include "common/saved.h"
#include "common/units.h"
#include "dtss-agent/base/limits.h"
#include "dtss-agent/daemon/credentials.h"
#include "dtss-agent/daemon/daemon.h"
#include "dtss-agent/files/child.h"
#include "dtss-agent/install/install.h"
#include "dtss-agent/install/service_files.h"
#include "dtss-agent/net/join.h"

#define PROGRAM "dtss-agent"
#define CHECK_ACCOUNTS_OPTION "--check-accounts"
#define SERVER_DEFAULT "http://127.0.0.1:8080"
#define PATH_DEFAULT "/usr/local/sbin:/usr/local/bin:/usr/sbin:/usr/bin:/sbin:/bin"

static const char *read_tag(struct settings *s, char *tag)
{
	tag = saved_unquote(saved_trim(tag));
	if (!tag[0] || strlen(tag) > DTSS_TAG_LEN_MAX)
		return "expected a comma-separated list of tags of 1 to 64 bytes each";
	if (!saved_is_utf8(tag))
		return "expected tags in UTF-8";
	if (s->tag_count == DTSS_WORKER_TAGS_MAX)
		return "expected at most 256 tags";
	s->tags[s->tag_count++] = tag;
	return NULL;
}

/* Empty cells at its end are what a spreadsheet adds. */
static char *cut_commas(char *line)
{
	size_t len;

	line = saved_trim(line);
	while ((len = strlen(line)) > 0 && line[len - 1] == ',') {
		line[len - 1] = '\0';
		line = saved_trim(line);
	}
	return saved_unquote(line);
}

/* Adds the value of a repeated option to the earlier ones. */
static const char *append_list(char **list, const char *separator, const char *value)
{
	char *joined;

	if (asprintf(&joined, "%s%s%s", *list ? *list : "", *list ? separator : "", value) < 0)
		return dtss_strerror(DTSS_E_NOMEM);
	free(*list);
	*list = joined;
	return NULL;
}

/* A list that came from a file may have several lines. */
static const char *set_tags(const struct option_arg *arg)
{
	struct settings *s = arg->ctx;
	const char *refusal = append_list(&s->tag_lists, "\n", arg->value);
	size_t before = s->tag_count;
	char *rest, *line, *tag;

	if (refusal)
		return refusal;
	free(s->tag_text);
	rest = s->tag_text = strdup(s->tag_lists);
	s->tag_count = 0;
	while (!refusal && (line = saved_line(&rest))) {
		line = cut_commas(line);
		while (!refusal && line && line[0] && (tag = strsep(&line, ",")))
			refusal = read_tag(s, tag);
	}
	return refusal || s->tag_count > before ? refusal : read_tag(s, (char[]){ "" });
}

static const char *set_queues(const struct option_arg *arg)
{
	struct settings *s = arg->ctx;
	const char *refusal = append_list(&s->queue_lists, ",", arg->value), *queues[DTSS_WORKER_QUEUES_MAX];
	char *text = refusal ? NULL : strdup(s->queue_lists), *rest = text, *line, *queue;
	size_t count = 0;

	if (!text)
		return dtss_strerror(DTSS_E_NOMEM);
	while (!refusal && (line = saved_line(&rest))) {
		while (!refusal && (queue = strsep(&line, ","))) {
			if (count == DTSS_WORKER_QUEUES_MAX)
				refusal = "expected at most 32 queues";
			else
				queues[count++] = saved_unquote(saved_trim(queue));
		}
	}
	if (!refusal && (count == 0 || dtss_queue_tags_make(&s->queues, queues, count) != 0))
		refusal = "expected a comma-separated list of queue names of 1 to 255 bytes each";
	free(text);
	return refusal;
}

/* It becomes part of a file's name. */
static const char *read_name(struct settings *s, const char *value)
{
	size_t len = strlen(value);

	s->name = value;
	if (len == 0 || len > DTSS_NAME_LEN_MAX - 32 || value[0] == '.' || strcspn(value, "/") < len)
		return "expected a name of 1 to 223 bytes with no slash and no leading dot";
	for (size_t i = 0; i < len; i++)
		if ((unsigned char)value[i] <= ' ' || value[i] == 0x7f)
			return "expected a name without spaces or control characters";
	return NULL;
}

static const char *set_path(const struct option_arg *arg)
{
	struct settings *s = arg->ctx;
	size_t count = 1;

	for (const char *c = arg->value; *c; c++)
		count += *c == ':';
	s->path = arg->value;
	return s->path[0] == '/' && count <= SPAWN_PATHS_MAX ?
		       NULL :
		       "expected a colon-separated list of up to 64 absolute directories";
}

/* The name of a host is none: it would be made. */
static int is_file(const char *value)
{
	size_t len = strlen(value);

	return !strstr(value, "://") && (strchr(value, '/') || (len > 3 && strcmp(value + len - 3, ".db") == 0));
}

static const char *read_server(struct settings *s, const char *value)
{
	s->server = value;
	if (link_url_is_mixed(value))
		return "a list cannot mix addresses with and without TLS";
	if (link_url_is(value)) {
		free(s->server_urls);
		s->server_urls = link_url_to_http(value);
		if (!s->server_urls)
			return dtss_strerror(DTSS_E_NOMEM);
		s->server = s->server_urls;
	}
	return is_file(value) ? NULL : addresses_check(s->server);
}

static const char *set_server(const struct option_arg *arg)
{
	return read_server(arg->ctx, arg->value);
}

static const char *set_name(const struct option_arg *arg)
{
	return read_name(arg->ctx, arg->value);
}

static const char *set_join(const struct option_arg *arg)
{
	struct settings *s = arg->ctx;

	s->server = NULL; /* It overrides the --server of a systemd unit. */
	s->join = arg->value;
	return join_check(s->join);
}

static const char *set_resource(const struct option_arg *arg)
{
	return machine_offer(&((struct settings *)arg->ctx)->machine, (char *)arg->value); /* argv is writable. */
}

static const char *set_users(const struct option_arg *arg)
{
	return append_list(&((struct settings *)arg->ctx)->users, ",", arg->value);
}

static const char *set_volume(const struct option_arg *arg)
{
	return volume_roots_add(&((struct settings *)arg->ctx)->containers.volume_roots, arg->value);
}

static const char *set_engine(const struct option_arg *arg)
{
	struct container_options *o = &((struct settings *)arg->ctx)->containers;

	o->sockets.count = 0;
	o->automatic = strcmp(arg->value, "auto") == 0;
	return o->automatic || strcmp(arg->value, "none") == 0 ? NULL : engine_sockets_parse(&o->sockets, arg->value);
}

static const char *set_address(const struct option_arg *arg)
{
	((struct settings *)arg->ctx)->address = arg->value;
	return arg->value[0] && strlen(arg->value) <= DTSS_ADDRESS_LEN_MAX ? NULL : "expected HOST:PORT";
}

static const char *set_work_dir(const struct option_arg *arg)
{
	struct settings *s = arg->ctx;

	snprintf(s->work_dir, sizeof s->work_dir, "%s", arg->value);
	return arg->value[0] && strlen(arg->value) < sizeof s->work_dir ? NULL : "expected a directory";
}

static const char *set_cache_size(const struct option_arg *arg)
{
	int64_t *bytes = &((struct settings *)arg->ctx)->cache_bytes;

	*bytes = 0;
	return strcmp(arg->value, "0") == 0 || units_amount(arg->value, CACHE_BYTES_MAX, bytes) == 0 ?
		       NULL :
		       "expected a size of up to 1T, such as 500M or 20G, or 0";
}

static const char *set_kept_size(const struct option_arg *arg)
{
	int64_t *bytes = &((struct settings *)arg->ctx)->kept_bytes;

	return units_amount(arg->value, INT64_MAX, bytes) == 0 ? NULL : "expected a size, such as 500M or 20G";
}

static const char *set_state_home(const struct option_arg *arg)
{
	((struct settings *)arg->ctx)->state_home = arg->value;
	return arg->value[0] == '/' ? NULL : "expected an absolute path";
}

static const char *set_log_format(const struct option_arg *arg)
{
	struct settings *s = arg->ctx;

	s->log_json = strcmp(arg->value, "json") == 0;
	return s->log_json || strcmp(arg->value, "text") == 0 ? NULL : "expected text or json";
}

/* The option is in seconds, and its destination is in milliseconds. */
static const char *set_seconds(const struct option_arg *arg)
{
	const char *refusal = option_uint(arg);

	*(uint64_t *)arg->to *= 1000;
	return refusal;
}

/* Any later argument may be --install, and some setters change their value, so each option is copied first. */
static const char *set_option(const struct option_arg *arg)
{
	if (service_option_add(&((struct settings *)arg->ctx)->given, arg) != 0)
		return dtss_strerror(DTSS_E_NOMEM);
	return arg->def->set(arg);
}

#define FLAG(member) OPTION_FLAG(struct settings, member)
#define TEXT(member) OPTION_TEXT(struct settings, member)
#define FILE_NAME(member) TEXT(member), .expected = "expected a file name"
#define SECONDS(member, ms_max) .set = set_seconds, OPTION_AT(struct settings, member), .min = 1, .max = (ms_max) / 1000

static const struct option_def defs[] = {
	{ "server", "URL",
	  "connect to the scheduler at URL, to the leader among URL,URL, or to a shared store file such as ./jobs.db "
	  "(default: $DTSS_URL, then the address saved by --join, then " SERVER_DEFAULT ")",
	  .set = set_server, .flags = SERVICE_OPTION_OMITTED },
	{ "name", "NAME", "register under this worker name (default: the host name)", .set = set_name },
	{ "tags", "TAG,TAG", "advertise tags that tasks can require (repeatable)", .set = set_tags },
	{ "queues", "QUEUE,QUEUE", "run only tasks from these queues (default: all; repeatable)", .set = set_queues },
	{ "slots", "NUMBER", "run up to NUMBER tasks at once (default: the number of usable CPUs)",
	  OPTION_UINT(struct settings, slots, 1, DTSS_WORKER_TASKS_MAX) },
	{ "prefetch", "NUMBER", "hold up to NUMBER short tasks in advance; 0 disables this (default: 32)",
	  OPTION_UINT(struct settings, prefetch, 0, DTSS_PREFETCH_MAX) },
	{ "resource", "NAME=AMOUNT",
	  "offer a resource, e.g. licence=2; cpu (1000 per CPU), memory and gpu are detected (repeatable)",
	  .set = set_resource },
	{ "enforce", NULL, "limit each task to the memory and CPUs that it requests with --mem and --cpus",
	  FLAG(enforce) },
	{ "address", "HOST:PORT",
	  "address at which clients can reach this worker directly; only /api/v1 uses it (default: none)",
	  .set = set_address },
	{ "work-dir", "DIR",
	  "keep the agent's state and the tasks' temporary directories in DIR (default: "
	  "$XDG_STATE_HOME/dtss or ~/.local/state/dtss; /var/lib/dtss for root)",
	  .set = set_work_dir, .flags = SERVICE_OPTION_PATH | SERVICE_OPTION_OMITTED },
	{ "cache-size", "SIZE",
	  "cache up to SIZE of received uploads and artifacts; 0 disables the cache (default: 10G)",
	  .set = set_cache_size },
	{ "kept-size", "SIZE", "keep up to SIZE of the tasks' undeclared files (default: half of the free disk space)",
	  .set = set_kept_size },
	{ "path", "DIR:DIR", "look for the tasks' programs in these directories (default: " PATH_DEFAULT ")",
	  .set = set_path },
	{ "state-home", "DIR", "set XDG_STATE_HOME to DIR for tasks that run as the agent's user (default: unset)",
	  .set = set_state_home },
	{ "user", "NAME", "run tasks as user NAME (default: the agent's user; with --install, " SERVICE_TASK_USER ")",
	  TEXT(user) },
	{ "users", "NAME,NAME",
	  "let tasks choose one of these users (a name or UID:GID) with their --user option (repeatable)",
	  .set = set_users },
	{ "users-file", "FILE", "like --users, with one user on each line of FILE; SIGHUP rereads it",
	  FILE_NAME(users_file), .flags = SERVICE_OPTION_PATH },
	{ "secrets-dir", "DIR",
	  "read a task's secret NAME from DIR/QUEUE/NAME or DIR/dtss.QUEUE.NAME (default: $CREDENTIALS_DIRECTORY)",
	  TEXT(secrets_dir), .flags = SERVICE_OPTION_PATH },
	{ "allow-shared-secrets", NULL, "start even if a task could read the secrets of other queues",
	  FLAG(allow_shared_secrets) },
	{ "allow-root", NULL, "allow tasks to run as root", FLAG(allow_root) },
	{ "container-engine", "URL",
	  "run container tasks with the Docker or Podman engine at URL, such as unix:///var/run/docker.sock; auto tries "
	  "$DOCKER_HOST, then the usual sockets (default: none)",
	  .set = set_engine },
	{ "allow-volume", "PATH", "let container tasks mount PATH and everything below it (repeatable)",
	  .set = set_volume, .flags = SERVICE_OPTION_PATH },
	{ "allow-host-network", NULL, "let container tasks use this machine's network", FLAG(containers.host_network) },
	{ "image-user", NULL, "run container tasks that name no user as their image's USER",
	  FLAG(containers.image_user) },
	{ "pull-timeout", "SECONDS", "abandon a pull after this time and try again later (default: 600)",
	  SECONDS(containers.pull_ms, DTSS_PULL_MS_MAX) },
	{ "token-file", "FILE", "read the bearer token from FILE (default: the token in $DTSS_TOKEN)",
	  TEXT(token_file) },
	{ "join", "LINE",
	  "join a cluster and save the credentials; LINE is the invitation that dtss cluster invite prints",
	  .set = set_join, .flags = SERVICE_OPTION_OMITTED },
	{ "install", NULL,
	  "run the agent with the other options as the Debian package's service, now and at every boot; return once "
	  "the worker is online (needs root)",
	  FLAG(installs), .flags = SERVICE_OPTION_OMITTED },
	{ "defaults", NULL, "with --install, discard the options of the last installation", FLAG(uses_defaults),
	  .flags = SERVICE_OPTION_OMITTED },
	{ "ca", "FILE", "trust only the CA certificates in FILE (default: $DTSS_CA, then the system's CAs)",
	  FILE_NAME(tls.ca), .flags = SERVICE_OPTION_PATH },
	{ "client-cert", "FILE", "authenticate with the client certificate in FILE (default: $DTSS_CLIENT_CERT)",
	  FILE_NAME(tls.cert), .flags = SERVICE_OPTION_PATH },
	{ "client-key", "FILE", "read the client certificate's key from FILE (default: $DTSS_CLIENT_KEY)",
	  FILE_NAME(tls.key), .flags = SERVICE_OPTION_PATH },
	{ "retry-tls", NULL, "keep trying after a certificate error at the start, instead of exiting",
	  FLAG(retries_tls), .flags = SERVICE_OPTION_OMITTED },
	{ "poll", NULL, "poll for work over HTTP instead of keeping a persistent connection", FLAG(poll_only) },
	{ "grace", "SECONDS",
	  "give a task this long to exit after SIGTERM, then send SIGKILL (default: 10). When the agent "
	  "shuts down, running tasks also get this long to finish before the SIGTERM",
	  SECONDS(grace_ms, GRACE_MS_MAX) },
	{ "file-quiet", "SECONDS",
	  "trigger an --on-file schedule only after the file has been unchanged for this long (default: 10)",
	  SECONDS(file_quiet_ms, WATCH_QUIET_MS_MAX) },
	{ "log-format", "FORMAT", "log as text or json (default: text)", .set = set_log_format },
	{ "log-file", "FILE", "log to FILE and rotate it to FILE.old at 8 MiB (default: stderr)", FILE_NAME(log_file),
	  .flags = SERVICE_OPTION_PATH },
};

static const struct option_group groups[] = {
	{ "Connection",
	  "server join install defaults token-file ca client-cert client-key retry-tls name poll address" },
	{ "Capacity", "slots prefetch queues tags resource enforce" },
	{ "Task execution",
	  "user users users-file allow-root secrets-dir allow-shared-secrets work-dir cache-size kept-size path state-home grace file-quiet" },
	{ "Containers", "container-engine allow-volume allow-host-network image-user pull-timeout" },
	{ "Logging", "log-format log-file" },
	{ NULL, NULL },
};

static const struct option_example examples[] = {
	{ "Run up to four tasks at once for the scheduler on this machine", "dtss-agent --slots 4" },
	{ "Offer two GPUs to a remote scheduler",
	  "dtss-agent --server http://10.0.0.1:8080 --token-file token --tags cuda --resource gpu=2" },
	{ NULL, NULL },
};

/* Another user's tasks must be able to pass through the parents of the default directory that the agent creates. */
static void make_passable_parents(void)
{
	char path[PATH_LEN_MAX];

	if (statedir_name(path) != 0)
		return; /* statedir_open() reports every failure. */
	for (char *slash = strchr(path + 1, '/'); slash; slash = strchr(slash + 1, '/')) {
		*slash = '\0';
		if (mkdir(path, 0700) == 0)
			(void)chmod(path, 0711);
		*slash = '/';
	}
}

/* Tasks run in directories below it, so it must be absolute. */
static int open_work_dir(struct settings *s)
{
	struct problem problem = { 0 };
	char *absolute;

	if (!s->work_dir[0] && (s->user || s->users || s->users_file))
		make_passable_parents();
	if (!s->work_dir[0] && statedir_open(s->work_dir, &problem) < 0) {
		fprintf(stderr, PROGRAM ": %s\n", problem.sentence);
		return 1;
	}
	if (mkdir(s->work_dir, 0700) < 0 && errno != EEXIST)
		return options_refuse(PROGRAM, "--work-dir %s: %s", s->work_dir, strerror(errno));
	absolute = realpath(s->work_dir, NULL);
	if (!absolute || strlen(absolute) >= sizeof s->work_dir) {
		free(absolute);
		return options_refuse(PROGRAM, "--work-dir %s: %s", s->work_dir, strerror(errno));
	}
	snprintf(s->work_dir, sizeof s->work_dir, "%s", absolute);
	free(absolute);
	return 0;
}

/* For tasks that belong to this worker, or to this host. Where there is no room for the tag, they find it by others. */
static void tag_on(struct settings *s, char tag[DTSS_TAG_LEN_MAX + 1], const char *name)
{
	if (s->tag_count < sizeof s->tags / sizeof s->tags[0] &&
	    snprintf(tag, DTSS_TAG_LEN_MAX + 1, DTSS_TAG_ON "%s", name) <= DTSS_TAG_LEN_MAX)
		s->tags[s->tag_count++] = tag;
}

/* A queue tag that was left out would let the agent take other tasks. Two more tags are for the release. */
static int add_queue_tags(struct settings *s)
{
	if (s->queues.count > 0 && s->tag_count + s->queues.count > DTSS_WORKER_TAGS_MAX - 2)
		return options_refuse(
			PROGRAM,
			"too many tags: each of the %zu queues in --queues counts as one, and the limit is %d; "
			"give fewer --tags",
			s->queues.count, DTSS_WORKER_TAGS_MAX - 2);
	for (size_t i = 0; i < s->queues.count; i++)
		s->tags[s->tag_count++] = s->queues.tags[i];
	return 0;
}

static int add_enforce_tag(struct settings *s)
{
	if (s->enforce && s->tag_count >= DTSS_WORKER_TAGS_MAX - 2)
		return options_refuse(
			PROGRAM, "--enforce adds a tag, but the agent already has the maximum of %d; give fewer --tags",
			DTSS_WORKER_TAGS_MAX - 2);
	if (s->enforce)
		s->tags[s->tag_count++] = DTSS_TAG_ENFORCE;
	return 0;
}

static int check_secrets_dir(struct settings *s)
{
	const char *from = s->secrets_dir ? "--secrets-dir" : "$CREDENTIALS_DIRECTORY";
	const char *credentials = getenv("CREDENTIALS_DIRECTORY");
	struct stat st;

	if (!s->secrets_dir && credentials && credentials[0])
		s->secrets_dir = credentials;
	if (s->secrets_dir &&
	    (stat(s->secrets_dir, &st) < 0 || (S_ISDIR(st.st_mode) && access(s->secrets_dir, X_OK) < 0)))
		return options_refuse(PROGRAM, "%s %s: %s", from, s->secrets_dir, strerror(errno));
	if (s->secrets_dir && !S_ISDIR(st.st_mode))
		return options_refuse(PROGRAM, "%s %s: expected a directory", from, s->secrets_dir);
	return 0;
}

static int check_containers(struct container_options *o)
{
	const char *given = o->host_network ? "--allow-host-network" : o->pull_ms ? "--pull-timeout" : NULL;

	if (o->volume_roots.count > 0)
		given = "--allow-volume";
	if (o->image_user)
		given = "--image-user";
	if (given && !o->automatic && o->sockets.count == 0)
		return options_refuse(PROGRAM, "%s applies only to containers; add --container-engine auto", given);
	if (o->image_user && geteuid() != 0)
		return options_refuse(PROGRAM, "--image-user: only root can run tasks as another user");
	if (o->pull_ms == 0)
		o->pull_ms = PULL_MS_DEFAULT;
	return 0;
}

static int check_options(struct settings *s)
{
	if (geteuid() == 0 && !s->user && !s->allow_root) {
		fprintf(stderr,
			PROGRAM ": refusing to run tasks as root; use --user NAME to run them as another user, or "
				"--allow-root to give them full control of this machine\n");
		return 2;
	}
	if (add_queue_tags(s) != 0 || add_enforce_tag(s) != 0 || check_secrets_dir(s) != 0 ||
	    check_containers(&s->containers) != 0)
		return 2;
	return 0;
}

static int complete(struct settings *s)
{
	static char host[DTSS_NAME_LEN_MAX + 1], by_name[DTSS_TAG_LEN_MAX + 1], by_host[DTSS_TAG_LEN_MAX + 1];
	const char *refusal, *url = getenv("DTSS_URL");
	int rc;

	if (!s->server && !s->join && url && url[0] && (refusal = read_server(s, url)) != NULL)
		return options_refuse(PROGRAM, "DTSS_URL=%s: %s", url_for_message(url), refusal);
	if ((rc = check_options(s)) != 0)
		return rc;
	(void)gethostname(host, sizeof host - 1); /* If this fails, the empty name is rejected. */
	if ((rc = open_work_dir(s)) != 0 || (rc = credentials_join(s, host)) != 0)
		return rc;
	if (!s->server)
		s->server = SERVER_DEFAULT;
	if (s->name && (refusal = read_name(s, s->name)) != NULL)
		return options_refuse(PROGRAM, "--join: the invitation has the invalid worker name \"%s\": %s", s->name,
				      refusal);
	s->has_default_name = !s->name;
	if (!s->name && read_name(s, host) != NULL)
		return options_refuse(PROGRAM, "the host name is not a valid worker name; set one with --name");
	tag_on(s, by_name, s->name);
	if (gethostname(host, sizeof host - 1) == 0 && strcmp(host, s->name) != 0)
		tag_on(s, by_host, host);
	return credentials_resolve(s);
}

/* The running agent starts its next program in this mode first; see daemon/reexec/reexec.h. */
static int check(struct settings *s)
{
	int rc;

	log_open(PROGRAM, LOG_TEXT, LOG_ERROR);
	if ((rc = complete(s)) != 0 || (rc = agent_daemon_check(s, NULL)) != 0)
		return rc;
	if (s->log_file && log_to(s->log_file) != 0)
		return options_refuse(PROGRAM, "--log-file %s: %s", s->log_file, strerror(errno));
	return fputs(REEXEC_CHECK_PASSED, stdout) < 0;
}

/* The Debian package starts its new program in this mode before an upgrade. It changes nothing. */
static int check_accounts(struct settings *s)
{
	struct accounts accounts = { 0 };
	int rc;

	log_open(PROGRAM, LOG_TEXT, LOG_ERROR);
	if ((rc = check_options(s)) == 0)
		rc = agent_daemon_accounts(s, &accounts);
	accounts_close(&accounts);
	return rc;
}

/* saved is the state of the agent's previous program, or NULL. */
static int serve(struct settings *s, const struct state *saved)
{
	struct agent_daemon daemon;
	const char *refusal;
	int rc;

	log_open(PROGRAM, s->log_json ? LOG_JSON : LOG_TEXT, LOG_INFO);
	rc = complete(s);
	if (rc != 0)
		return rc;
	machine_look(&s->machine);
	if (s->log_file && log_to(s->log_file) != 0)
		return options_refuse(PROGRAM, "--log-file %s: %s", s->log_file, strerror(errno));
	if (saved) {
		gpus_transfer(&s->machine.gpus, *saved);
		command_line_transfer(&s->command, *saved);
	}
	if ((refusal = machine_find_gpus(&s->machine, saved != NULL)) != NULL)
		return options_refuse(PROGRAM, "%s", refusal);
	rc = agent_daemon_open(&daemon, s, saved);
	if (saved && rc != 0) {
		reexec_afresh(&s->command);
		return rc;
	}
	if (saved)
		state_close(saved->file);
	if (rc == 0)
		rc = agent_daemon_run(&daemon);
	agent_daemon_close(&daemon);
	if (daemon.next_name)
		reexec_with_name(&s->command, daemon.next_name, &daemon.capacity.inherited);
	free(daemon.next_name);
	return rc;
}

static int start(struct settings *s)
{
	const char *variable = getenv(STATE_VARIABLE);
	struct state_file file;
	struct state saved;

	if (!variable)
		return serve(s, NULL);
	saved = state_open(&file, variable);
	(void)unsetenv(STATE_VARIABLE);
	return serve(s, &saved);
}

/* SIGHUP and SIGUSR2 would kill the agent while it starts. Blocked, they wait for the main loop. */
static int prepare_process(struct settings *s, int argc, char **argv)
{
	sigset_t mask;

	sigemptyset(&mask);
	sigaddset(&mask, SIGHUP);
	sigaddset(&mask, SIGUSR2);
	if (sigprocmask(SIG_BLOCK, &mask, NULL) < 0 || files_standard() < 0)
		return -1;
	return command_line_copy(&s->command, argc, argv);
}

int main(int argc, char **argv)
{
	struct settings settings = {
		.prefetch = DTSS_PREFETCH_DEFAULT,
		.grace_ms = DTSS_KILL_GRACE_MS_DEFAULT,
		.file_quiet_ms = WATCH_QUIET_MS,
		.cache_bytes = CACHE_BYTES_DEFAULT,
		.path = PATH_DEFAULT,
		.tls = { .size = sizeof settings.tls },
	};
	const struct options options = {
		.program = PROGRAM,
		.operands = "",
		.summary = "Run the tasks that a dtssd scheduler assigns to this machine.",
		.defs = defs,
		.count = sizeof defs / sizeof defs[0],
		.set = set_option,
		.ctx = &settings,
		.groups = groups,
		.examples = examples,
	};
	const int checks = argc > 1 && reexec_is_check_option(argv[1]);
	const int checks_accounts = argc > 1 && strcmp(argv[1], CHECK_ACCOUNTS_OPTION) == 0;
	int rc;

	if (argc == 2 && strcmp(argv[1], CHILD_OPTION) == 0)
		child_main();
	argc -= checks + checks_accounts;
	argv += checks + checks_accounts;
	rc = prepare_process(&settings, argc, argv) < 0 ? -2 : options_parse(&options, argc, argv);
	if (rc < 0)
		rc = options_status(rc);
	else if (rc < argc)
		rc = options_refuse(PROGRAM, "unexpected argument %s", argv[rc]);
	else if (settings.uses_defaults && !settings.installs)
		rc = options_refuse(PROGRAM, "--defaults applies only to --install");
	else if (checks_accounts)
		rc = check_accounts(&settings);
	else if (settings.installs && !checks)
		rc = install_service(&settings, &options, check_options);
	else
		rc = checks ? check(&settings) : start(&settings);
	command_line_free(&settings.command);
	service_options_free(settings.given);
	free(settings.tag_text);
	free(settings.tag_lists);
	free(settings.server_urls);
	free(settings.queue_lists);
	free(settings.users);
	volume_roots_fini(&settings.containers.volume_roots);
	return rc;
}
