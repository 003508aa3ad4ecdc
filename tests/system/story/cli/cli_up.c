/* SPDX-License-Identifier: MIT */
#include <arpa/inet.h>
#include <check.h>
#include <netinet/in.h>
#include <poll.h>
#include <signal.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/stat.h>
#include <sys/syscall.h>
#include <sys/wait.h>
#include <unistd.h>
#include "dtss/home/home.h"
#include "dtss/up/up.h"
#include "support/cli.h"
#include "support/root.h"

Suite *suite_story_cli_up(void);

/* What dtss up starts outlives who called it, and a test that fails too: each has a state directory, and its end is asked
 * for from outside. */
#define UP "dtss up --listen 127.0.0.1:0"

static struct cluster c; /* a directory alone */
static struct cli_run run;
static struct home home;

static void open_home(void)
{
	char path[128];

	c = (struct cluster){ .dir = "/tmp/dtss-check-XXXXXX" };
	ck_assert_ptr_nonnull(mkdtemp(c.dir));
	cluster_path(&c, "state", path);
	ck_assert_int_eq(setenv("XDG_STATE_HOME", path, 1), 0);
	ck_assert_int_eq(home_find(&home), 0);
}

static void close_home(void)
{
	char command[1024];

	snprintf(command, sizeof command, "%s/dtss down >%s/end 2>&1 || cat %s/end; rm -rf %s", getenv("DTSS_BUILD"),
		 c.dir, c.dir, c.dir);
	ck_assert_int_eq(system(command), 0);
	unsetenv("XDG_STATE_HOME");
}

static unsigned mode_of(const char *path)
{
	struct stat st;

	ck_assert_msg(stat(path, &st) == 0, "%s is missing", path);
	return st.st_mode & 07777;
}

static void shell(const char *script, int status)
{
	cli_shell(&c, &run, script);
	ck_assert_msg(run.status == status, "%s: status %d\n%s%s", script, run.status, run.out, run.err);
}

/* Nobody else gets that port meanwhile; who asks there is refused. */
static int keep_port(const char *url)
{
	struct sockaddr_in at = { .sin_family = AF_INET, .sin_addr = { htonl(INADDR_LOOPBACK) } };
	int fd = socket(AF_INET, SOCK_STREAM | SOCK_CLOEXEC, 0), one = 1;

	if (url)
		at.sin_port = htons((uint16_t)atoi(strrchr(url, ':') + 1));
	ck_assert_int_eq(setsockopt(fd, SOL_SOCKET, SO_REUSEADDR, &one, sizeof one), 0);
	ck_assert_int_eq(bind(fd, (struct sockaddr *)&at, sizeof at), 0);
	return fd;
}

static unsigned port_of(int fd)
{
	struct sockaddr_in at;
	socklen_t len = sizeof at;

	ck_assert_int_eq(getsockname(fd, (struct sockaddr *)&at, &len), 0);
	return ntohs(at.sin_port);
}

/* A process that dies gives up its locks before its sockets, so only its end says that its port is free. */
static void crash(const struct service *s)
{
	pid_t pid = service_pid(s);
	struct pollfd process = { .fd = (int)syscall(SYS_pidfd_open, pid, 0), .events = POLLIN };

	ck_assert_int_ge(process.fd, 0);
	ck_assert_int_eq(kill(pid, SIGKILL), 0);
	ck_assert_int_eq(poll(&process, 1, -1), 1);
	close(process.fd);
}

