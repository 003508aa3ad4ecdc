/* SPDX-License-Identifier: MIT */
/*
 * check [SUITE]...: runs the suites with these names (unit_map), or all. The last line says how many checks there were and how
 * many failed. Of Check's environment CK_FORK, CK_RUN_CASE, CK_XML_LOG_FILE_NAME and CK_DEFAULT_TIMEOUT are for debugging.
 * With CHECK_TESTS, a test runs only if its name or that of its suite contains this text.
 *
 * JOBS_PER_CPU processes for each processor, or CHECK_JOBS, take one suite after the other:
 *
 *      process 1   torture_sim ─────────────► unit_map ─► unit_ids ─► ...        what they count stands in memory
 *      process 2   torture_trace ──► unit_key ─► unit_lead ───────► ...          that they share
 */
#include <fcntl.h>
#include <stdatomic.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/mman.h>
#include <sys/resource.h>
#include <sys/wait.h>
#include <time.h>
#include <unistd.h>
#include "suites.h"

#define TEST_TIMEOUT_S "60" /* under sanitizers, on a busy machine of two cores */
/* A test's time limit only detects a hang. Other jobs can leave the tests as little as a third of the machine. */
#define TEST_TIMEOUT_FACTOR "3"
#define JOBS_MAX 8      /* more would disturb those that wait for something to happen in time */
#define JOBS_PER_CPU 3  /* Most suites that run programs spend most of their time waiting. */
#define EXIT_NO_MATCH 5 /* as in pytest; see support/runner/run.sh */
#define MARKS_EXACT 2000
#define RECALLED_MAX 10  /* failures that are printed again at the end, where a reader of a long log looks */
#define MESSAGE_MAX 4608 /* Check's limit and a file name, because a traceback has its cause at the end */

struct shared {
	atomic_int next; /* suite */
	atomic_int checks, failures, errors;
	atomic_int recalled;
	char recall[RECALLED_MAX][MESSAGE_MAX];
};

/*
 * Check writes the place of each assertion that holds to a file, so that it can say where a test crashed. For the tests that
 * assert millions of times that takes longer than all else, so the linker sends it here and only some of the later ones pass.
 */
void __real__mark_point(const char *file, int line);
void __wrap__mark_point(const char *file, int line);
void __wrap__mark_point(const char *file, int line)
{
	static _Thread_local unsigned long marks;

	if (++marks <= MARKS_EXACT || marks % MARKS_EXACT == 0)
		__real__mark_point(file, line);
}

/* Check cannot select single tests, so the linker sends their registration here. */
static struct {
	const char *text; /* empty: all tests */
	const char *suite;
	int added;
} selection;

void __real__tcase_add_test(TCase *tcase, const TTest *test, int signal, int exit_value, int start, int end);
void __wrap__tcase_add_test(TCase *tcase, const TTest *test, int signal, int exit_value, int start, int end);
void __wrap__tcase_add_test(TCase *tcase, const TTest *test, int signal, int exit_value, int start, int end)
{
	if (!strstr(selection.suite, selection.text) && !strstr(test->name, selection.text))
		return;
	selection.added++;
	__real__tcase_add_test(tcase, test, signal, exit_value, start, end);
}

static Suite *make_suite(const struct suite *suite)
{
	selection.suite = suite->name;
	selection.added = 0;
	return suite->make();
}

static int has_selected_test(const struct suite *suite)
{
	if (selection.text[0] == '\0')
		return 1;
	srunner_free(srunner_create(make_suite(suite)));
	return selection.added > 0;
}

static int wanted(const char *name, char **names, int count)
{
	int i;

	for (i = 0; i < count; i++)
		if (strcmp(names[i], name) == 0)
			return 1;
	return count == 0;
}

/* Suites start in the order of these prefixes, the longest suites first, so that all processes finish at about the same time. */
static const char *const start_order[] = { "unit_app",      "story_dtss_sim", "story_hello",
					   "story_go",      "story_wrappers", "story_store",
					   "torture_chaos", "release_",       "story_",
					   "conform_",      "sim_",           "torture_",
					   "unit_postgres", "unit_agent",     "" };

