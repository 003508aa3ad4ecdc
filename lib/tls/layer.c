/* SPDX-License-Identifier: MIT */
#include <curl/curl.h>
#include <limits.h>
#include <pthread.h>
#include <signal.h>
#include <stdio.h>
#include <string.h>
#include <time.h>
#include <unistd.h>
#include "tls/config.h"
#include <dtss/error.h>
#include <dtss/limits.h>

/* A layer that lets libcurl run TLS on a socket that libdtss has connected. */

#define TLS_RECORD 16384
#define TLS_QUIET_CURL 0x075700 /* Since 7.87, libcurl sends TLS records with MSG_NOSIGNAL. */

struct tls_layer {
	struct dtss_layer base;
	const struct dtss_mem *mem;
	struct dtss_tls_config cfg; /* points into paths */
	char paths[3][PATH_MAX];
	CURLM *multi; /* NULL: there is no connection */
	CURL *easy;
	pid_t pid; /* of the process that made the connection */
	int fd;
	int failure; /* an error that followed the bytes of the last read */
	struct curl_slist connect_to;
	size_t record_len; /* of a write that must be repeated */
	char record[TLS_RECORD];
	char error[CURL_ERROR_SIZE];
	char why[PATH_MAX];
};

static int tls_raises_sigpipe;
/* fork() waits for the calls into libcurl, so that the child does not inherit a lock that another thread holds. */
static pthread_rwlock_t tls_fork_lock = PTHREAD_RWLOCK_INITIALIZER;

static void tls_fork_begins(void)
{
	(void)pthread_rwlock_wrlock(&tls_fork_lock);
}

static void tls_fork_in_parent(void)
{
	(void)pthread_rwlock_unlock(&tls_fork_lock);
}

static void tls_fork_in_child(void)
{
	(void)pthread_rwlock_init(&tls_fork_lock, NULL);
}

static void tls_init(void)
{
	(void)curl_global_init(CURL_GLOBAL_DEFAULT); /* If this fails, so does curl_easy_init(). */
	(void)pthread_atfork(tls_fork_begins, tls_fork_in_parent, tls_fork_in_child);
	tls_raises_sigpipe = curl_version_info(CURLVERSION_NOW)->version_num < TLS_QUIET_CURL;
}

/* Precedes calls into libcurl. A library must neither let SIGPIPE end the program nor change its handler. Returns 1 if it
 * has blocked that signal. */
static int tls_enter(sigset_t *ret_set)
{
	sigset_t before;

	(void)pthread_rwlock_rdlock(&tls_fork_lock);
	return tls_raises_sigpipe && sigemptyset(ret_set) == 0 && sigaddset(ret_set, SIGPIPE) == 0 &&
	       pthread_sigmask(SIG_BLOCK, ret_set, &before) == 0 && !sigismember(&before, SIGPIPE);
}

/* Discards a pending SIGPIPE. sigwait() would block if another thread took the signal first, so Linux does not use it. */
static void tls_discard_signal(const sigset_t *set)
{
#if defined(DTSS_PORTABLE) || defined(__APPLE__)
	sigset_t pending;
	int number;

	if (sigpending(&pending) == 0 && sigismember(&pending, SIGPIPE))
		(void)sigwait(set, &number);
#else
	(void)sigtimedwait(set, NULL, &(struct timespec){ 0 });
#endif
}

static void tls_leave(int blocked, const sigset_t *set)
{
	if (blocked) {
		tls_discard_signal(set);
		(void)pthread_sigmask(SIG_UNBLOCK, set, NULL);
	}
	(void)pthread_rwlock_unlock(&tls_fork_lock);
}

static int tls_fail(struct tls_layer *t, CURLcode code)
{
	const int is_known = dtss_tls_explain(&t->cfg, (int)code, t->error, t->why, sizeof t->why);

	if (!is_known)
		(void)snprintf(t->why, sizeof t->why, "the TLS connection failed: %s",
			       t->error[0] != '\0' ? t->error : curl_easy_strerror(code));
	return is_known || code == CURLE_UNSUPPORTED_PROTOCOL ? DTSS_E_IO : DTSS_E_CLOSED;
}

/* ---- the handshake ---- */

static curl_socket_t tls_lend_socket(void *ctx, curlsocktype purpose, struct curl_sockaddr *address)
{
	(void)purpose;
	(void)address;
	return ((const struct tls_layer *)ctx)->fd;
}