START_TEST(one_command_starts_and_one_ends_and_nothing_is_held_open)
{
	char wanted[512];

	shell(UP " 2>&1 | cat", 0); /* cat ends when nobody has the pipe any more */
	snprintf(wanted, sizeof wanted, " slots; state and logs in %s/state/dtss\n", c.dir);
	ck_assert_ptr_eq(strstr(run.out, "scheduler at http://127.0.0.1:"), run.out);
	ck_assert_ptr_nonnull(strstr(run.out, ", agent "));
	ck_assert_ptr_nonnull(strstr(run.out, wanted));
	ck_assert_int_eq(cli_count(run.out, "\n"), 1);
	ck_assert_int_ne(getsid(service_pid(&home.scheduler)), getsid(0));
	ck_assert_uint_eq(mode_of(home.dir), 0700);
	ck_assert_uint_eq(mode_of(home.token_file), 0600);
	ck_assert_uint_eq(mode_of(home.scheduler.log), 0600);
	shell("grep 'is ignored' state/dtss/dtssd.log", 1); /* No option overrides a line of up.conf. */
	shell("dtss run -- echo hello", 0);
	ck_assert_str_eq(run.out, "hello\n");
	ck_assert_str_eq(run.err, "");
	shell("dtss down", 0);
	ck_assert_int_eq(service_pid(&home.scheduler) + service_pid(&home.agent), 0);
	shell("dtss down", 0);
	ck_assert_ptr_nonnull(strstr(run.out, "no scheduler or agent from dtss up is running"));
	cli_free(&run);
}
END_TEST

START_TEST(a_task_runs_again_after_a_shutdown_has_signalled_all_processes)
{
	char script[256];

	shell(UP " && dtss submit -- sh -c '[ $DTSS_ATTEMPT = 1 ] || exit 0; echo $$ >pid; exec sleep 1000' && "
		 "until [ -s pid ]; do sleep 0.02; done",
	      0);
	snprintf(script, sizeof script, "kill $(cat pid) %d %d", (int)service_pid(&home.scheduler),
		 (int)service_pid(&home.agent));
	shell(script, 0);
	while (service_pid(&home.scheduler) + service_pid(&home.agent) != 0)
		usleep(10000);
	shell(UP " && dtss wait 1", 0);
	cli_free(&run);
}
END_TEST

/* The scheduler is gone before the agent's signal, so it cannot hear of the stop. */
START_TEST(an_agent_that_is_killed_while_it_stops_loses_no_task)
{
	char script[256];

	shell(UP " && dtss submit -- sh -c '[ $DTSS_ATTEMPT = 1 ] || exit 0; echo $$ >pid; exec sleep 1000' && "
		 "until [ -s pid ]; do sleep 0.02; done",
	      0);
	crash(&home.scheduler);
	snprintf(script, sizeof script,
		 "kill %d; until grep -q 'shutting down' state/dtss/dtss-agent.log; do sleep 0.02; done",
		 (int)service_pid(&home.agent));
	shell(script, 0);
	crash(&home.agent);
	shell(UP " >/dev/null && dtss wait 1 && dtss show --json 1", 0);
	ck_assert_msg(strstr(run.out, "\"released\"") && !strstr(run.out, "\"lost\""), "%s", run.out);
	shell("dtss down >/dev/null && find state -name '*.last*'", 0);
	ck_assert_str_eq(run.out, "");
	cli_free(&run);
}
END_TEST

/* After a crash, the scheduler can start on a full disk, because its store has space in reserve. */
START_TEST(a_start_on_a_full_disk_does_not_block_the_next_one)
{
	if (!privilege_available(system("unshare -rm true 2>/dev/null") == 0, __func__, "a mount namespace"))
		return;
	shell("mkdir state && exec unshare -rm sh -c 'mount -t tmpfs -o size=12m none state || exit; "
	      "trap \"dtss down\" EXIT; " UP " && dtss submit --in 1h -- true || exit; "
	      "for p in /proc/[0-9]*; do [ $p/fd/1 -ef state/dtss/dtssd.run ] && kill -9 ${p#/proc/} && "
	      "while [ -e $p/fd/1 ]; do sleep 0.02; done; done; "
	      "cat /dev/zero >state/fill; "
	      "timeout 20 " UP "; rm state/fill; timeout 20 " UP " && dtss run -- true'",
	      0);
	cli_free(&run);
}
END_TEST

