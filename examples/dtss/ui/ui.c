/* SPDX-License-Identifier: MIT */
#include <fcntl.h>
#include <spawn.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <unistd.h>
#include "common/os/libc.h"
#include "dtss/base/platform.h"
#include "dtss/client/again.h"
#include "dtss/client/local_admin.h"
#include "dtss/client/members.h"
#include "dtss/ui/relay.h"
#include "dtss/ui/start_page.h"
#include "dtss/view/view.h"

#define CODE_LEN_MAX 64

/* The browser gets its own session, so that it outlives this command and its terminal. */
static int spawn_detached(const char *program, const char *url)
{
	char *const argv[] = { (char *)program, (char *)url, NULL };
	posix_spawn_file_actions_t files;
	posix_spawnattr_t attributes;
	pid_t pid;
	int rc = posix_spawn_file_actions_init(&files);

	if (rc != 0)
		return rc;
	for (int fd = STDIN_FILENO; rc == 0 && fd <= STDERR_FILENO; fd++)
		rc = posix_spawn_file_actions_addopen(&files, fd, "/dev/null", O_RDWR, 0);
	if (rc == 0 && (rc = posix_spawnattr_init(&attributes)) == 0) {
		(void)posix_spawnattr_setflags(&attributes, POSIX_SPAWN_SETSID); /* The flag is valid. */
		rc = posix_spawnp(&pid, program, &files, &attributes, argv, environ);
		posix_spawnattr_destroy(&attributes);
	}
	posix_spawn_file_actions_destroy(&files);
	return rc;
}

/* Without a display, xdg-open would start a text browser, which cannot show the UI. */
static int open_browser(const char *url, int is_secret)
{
	const char *program = env_value("BROWSER");
	char page[START_PAGE_PATH_CAP];
	int rc;

	if (!program && platform.opener_needs_display && !env_value("DISPLAY") && !env_value("WAYLAND_DISPLAY"))
		return -1;
	if (is_secret && start_page_write(url, page) != 0)
		return -1;
	program = program ? program : platform.opener;
	rc = spawn_detached(program, is_secret ? page : url);
	if (rc != 0)
		say("cannot start %s: %s; set BROWSER to the name of your browser's program", program, strerror(rc));
	return rc;
}

/* Prints the address, and opens it. path is empty unless the relay has a secret. */
static void show(const char *base, const char *path, const char *code)
{
	const char *fragment = code[0] ? "#code=" : "";
	char url[URL_LEN_MAX + SECRET_PATH_CAP + CODE_LEN_MAX + 8];

	snprintf(url, sizeof url, "%s%s/%s%s", base, path, fragment, code);
	puts(url);
	(void)fflush(stdout); /* An error is reported at the end. */
	if (open_browser(url, path[0] || code[0]) != 0)
		say("open this address in a browser%s", code[0] ? "; it signs you in once, within 5 minutes" : "");
}

static int serve_socket(const struct cli *cli, const struct near *near, const char *code)
{
	struct relay relay;
	char base[32];

	if (relay_open(&relay) == 0) {
		snprintf(base, sizeof base, "http://127.0.0.1:%u", relay.port);
		show(base, relay.secret.path, code);
		say("serving the web UI of %s; press Ctrl-C to stop", cli->url);
		relay_run(&relay, near);
	}
	relay_close(&relay);
	return CLI_FAILED;
}

/* The request also finds the leader, and shows that the scheduler accepts this user. Returns 0, or -1 after an error. */
static int fetch_code(const struct cli *cli, char code[CODE_LEN_MAX + 1])
{
	struct call call = { .quiet = 1 };
	int rc = call_round(cli, &call, "POST", "/session/code", CALL_JSON, "");
	const char *text = task_text(call.json, "code");

	if (rc == 0 && !call_succeeded(&call))
		call_tell(cli, &call);
	snprintf(code, CODE_LEN_MAX + 1, "%.*s", (int)strspn(text, "0123456789abcdef"), text);
	rc = rc == 0 && call_succeeded(&call) ? 0 : -1;
	call_fini(&call);
	return rc;
}

int command_ui(struct cli *cli)
{
	char code[CODE_LEN_MAX + 1];
	const struct near *near;

	if (fetch_code(cli, code) != 0)
		return CLI_FAILED;
	near = local_admin_socket(cli);
	if (near)
		return serve_socket(cli, near, code);
	show(members_url(), "", code);
	return CLI_OK;
}