static size_t start_rank(const char *name)
{
	size_t rank = 0;

	while (strncmp(name, start_order[rank], strlen(start_order[rank])) != 0)
		rank++;
	return rank;
}

/* Those that are to run, ended by NULL; or it says which there are. */
static const struct suite **choose(char **names, int count, int *ret_count)
{
	const struct suite *suite, **chosen;
	int there = 0, named = 0, added = 0;

	for (suite = suites; suite->name; suite++)
		there++;
	chosen = calloc((size_t)there + 1, sizeof *chosen);
	for (size_t rank = 0; rank < sizeof start_order / sizeof start_order[0]; rank++)
		for (suite = suites; chosen && suite->name; suite++)
			if (start_rank(suite->name) == rank && wanted(suite->name, names, count)) {
				named++;
				if (has_selected_test(suite))
					chosen[added++] = suite;
			}
	*ret_count = added;
	if (named >= count && added > 0)
		return chosen;
	if (named >= count && named > 0)
		exit(EXIT_NO_MATCH);
	fprintf(stderr, "check: no such suite; there are:\n");
	for (suite = suites; suite->name; suite++)
		fprintf(stderr, "  %s\n", suite->name);
	exit(2);
}

/* ---- one after the other ---- */

static int run_in_turn(const struct suite **chosen)
{
	SRunner *runner = srunner_create(NULL);
	int failed;

	for (; *chosen; chosen++)
		srunner_add_suite(runner, make_suite(*chosen));
	srunner_run_all(runner, CK_NORMAL);
	failed = srunner_ntests_failed(runner);
	if (failed > 0)
		srunner_print(runner, CK_MINIMAL); /* again, below the failures */
	srunner_free(runner);
	return failed > 0;
}

/* ---- side by side ---- */

static void recall(struct shared *shared, TestResult *result)
{
	int at = atomic_fetch_add(&shared->recalled, 1);

	if (at < RECALLED_MAX)
		snprintf(shared->recall[at], sizeof shared->recall[at], "%s:%d: %s",
			 tr_lfile(result) ? tr_lfile(result) : tr_tcname(result), tr_lno(result), tr_msg(result));
}

/* The CPU time of the tests that have finished, and of the programs that they waited for. */
static double tests_cpu_s(void)
{
	struct rusage usage;

	if (getrusage(RUSAGE_CHILDREN, &usage) != 0)
		return 0;
	return (double)(usage.ru_utime.tv_sec + usage.ru_stime.tv_sec) +
	       (double)(usage.ru_utime.tv_usec + usage.ru_stime.tv_usec) / 1e6;
}

/*
 * Tests cause failures on purpose, and the code under test reports them on stderr. So a suite's stderr goes to a file, which is
 * printed only if the suite fails. CHECK_STDERR turns that off; the makefile sets it when a sanitizer may report there.
 */
struct capture {
	FILE *file; /* NULL: stderr is not captured */
	int original;
};

static struct capture capture_begin(void)
{
	struct capture c = { NULL, -1 };

	if (getenv("CHECK_STDERR") == NULL)
		c.file = tmpfile();
	if (c.file == NULL)
		return c;
	c.original = fcntl(STDERR_FILENO, F_DUPFD_CLOEXEC, 0);
	if (c.original < 0 || fcntl(fileno(c.file), F_SETFD, FD_CLOEXEC) < 0 ||
	    fcntl(fileno(c.file), F_SETFL, O_APPEND) < 0 || dup2(fileno(c.file), STDERR_FILENO) < 0) {
		perror("check: cannot capture stderr");
		exit(2);
	}
	return c;
}

static void capture_end(struct capture *c, int has_failed)
{
	char line[1024];

	if (c->file == NULL)
		return;
	(void)dup2(c->original, STDERR_FILENO);
	(void)close(c->original);
	(void)fseek(c->file, 0, SEEK_SET);
	while (fgets(line, sizeof line, c->file))
		if (has_failed || strncmp(line, "skipped", strlen("skipped")) == 0)
			(void)fputs(line, stderr);
	(void)fclose(c->file);
}

