/* SPDX-License-Identifier: MIT */
#include <check.h>
#include <string.h>
#include "common/address/url.h"

Suite *suite_unit_url(void);

static const struct {
	const char *text;
	struct url parts;
} valid[] = {
	{ "http://127.0.0.1:8080", { 0, "127.0.0.1", "8080", "/" } },
	{ "https://sched.example.org", { 1, "sched.example.org", "", "/" } },
	{ "https://a_b:443/proxy/../dtss", { 1, "a_b", "443", "/proxy/../dtss" } },
	{ "http://[fd00::3]:8080/", { 0, "[fd00::3]", "8080", "/" } },
	{ "http://[fe80::1%25eth0]:1", { 0, "[fe80::1]", "1", "/" } },
	{ "http://localhost@remote:2", { 0, "remote", "2", "/" } },
	{ "https://a:8443#dtss_invitation.CA~CA", { 1, "a", "8443", "/" } },
};

static const char *const invalid[] = {
	"",         "a:8080",  "http://",    "http://:80", "http://a:65536",     "http://a b", "http://a/\n",
	"HTTP://a", "http:/a", "dtss://a:1", "file:///x",  "unix:///run/a.sock",
};

static const char *const with_password[] = {
	"http://u:secret@a",  "http://localhost:1@remote:2", "https://:secret@a:1",
	"http://u:se/cret@a", "http://u:se,cret@a",          "u:secret@a:1",
};

START_TEST(a_url_is_split_into_its_parts)
{
	struct url url;

	ck_assert_int_eq(url_parse(&url, valid[_i].text, strlen(valid[_i].text)), 0);
	ck_assert_int_eq(url.is_tls, valid[_i].parts.is_tls);
	ck_assert_str_eq(url.host, valid[_i].parts.host);
	ck_assert_str_eq(url.port, valid[_i].parts.port);
	ck_assert_str_eq(url.path, valid[_i].parts.path);
	ck_assert_str_eq(url_for_message(valid[_i].text), valid[_i].text);
}
END_TEST

START_TEST(other_texts_are_refused)
{
	struct url url;

	ck_assert_int_eq(url_parse(&url, invalid[_i], strlen(invalid[_i])), -1);
	ck_assert_str_eq(url_for_message(invalid[_i]), invalid[_i]);
}
END_TEST

START_TEST(a_password_is_refused_and_not_shown)
{
	struct url url;

	ck_assert_int_eq(url_parse(&url, with_password[_i], strlen(with_password[_i])), -1);
	ck_assert_str_eq(url_for_message(with_password[_i]), "(a URL with a password)");
}
END_TEST

START_TEST(a_list_is_searched_by_spelling)
{
	ck_assert(url_is_listed("http://b:1/", "http://a:1,http://b:1"));
	ck_assert(url_is_listed("http://a:1,http://c:1", "http://a:1//,http://b:1"));
	ck_assert(!url_is_listed("http://a:1", "http://a:10,https://a:1"));
	ck_assert(!url_is_listed("http://a:80", "http://a"));
	ck_assert(url_is_tls("https://a:1,http://b:1"));
	ck_assert(!url_is_tls("http://a:1,https://b:1"));
}
END_TEST

Suite *suite_unit_url(void)
{
	Suite *suite = suite_create("unit/url");
	TCase *tcase = tcase_create("all");

	tcase_add_loop_test(tcase, a_url_is_split_into_its_parts, 0, sizeof valid / sizeof valid[0]);
	tcase_add_loop_test(tcase, other_texts_are_refused, 0, sizeof invalid / sizeof invalid[0]);
	tcase_add_loop_test(tcase, a_password_is_refused_and_not_shown, 0,
			    sizeof with_password / sizeof with_password[0]);
	tcase_add_test(tcase, a_list_is_searched_by_spelling);
	suite_add_tcase(suite, tcase);
	return suite;
}
