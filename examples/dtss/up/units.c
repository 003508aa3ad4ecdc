/* SPDX-License-Identifier: MIT */
#include "dtss/up/units.h"

#include <errno.h>
#include <fcntl.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/stat.h>
#include <unistd.h>
#include "common/descriptors.h"
#include "common/text.h"
#include "common/tool.h"
#include "common/utf8.h"
#include "dtss/base/cli.h"

#define SCHEDULER_UNIT "dtss-up-scheduler.service"
#define AGENT_UNIT "dtss-up-agent.service"
#define UNIT_START_S ((SERVICE_OTHERS_MS + SERVICE_END_MS + SERVICE_START_MS) / 1000)
#define ESCAPED_MAX ((size_t)2 * PATH_LEN_MAX)
#define HEADER "# Written by dtss up --install (checksum %016llx). To customize it, use systemctl --user edit.\n"
#define STATE_LINE "\nEnvironment=\"XDG_STATE_HOME=%s\"\n"

/*
 * The agent stops its tasks itself, and must outlive a task that runs out of memory. Ubuntu kills a user's manager five seconds
 * after a shutdown begins, so SIGURG then makes the agent signal its tasks at once.
 */
#define AGENT_SETTINGS                                                                                                 \
	"KillMode=mixed\nOOMPolicy=continue\nDelegate=yes\n"                                                           \
	"ExecStop=-/bin/sh -c '[ \"$$(systemctl --user is-system-running)\" != stopping ] || kill -s URG $$MAINPID'\n"

enum unit_state { UNIT_ABSENT, UNIT_FOREIGN, UNIT_EDITED, UNIT_OURS };

static const char *const unit_names[] = { AGENT_UNIT, SCHEDULER_UNIT };

static const char *unit_name(const struct service *s)
{
	return strcmp(s->program, "dtssd") == 0 ? SCHEDULER_UNIT : AGENT_UNIT;
}

/* ---- systemctl and loginctl ---- */

/* Returns 0 if the program succeeds in time. line receives the first line of its output. */
static int run_tool(const char *const *args, char line[SENTENCE_MAX])
{
	const int rc = tool_run(args, 2 * UNIT_START_S, line, SENTENCE_MAX);

	line[strcspn(line, "\n")] = '\0';
	return rc;
}

static int systemctl(const char *operation, const char *unit, const char *second_unit)
{
	char line[SENTENCE_MAX];

	if (run_tool((const char *[]){ "systemctl", "--user", operation, unit, second_unit, NULL }, line) == 0)
		return 0;
	say("systemctl --user %s failed%s%s", operation, line[0] ? ": " : "", line);
	return -1;
}

int units_available(void)
{
	char line[SENTENCE_MAX];

	return run_tool((const char *[]){ "systemctl", "--user", "show", "--property=Version", NULL }, line) == 0;
}

int unit_is_active(const struct service *s)
{
	char line[SENTENCE_MAX];

	return run_tool((const char *[]){ "systemctl", "--user", "is-active", unit_name(s), NULL }, line) == 0;
}

int units_control(const char *operation, const struct service *s)
{
	return s ? systemctl(operation, unit_name(s), NULL) : systemctl(operation, AGENT_UNIT, SCHEDULER_UNIT);
}

/* ---- the files ---- */

/* Returns 0, or -1 if the user has no configuration directory. */
static int unit_path(const char *name, char path[PATH_LEN_MAX])
{
	const char *xdg = getenv("XDG_CONFIG_HOME"), *base = xdg && xdg[0] == '/' ? xdg : getenv("HOME");
	const int len = snprintf(path, PATH_LEN_MAX, "%s%s/systemd/user/%s", base ? base : "",
				 base == xdg ? "" : "/.config", name);

	return base && base[0] == '/' && len < PATH_LEN_MAX ? 0 : -1;
}

/* Puts mark before each percent sign, which both systemd and cron expand. Returns buf. */
static char *escape(const char *text, char mark, char buf[ESCAPED_MAX])
{
	size_t len = 0;

	for (; *text && len < ESCAPED_MAX - 2; buf[len++] = *text++)
		if (*text == '%')
			buf[len++] = mark;
	buf[len] = '\0';
	return buf;
}

static const char *escape_state_home(const struct home *h, char mark, char buf[ESCAPED_MAX])
{
	*strrchr(escape(h->dir, mark, buf), '/') = '\0';
	return buf;
}

/* systemd rejects these characters in a program's path, however they are escaped. */
static int check_characters(const char *text)
{
	uint32_t point;

	for (size_t at = 0, len; text[at]; at += len ? len : 1) {
		len = utf8_decode(text + at, &point);
		if ((len > 0 && utf8_unsafe(point)) || strchr("\"'\\", text[at])) {
			say("--install cannot use %s, which contains a quote, a backslash or an unprintable character",
			    text);
			return -1;
		}
	}
	return 0;
}

