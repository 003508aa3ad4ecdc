/* SPDX-License-Identifier: MIT */
/* rediss://, with a hiredis that has TLS and with one that lacks it. */
#include <check.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/mount.h>
#include <unistd.h>
#include "support/root.h"
#include "support/store/redis_kit.h"
#include "support/tls.h"

Suite *suite_unit_redis_tls(void);

static struct redis_server server;
static struct tls_files files;
static struct rdkit k;

START_TEST(without_tls_the_url_is_rejected_with_the_reason)
{
	redis_prepare(&server);
	rdkit_expect(&k, rdkit_try(&k, "rediss://127.0.0.1:%d", server.port), DTSS_E_UNSUPPORTED,
		     "rediss:// needs TLS, but this program was built with hiredis");
	ck_assert_ptr_nonnull(strstr(k.call.problem, "such as stunnel"));
	redis_close(&server);
}
END_TEST

static const char *tls_settings(const struct redis_server *r, const struct tls_pair *pair)
{
	static char settings[512];

	snprintf(settings, sizeof settings,
		 "port 0\ntls-port %d\ntls-cert-file %s\ntls-key-file %s\ntls-ca-cert-file %s\ntls-replication yes\n",
		 r->port, pair->cert, pair->key, files.ca.cert);
	return settings;
}

static int try_with(const char *scheme, const char *host, int port, const char *path)
{
	rdkit_close(&k);
	return rdkit_try(&k, "%s://%s:%d%s?ca_file=%s&cert_file=%s&key_file=%s", scheme, host, port, path,
			 files.ca.cert, files.client.cert, files.client.key);
}

static void close_all(void)
{
	rdkit_close(&k);
	redis_close(&server);
	tls_files_clean(&files);
}

START_TEST(a_server_and_a_sentinel_work_with_tls)
{
	struct redis_server sentinel;
	char settings[1024];
	int result;

	tls_files_make(&files);
	redis_prepare(&server);
	redis_start(&server, tls_settings(&server, &files.good));
	rdkit_expect(&k, try_with("rediss", "localhost", server.port, ""), DTSS_OK, "");
	ck_assert_int_eq(rdkit_append(&k, 0, "one"), DTSS_OK);
	redis_prepare(&sentinel);
	sentinel.sentinel = 1;
	snprintf(settings, sizeof settings, "%ssentinel monitor main 127.0.0.1 %d 1",
		 tls_settings(&sentinel, &files.good), server.port);
	redis_start(&sentinel, settings);
	do
		result = try_with("rediss+sentinel", "127.0.0.1", sentinel.port, "/main");
	while (result == DTSS_E_AGAIN && strstr(k.call.problem, "Sentinel at") != NULL);
	rdkit_expect(&k, result, DTSS_OK, "");
	ck_assert(rdkit_read(&k, 0, 0) == DTSS_OK && k.count == 1);
	rdkit_close(&k);
	rdkit_expect(&k, rdkit_try(&k, "rediss://127.0.0.1:%d?ca_file=%s", server.port, files.ca.cert), DTSS_E_AGAIN,
		     "cert_file");
	rdkit_close(&k);
	rdkit_expect(&k, rdkit_try(&k, "%s", server.url), DTSS_E_AGAIN, "rediss://");
	redis_close(&sentinel);
	close_all();
}
END_TEST

START_TEST(a_bad_certificate_is_rejected)
{
	const struct tls_pair *pairs[] = { &files.wrong_name, &files.wrong_name, &files.expired, &files.foreign };
	static const char *const reasons[] = { "ostname mismatch", "IP address mismatch", "has expired", "issuer" };

	tls_files_make(&files);
	redis_prepare(&server);
	redis_start(&server, tls_settings(&server, pairs[_i]));
	rdkit_expect(&k, try_with("rediss", _i == 0 ? "localhost" : "127.0.0.1", server.port, ""), DTSS_E_INVALID,
		     reasons[_i]);
	close_all();
}
END_TEST

START_TEST(a_bad_file_is_named)
{
	tls_files_make(&files);
	redis_prepare(&server);
	rdkit_expect(&k, rdkit_try(&k, "rediss://127.0.0.1:%d?ca_file=%s/absent", server.port, files.dir),
		     DTSS_E_INVALID, "/absent: No such file");
	rdkit_expect(&k,
		     rdkit_try(&k, "rediss://127.0.0.1:%d?cert_file=%s&key_file=%s", server.port, files.client.cert,
			       files.good.key),
		     DTSS_E_INVALID, "cannot use key_file=");
	close_all();
}
END_TEST

START_TEST(the_ca_file_of_another_distribution_is_found)
{
	if (!privilege_available(mounts_made_private(), __func__, "a mount namespace"))
		return;
	tls_files_make(&files);
	ck_assert_int_eq(unsetenv("SSL_CERT_FILE"), 0);
	ck_assert_int_eq(mount("none", "/etc/ssl", "tmpfs", 0, NULL), 0);
	ck_assert_int_eq(symlink(files.ca.cert, "/etc/ssl/ca-bundle.pem"), 0);
	redis_prepare(&server);
	redis_start(&server, tls_settings(&server, &files.good));
	rdkit_expect(&k,
		     rdkit_try(&k, "rediss://localhost:%d?cert_file=%s&key_file=%s", server.port, files.client.cert,
			       files.client.key),
		     DTSS_OK, "");
	close_all();
}
END_TEST

Suite *suite_unit_redis_tls(void)
{
	Suite *suite = suite_create("unit/redis_tls");
	TCase *tcase = tcase_create("all");

	tcase_set_timeout(tcase, 120);
	suite_add_tcase(suite, tcase);
	if (!rd_has_tls) {
		tcase_add_test(tcase, without_tls_the_url_is_rejected_with_the_reason);
	} else if (redis_available() && tls_available()) {
		tcase_add_test(tcase, a_server_and_a_sentinel_work_with_tls);
		tcase_add_loop_test(tcase, a_bad_certificate_is_rejected, 0, 4);
		tcase_add_test(tcase, a_bad_file_is_named);
		tcase_add_test(tcase, the_ca_file_of_another_distribution_is_found);
	}
	return suite;
}