START_TEST(a_scheduled_task_finds_the_scheduler_that_runs_it)
{
	/* The test keeps a task without the variable from contacting the default address. */
	shell(UP " >/dev/null && dtss schedule add s --on-signal never -- "
		 "sh -c 'test -n \"$XDG_STATE_HOME\" && dtss schedule ls | cut -f1' && "
		 "dtss schedule fire s && dtss wait s && dtss logs s",
	      0);
	ck_assert_str_eq(run.out, "s\n1\ns\n");
	shell("dtss run --no-env --env XDG_STATE_HOME=/other -- printenv XDG_STATE_HOME", 0);
	ck_assert_str_eq(run.out, "/other\n");
	if (geteuid() == 0) {
		shell("dtss down && chmod 755 . state && " UP " --users nobody", 0);
		shell("dtss run --user nobody --cwd / -- sh -c 'echo ${XDG_STATE_HOME-unset}'", 0);
		ck_assert_str_eq(run.out, "unset\n");
	}
	cli_free(&run);
}
END_TEST

START_TEST(its_address_stands_for_its_store_after_it_has_stopped)
{
	shell("export DTSS_URL=$(" UP " | grep -o 'http://[0-9.:]*') && dtss store backup b.db && dtss down && "
	      "dtss store restore b.db",
	      0);
	ck_assert_ptr_nonnull(strstr(run.out, "restored "));
	shell("DTSS_URL=http://127.0.0.1:1 dtss store restore b.db", 2);
	cli_free(&run);
}
END_TEST

START_TEST(called_again_or_at_the_same_time_it_starts_one_of_each)
{
	shell("for i in 1 2 3 4; do " UP " >$i & done; wait; cat 1 2 3 4 | sort -u", 0);
	ck_assert_msg(cli_count(run.out, "\n") == 1, "%s", run.out);
	shell("dtss up | cmp - 1", 0);
	shell(UP " --slots 7", 1);
	ck_assert_ptr_nonnull(strstr(run.err, "dtss-agent is already running without --slots 7; run dtss down first"));
	cli_free(&run);
}
END_TEST

START_TEST(after_a_crash_it_starts_what_is_missing_where_it_was)
{
	char url[URL_LEN_MAX], again[URL_LEN_MAX], wanted[URL_LEN_MAX + 64];
	pid_t agent;
	int port;

	shell(UP "; dtss submit -- echo kept", 0);
	ck_assert_int_eq(home_url(&home, url), 0);
	agent = service_pid(&home.agent);
	crash(&home.scheduler);
	port = keep_port(url);
	shell("dtss ls", 1);
	snprintf(wanted, sizeof wanted, "dtss: no scheduler is running at %s; start one with `dtss up`\n", url);
	ck_assert_str_eq(run.err, wanted);
	shell("dtss run -- true", 125);
	ck_assert_str_eq(run.err, wanted);
	close(port);
	shell("dtss up && dtss wait 1 && dtss logs 1", 0);
	ck_assert_ptr_nonnull(strstr(run.out, "\nkept\n"));
	ck_assert_int_eq(home_url(&home, again), 0);
	ck_assert_str_eq(again, url);
	ck_assert_int_eq(service_pid(&home.agent), agent);
	crash(&home.agent);
	shell("dtss up && dtss run -- echo again", 0);
	ck_assert_ptr_nonnull(strstr(run.out, "\nagain\n"));
	cli_free(&run);
}
END_TEST

/* A scheduler that starts deletes the oldest segments of a trace that exceeds its limit. This segment is a sparse file. */
#define KEEPS_100M(options)                                                                                            \
	"dtss down >/dev/null; t=$XDG_STATE_HOME/dtss/dtssd.db.trace/000000000001.trace; truncate -s 100M $t && " UP   \
		options " >/dev/null && dtss run true && { test -e $t && echo kept || echo deleted; }"