static unsigned long long checksum(const char *body)
{
	return text_hash(TEXT_HASH, body, strlen(body));
}

static enum unit_state unit_state(const struct home *h, const char *name, char path[PATH_LEN_MAX])
{
	char text[UNIT_BYTES_MAX], state[ESCAPED_MAX], line[ESCAPED_MAX + sizeof STATE_LINE];
	struct stat st;

	if (unit_path(name, path) != 0 || lstat(path, &st) != 0)
		return UNIT_ABSENT;
	snprintf(line, sizeof line, STATE_LINE, escape_state_home(h, '%', state));
	if (file_head(path, text, sizeof text) < 0 || !strstr(text, line) ||
	    !strstr(text, "\nEnvironment=" UNIT_VARIABLE))
		return UNIT_FOREIGN;
	snprintf(line, sizeof line, HEADER, checksum(strchr(text, '\n') + 1));
	return S_ISREG(st.st_mode) && strncmp(text, line, strlen(line)) == 0 ? UNIT_OURS : UNIT_EDITED;
}

int units_installed(const struct home *h)
{
	char path[PATH_LEN_MAX];

	return unit_state(h, SCHEDULER_UNIT, path) >= UNIT_EDITED && unit_state(h, AGENT_UNIT, path) >= UNIT_EDITED;
}

static int check_owner(const struct home *h, const char *name)
{
	char path[PATH_LEN_MAX];
	const enum unit_state state = unit_state(h, name, path);

	if (state == UNIT_EDITED)
		say("%s was edited, so nothing was changed; move it away, and use systemctl --user edit for your changes",
		    path);
	if (state == UNIT_FOREIGN)
		say("%s was not installed for the state directory %s, so nothing was changed; check XDG_STATE_HOME, "
		    "or move the file away",
		    path, h->dir);
	return state == UNIT_ABSENT || state == UNIT_OURS ? 0 : -1;
}

static void unit_body(const struct home *h, const struct service *s, const char *dtss, char body[UNIT_BYTES_MAX])
{
	const char *docker = s == &h->agent ? env_value("DOCKER_HOST") : NULL;
	char state[ESCAPED_MAX], program[ESCAPED_MAX], engine[ESCAPED_MAX];

	snprintf(body, UNIT_BYTES_MAX,
		 "[Unit]\n"
		 "Description=Personal libdtss %s\n"
		 "Documentation=man:dtss-up(1)\n"
		 "StartLimitIntervalSec=0\n"
		 "\n[Service]\n"
		 "Type=forking\n"
		 "PIDFile=%%t/%%N.pid\n"
		 "Environment=" UNIT_VARIABLE "=%s" STATE_LINE "%s%s%s"
		 "ExecStart=\"%s\" up\n"
		 "TimeoutStartSec=%d\n"
		 "TimeoutStopSec=%d\n"
		 "Restart=on-failure\n"
		 "RestartSec=5\n"
		 "%s"
		 "\n[Install]\n"
		 "WantedBy=default.target\n",
		 s == &h->agent ? "agent\nWants=" SCHEDULER_UNIT "\nAfter=" SCHEDULER_UNIT : "scheduler", s->program,
		 escape_state_home(h, '%', state), docker ? "Environment=\"DOCKER_HOST=" : "",
		 docker ? escape(docker, '%', engine) : "", docker ? "\"\n" : "", escape(dtss, '%', program),
		 UNIT_START_S, SERVICE_END_MS / 1000, s == &h->agent ? AGENT_SETTINGS : "");
}

static int unit_store(const char *name, const char *body)
{
	char path[PATH_LEN_MAX], fresh[PATH_LEN_MAX + 8];
	int fd, ok;

	if (unit_path("", fresh) != 0 || unit_path(name, path) != 0) {
		say("neither XDG_CONFIG_HOME nor HOME is set to an absolute path; set one of them");
		return -1;
	}
	ok = file_make_directory(fresh) == 0;
	snprintf(fresh, sizeof fresh, "%s.new", path);
	/* Safe to overwrite: check_owner() has found no unit, or an unchanged one of this state directory. */
	fd = ok ? open(fresh, O_WRONLY | O_CREAT | O_TRUNC | O_CLOEXEC | O_NOFOLLOW, 0644) : -1;
	ok = fd >= 0 && dprintf(fd, HEADER "%s", checksum(body), body) > 0 && descriptor_sync(fd) == 0 &&
	     rename(fresh, path) == 0;
	if (!ok)
		say("cannot write %s: %s", path, strerror(errno));
	if (fd >= 0)
		close(fd);
	if (fd >= 0 && !ok)
		(void)unlink(fresh); /* Safe to delete: this is the incomplete file from above. */
	return ok ? 0 : -1;
}

