/* SPDX-License-Identifier: MIT */
/* The URLs of the Redis store. */
#include <check.h>
#include <stdio.h>
#include <string.h>
#include <dtss/error.h>
#include "store/redis/url.h"

Suite *suite_unit_redis_url(void);

#define SECRET "hunter2"

static struct rd_url url;
static char problem[DTSS_STORE_PROBLEM_MAX];

/* A URL, and its addresses, service, database, prefix, user and password. */
static const char *const valid[][2] = {
	{ "redis://db", "db:6379 - 0 dtss - -" },
	{ "REDIS://db.example.org:7000/", "db.example.org:7000 - 0 dtss - -" },
	{ "redis://10.0.0.1/15?", "10.0.0.1:6379 - 15 dtss - -" },
	{ "redis://[::1]", "[::1]:6379 - 0 dtss - -" },
	{ "rediss://[fe80::2]:7000?db=3&prefix=app:jobs", "[fe80::2]:7000 - 3 app:jobs - -" },
	{ "redis://:p@db", "db:6379 - 0 dtss - p" },
	{ "redis://u:a:b@c#+%2F%3f%25@db/1", "db:6379 - 1 dtss u a:b@c#+/?%" },
	{ "redis://u@db?password_file=/p", "db:6379 - 0 dtss u -" },
	{ "redis+unix:///run/redis@1.sock?db=2", "/run/redis@1.sock - 2 dtss - -" },
	{ "redis+unix://u:p@/run/a%20b", "/run/a b - 0 dtss u p" },
	{ "redis+sentinel://a,b:7,[::1]/main", "a:26379 b:7 [::1]:26379 main 0 dtss - -" },
	{ "rediss+sentinel://u:p@a/my%2Fmain/4?prefix=x", "a:26379 my/main 4 x u p" },
};

static const char *or_dash(const char *text)
{
	return text != NULL ? text : "-";
}

START_TEST(a_valid_url_gives_its_parts)
{
	char parts[512], address[RD_ADDRESS_TEXT_MAX];
	size_t len = 0;

	ck_assert_msg(rd_url_parse(&url, valid[_i][0], NULL, problem) == DTSS_OK, "%s", problem);
	for (size_t i = 0; i < url.address_count; i++)
		len += (size_t)snprintf(parts + len, sizeof parts - len, "%s ",
					rd_address_text(&url.addresses[i], address));
	snprintf(parts + len, sizeof parts - len, "%s %d %s %s %s", or_dash(url.service), url.database, url.prefix,
		 or_dash(url.login.user), or_dash(url.login.password));
	ck_assert_str_eq(parts, valid[_i][1]);
	ck_assert_int_eq(url.tls, strncmp(valid[_i][0], "rediss", 6) == 0);
}
END_TEST

