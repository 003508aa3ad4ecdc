/* SPDX-License-Identifier: MIT */
#include "dtssd/files/s3_profile.h"

#include <errno.h>
#include <fcntl.h>
#include <jansson.h>
#include <poll.h>
#include <pthread.h>
#include <signal.h>
#include <spawn.h>
#include <stdlib.h>
#include <string.h>
#include <sys/wait.h>
#include <unistd.h>
#include "common/clock.h"
#include "common/descriptors.h"
#include "common/files.h"
#include "common/log.h"
#include "common/os/libc.h"
#include "common/text_file.h"

#define FILE_BYTES_MAX (1 << 20)
#define OUTPUT_BYTES_MAX 16384
#define ERRORS_BYTES_MAX 400
#define LOG_GAP_MS 60000
#define PROCESS_MS 30000
#define POLL_MS 20
#define RELOAD_GAP_MS 1000 /* An outage must not start a process for each request. */
#define EARLY_S 300        /* Credentials are renewed this long before they expire, or after half of a shorter life. */

struct profile {
	struct s3_credentials keys;
	struct s3_settings settings;
	char process[PATH_LEN_MAX], role[16];
	char services[256]; /* the name of a section [services NAME] */
	int is_in_s3;       /* 1: the line is below "s3 =" in that section */
};

static struct {
	pthread_mutex_t lock; /* for all but is_rejected */
	atomic_int is_rejected;
	struct s3_credentials keys;
	time_t renew_at, expires_at; /* 0: never */
	uint64_t reload_ms;          /* the earliest time of the next reload */
	uint64_t log_ms;             /* and of the next log line with the stderr of a command */
	struct problem problem;      /* of the last reload */
} cache = { .lock = PTHREAD_MUTEX_INITIALIZER, .is_rejected = 1 };

#define COPY(to, from) snprintf(to, sizeof(to), "%s", from)

static const char *env_or(const char *name, const char *otherwise)
{
	return env_value(name) ? env_value(name) : otherwise;
}

static char *trim(char *text)
{
	for (size_t len = strlen(text); len > 0 && strchr(" \t", text[len - 1]); len--)
		text[len - 1] = '\0';
	return text + strspn(text, " \t");
}

static void profile_set(struct profile *p, const char *key, const char *value)
{
#define KEY(name, member) (void)(strcasecmp(key, name) == 0 && COPY(p->member, value))
	KEY("aws_access_key_id", keys.id);
	KEY("aws_secret_access_key", keys.secret);
	KEY("aws_session_token", keys.token);
	KEY("credential_process", process);
	KEY("role_arn", role);
	KEY("region", settings.region);
	KEY("endpoint_url", settings.endpoint);
	KEY("addressing_style", settings.addressing_style);
	KEY("services", services);
}

/* A key without a value starts the settings of a service. */
static void services_set(struct profile *p, const char *key, const char *value)
{
	if (!value[0] && !strchr("#;", key[0]))
		p->is_in_s3 = strcasecmp(key, "s3") == 0;
	if (p->is_in_s3)
		KEY("endpoint_url", settings.endpoint);
}

/* Passes each setting of the section [KIND NAME] or [NAME] to set. kind includes the bracket and the space. */
static void profile_read(struct profile *p, const char *variable, const char *file, const char *kind, const char *name,
			 void (*set)(struct profile *p, const char *key, const char *value))
{
	char path[PATH_LEN_MAX], *text, *rest, *end;
	struct problem unreadable;
	size_t len;
	int is_selected = 0;

	snprintf(path, sizeof path, "%s/.aws/%s", env_or("HOME", ""), file);
	if (text_file_read(env_or(variable, path), FILE_BYTES_MAX, &text, &len, &unreadable) != 0)
		return;
	for (char *line = strtok_r(text, "\r\n", &rest); line; line = strtok_r(NULL, "\r\n", &rest)) {
		line = trim(line);
		if (line[0] == '[' && (end = strchr(line, ']'))) {
			*end = '\0';
			line += strncmp(line, kind, strlen(kind)) == 0 ? strlen(kind) : 1;
			is_selected = strcmp(trim(line), name) == 0;
		} else if (is_selected && (end = strchr(line, '='))) {
			*end = '\0';
			set(p, trim(line), trim(end + 1));
		}
	}
	erase_secret(text, len);
	free(text);
}