static int unit_write(const struct home *h, const struct service *s, const char *dtss)
{
	char body[UNIT_BYTES_MAX];

	unit_body(h, s, dtss, body);
	return unit_store(unit_name(s), body);
}

void units_back_up(const struct home *h, struct units_backup *ret)
{
	char path[PATH_LEN_MAX];

	for (size_t i = 0; i < LENGTH(unit_names); i++)
		if (unit_state(h, unit_names[i], path) != UNIT_OURS ||
		    file_head(path, ret->texts[i], UNIT_BYTES_MAX) < 0)
			ret->texts[i][0] = '\0';
}

void units_restore(const struct home *h, const struct units_backup *backup)
{
	char path[PATH_LEN_MAX], line[SENTENCE_MAX];
	struct units_backup now;

	units_back_up(h, &now);
	for (size_t i = 0; i < LENGTH(unit_names); i++) {
		if (strcmp(now.texts[i], backup->texts[i]) == 0 || unit_path(unit_names[i], path) != 0)
			continue;
		if (backup->texts[i][0]) {
			(void)unit_store(unit_names[i], strchr(backup->texts[i], '\n') + 1);
			continue;
		}
		/* This fails if the manager reads another directory, but then the unit is neither enabled nor running. */
		(void)run_tool((const char *[]){ "systemctl", "--user", "disable", "--now", unit_names[i], NULL },
			       line);
		if (unlink(path) != 0) /* Safe to delete: this installation has created it. */
			say("cannot remove %s: %s", path, strerror(errno));
	}
	(void)systemctl("daemon-reload", NULL, NULL);
}

int units_install(const struct home *h)
{
	const char *docker = env_value("DOCKER_HOST");
	char dtss[PATH_LEN_MAX];

	program_beside("dtss", dtss);
	if (check_characters(dtss) != 0 || check_characters(h->dir) != 0 || (docker && check_characters(docker) != 0))
		return -1;
	if (check_owner(h, SCHEDULER_UNIT) != 0 || check_owner(h, AGENT_UNIT) != 0)
		return -1;
	if (unit_write(h, &h->scheduler, dtss) != 0 || unit_write(h, &h->agent, dtss) != 0)
		return -1;
	return units_control("enable", NULL); /* This also reloads the units. */
}

int units_remove(const struct home *h)
{
	char path[PATH_LEN_MAX];
	int removed = 0;

	if (check_owner(h, SCHEDULER_UNIT) != 0 || check_owner(h, AGENT_UNIT) != 0)
		return -1;
	for (size_t i = 0; i < LENGTH(unit_names); i++) {
		if (unit_state(h, unit_names[i], path) != UNIT_OURS)
			continue;
		if (systemctl("disable", "--now", unit_names[i]) != 0)
			return -1;
		if (unlink(path) != 0) { /* Safe to delete: the checksum shows that --install wrote all of it. */
			say("cannot remove %s: %s", path, strerror(errno));
			return -1;
		}
		output_printf(stdout, "stopped and removed %s\n", path);
		removed = 1;
	}
	if (!removed)
		puts("no units from dtss up --install were found");
	return removed ? systemctl("daemon-reload", NULL, NULL) : 0;
}

/* ---- advice ---- */

void units_explain(void)
{
	char dir[PATH_LEN_MAX], user[24], line[SENTENCE_MAX];

	(void)unit_path("", dir);
	output_printf(stdout, "installed " SCHEDULER_UNIT " and " AGENT_UNIT " in %s\n", dir);
	snprintf(user, sizeof user, "%u", (unsigned)geteuid());
	if (run_tool((const char *[]){ "loginctl", "show-user", user, "--property=Linger", NULL }, line) == 0 &&
	    strcmp(line, "Linger=yes") == 0)
		puts("lingering is on, so they start at boot and keep running after you log out");
	else
		puts("they run only while you are logged in; to start them at boot and keep them running, turn on lingering:\n"
		     "  loginctl enable-linger");
}

void units_print_crontab(const struct home *h)
{
	char dtss[PATH_LEN_MAX], state[ESCAPED_MAX], program[ESCAPED_MAX];

	program_beside("dtss", dtss);
	if (check_characters(dtss) != 0 || check_characters(h->dir) != 0)
		return;
	say("no units were installed, because systemctl --user does not work here; to start at boot, add this line with crontab -e:");
	printf("@reboot XDG_STATE_HOME='%s' '%s' up\n", escape_state_home(h, '\\', state), escape(dtss, '\\', program));
}
