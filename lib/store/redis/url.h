/* SPDX-License-Identifier: MIT */
#ifndef DTSS_STORE_REDIS_URL_H
#define DTSS_STORE_REDIS_URL_H

#include <dtss/limits.h>
#include <stddef.h>

#define RD_URL_LEN_MAX 8192
#define RD_PASSWORD_LEN_MAX 4096
#define RD_HOST_LEN_MAX 253
#define RD_PREFIX_LEN_MAX 64
#define RD_SENTINELS_MAX 16
#define RD_ADDRESS_TEXT_MAX (RD_HOST_LEN_MAX + 16)

struct rd_address {
	char host[RD_HOST_LEN_MAX + 1]; /* or the path of a Unix socket */
	int port;                       /* 0: a Unix socket */
};

/* Each member may be NULL. At most one of password and password_file is set. */
struct rd_login {
	const char *user;
	const char *password;
	const char *password_file;
};

/* A parsed URL. Its strings point into text, so the structure must not be copied. */
struct rd_url {
	struct rd_address addresses[RD_SENTINELS_MAX]; /* one server, or the Sentinels */
	size_t address_count;
	const char *service; /* the name by which the Sentinels know the primary; NULL: no Sentinel */
	struct rd_login login;
	struct rd_login sentinel_login;
	int database;
	const char *prefix;
	int allows_data_loss; /* 1: the server may be one that can lose acknowledged writes */
	int may_create;       /* 0: a server without the store's keys is an error */
	int tls;
	const char *ca_file;
	const char *cert_file;
	const char *key_file;
	char text[RD_URL_LEN_MAX + 1];
	char password[RD_PASSWORD_LEN_MAX + 1]; /* if it was given apart from the URL */
};

/* Returns 0 or DTSS_E_INVALID. password may be NULL. The message never quotes a password. */
int rd_url_parse(struct rd_url *url, const char *text, const char *password, char problem[DTSS_STORE_PROBLEM_MAX]);
/* Returns text, after writing HOST:PORT or the path to it. */
const char *rd_address_text(const struct rd_address *address, char text[RD_ADDRESS_TEXT_MAX]);

#endif
