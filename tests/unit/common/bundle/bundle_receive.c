/* SPDX-License-Identifier: MIT */
#include <check.h>
#include <fcntl.h>
#include <locale.h>
#include <signal.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/resource.h>
#include <sys/stat.h>
#include <unistd.h>
#include "common/bundle/bundle.h"
#include "support/bundle/depot.h"
#include "support/rand.h"

Suite *suite_unit_bundle_receive(void);

static void send_after(const char *command)
{
	depot_shell(command);
	ck_assert_msg(depot_send(".", 0) == 0, "%s", depot.courier.problem.sentence);
}

/* Sizes lie around the boundaries of blocks, and each page starts with a random number. */
static void random_file(struct rand *r, const char *path)
{
	static const off_t edges[] = { 1, 1, 1, 1, 9, 9, 5000, 5000, 65536, 262000, 262144, BLOCK_BYTES_MAX };
	const off_t edge = edges[rand_below(r, sizeof edges / sizeof edges[0])];
	const int fd = creat(path, rand_below(r, 2) ? 0777 : 0666);

	for (off_t at = 0; at < edge; at += 4096)
		ck_assert_int_eq(pwrite(fd, &(uint64_t){ rand_next(r) }, 8, at), 8);
	ck_assert(ftruncate(fd, edge - 1 + (off_t)rand_below(r, 3)) == 0 && close(fd) == 0);
}

static void random_tree(struct rand *r, const char *dir, int count)
{
	static const char *const names[] = {
		" ", "-", "..", "\n", "\\", "*[", "%s", "\xff\xfe", "é", "e\xcc\x81", "c:"
	};
	char path[BUNDLE_PATH_LEN_MAX];

	for (int i = 0; i < count; i++) {
		const char *name = names[rand_below(r, sizeof names / sizeof names[0])];
		const uint64_t kind = rand_below(r, 5);

		snprintf(path, sizeof path, "%s/%s%0*d", dir, name, i == 1 ? 255 - (int)strlen(name) : 1, i);
		if (kind == 0) {
			ck_assert_int_eq(mkdir(path, 0777), 0);
			random_tree(r, path, count / 4);
		} else if (kind == 1) {
			ck_assert_int_eq(symlink(name, path), 0);
		} else {
			random_file(r, path);
		}
	}
}

START_TEST(a_random_tree_arrives_unchanged)
{
	const struct bundle_source copy = { "out/a/7", (const char *const[]){ "." }, 1, 0, NULL };
	char id[BUNDLE_ID_CAP];

	(void)setlocale(LC_ALL, _i % 2 ? "C.UTF-8" : "C");
	umask(_i % 3 ? 027 : 0);
	random_tree(&(struct rand){ (uint64_t)_i }, "in", 20);
	send_after(_i ? "true" : "seq 400000 | split -b 250000 - in/small");
	for (int i = 0; i < 2; i++)
		ck_assert_msg(depot_receive("a/7", 0) == 0, "%s", depot.courier.problem.sentence);
	depot_shell("list() { find $1 -mindepth 1 -printf '%M %P\\0' | sort -z; }; "
		    "diff -r --no-dereference in out/a/7 && list in >list && list out/a/7 | cmp - list");
	ck_assert_int_eq(bundle_send(&depot.courier, &copy, NULL, id), 0);
	ck_assert(digest_matches(id, depot.manifest.text, depot.manifest.len));
}
END_TEST

START_TEST(private_files_stay_private)
{
	umask(022);
	send_after("cd in && mkdir -m 700 d && echo 1 | tee a b c d/x && touch e && chmod 600 a e && chmod 640 b && "
		   "chmod 700 d/x");
	ck_assert_int_eq(depot_receive(NULL, 0), 0);
	depot_shell("cd out && test \"$(stat -c %a a b c d d/x e | xargs)\" = '600 640 644 700 700 600'");
}
END_TEST

START_TEST(different_files_are_replaced_only_by_force)
{
	send_after("cd in && mkdir d e && echo 1 | tee a b d/1 d/2 e/1 e/2 p && echo 3 >z && ln -s a l && cd ../out && "
		   "echo 2 >a && touch b d e && ln -s b l && mkfifo p");
	depot_assert_error(depot_receive(NULL, 0), DTSS_E_CONFLICT, "\"a\" and 5 more");
	depot_shell("grep 2 out/a && cmp in/z out/z && test -f out/d -a -p out/p");
	ck_assert_int_eq(depot_receive(NULL, BUNDLE_FORCE), 0);
	depot_shell("diff -r --no-dereference in out && rm out/a && mkdir -p out/a/kept");
	depot_assert_error(depot_receive(NULL, BUNDLE_FORCE), DTSS_E_IO, "\"a\": Is a directory");
}
END_TEST

START_TEST(the_executable_bit_is_a_difference_but_other_permissions_are_not)
{
	send_after("echo 1 | tee in/a in/b out/a out/b && chmod +x in/b && chmod 400 out/a");
	depot_assert_error(depot_receive(NULL, 0), DTSS_E_CONFLICT, "exists at \"b\"");
	ck_assert_int_eq(depot_receive(NULL, BUNDLE_FORCE), 0);
	depot_shell("test -x out/b -a $(stat -c %a out/a) = 400");
}
END_TEST