static int tls_is_connected(void *ctx, curl_socket_t fd, curlsocktype purpose)
{
	(void)ctx;
	(void)fd;
	(void)purpose;
	return CURL_SOCKOPT_ALREADY_CONNECTED;
}

static int tls_keep_socket(void *ctx, curl_socket_t fd)
{
	(void)ctx;
	(void)fd;
	return 0;
}

#define TLS_SET(t, option, value) (curl_easy_setopt((t)->easy, option, value) == CURLE_OK)

/* The numeric CURLOPT_CONNECT_TO only keeps libcurl from looking the name up again. HTTP/2 would have no upgrade. */
static int tls_begin(struct tls_layer *t, int fd, const char *address)
{
	static char no_lookup[] = "::127.0.0.1:";
	char url[sizeof "https://:65535" + DTSS_ADDRESS_LEN_MAX];

	(void)snprintf(url, sizeof url, "https://%s", address);
	t->connect_to.data = no_lookup;
	t->fd = fd;
	t->pid = getpid();
	t->multi = curl_multi_init();
	t->easy = t->multi != NULL ? curl_easy_init() : NULL;
	return t->easy != NULL && TLS_SET(t, CURLOPT_URL, url) && TLS_SET(t, CURLOPT_ERRORBUFFER, t->error) &&
	       TLS_SET(t, CURLOPT_NOSIGNAL, 1L) && TLS_SET(t, CURLOPT_PROXY, "") &&
	       TLS_SET(t, CURLOPT_CONNECT_ONLY, 1L) && TLS_SET(t, CURLOPT_CONNECT_TO, &t->connect_to) &&
	       TLS_SET(t, CURLOPT_HTTP_VERSION, (long)CURL_HTTP_VERSION_1_1) &&
	       TLS_SET(t, CURLOPT_OPENSOCKETFUNCTION, tls_lend_socket) && TLS_SET(t, CURLOPT_OPENSOCKETDATA, t) &&
	       TLS_SET(t, CURLOPT_SOCKOPTFUNCTION, tls_is_connected) &&
	       TLS_SET(t, CURLOPT_CLOSESOCKETFUNCTION, tls_keep_socket) && dtss_tls_curl(t->easy, &t->cfg) == 0 &&
	       curl_multi_add_handle(t->multi, t->easy) == CURLM_OK;
}

static int tls_handshake(struct dtss_layer *base, int fd, const char *address)
{
	struct tls_layer *t = (struct tls_layer *)base;
	const CURLMsg *done;
	int count, blocked, rc;
	sigset_t set;

	if (t->multi == NULL && tls_config_check(&t->cfg, t->why, sizeof t->why) < 0)
		return DTSS_E_IO;
	blocked = tls_enter(&set);
	if ((t->multi == NULL && !tls_begin(t, fd, address)) || curl_multi_perform(t->multi, &count) != CURLM_OK)
		rc = tls_fail(t, CURLE_FAILED_INIT);
	else if ((done = curl_multi_info_read(t->multi, &count)) == NULL)
		rc = DTSS_E_AGAIN;
	else
		rc = done->data.result == CURLE_OK ? 0 : tls_fail(t, done->data.result);
	tls_leave(blocked, &set);
	return rc;
}

/* ---- bytes ---- */

static int tls_read(struct dtss_layer *base, void *buf, size_t cap, size_t *ret_len)
{
	struct tls_layer *t = (struct tls_layer *)base;
	CURLcode code = CURLE_OK;
	sigset_t set;
	int blocked = tls_enter(&set);

	for (*ret_len = 0; *ret_len < cap && code == CURLE_OK && t->failure == 0;) {
		size_t len = 0;

		code = curl_easy_recv(t->easy, (char *)buf + *ret_len, cap - *ret_len, &len);
		if (code != CURLE_AGAIN && (code != CURLE_OK || len == 0))
			t->failure = tls_fail(t, code != CURLE_OK ? code : CURLE_GOT_NOTHING);
		*ret_len += len;
	}
	tls_leave(blocked, &set);
	return *ret_len > 0 ? 0 : t->failure;
}