static void run_one(const struct suite *suite, struct shared *shared)
{
	SRunner *runner = srunner_create(make_suite(suite));
	const time_t start = time(NULL);
	const double start_cpu_s = tests_cpu_s();
	struct capture capture = capture_begin();
	int i, failed, errors = 0;
	TestResult **results;

	srunner_run_all(runner, CK_SILENT);
	failed = srunner_ntests_failed(runner);
	capture_end(&capture, failed > 0);
	results = srunner_failures(runner);
	for (i = 0; i < failed; i++) {
		errors += tr_rtype(results[i]) == CK_ERROR;
		recall(shared, results[i]);
	}
	free(results);
	printf(" %s (%d s, %.0f s of CPU)\n", suite->name, (int)(time(NULL) - start), tests_cpu_s() - start_cpu_s);
	if (failed > 0)
		srunner_print(runner, CK_NORMAL);
	atomic_fetch_add(&shared->checks, srunner_ntests_run(runner));
	atomic_fetch_add(&shared->failures, failed - errors);
	atomic_fetch_add(&shared->errors, errors);
	srunner_free(runner);
}

/* A process that does not come to its end, because a test took it along, is an error too. */
static int run_beside(const struct suite **chosen, int count, int jobs)
{
	struct shared *shared = mmap(NULL, sizeof *shared, PROT_READ | PROT_WRITE, MAP_SHARED | MAP_ANONYMOUS, -1, 0);
	int i, at, status, checks, failed;

	if (shared == MAP_FAILED)
		return run_in_turn(chosen);
	for (i = 0; i < jobs; i++) {
		if (fork() != 0)
			continue;
		while ((at = atomic_fetch_add(&shared->next, 1)) < count)
			run_one(chosen[at], shared);
		exit(0);
	}
	while (wait(&status) > 0)
		atomic_fetch_add(&shared->errors, status != 0);
	if (atomic_load(&shared->next) < count) /* there was no process */
		atomic_fetch_add(&shared->errors, 1);
	for (i = 0; i < RECALLED_MAX && shared->recall[i][0] != '\0'; i++)
		printf("failed: %s\n", shared->recall[i]);
	checks = atomic_load(&shared->checks);
	failed = atomic_load(&shared->failures) + atomic_load(&shared->errors);
	printf("%d%%: Checks: %d, Failures: %d, Errors: %d\n", checks > 0 ? 100 * (checks - failed) / checks : 0,
	       checks, atomic_load(&shared->failures), atomic_load(&shared->errors));
	return failed > 0;
}

static int jobs_wanted(int count)
{
	const char *given = getenv("CHECK_JOBS"), *fork_mode = getenv("CK_FORK");
	long jobs = given && given[0] ? strtol(given, NULL, 10) : JOBS_PER_CPU * sysconf(_SC_NPROCESSORS_ONLN);

	if (getenv("CK_XML_LOG_FILE_NAME") || (fork_mode && strcmp(fork_mode, "no") == 0))
		return 1;
	jobs = jobs < count ? jobs : count;
	return jobs < 1 ? 1 : jobs > JOBS_MAX ? JOBS_MAX : (int)jobs;
}

int main(int argc, char **argv)
{
	const struct suite **chosen;
	int count, jobs, failed;

	if (setvbuf(stdout, NULL, _IOLBF, 0) != 0 || setenv("CK_DEFAULT_TIMEOUT", TEST_TIMEOUT_S, 0) != 0 ||
	    setenv("CK_TIMEOUT_MULTIPLIER", TEST_TIMEOUT_FACTOR, 0) != 0)
		return 2;
	if (setenv("DOCKER_HOST", "unix:///nonexistent", 1) != 0) /* This keeps dtss up from the machine's engine. */
		return 2;
	selection.text = getenv("CHECK_TESTS") ? getenv("CHECK_TESTS") : "";
	chosen = choose(argv + 1, argc - 1, &count);
	jobs = jobs_wanted(count);
	failed = jobs == 1 ? run_in_turn(chosen) : run_beside(chosen, count, jobs);
	free(chosen);
	return failed;
}
