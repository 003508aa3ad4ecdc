/* SPDX-License-Identifier: MIT */
#include <check.h>
#include <stdlib.h>
#include <string.h>
#include <unistd.h>
#include "common/files.h"
#include "common/text_file.h"
#include "dtssd/config/settings.h"
#include "support/files.h"

/* Files as editors, spreadsheets and other systems save them. */

static char path[] = "/tmp/dtss-saved-XXXXXX";

static void setup(void)
{
	int fd = mkstemp(path);

	ck_assert_int_ge(fd, 0);
	close(fd);
}

static void teardown(void)
{
	unlink(path);
}

/* Each says the same: a port, a store in memory, and a lease of five seconds. */
static const char *const configurations[] = {
	"listen = 127.0.0.1:7\nstore = memory\nlease_ms = 5000\n",
	"\xEF\xBB\xBFlisten = 127.0.0.1:7\r\nstore = memory\r\nlease_ms = 5000",
	"# old Mac\rlisten = 127.0.0.1:7\rstore = memory\rlease_ms = 5000\r",
	"listen = \"127.0.0.1:7\"\nstore = 'memory'\nlease_ms = \"5000\"\n",
	"listen = \xE2\x80\x9C"
	"127.0.0.1:7\xE2\x80\x9D\nstore=memory\nlease_ms=5000\n",
	"Listen = 127.0.0.1:7\nSTORE = Memory\nLease-Ms = 5000\n",
	"; a\n# b\n\n \t\nlisten = 127.0.0.1:7 ; c\nstore = \"memory\"   # for now\nlease_ms = 5000\t#d\n",
	"listen\xC2\xA0= 127.0.0.1:7\xC2\xA0\nstore = memory\n\xEF\xBB\xBFlease_ms = 5000\n",
	"# gr\xFC\xDF dich\nlisten = 127.0.0.1:7\nstore = memory\nlease_ms = 5000\n",
};

START_TEST(a_configuration_says_the_same_however_it_was_saved)
{
	char *argv[] = { "dtssd", "--config", path, NULL };
	struct settings s = { 0 };

	write_bytes(path, configurations[_i], strlen(configurations[_i]));
	ck_assert_int_eq(settings_read(&s, 3, argv), 3);
	ck_assert_str_eq(s.listen, "127.0.0.1:7");
	ck_assert_str_eq(s.store, "memory");
	ck_assert_uint_eq(s.sched.lease_ms, 5000);
	settings_fini(&s);
}
END_TEST

START_TEST(signs_of_a_comment_are_text_within_a_word_and_within_quotes)
{
	static const char text[] =
		"store = sqlite:/srv/run#3;a.db\ntrace = \"/srv/my runs #3\" # the third\nhosts = a, b\n";
	char *argv[] = { "dtssd", "--config", path, NULL };
	struct settings s = { 0 };

	write_bytes(path, text, strlen(text));
	ck_assert_int_eq(settings_read(&s, 3, argv), 3);
	ck_assert_str_eq(s.store, "sqlite:/srv/run#3;a.db");
	ck_assert_str_eq(s.trace, "/srv/my runs #3");
	ck_assert_str_eq(s.hosts, "a, b");
	settings_fini(&s);
}
END_TEST

#define BYTES(text) text, sizeof(text) - 1

static const struct {
	const char *bytes;
	size_t len;
	const char *sentence; /* behind the file's name; NULL: none */
} texts[] = {
	{ BYTES("\xFF\xFEl\0i\0\n\0"), ":1: " TEXT_FILE_NOT_UTF8 },
	{ BYTES("\xFE\xFF\0l\0i\0\n"), ":1: " TEXT_FILE_NOT_UTF8 },
	{ BYTES("l\0i\0s\0t\0e\0n\0"), ":1: " TEXT_FILE_NOT_UTF8 },
	{ BYTES("\xFF\xFE\0\0l\0\0\0"), ":1: " TEXT_FILE_NOT_UTF8 },
	{ BYTES("a = b\r\nc = d and\0 more of it\n"), ":2: " TEXT_FILE_NOT_UTF8 },
	{ BYTES(""), NULL },
	{ BYTES("\xEF\xBB\xBF"), NULL },
};

START_TEST(another_encoding_is_named)
{
	struct problem p = { 0 };
	char *text = NULL;
	size_t len;

	write_bytes(path, texts[_i].bytes, texts[_i].len);
	if (!texts[_i].sentence) {
		ck_assert_int_eq(text_file_read(path, 100, &text, &len, &p), 0);
		ck_assert_str_eq(text, "");
		free(text);
		return;
	}
	ck_assert_int_eq(text_file_read(path, 100, &text, &len, &p), DTSS_E_INVALID);
	ck_assert_str_eq(p.sentence + strlen(path), texts[_i].sentence);
}
END_TEST

START_TEST(a_token_is_the_same_however_it_was_saved)
{
	static const char *const saved[] = { "0123456789abcdef",
					     "\xEF\xBB\xBF"
					     "0123456789abcdef\r\n",
					     "\r\n 0123456789abcdef \r\rsomething else\r" };
	struct problem p = { 0 };
	struct token token;

	for (size_t i = 0; i < sizeof saved / sizeof saved[0]; i++) {
		write_bytes(path, saved[i], strlen(saved[i]));
		ck_assert_msg(token_read(&token, path, &p) == 0, "%s", p.sentence);
		ck_assert_str_eq(token.text, "0123456789abcdef");
	}
	write_bytes(path, "0\0001\0002\0003\0", 8);
	ck_assert_int_eq(token_read(&token, path, &p), DTSS_E_INVALID);
	ck_assert_ptr_nonnull(strstr(p.sentence, "save the file as UTF-8"));
}
END_TEST

Suite *suite_unit_saved(void);
Suite *suite_unit_saved(void)
{
	Suite *suite = suite_create("unit/saved");
	TCase *tc = tcase_create("files");

	tcase_add_checked_fixture(tc, setup, teardown);
	tcase_add_loop_test(tc, a_configuration_says_the_same_however_it_was_saved, 0,
			    sizeof configurations / sizeof configurations[0]);
	tcase_add_test(tc, signs_of_a_comment_are_text_within_a_word_and_within_quotes);
	tcase_add_loop_test(tc, another_encoding_is_named, 0, sizeof texts / sizeof texts[0]);
	tcase_add_test(tc, a_token_is_the_same_however_it_was_saved);
	suite_add_tcase(suite, tc);
	return suite;
}
