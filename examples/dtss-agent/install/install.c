/* SPDX-License-Identifier: MIT */
#include "dtss-agent/install/install.h"

#include <dirent.h>
#include <errno.h>
#include <poll.h>
#include <stdarg.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/stat.h>
#include <unistd.h>
#include "common/log.h"
#include "common/output.h"
#include "common/system_unit.h"
#include "dtss-agent/base/limits.h"
#include "dtss-agent/daemon/credentials.h"
#include "dtss-agent/install/kept_options.h"
#include "dtss-agent/install/service_files.h"
#include "dtss-agent/net/join.h"

#define ONLINE_POLL_MS 100

struct installation {
	struct stat dir; /* the work directory */
	const struct join *joined;
	int made_dir;
	int is_redeemed; /* 1: this run has exchanged an invitation for a token */
};

/* Prints an error, and returns the exit status. */
__attribute__((format(printf, 1, 2))) static int fail(const char *fmt, ...)
{
	va_list args;

	fputs(SERVICE_NAME ": ", stderr);
	va_start(args, fmt);
	output_vprintf(stderr, fmt, args);
	va_end(args);
	fputc('\n', stderr);
	return 1;
}

/* OPTIONS would override the installed options unchecked. It is not printed, because it may hold an invitation. */
static int check_unit(void)
{
	struct problem p = { 0 };
	char *options;
	int is_edited;

	if (system_unit_check(SERVICE_NAME, &p) != 0 || system_unit_check_user(SERVICE_NAME, "root", &p) != 0 ||
	    system_unit_options(SERVICE_NAME, &options, &p) != 0)
		return fail("%s", p.sentence);
	is_edited = options[strspn(options, " \t\n")] != '\0';
	free(options);
	if (is_edited)
		return fail("OPTIONS in " SYSTEM_UNIT_DEFAULTS " would override this command; add the options that you "
			    "still need to this command, set OPTIONS=\"\", and run it again",
			    SERVICE_NAME);
	return 0;
}

/* The checks and the exchange must not succeed because of a variable that the service lacks. */
static void leave_environment(void)
{
	static const char *const settings[] = { "DTSS_CA",     "DTSS_CLIENT_CERT", "DTSS_CLIENT_KEY",
						"DOCKER_HOST", "DOCKER_CONFIG",    GPUS_VARIABLE };

	for (size_t i = 0; i < sizeof settings / sizeof settings[0]; i++) {
		if (getenv(settings[i]))
			fprintf(stderr,
				SERVICE_NAME
				": warning: the service does not inherit %s; if it needs the variable, set it "
				"in " SYSTEM_UNIT_DEFAULTS "\n",
				settings[i], SERVICE_NAME);
		(void)unsetenv(settings[i]);
	}
	(void)unsetenv("DTSS_TOKEN"); /* The saved token takes precedence. */
}

/* A task of the service's own user could read the worker's token and all secrets. */
static int choose_task_user(const struct settings *s, const struct options *parser)
{
	static char *args[] = { (char *)SERVICE_NAME, (char *)"--user=" SERVICE_TASK_USER, NULL };
	int rc;

	if (s->user || s->allow_root)
		return 0;
	rc = options_parse(parser, 2, args);
	return rc < 0 ? options_status(rc) : 0;
}

/* systemd hands its state directory to the service's user at each start. Another directory may hold other people's files. */
static int open_work_dir(struct settings *s, struct installation *in)
{
	struct stat standard;

	snprintf(s->work_dir, sizeof s->work_dir, SERVICE_WORK_DIR);
	for (const struct service_option *o = s->given; o; o = o->next)
		if (strcmp(o->def->name, "work-dir") == 0 &&
		    snprintf(s->work_dir, sizeof s->work_dir, "%s", o->value) >= (int)sizeof s->work_dir)
			return fail("--work-dir: the path is too long");
	in->made_dir = mkdir(s->work_dir, 0700) == 0;
	if (!in->made_dir && errno != EEXIST)
		return fail("cannot create the work directory %s: %s", s->work_dir, strerror(errno));
	if (stat(s->work_dir, &in->dir) != 0 || !S_ISDIR(in->dir.st_mode))
		return fail("the work directory %s is not a directory", s->work_dir);
	if (stat(SERVICE_WORK_DIR, &standard) == 0 && standard.st_dev == in->dir.st_dev &&
	    standard.st_ino == in->dir.st_ino)
		return 0;
	if (in->dir.st_uid != 0)
		return fail("--work-dir %s must belong to root; name a new directory, or stop the service and run "
			    "chown -R root: on this one",
			    s->work_dir);
	return 0;
}

