/* SPDX-License-Identifier: MIT */
#include <poll.h>
#include <signal.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/ioctl.h>
#include <termios.h>
#include <time.h>
#include <unistd.h>
#include "common/units.h"
#include "dtss/base/cli.h"
#include "dtss/client/again.h"
#include "dtss/client/cells.h"
#include "dtss/client/filter.h"
#include "dtss/client/queues.h"
#include "dtss/output/table.h"
#include "dtss/view/view.h"

/* dtss top. It changes the mode of the terminal only while it waits between two screens. */
#define NUMBER_MAX 24
#define FIXED_LINES 10 /* all lines but the rows of the two tables, and the line of the cursor */
#define ROWS_MIN 2
#define FAILING_SHOWN 3 /* queues */

struct top {
	struct cli *cli;
	struct call call;
	json_t *stats, *queues, *workers;
	json_t *earlier; /* the statistics of the sample before; NULL: there is none */
	uint64_t sampled_ns, earlier_ns;
};

/* Adds up members of an object; names is a list such as "ready held". */
static json_int_t sum(const json_t *object, const char *names)
{
	json_int_t total = 0;
	char name[NUMBER_MAX];

	for (int len; sscanf(names, "%23s%n", name, &len) == 1; names += len)
		total += json_integer_value(json_object_get(object, name));
	return total;
}

#define WAITING "blocked held delayed"
#define READY "ready leased"
#define RUNNING "running"
#define FAILED "failed expired quarantined"

/* Returns 0, or -1 after printing an error. */
static int fetch(struct top *t, const char *path, json_t **value)
{
	if ((t->cli->terminal ? call_persist : call_ask)(t->cli, &t->call, "GET", path, NULL) != 0)
		return call_tell_quiet(t->cli, &t->call);
	json_decref(*value);
	*value = json_incref(t->call.json);
	return 0;
}

static int sample(struct top *t)
{
	char missing[SENTENCE_MAX];

	(void)snprintf(missing, sizeof missing, "%s", cells_missing_text());
	cells_forget();
	json_decref(t->earlier);
	t->earlier = json_incref(t->stats);
	t->earlier_ns = t->sampled_ns;
	if (fetch(t, "/queues?limit=1000", &t->queues) != 0 || fetch(t, "/workers", &t->workers) != 0 ||
	    fetch(t, "/stats", &t->stats) != 0)
		return -1;
	t->sampled_ns = dtss_now().mono_ns;
	if (strncmp(missing, cells_missing_text(), sizeof missing - 1) != 0) { /* The totals cover other cells now. */
		json_decref(t->earlier);
		t->earlier = NULL;
	}
	return 0;
}

/* The totals of a principal with queues begin again at each restart. */
static double rate(const struct top *t, const char *names)
{
	const json_int_t more =
		sum(json_object_get(t->stats, "totals"), names) - sum(json_object_get(t->earlier, "totals"), names);

	return more > 0 ? (double)more * 1e9 / (double)(t->sampled_ns - t->earlier_ns) : 0;
}

static void print_summary(const struct top *t)
{
	const json_t *live = json_object_get(t->stats, "live");
	const time_t now = time(NULL);
	struct tm local;
	char clock[16] = "";

	if (localtime_r(&now, &local))
		(void)strftime(clock, sizeof clock, "%H:%M:%S", &local);
	output_printf(stdout, "%s  %s%s\n", clock, t->cli->url,
		      t->cli->terminal ? "  (press q or Ctrl-C to quit)" : "");
	printf("Tasks: %lld ready, %lld running, %lld waiting\n", (long long)sum(live, READY),
	       (long long)sum(live, RUNNING), (long long)sum(live, WAITING));
	if (t->earlier)
		printf("Per second: %.1f submitted, %.1f succeeded, %.1f failed\n", rate(t, "submitted"),
		       rate(t, "succeeded"), rate(t, FAILED));
	else
		puts("Per second: measuring");
}

/* Returns the number of lines that it has printed. */
static size_t print_failing(const json_t *queues)
{
	char text[QUEUE_FAILING_TEXT_MAX];
	size_t count = 0;

	for (size_t i = 0; i < json_array_size(queues); i++)
		if (queue_failing_text(json_array_get(queues, i), text) && ++count <= FAILING_SHOWN)
			output_printf(stdout, "Failing queue %s\n", text);
	if (count <= FAILING_SHOWN)
		return count;
	printf("and %zu more; see dtss queue ls\n", count - FAILING_SHOWN);
	return FAILING_SHOWN + 1;
}