START_TEST(only_a_new_directory_gets_a_small_trace)
{
	shell(UP, 0);
	shell(KEEPS_100M(""), 0);
	ck_assert_str_eq(run.out, "deleted\n");
	shell("echo trace_bytes_max = 200000000 >$XDG_STATE_HOME/own.conf;" KEEPS_100M(
		      " --config $XDG_STATE_HOME/own.conf"),
	      0);
	ck_assert_str_eq(run.out, "kept\n");
	ck_assert_int_eq(unlink(home.config), 0); /* Earlier releases did not create it. */
	shell(KEEPS_100M(" --defaults"), 0);
	ck_assert_str_eq(run.out, "kept\n");
	cli_free(&run);
}
END_TEST

START_TEST(what_was_chosen_stays_until_something_else_is)
{
	const char *before = "dtss: using saved options: --slots 3 --tags gpu,x --resource disk=5 --listen 127.0.0.1:0 "
			     "(discard them with --defaults)\n";

	shell("dtss up --slots 3 --tags gpu,x --resource disk=5 --listen 127.0.0.1:0", 0);
	ck_assert_str_eq(run.err, "");
	crash(&home.agent);
	shell("dtss up && dtss run --tag gpu --resource disk=5 -- true", 0);
	ck_assert_ptr_nonnull(strstr(run.out, " with 3 slots;"));
	ck_assert_str_eq(run.err, before);
	crash(&home.agent);
	crash(&home.scheduler);
	shell("dtss up", 0);
	ck_assert_ptr_nonnull(strstr(run.out, " with 3 slots;"));
	ck_assert_str_eq(run.err, before);
	shell("dtss up", 0); /* all runs */
	ck_assert_str_eq(run.err, "");
	shell("dtss down; dtss up --slots many; dtss up --slots 2 --tags x", 0);
	ck_assert_ptr_nonnull(strstr(run.out, " with 2 slots;"));
	ck_assert_ptr_nonnull(strstr(run.err, "\ndtss: using saved options: --resource disk=5 --listen 127.0.0.1:0 "));
	shell("dtss up --defaults", 1);
	ck_assert_str_eq(run.err, "dtss: dtss-agent is already running with --slots 2; run dtss down first\n");
	shell("dtss down; " UP " --defaults", 0);
	ck_assert_str_eq(run.err, "");
	crash(&home.agent);
	shell("dtss up", 0);
	ck_assert_str_eq(run.err, "dtss: using saved options: --listen 127.0.0.1:0 (discard them with --defaults)\n");
	cli_free(&run);
}
END_TEST

/* cron has a short PATH. */
START_TEST(after_a_reboot_tasks_find_their_programs)
{
	shell("mkdir bin; printf '#!/bin/sh\necho mine\n' >bin/tool; chmod +x bin/tool; PATH=$PWD/bin:$PATH; " UP, 0);
	crash(&home.agent);
	crash(&home.scheduler);
	shell("dtss=$(command -v dtss); PATH=/usr/bin:/bin $dtss up && echo tool | dtss submit --no-env --wait --lines - && "
	      "dtss logs 1",
	      0);
	ck_assert_ptr_nonnull(strstr(run.out, "\nmine\n"));
	cli_free(&run);
}
END_TEST

START_TEST(what_runs_may_finish_before_it_ends)
{
	shell(UP
	      "; dtss submit -- sh -c 'touch begun; sleep 1; echo done'; until [ -e begun ]; do sleep 0.02; done; dtss down",
	      0);
	shell(UP " && dtss logs 1", 0);
	ck_assert_ptr_nonnull(strstr(run.out, "\ndone\n"));
	cli_free(&run);
}
END_TEST