/* Compares the invitation with the credentials that a file in the work directory may hold. */
static int check_saved_file(const struct settings *s, const char *file)
{
	static struct join saved;
	struct problem ignored = { 0 };

	if (join_load_file(&saved, s->work_dir, file, &ignored) != 1 || join_is_same_cluster(saved.line, s->join))
		return 0;
	return fail("this machine has joined another cluster, at %s; to leave it, run systemctl stop " SERVICE_NAME
		    ", delete %s/%s, and run this command again; the invitation is still valid",
		    saved.server, s->work_dir, file);
}

static int check_cluster(const struct settings *s)
{
	DIR *dir = opendir(s->work_dir);
	const struct dirent *entry;
	int rc = 0;

	if (!dir)
		return fail("cannot read the work directory %s: %s", s->work_dir, strerror(errno));
	while (rc == 0 && (entry = readdir(dir)))
		rc = check_saved_file(s, entry->d_name);
	closedir(dir);
	return rc;
}

/* Works on a copy of the settings, because the service must not get the saved name, address and CA as options. */
static int redeem(const struct settings *given, struct installation *in)
{
	static struct settings s;
	static struct join before;
	char host[DTSS_NAME_LEN_MAX + 1] = "";
	struct problem p = { 0 };
	int rc;

	s = *given;
	in->is_redeemed = s.join &&
			  (join_load(&before, s.work_dir, s.name, &p) != 1 || strcmp(before.line, s.join) != 0);
	(void)gethostname(host, sizeof host - 1); /* If this fails, the scheduler rejects the empty name. */
	if ((rc = credentials_join(&s, host)) != 0)
		return rc;
	if (!s.joined)
		return options_refuse(
			SERVICE_NAME,
			"--install needs --join with an invitation from dtss cluster invite, because %s has "
			"no credentials for this worker and scheduler",
			s.work_dir);
	in->joined = s.joined;
	return join_set_owner(s.joined, in->dir.st_uid, in->dir.st_gid, &p) != 0 ? fail("%s", p.sentence) : 0;
}

static int wait_until_online(const struct settings *s, const struct system_unit_start *start)
{
	const uint64_t end_ns = dtss_now().mono_ns + SYSTEM_UNIT_WAIT_S * NS_PER_S;
	int has_exited;

	while (!(has_exited = system_unit_has_exited(start)) && dtss_now().mono_ns < end_ns) {
		if (access(SERVICE_ONLINE_FILE, F_OK) == 0)
			return 0;
		(void)poll(NULL, 0, ONLINE_POLL_MS);
	}
	if (has_exited)
		(void)fail("the service has exited; correct the cause, and run this command again");
	else
		(void)fail("the worker is not online after %d s; the service keeps trying", SYSTEM_UNIT_WAIT_S);
	system_unit_print_log(start);
	return s->log_file ? fail("the service logs to %s", s->log_file) : 1;
}

static int start_service(const struct settings *s, const struct installation *in)
{
	struct system_unit_start start;
	struct problem p = { 0 };
	const int changed = service_files_write(s, &p);
	const int restarts = changed > 0 || in->is_redeemed;

	if (changed < 0)
		return fail("%s", p.sentence);
	if (restarts && system_unit_is_running(SERVICE_NAME))
		fprintf(stderr,
			SERVICE_NAME ": restarting the service with the new %s; unfinished tasks return to the "
				     "scheduler\n",
			changed ? "options" : "credentials");
	if (system_unit_start(&start, SERVICE_NAME, restarts, &p) != 0)
		return fail("%s", p.sentence);
	if (wait_until_online(s, &start) != 0)
		return 1;
	output_printf(stdout, "worker %s is online; " SERVICE_NAME ".service runs tasks as %s and starts at boot\n",
		      in->joined->name, s->user ? s->user : "root");
	return 0;
}

static int check_and_start(struct settings *s, struct installation *in, preflight_options_fn *check_options)
{
	int rc;

	if ((rc = open_work_dir(s, in)) != 0 || (s->join && (rc = check_cluster(s)) != 0))
		return rc;
	if ((rc = preflight_run(s, check_options)) != 0 || (rc = redeem(s, in)) != 0)
		return rc;
	return start_service(s, in);
}

int install_service(struct settings *s, const struct options *parser, preflight_options_fn *check_options)
{
	struct installation in = { 0 };
	int rc;

	log_open(SERVICE_NAME, LOG_TEXT, LOG_WARNING);
	if (s->token_file)
		return options_refuse(SERVICE_NAME,
				      "--install takes the token from an invitation; remove --token-file");
	if ((rc = service_options_prepare(s->given)) != 0 || (rc = check_unit()) != 0)
		return rc;
	if ((rc = kept_options_apply(s, parser)) != 0 || (rc = choose_task_user(s, parser)) != 0)
		return rc;
	leave_environment();
	rc = check_and_start(s, &in, check_options);
	if (rc != 0 && in.made_dir)
		(void)rmdir(
			s->work_dir); /* Safe to delete: this run made it, and rmdir() removes only an empty directory. */
	return rc;
}