START_TEST(nothing_is_written_outside_the_directory)
{
	static const char through[] = MANIFEST_HEADER "\0l 0 m\0../far\0f 0 m/f\0d 0 m/new";
	const unsigned flags = _i ? BUNDLE_FORCE : 0;
	const int expected = _i ? 0 : DTSS_E_CONFLICT;

	send_after(
		"mkdir -m 700 far in/d && echo old >far/f && echo new | tee in/d/f in/f in/g in/h && ln -s ../far/f in/l && "
		"ln -s ../far out/d && ln -s ../far out/sub && ln -s ../far/f out/f && ln -s ../far/g out/g && "
		"ln far/f out/h && find far -printf '%M %T@ %p\\n' >before");
	ck_assert_int_eq(depot_receive(NULL, flags), expected);
	ck_assert_int_eq(depot_receive("sub", flags), expected);
	depot_assert_error(depot_receive("../far/f", flags), DTSS_E_INVALID, "relative");
	manifest_fini(&depot.manifest);
	depot.manifest = (struct manifest){ .text = (char *)through, .len = sizeof through };
	ck_assert_int_eq(depot_receive(NULL, flags), expected);
	depot_shell("grep old far/f && find far -printf '%M %T@ %p\\n' | diff before -");
}
END_TEST

static int stop_midway(void *ctx, uint64_t done_bytes, uint64_t total_bytes)
{
	(void)ctx;
	return -(done_bytes > 0 && done_bytes < total_bytes);
}

/* A limit on the size of files stands in for a full disk. */
START_TEST(a_failure_leaves_the_old_file)
{
	struct rlimit limit;

	send_after("truncate -s 3M in/a && echo old >out/a");
	depot.courier.progress = stop_midway;
	depot_assert_error(depot_receive(NULL, BUNDLE_FORCE), DTSS_E_AGAIN, "interrupted");
	depot.courier.progress = NULL;
	depot.is_damaged = 1;
	depot_assert_error(depot_receive(NULL, BUNDLE_FORCE), DTSS_E_CORRUPT, "checksum");
	depot.is_damaged = 0;
	ck_assert(signal(SIGXFSZ, SIG_IGN) != SIG_ERR && getrlimit(RLIMIT_FSIZE, &limit) == 0);
	ck_assert_int_eq(setrlimit(RLIMIT_FSIZE, &(struct rlimit){ (3 << 20) - 1, limit.rlim_max }), 0);
	depot_assert_error(depot_receive(NULL, BUNDLE_FORCE), DTSS_E_IO, "\"a\": File too large");
	ck_assert_int_eq(setrlimit(RLIMIT_FSIZE, &limit), 0);
	depot_shell("grep old out/a && rm out/a && rmdir out");
	depot_assert_error(depot_receive(NULL, 0), DTSS_E_IO, "cannot enter out");
	depot_shell("mkdir out");
}
END_TEST

START_TEST(an_oversized_response_is_not_requested_again)
{
	static char text[MANIFEST_BYTES_MAX + TIMES_BYTES_MAX + MODES_BYTES_MAX + 1];

	depot.manifest = (struct manifest){ .text = text, .len = _i ? sizeof text : MANIFEST_BYTES_MAX + 1 };
	depot.courier.retry_ms = 1;
	depot_assert_error(depot_receive(NULL, 0), DTSS_E_TOO_BIG, "6 MiB");
}
END_TEST

static int cache_get(void *ctx, const char *hash, void *data, size_t len)
{
	const int fd = open(hash, O_RDONLY), is_found = fd >= 0 && read(fd, data, len) == (ssize_t)len;

	(void)ctx;
	close(fd);
	return is_found;
}

static void cache_put(void *ctx, const char *hash, const void *data, size_t len)
{
	const int fd = creat(hash, 0600);

	(void)ctx;
	ck_assert(write(fd, data, len) == (ssize_t)len && close(fd) == 0);
}

START_TEST(only_a_damaged_block_of_the_cache_is_fetched_again)
{
	send_after("for i in $(seq 6); do echo $i >in/$i; done && truncate -s 256K in/*");
	depot.courier.cache_get = cache_get;
	depot.courier.cache_put = cache_put;
	ck_assert_int_eq(depot_receive("a", 0), 0);
	depot_shell("cp in/1 $(sha256sum <in/5 | cut -c1-64)");
	ck_assert_int_eq(depot_receive("b", 0), 0);
	ck_assert_int_eq(depot_receive("c", 0), 0);
	ck_assert_int_eq(depot.blocks_out, 7);
	depot_shell("diff -r in out/b && diff -r in out/c");
}
END_TEST

Suite *suite_unit_bundle_receive(void)
{
	Suite *suite = suite_create("unit/bundle_receive");
	TCase *tc = tcase_create("receive");

	suite_add_tcase(suite, tc);
	if (!depot_available())
		return suite;
	tcase_add_checked_fixture(tc, depot_open, depot_close);
	tcase_add_loop_test(tc, a_random_tree_arrives_unchanged, 0, 4);
	tcase_add_test(tc, private_files_stay_private);
	tcase_add_test(tc, different_files_are_replaced_only_by_force);
	tcase_add_test(tc, the_executable_bit_is_a_difference_but_other_permissions_are_not);
	tcase_add_loop_test(tc, nothing_is_written_outside_the_directory, 0, 2);
	tcase_add_test(tc, a_failure_leaves_the_old_file);
	tcase_add_loop_test(tc, an_oversized_response_is_not_requested_again, 0, 2);
	tcase_add_test(tc, only_a_damaged_block_of_the_cache_is_fetched_again);
	return suite;
}