/* ---- the tables ---- */

struct row {
	const json_t *object;
	json_int_t weight; /* The heaviest row comes first. */
};

static int compare_rows(const void *left, const void *right)
{
	const struct row *a = left, *b = right;

	if (a->weight != b->weight)
		return a->weight > b->weight ? -1 : 1;
	return strcmp(task_text(a->object, "name"), task_text(b->object, "name"));
}

static json_int_t queue_weight(const json_t *queue)
{
	return sum(json_object_get(queue, "tasks"), READY " " RUNNING " " WAITING);
}

static void queue_row(struct table *table, const json_t *queue)
{
	static const char *const states[] = { READY, RUNNING, WAITING, "succeeded", FAILED };
	char cells[sizeof states / sizeof states[0]][NUMBER_MAX];

	for (size_t i = 0; i < sizeof states / sizeof states[0]; i++)
		snprintf(cells[i], NUMBER_MAX, "%lld", (long long)sum(json_object_get(queue, "tasks"), states[i]));
	table_add(table, (const char *[]){ task_text(queue, "name"), cells[0], cells[1], cells[2], cells[3], cells[4],
					   json_is_true(json_object_get(queue, "paused")) ? "paused" : "" });
}

static json_int_t worker_weight(const json_t *worker)
{
	return sum(worker, "used");
}

static void worker_row(struct table *table, const json_t *worker)
{
	char status[64], used[NUMBER_MAX], slots[NUMBER_MAX];

	snprintf(used, sizeof used, "%lld", (long long)sum(worker, "used"));
	snprintf(slots, sizeof slots, "%lld", (long long)sum(worker, "max_tasks"));
	table_add(table, (const char *[]){ task_text(worker, "name"), worker_status_text(worker, status, sizeof status),
					   used, slots });
}

static void print_rows(struct table *table, const json_t *objects, size_t rows_max,
		       json_int_t (*weight)(const json_t *), void (*add)(struct table *, const json_t *))
{
	const size_t count = json_array_size(objects);
	struct row *rows = calloc(count, sizeof *rows);

	if (!rows)
		abort(); /* as in table_add() */
	for (size_t i = 0; i < count; i++)
		rows[i] = (struct row){ json_array_get(objects, i), weight(json_array_get(objects, i)) };
	qsort(rows, count, sizeof *rows, compare_rows);
	for (size_t i = 0; i < count && i < rows_max; i++)
		add(table, rows[i].object);
	table_print(table);
	if (count > rows_max)
		printf("and %zu more\n", count - rows_max);
	free(rows);
}

/* The number of rows that the two tables may have together. */
static size_t rows_available(const struct cli *cli, size_t extra_lines)
{
	const size_t lines = FIXED_LINES + extra_lines;
	struct winsize size = { 0 };

	if (!cli->terminal || ioctl(STDOUT_FILENO, TIOCGWINSZ, &size) != 0 || size.ws_row == 0)
		return SIZE_MAX;
	return size.ws_row > lines + ROWS_MIN ? (size_t)size.ws_row - lines : ROWS_MIN;
}

static void print_report(const struct top *t)
{
	const json_t *queues = json_object_get(t->queues, "queues"), *workers = json_object_get(t->workers, "workers");
	const size_t worker_count = json_array_size(workers);
	size_t rows, queue_rows;
	struct cli aligned = *t->cli;
	struct table queue_table = { &aligned,
				     { "QUEUE", "READY", "RUNNING", "WAITING", "SUCCEEDED", "FAILED", "STATUS" },
				     .columns = 6 };
	struct table worker_table = { &aligned, { "WORKER", "STATUS", "TASKS", "SLOTS" }, .columns = 4 };

	for (size_t i = 0; t->cli->terminal && i < json_array_size(queues);
	     i++) /* A pipe keeps the released columns. */
		if (json_is_true(json_object_get(json_array_get(queues, i), "paused")))
			queue_table.columns = 7;
	aligned.terminal = 1; /* The report is for people wherever it goes. */
	print_summary(t);
	rows = rows_available(t->cli, print_failing(queues));
	queue_rows = rows - (worker_count < rows / 2 ? worker_count : rows / 2);
	queue_rows = json_array_size(queues) < queue_rows ? json_array_size(queues) : queue_rows;
	if (t->cli->terminal && cells_missing_text()[0])
		printf("Warning: %s\n", cells_missing_text());
	else
		puts(json_object_get(t->queues, "next") ? "Only the first 1000 queues by name are counted below." : "");
	if (queue_rows > 0)
		print_rows(&queue_table, queues, queue_rows, queue_weight, queue_row);
	else
		puts("No queue has tasks; submit one with dtss submit.");
	putchar('\n');
	if (worker_count > 0)
		print_rows(&worker_table, workers, rows - queue_rows, worker_weight, worker_row);
	else
		puts("No worker is registered; start one with dtss-agent.");
}