static int profile_load(struct profile *p, struct problem *problem)
{
	const char *name = env_or("AWS_PROFILE", "default");

	*p = (struct profile){ 0 };
	profile_read(p, "AWS_CONFIG_FILE", "config", "[profile ", name, profile_set);
	profile_read(p, "AWS_SHARED_CREDENTIALS_FILE", "credentials", "[profile ", name, profile_set);
	if (p->services[0] && !p->settings.endpoint[0]) /* data 0.5: it stored files at the profile's own endpoint. */
		profile_read(p, "AWS_CONFIG_FILE", "config", "[services ", p->services, services_set);
	if (env_value(
		    "AWS_ACCESS_KEY_ID")) { /* The profile is then about another account, and maybe another service. */
		COPY(p->keys.id, env_value("AWS_ACCESS_KEY_ID"));
		COPY(p->keys.secret, env_or("AWS_SECRET_ACCESS_KEY", ""));
		COPY(p->keys.token, env_or("AWS_SESSION_TOKEN", ""));
		p->process[0] = p->role[0] = p->settings.region[0] = p->settings.endpoint[0] = '\0';
	}
	if (p->role[0])
		return problem_set(problem, DTSS_E_INVALID,
				   "role_arn is not supported in an AWS profile; use credential_process");
	if (p->keys.id[0] ? p->keys.secret[0] : p->process[0])
		return 0;
	return problem_set(
		problem, DTSS_E_INVALID,
		"S3 needs AWS_ACCESS_KEY_ID and AWS_SECRET_ACCESS_KEY, or keys or a credential_process in the "
		"profile %s of a readable ~/.aws/credentials or ~/.aws/config",
		name);
}

/* Returns the process ID, or -1. */
static pid_t process_start(char *command, int output, int errors)
{
	posix_spawn_file_actions_t files;
	posix_spawnattr_t attributes;
	sigset_t signals;
	pid_t pid;

	posix_spawn_file_actions_init(&files);
	posix_spawn_file_actions_adddup2(&files, output, STDOUT_FILENO);
	posix_spawn_file_actions_addopen(&files, STDIN_FILENO, "/dev/null", O_RDONLY, 0);
	posix_spawn_file_actions_adddup2(&files, errors, STDERR_FILENO);
	posix_spawnattr_init(&attributes);
	sigemptyset(&signals);
	posix_spawnattr_setsigmask(&attributes, &signals);
	posix_spawnattr_setflags(&attributes, POSIX_SPAWN_SETSIGMASK | POSIX_SPAWN_SETPGROUP);
	if (posix_spawn(&pid, "/bin/sh", &files, &attributes,
			(char *[]){ (char[]){ "sh" }, (char[]){ "-c" }, command, NULL }, environ) != 0)
		pid = -1;
	posix_spawnattr_destroy(&attributes);
	posix_spawn_file_actions_destroy(&files);
	return pid;
}

/* Logs the end of a failed command's stderr. Submitters read the problem, so that must not contain it. */
static void process_log(int errors)
{
	const off_t size = lseek(errors, 0, SEEK_END);
	char text[ERRORS_BYTES_MAX + 1];
	ssize_t len = pread(errors, text, ERRORS_BYTES_MAX, size > ERRORS_BYTES_MAX ? size - ERRORS_BYTES_MAX : 0);

	while (len > 0 && text[len - 1] == '\n')
		len--;
	if (len <= 0 || clock_ms() < cache.log_ms)
		return;
	cache.log_ms = clock_ms() + LOG_GAP_MS;
	log_line(LOG_WARNING, "credential_process has failed: %.*s", (int)len, text);
}

/* Returns the JSON that the command has printed, or NULL with the problem. */
static json_t *process_run(const struct storage *s, char *command, struct problem *p)
{
	const uint64_t until_ms = clock_ms() + PROCESS_MS;
	const int output = descriptor_memory_file("credentials");
	const int needs_linux = output < 0 && errno == ENOTSUP;
	const int errors = descriptor_memory_file("credential errors");
	const pid_t pid = output < 0 || errors < 0 ? -1 : process_start(command, output, errors);
	char text[OUTPUT_BYTES_MAX];
	int status = -1;
	ssize_t len;

	while (pid > 0 && waitpid(pid, &status, WNOHANG) == 0) {
		if (clock_ms() > until_ms || *s->is_stopping)
			(void)kill(-pid,
				   SIGKILL); /* Safe to kill: the group is that of a child that has not been reaped. */
		(void)poll(NULL, 0, POLL_MS);
	}
	len = status == 0 ? pread(output, text, sizeof text, 0) : -1;
	if (output >= 0)
		close(output);
	if (errors >= 0 && status != 0)
		process_log(errors);
	if (errors >= 0)
		close(errors);
	if (needs_linux)
		problem_set(p, DTSS_E_AGAIN, "credential_process needs Linux; put keys in the profile instead");
	else if (status != 0 && WIFEXITED(status))
		problem_set(p, DTSS_E_AGAIN, "credential_process has exited with status %d", WEXITSTATUS(status));
	else if (status != 0)
		problem_set(p, DTSS_E_AGAIN, "credential_process could not start, or did not exit within 30 seconds");
	return len > 0 ? json_loadb(text, (size_t)len, 0, NULL) : NULL;
}