static const char *const invalid[][2] = {
	{ NULL, "must start with redis://" },
	{ "redis:db", "must start with redis://" },
	{ "redis+cluster://:" SECRET "@db", "must start with redis://" },
	{ "redis://", "the host is missing" },
	{ "redis:///run/redis.sock", "redis+unix:///PATH" },
	{ "redis://d b", "\"d b\" is not a host name" },
	{ "redis://[::1", "in brackets" },
	{ "redis://::1", "in brackets" },
	{ "redis://db:0", "from 1 to 65535" },
	{ "redis://db:65536", "from 1 to 65535" },
	{ "redis://db:", "from 1 to 65535" },
	{ "redis://user:" SECRET, "from 1 to 65535" },
	{ "redis://a,b", "only Sentinels can be listed" },
	{ "redis://db/jobs", "the database \"jobs\" must be a number" },
	{ "redis://db/-1", "must be a number" },
	{ "redis://db/99999999999999999999", "must be a number" },
	{ "redis://db/1?db=1", "db is given twice" },
	{ "redis://" SECRET "@db", "the user has no password" },
	{ "redis://u:@db", "the password is empty" },
	{ "redis://u:1/" SECRET "@db", "write / as %2F" },
	{ "redis://u:1?" SECRET "=@db", "? as %3F" },
	{ "redis://u:" SECRET "%@db", "the password has an invalid percent escape" },
	{ "redis://u:" SECRET "%00@db", "the password has an invalid percent escape" },
	{ "redis://:" SECRET "@db?password_file=f", "more than one way" },
	{ "redis://db?password=" SECRET, "unknown parameter \"password\"; the parameters are" },
	{ "redis://db?prefix", "NAME=VALUE" },
	{ "redis://db?prefix=", "prefix is empty" },
	{ "redis://db?prefix=a*", "the prefix \"a*\" must have" },
	{ "redis://db?prefix=a:", "ends with a colon" },
	{ "redis://db?ca_file=f", "starts with rediss://" },
	{ "rediss://db?cert_file=f", "together" },
	{ "redis://db?sentinel_user=u", "starts with redis+sentinel://" },
	{ "redis+sentinel://a/main?sentinel_user=u", "needs sentinel_password_file" },
	{ "redis+sentinel://a", "the primary's name is missing" },
	{ "redis+sentinel://a,/main", "the host is missing" },
	{ "redis+sentinel://a,a,a,a,a,a,a,a,a,a,a,a,a,a,a,a,a/main", "more than 16 Sentinels" },
	{ "redis+unix://run/redis.sock", "absolute path" },
};

START_TEST(an_invalid_url_is_explained_without_its_password)
{
	ck_assert_int_eq(rd_url_parse(&url, invalid[_i][0], NULL, problem), DTSS_E_INVALID);
	ck_assert_msg(strstr(problem, invalid[_i][1]) != NULL && strstr(problem, SECRET) == NULL, "%s", problem);
}
END_TEST

static int parse_padded(const char *start, int zeros)
{
	static char text[2 * RD_URL_LEN_MAX];

	snprintf(text, sizeof text, "%s%0*d", start, zeros, 0);
	return rd_url_parse(&url, text, NULL, problem);
}

START_TEST(lengths_are_limited)
{
	static const struct {
		const char *start;
		int limit;
	} cases[] = { { "redis://", RD_HOST_LEN_MAX },
		      { "redis://db?prefix=", RD_PREFIX_LEN_MAX },
		      { "redis+unix:///", 106 },
		      { "redis://db/", RD_URL_LEN_MAX - 11 } };

	for (size_t i = 0; i < sizeof cases / sizeof cases[0]; i++) {
		ck_assert_int_eq(parse_padded(cases[i].start, cases[i].limit), DTSS_OK);
		ck_assert_int_eq(parse_padded(cases[i].start, cases[i].limit + 1), DTSS_E_INVALID);
	}
}
END_TEST

START_TEST(a_program_can_pass_the_password_separately)
{
	ck_assert_int_eq(rd_url_parse(&url, "redis://u@db", "a/%b", problem), DTSS_OK);
	ck_assert_str_eq(url.login.password, "a/%b");
	ck_assert_int_eq(rd_url_parse(&url, "redis://u:p@db", "q", problem), DTSS_E_INVALID);
	ck_assert_int_eq(rd_url_parse(&url, "redis://db", "", problem), DTSS_E_INVALID);
}
END_TEST

Suite *suite_unit_redis_url(void)
{
	Suite *suite = suite_create("unit/redis_url");
	TCase *tcase = tcase_create("all");

	suite_add_tcase(suite, tcase);
	tcase_add_loop_test(tcase, a_valid_url_gives_its_parts, 0, sizeof valid / sizeof valid[0]);
	tcase_add_loop_test(tcase, an_invalid_url_is_explained_without_its_password, 0,
			    sizeof invalid / sizeof invalid[0]);
	tcase_add_test(tcase, lengths_are_limited);
	tcase_add_test(tcase, a_program_can_pass_the_password_separately);
	return suite;
}
