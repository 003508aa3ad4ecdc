/* SPDX-License-Identifier: MIT */
#include "common/system_unit.h"

#include <errno.h>
#include <fcntl.h>
#include <signal.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/stat.h>
#include <unistd.h>
#include "common/descriptors.h"
#include "common/files.h"
#include "common/output.h"
#include "common/saved.h"
#include "common/text_file.h"
#include "common/tool.h"

#define TOOL_S 180 /* A restart first waits for the service to stop, which systemd limits to 90 seconds. */
#define TOOL_OUTPUT_MAX 8192
#define PUBLIC_FILE 0644
#define PUBLIC_DIRECTORY 0755

/* ---- systemctl ---- */

static int systemctl(const char *operation, const char *name, struct problem *p)
{
	char output[TOOL_OUTPUT_MAX];

	if (tool_run((const char *[]){ "systemctl", operation, name, NULL }, TOOL_S, output, sizeof output) == 0)
		return 0;
	return problem_set(p, DTSS_E_IO, "systemctl %s failed: %.*s", operation, (int)strcspn(output, "\n"), output);
}

/* Returns value, which is "" if the property cannot be read. */
static char *property(const char *name, const char *key, char value[TOOL_OUTPUT_MAX])
{
	const char *const args[] = { "systemctl", "show", "--value", "--property", key, name, NULL };

	if (tool_run(args, TOOL_S, value, TOOL_OUTPUT_MAX) != 0)
		value[0] = '\0';
	value[strcspn(value, "\n")] = '\0';
	return value;
}

/* ---- the state before an installation ---- */

/* Returns the value of the last line that assigns to key, or NULL. This changes the text. */
static char *last_assignment(char *text, const char *key)
{
	char *value = NULL, *line;

	while ((line = saved_line(&text))) {
		char *equals = strchr(line, '=');

		if (!equals)
			continue;
		*equals = '\0';
		if (strcmp(saved_trim(line), key) == 0)
			value = saved_trim(equals + 1);
	}
	return value;
}

/* Checks the setting User if user is not NULL, else ExecStart. */
static int check_drop_in(const char *path, const char *user, struct problem *p)
{
	const char *value;
	char *text;
	size_t len;
	int rc = text_file_read(path, CONFIG_BYTES_MAX, &text, &len, p);

	if (rc != 0)
		return rc;
	value = last_assignment(text, user ? "User" : "ExecStart");
	if (value && user && strcmp(value, user) != 0)
		rc = problem_set(p, DTSS_E_CONFLICT,
				 "%s sets User=%s, but these options need User=%s; remove that line", path, value,
				 user);
	else if (value && !user)
		rc = problem_set(p, DTSS_E_CONFLICT,
				 "%s replaces the service's command line, so --install cannot tell its settings; "
				 "keep configuring the service by hand, or remove the ExecStart lines",
				 path);
	free(text);
	return rc;
}

static int check_drop_ins(const char *name, const char *user, struct problem *p)
{
	char paths[TOOL_OUTPUT_MAX], own[PATH_LEN_MAX], *rest = property(name, "DropInPaths", paths);
	const char *path;
	int rc = 0;

	snprintf(own, sizeof own, SYSTEM_UNIT_DROP_IN, name);
	while (rc == 0 && (path = strsep(&rest, " ")))
		if (path[0] && strcmp(path, own) != 0)
			rc = check_drop_in(path, user, p);
	return rc;
}

static int is_in_package_directory(const char *path)
{
	return strncmp(path, "/lib/", strlen("/lib/")) == 0 || strncmp(path, "/usr/lib/", strlen("/usr/lib/")) == 0;
}

int system_unit_check(const char *name, struct problem *p)
{
	char path[TOOL_OUTPUT_MAX], defaults[PATH_LEN_MAX];

	snprintf(defaults, sizeof defaults, SYSTEM_UNIT_DEFAULTS, name);
	if (geteuid() != 0)
		return problem_set(p, DTSS_E_DENIED, "--install needs root; run the command with sudo");
	if (access("/run/systemd/system", F_OK) != 0) /* This is the test of sd_booted(3). */
		return problem_set(p, DTSS_E_NOT_FOUND,
				   "--install needs systemd, which is not running on this machine");
	if (systemctl("daemon-reload", NULL, p) != 0) /* Otherwise systemd would not report a new drop-in. */
		return p->code;
	if (!property(name, "FragmentPath", path)[0] || access(defaults, F_OK) != 0)
		return problem_set(
			p, DTSS_E_NOT_FOUND,
			"--install needs %s.service and %s from the Debian package dtss; install that package", name,
			defaults);
	if (!is_in_package_directory(path))
		return problem_set(p, DTSS_E_CONFLICT,
				   "--install needs the package's %s.service, but %.200s replaces or masks it", name,
				   path);
	return check_drop_ins(name, NULL, p);
}

int system_unit_check_user(const char *name, const char *user, struct problem *p)
{
	return check_drop_ins(name, user, p);
}