/* Returns 0 unless text is a time as in RFC 3339. */
static time_t parse_time(const char *text)
{
	struct tm time = { 0 }, zone = { 0 };
	const char *rest = strptime(text, "%Y-%m-%dT%H:%M:%S", &time);

	rest = rest ? rest + strspn(rest, ".0123456789") : "";
	return strcmp(rest, "Z") == 0 || strptime(rest, "%z", &zone) ? timegm(&time) - zone.tm_gmtoff : 0;
}

static int process_load(const struct storage *s, struct profile *p, time_t *ret_expiry, struct problem *problem)
{
	json_t *json = process_run(s, p->process, problem);
	const char *token = json_string_value(json_object_get(json, "SessionToken"));
	const char *expiry = json_string_value(json_object_get(json, "Expiration")), *id, *secret;
	int version;

	if (json_unpack(json, "{s:i,s:s,s:s}", "Version", &version, "AccessKeyId", &id, "SecretAccessKey", &secret) ==
		    0 &&
	    version == 1 && (!expiry || (*ret_expiry = parse_time(expiry)) != 0)) {
		COPY(p->keys.id, id);
		COPY(p->keys.secret, secret);
		COPY(p->keys.token, token ? token : "");
	} else if (problem->code == 0) {
		problem_set(problem, DTSS_E_AGAIN, "credential_process has not printed valid credentials of version 1");
	}
	json_decref(json);
	return problem->code;
}

static void reload(const struct storage *s)
{
	struct profile p;
	time_t expiry = 0;

	cache.problem.code = 0;
	if (profile_load(&p, &cache.problem) == 0 &&
	    (p.keys.id[0] || process_load(s, &p, &expiry, &cache.problem) == 0)) {
		const time_t half = (expiry - time(NULL)) / 2;
		const time_t margin = half < EARLY_S ? half : EARLY_S;

		cache.keys = p.keys;
		cache.expires_at = expiry;
		cache.renew_at = expiry ? expiry - margin : 0;
		cache.is_rejected = 0;
	}
	cache.reload_ms = p.keys.id[0] ? 0 : clock_ms() + RELOAD_GAP_MS;
}

int s3_credentials_get(struct storage *s, struct s3_credentials *ret)
{
	const time_t now = time(NULL);
	int rc = 0;

	pthread_mutex_lock(&cache.lock);
	cache.is_rejected |= cache.expires_at && now >= cache.expires_at;
	if ((cache.is_rejected || (cache.renew_at && now >= cache.renew_at)) && clock_ms() >= cache.reload_ms)
		reload(s);
	*ret = cache.keys;
	if (cache.is_rejected && cache.problem.code != 0) /* A renewal may fail while the old credentials still work. */
		rc = problem_set(&s->problem, DTSS_E_AGAIN, "no credentials for the file storage: %s",
				 cache.problem.sentence);
	pthread_mutex_unlock(&cache.lock);
	return rc;
}

void s3_credentials_reject(void)
{
	cache.is_rejected = 1;
}

int s3_profile_open(struct s3_settings *ret, struct problem *problem)
{
	struct profile p;
	const int rc = profile_load(&p, problem);

	COPY(ret->endpoint, env_or("AWS_ENDPOINT_URL_S3", env_or("AWS_ENDPOINT_URL", p.settings.endpoint)));
	COPY(ret->region, env_or("AWS_REGION",
				 env_or("AWS_DEFAULT_REGION", p.settings.region[0] ? p.settings.region : "us-east-1")));
	COPY(ret->addressing_style, p.settings.addressing_style);
	return rc;
}