/* ---- the keyboard ---- */

static struct termios usual_mode;

/* The signal has its default action again when this runs. */
static void restore_and_raise(int number)
{
	(void)tcsetattr(STDIN_FILENO, TCSANOW, &usual_mode);
	(void)raise(number);
}

/* Returns 1 if the user pressed q or the terminal is gone, or 0 after the time or a signal. */
static int read_keys(int64_t ms)
{
	const int64_t end_ms = (int64_t)clock_ms() + ms;
	struct pollfd input = { .fd = STDIN_FILENO, .events = POLLIN };
	char key;

	for (; ms > 0 && poll(&input, 1, (int)ms) > 0; ms = end_ms - (int64_t)clock_ms())
		if (read(STDIN_FILENO, &key, 1) != 1 || key == 'q')
			return 1;
	return 0;
}

/* Waits for one interval. Returns 1 if the user wants to quit. */
static int wait_or_quit(const struct cli *cli, int64_t ms)
{
	static const int signals[] = { SIGHUP, SIGINT, SIGQUIT, SIGTERM, SIGTSTP };
	const struct sigaction restore = { .sa_handler = restore_and_raise, .sa_flags = (int)SA_RESETHAND };
	struct sigaction before[sizeof signals / sizeof signals[0]];
	struct termios mode;
	int quit;

	if (!cli->terminal || tcgetpgrp(STDIN_FILENO) != getpgrp() || tcgetattr(STDIN_FILENO, &usual_mode) != 0) {
		(void)nanosleep(&(struct timespec){ ms / 1000, ms % 1000 * 1000000 }, NULL);
		return 0;
	}
	for (size_t i = 0; i < sizeof signals / sizeof signals[0]; i++)
		if (sigaction(signals[i], NULL, &before[i]) == 0 && before[i].sa_handler != SIG_IGN)
			(void)sigaction(signals[i], &restore, NULL);
	mode = usual_mode;
	mode.c_lflag &= ~(tcflag_t)(ICANON | ECHO);
	mode.c_cc[VMIN] = 1;
	mode.c_cc[VTIME] = 0;
	(void)tcsetattr(STDIN_FILENO, TCSANOW, &mode);
	quit = read_keys(ms);
	if (tcgetpgrp(STDIN_FILENO) == getpgrp()) /* After Ctrl-Z and bg, the terminal belongs to the shell. */
		(void)tcsetattr(STDIN_FILENO, TCSANOW, &usual_mode);
	for (size_t i = 0; i < sizeof signals / sizeof signals[0]; i++)
		(void)sigaction(signals[i], &before[i], NULL);
	return quit;
}

int command_top(struct cli *cli)
{
	static char buffer[TOP_SCREEN_BYTES]; /* One write for each screen avoids flicker. */
	const char *interval = filter_value(cli, "interval");
	struct top t = { .cli = cli, .call.quiet = 1 };
	int64_t ms = TOP_INTERVAL_MS;
	int rc;

	if (interval && (units_duration_ms(interval, TOP_INTERVAL_MS_MAX, &ms) != 0 || ms < TOP_INTERVAL_MS_MIN))
		return options_refuse("dtss top", "--interval %s: expected a duration from 100ms to 1h", interval);
	(void)setvbuf(stdout, buffer, _IOFBF, sizeof buffer);
	while ((rc = sample(&t)) == 0) {
		if (cli->terminal)
			fputs("\033[H\033[J", stdout);
		if (cli->terminal || t.earlier)
			print_report(&t);
		if (fflush(stdout) != 0 || (!cli->terminal && t.earlier))
			break; /* main() reports write errors. */
		if (wait_or_quit(cli, ms))
			break;
	}
	json_decref(t.stats);
	json_decref(t.earlier);
	json_decref(t.queues);
	json_decref(t.workers);
	call_fini(&t.call);
	return rc == 0 ? CLI_OK : CLI_FAILED;
}