START_TEST(what_does_not_start_says_why_and_leaves_nothing)
{
	int port = keep_port(NULL);
	char script[128];

	ck_assert_int_eq(listen(port, 1), 0);
	snprintf(script, sizeof script, "dtss up --listen 127.0.0.1:%u", port_of(port));
	shell(script, 1);
	ck_assert_ptr_nonnull(strstr(run.err, "dtss: dtssd failed to start: cannot listen on 127.0.0.1:"));
	ck_assert_int_eq(cli_count(run.err, "\n"), 1);
	close(port);
	shell(UP " --slots many", 1);
	ck_assert_ptr_nonnull(strstr(run.err, "dtss: dtss-agent failed to start: --slots: expected a number"));
	ck_assert_int_eq(service_pid(&home.scheduler) + service_pid(&home.agent), 0);
	shell("dtss up --config none", 2);
	shell("cp \"$(command -v dtss)\" . && PATH=/nonexistent ./dtss up --listen 127.0.0.1:0", 1);
	ck_assert_ptr_nonnull(strstr(run.err, "program not found in the directory of dtss or in PATH"));
	shell("chmod 777 state/dtss; " UP, 1);
	ck_assert_ptr_nonnull(strstr(run.err, "is writable by other users; fix this with chmod 700"));
	shell("chmod 700 state/dtss", 0);
	cli_free(&run);
}
END_TEST

START_TEST(a_port_that_is_taken_is_passed_over)
{
	int taken = keep_port(NULL), free_one = keep_port(NULL);
	unsigned port = port_of(taken), other = port_of(free_one);
	char url[64];

	close(free_one);
	snprintf(url, sizeof url, "http://127.0.0.1:%u", other);
	ck_assert_int_eq(listen(taken, 1), 0);
	ck_assert_uint_eq(up_port(url, port), other);
	snprintf(url, sizeof url, "http://127.0.0.1:%u", port);
	ck_assert_uint_ne(up_port(url, port), port);
	ck_assert_uint_eq(up_port("", other), other);
	close(taken);
}
END_TEST

START_TEST(two_processes_do_not_choose_the_same_port)
{
	int fd = keep_port(NULL), status;
	const unsigned port = up_port("", port_of(fd));
	char url[64];
	pid_t pid;

	ck_assert_uint_eq(port, port_of(fd));
	snprintf(url, sizeof url, "http://127.0.0.1:%u", port);
	if ((pid = fork()) == 0)
		_exit(up_port("", port) == port || up_port(url, port) == port);
	ck_assert_int_eq(waitpid(pid, &status, 0), pid);
	ck_assert_int_eq(status, 0);
	close(fd);
}
END_TEST

static void add(Suite *s, const char *name, const TTest *test)
{
	TCase *t = tcase_create(name);

	tcase_add_unchecked_fixture(t, open_home, close_home);
	tcase_add_test(t, test);
	suite_add_tcase(s, t);
}

Suite *suite_story_cli_up(void)
{
	Suite *s = suite_create("story/cli_up");

	add(s, "once", one_command_starts_and_one_ends_and_nothing_is_held_open);
	add(s, "shutdown", a_task_runs_again_after_a_shutdown_has_signalled_all_processes);
	add(s, "deploy", an_agent_that_is_killed_while_it_stops_loses_no_task);
	add(s, "full", a_start_on_a_full_disk_does_not_block_the_next_one);
	add(s, "nested", a_scheduled_task_finds_the_scheduler_that_runs_it);
	add(s, "restore", its_address_stands_for_its_store_after_it_has_stopped);
	add(s, "again", called_again_or_at_the_same_time_it_starts_one_of_each);
	add(s, "crash", after_a_crash_it_starts_what_is_missing_where_it_was);
	add(s, "chosen", what_was_chosen_stays_until_something_else_is);
	add(s, "trace", only_a_new_directory_gets_a_small_trace);
	add(s, "reboot", after_a_reboot_tasks_find_their_programs);
	add(s, "down", what_runs_may_finish_before_it_ends);
	add(s, "refused", what_does_not_start_says_why_and_leaves_nothing);
	add(s, "port", a_port_that_is_taken_is_passed_over);
	add(s, "race", two_processes_do_not_choose_the_same_port);
	return s;
}