/* TLS wants a refused write repeated with the same bytes at the same address, but the caller's buffer may move. */
static int tls_write(struct dtss_layer *base, const void *data, size_t len, size_t *ret_len)
{
	struct tls_layer *t = (struct tls_layer *)base;
	CURLcode code = CURLE_OK;
	sigset_t set;
	int blocked = tls_enter(&set);

	for (*ret_len = 0; *ret_len < len && code == CURLE_OK;) {
		size_t sent = 0, left = len - *ret_len;

		if (t->record_len == 0) {
			t->record_len = left < sizeof t->record ? left : sizeof t->record;
			memcpy(t->record, (const char *)data + *ret_len, t->record_len);
		}
		code = curl_easy_send(t->easy, t->record, t->record_len, &sent);
		if (code != CURLE_AGAIN)
			t->record_len = 0;
		*ret_len += sent;
	}
	tls_leave(blocked, &set);
	return code == CURLE_OK || code == CURLE_AGAIN ? 0 : tls_fail(t, code);
}

/* ---- the layer ---- */

/* After a fork() the handles are abandoned, because their cleanup would end the parent's TLS session. */
static void tls_hang_up(struct dtss_layer *base)
{
	struct tls_layer *t = (struct tls_layer *)base;
	sigset_t set;

	if (t->multi != NULL && t->pid == getpid()) {
		int blocked = tls_enter(&set);

		(void)curl_multi_remove_handle(t->multi, t->easy);
		curl_easy_cleanup(t->easy);
		(void)curl_multi_cleanup(t->multi);
		tls_leave(blocked, &set);
	}
	t->multi = NULL;
	t->easy = NULL;
	t->record_len = 0;
	t->failure = 0;
	t->error[0] = '\0';
}

static const char *tls_why(struct dtss_layer *base)
{
	return ((const struct tls_layer *)base)->why;
}

static void tls_close(struct dtss_layer *base)
{
	struct tls_layer *t = (struct tls_layer *)base;

	tls_hang_up(base);
	t->mem->release(t->mem->ctx, t, sizeof *t);
}

static const struct dtss_layer_ops tls_ops = {
	sizeof(struct dtss_layer_ops), tls_handshake, tls_read, tls_write, tls_hang_up, tls_why, tls_close
};

/* A program that changes its directory must find the same file when it reconnects. Returns 0 if the path is too long. */
static int tls_keep_path(const char **path, char copy[PATH_MAX])
{
	char dir[PATH_MAX] = "";
	int len;

	if (*path == NULL)
		return 1;
	if (**path != '/' && getcwd(dir, sizeof dir) == NULL)
		dir[0] = '\0';
	len = snprintf(copy, PATH_MAX, "%s%s%s", dir, dir[0] != '\0' ? "/" : "", *path);
	*path = copy;
	return len < PATH_MAX;
}

/* A program that names a CA or a certificate expects TLS, and must not connect without it. */
static int tls_is_unused(const char *path, const struct dtss_tls_config *cfg)
{
	const char *const files[] = { cfg->ca, cfg->cert, cfg->key };

	if (strncmp(path, "dtsss://", strlen("dtsss://")) == 0 || strncmp(path, "https://", strlen("https://")) == 0)
		return 0;
	for (size_t i = 0; i < sizeof files / sizeof files[0]; i++)
		if (files[i] != NULL && files[i][0] != '\0')
			return 1;
	return 0;
}

int dtss_tls_open(struct dtss_wire **ret_wire, const char *path, const char *token, const struct dtss_tls_config *cfg,
		  const struct dtss_mem *mem)
{
	static pthread_once_t once = PTHREAD_ONCE_INIT;
	struct tls_layer *t;

	if (cfg != NULL && (cfg->size != sizeof *cfg || tls_is_unused(path, cfg)))
		return DTSS_E_INVALID;
	mem = mem != NULL ? mem : dtss_mem_libc();
	t = pthread_once(&once, tls_init) == 0 ? mem->alloc(mem->ctx, sizeof *t) : NULL;
	if (t == NULL)
		return DTSS_E_NOMEM;
	memset(t, 0, sizeof *t);
	t->base.ops = &tls_ops;
	t->mem = mem;
	if (cfg != NULL)
		t->cfg = *cfg;
	tls_config_defaults(&t->cfg);
	if (tls_keep_path(&t->cfg.ca, t->paths[0]) && tls_keep_path(&t->cfg.cert, t->paths[1]) &&
	    tls_keep_path(&t->cfg.key, t->paths[2]))
		return dtss_wire_open_layer(ret_wire, path, token, &t->base, mem);
	tls_close(&t->base);
	return DTSS_E_INVALID;
}