int system_unit_options(const char *name, char **ret, struct problem *p)
{
	char path[PATH_LEN_MAX], *text, *value;
	size_t len;

	snprintf(path, sizeof path, SYSTEM_UNIT_DEFAULTS, name);
	if (text_file_read(path, CONFIG_BYTES_MAX, &text, &len, p) != 0)
		return p->code;
	value = last_assignment(text, "OPTIONS");
	*ret = strdup(value ? saved_trim(saved_unquote(value)) : "");
	free(text);
	return *ret ? 0 : problem_set(p, DTSS_E_NOMEM, "out of memory");
}

int system_unit_is_installed(const char *name)
{
	char path[PATH_LEN_MAX];

	snprintf(path, sizeof path, SYSTEM_UNIT_DROP_IN, name);
	return access(path, F_OK) == 0;
}

/* ---- files ---- */

static int has_text(const char *path, const char *text)
{
	struct problem ignored;
	char *old;
	size_t len;
	int is_same;

	if (file_read(path, CONFIG_BYTES_MAX, &old, &len, &ignored) != 0)
		return 0;
	is_same = strcmp(old, text) == 0;
	free(old);
	return is_same;
}

/* Returns 0, or -1 with errno. */
static int write_whole(int fd, const char *text, mode_t mode)
{
	if (dprintf(fd, "%s", text) < 0 || fchmod(fd, mode) != 0)
		return -1;
	return descriptor_sync(fd);
}

int system_file_write(const char *path, const char *text, mode_t mode, struct problem *p)
{
	char directory[PATH_LEN_MAX], fresh[PATH_LEN_MAX];
	int fd, rc = 1;

	if (has_text(path, text))
		return 0;
	snprintf(directory, sizeof directory, "%.*s", (int)(strrchr(path, '/') - path), path);
	if (mkdir(directory, PUBLIC_DIRECTORY) == 0)
		(void)chmod(directory, PUBLIC_DIRECTORY); /* The umask may have removed some rights. */
	snprintf(fresh, sizeof fresh, "%s.XXXXXX", path);
	fd = mkostemp(fresh, O_CLOEXEC);
	if (fd < 0)
		return problem_set(p, DTSS_E_IO, "cannot write %s: %s", path, strerror(errno));
	/* Safe to overwrite: the caller owns this file, and its complete replacement is synced first. */
	if (write_whole(fd, text, mode) != 0 || rename(fresh, path) != 0 || file_sync(directory) != 0) {
		rc = problem_set(p, DTSS_E_IO, "cannot write %s: %s", path, strerror(errno));
		(void)unlink(fresh); /* Safe to delete: mkostemp() has created it. */
	}
	close(fd);
	return rc;
}

int system_unit_write_drop_in(const char *name, const char *text, struct problem *p)
{
	char path[PATH_LEN_MAX], *whole;
	int rc;

	snprintf(path, sizeof path, SYSTEM_UNIT_DROP_IN, name);
	if (asprintf(&whole,
		     "# Written by --install, which replaces it. For your own changes, run: systemctl edit %s\n%s",
		     name, text) < 0)
		return problem_set(p, DTSS_E_NOMEM, "out of memory");
	rc = system_file_write(path, whole, PUBLIC_FILE, p);
	free(whole);
	return rc;
}

/* ---- starting ---- */

static pid_t main_pid(const char *name)
{
	char value[TOOL_OUTPUT_MAX];

	return (pid_t)strtol(property(name, "MainPID", value), NULL, 10);
}

int system_unit_is_running(const char *name)
{
	return main_pid(name) != 0;
}

int system_unit_start(struct system_unit_start *ret, const char *name, int restart, struct problem *p)
{
	struct problem ignored;

	*ret = (struct system_unit_start){ .name = name, .was_enabled = systemctl("is-enabled", name, &ignored) == 0 };
	if (systemctl("daemon-reload", NULL, p) != 0 || systemctl("enable", name, p) != 0)
		return p->code;
	ret->pid = main_pid(name);
	if (ret->pid != 0 && !restart)
		return 0;
	/* After several failed starts, systemd refuses another one. This fails for a unit that is not loaded. */
	(void)systemctl("reset-failed", name, &ignored);
	(void)clock_gettime(CLOCK_REALTIME, &ret->since);
	if (systemctl("restart", name, p) != 0)
		return p->code;
	ret->pid = main_pid(name);
	return 0;
}

int system_unit_stop(const char *name, struct problem *p)
{
	return systemctl("stop", name, p) != 0 ? p->code : systemctl("disable", name, p);
}

int system_unit_has_exited(const struct system_unit_start *start)
{
	return start->pid == 0 || kill(start->pid, 0) != 0;
}

void system_unit_print_log(const struct system_unit_start *start)
{
	char since[64], output[TOOL_OUTPUT_MAX], *rest = output;
	const char *const args[] = { "journalctl", "--quiet",   "--no-pager", "--output=cat", "--lines=15", since,
				     "--unit",     start->name, NULL };
	const char *line;

	snprintf(since, sizeof since, "--since=@%lld.%06ld", (long long)start->since.tv_sec,
		 start->since.tv_nsec / 1000);
	(void)tool_run((const char *[]){ "journalctl", "--sync", NULL }, TOOL_S, output, sizeof output);
	(void)tool_run(args, TOOL_S, output, sizeof output); /* Its own error message is printed in place of the log. */
	while ((line = saved_line(&rest))) {
		if (!line[0])
			continue;
		output_printf(stderr, "  %s", line);
		(void)fputc('\n', stderr);
	}
}
