/* SPDX-License-Identifier: MIT */
#include "store/redis/url.h"

#include <ctype.h>
#include <stdarg.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <strings.h>
#include <sys/un.h>
#include <dtss/error.h>

#define SERVER_PORT 6379
#define SENTINEL_PORT 26379
#define PORT_MAX 65535
#define DATABASE_MAX 999999
#define ALPHANUMERIC "abcdefghijklmnopqrstuvwxyzABCDEFGHIJKLMNOPQRSTUVWXYZ0123456789"

enum form { FORM_TCP = 1, FORM_UNIX = 2, FORM_SENTINEL = 4, FORM_TLS = 8 };

static const struct {
	const char *name;
	unsigned form;
} schemes[] = {
	{ "redis://", FORM_TCP },
	{ "rediss://", FORM_TCP | FORM_TLS },
	{ "redis+unix://", FORM_UNIX },
	{ "redis+sentinel://", FORM_SENTINEL },
	{ "rediss+sentinel://", FORM_SENTINEL | FORM_TLS },
};

struct parser {
	struct rd_url *url;
	unsigned form;
	const char *database;
	const char *allow_data_loss;
	const char *create;
	const char *password; /* given apart from the URL */
	char *problem;
};

__attribute__((format(printf, 2, 3))) static int reject(const struct parser *p, const char *format, ...)
{
	int len = snprintf(p->problem, DTSS_STORE_PROBLEM_MAX, "invalid Redis URL: ");
	va_list arguments;

	va_start(arguments, format);
	(void)vsnprintf(p->problem + len, DTSS_STORE_PROBLEM_MAX - (size_t)len, format, arguments);
	va_end(arguments);
	return DTSS_E_INVALID;
}

/* Ends text at the separator and returns the rest, or NULL if there is no separator. */
static char *split(char *text, int separator)
{
	char *at = text != NULL ? strchr(text, separator) : NULL;

	if (at != NULL)
		*at++ = '\0';
	return at;
}

/* Decodes %XX in place. text may be NULL. */
static int decode(const struct parser *p, char *text, const char *part)
{
	char *to = text;

	for (; text != NULL && *text != '\0'; text++) {
		char digits[3] = "";

		if (*text != '%') {
			*to++ = *text;
			continue;
		}
		if (isxdigit((unsigned char)text[1]) && isxdigit((unsigned char)text[2]))
			memcpy(digits, text + 1, 2);
		if ((*to++ = (char)strtol(digits, NULL, 16)) == '\0')
			return reject(p, "%s has an invalid percent escape; write a percent sign as %%25", part);
		text += 2;
	}
	if (to != NULL)
		*to = '\0';
	return DTSS_OK;
}

/* Returns -1 unless text is a decimal number of at most max. */
static int number(const char *text, int max)
{
	long value = text[0] != '\0' && text[strspn(text, "0123456789")] == '\0' ? strtol(text, NULL, 10) : -1;

	return value <= max ? (int)value : -1;
}

static int parse_login(const struct parser *p, char *user)
{
	char *password = split(user, ':');

	if (decode(p, user, "the user name") < 0 || decode(p, password, "the password") < 0)
		return DTSS_E_INVALID;
	if (password != NULL && password[0] == '\0')
		return reject(p, "the password is empty; give one, or remove the part that ends with @");
	p->url->login.user = user[0] != '\0' ? user : NULL;
	p->url->login.password = password;
	return DTSS_OK;
}

static int parse_address(const struct parser *p, char *host)
{
	struct rd_address *address = &p->url->addresses[p->url->address_count];
	char *end = host[0] == '[' ? strchr(host, ']') : NULL, *port = split(end != NULL ? end : host, ':');
	int bracketed = end != NULL && end[1] == '\0';

	if (p->url->address_count == RD_SENTINELS_MAX)
		return reject(p, "more than %d Sentinels are listed", RD_SENTINELS_MAX);
	if (port != NULL && strchr(port, ':') != NULL)
		return reject(p, "an address has several colons; put an IPv6 address in brackets, as in [::1]:6379");
	if (bracketed) {
		*end = '\0';
		host++;
	}
	if (host[0] == '\0')
		return reject(p, "the host is missing; use redis://HOST:PORT, or redis+unix:///PATH for a Unix socket");
	if (strlen(host) > RD_HOST_LEN_MAX || host[strspn(host, bracketed ? ALPHANUMERIC ".:" : ALPHANUMERIC ".-_")])
		return reject(p, "\"%.64s\" is not a host name or an IP address", host);
	if (port != NULL)
		address->port = number(port, PORT_MAX);
	else
		address->port = p->form & FORM_SENTINEL ? SENTINEL_PORT : SERVER_PORT;
	/* Without its @HOST, USER:PASSWORD looks like an address, so the port is not quoted. */
	if (address->port <= 0)
		return reject(p, "the port of \"%.64s\" must be a number from 1 to %d", host, PORT_MAX);
	memcpy(address->host, host, strlen(host) + 1);
	p->url->address_count++;
	return DTSS_OK;
}

/* path is what follows the slash after the hosts, or NULL. */
static int parse_hosts(struct parser *p, char *hosts, char *path)
{
	if (!(p->form & FORM_SENTINEL) && strchr(hosts, ',') != NULL)
		return reject(p, "only Sentinels can be listed; use redis+sentinel://HOST:PORT,HOST:PORT/NAME");
	for (char *next; hosts != NULL; hosts = next) {
		next = split(hosts, ',');
		if (parse_address(p, hosts) < 0)
			return DTSS_E_INVALID;
	}
	if (p->form & FORM_SENTINEL) {
		char *service = path;

		path = split(service, '/');
		if (service == NULL || service[0] == '\0')
			return reject(p, "the primary's name is missing; use redis+sentinel://HOST:PORT/NAME");
		if (decode(p, service, "the primary's name") < 0)
			return DTSS_E_INVALID;
		p->url->service = service;
	}
	p->database = path != NULL && path[0] != '\0' ? path : NULL;
	return DTSS_OK;
}

static int parse_socket(const struct parser *p, const char *host, char *path)
{
	const size_t len_max = sizeof((struct sockaddr_un *)NULL)->sun_path - 1;

	if (host[0] != '\0' || path == NULL || path[0] == '\0')
		return reject(p,
			      "a Unix socket needs an absolute path, as in redis+unix:///run/redis/redis-server.sock");
	if (decode(p, path, "the socket's path") < 0)
		return DTSS_E_INVALID;
	if (strlen(path) + 1 > len_max)
		return reject(p, "the socket's path has %zu bytes; the limit is %zu", strlen(path) + 1, len_max);
	(void)snprintf(p->url->addresses[0].host, sizeof p->url->addresses[0].host, "/%s", path);
	p->url->address_count = 1;
	return DTSS_OK;
}

static int parse_parameter(struct parser *p, char *name)
{
	struct rd_url *url = p->url;
	const struct {
		const char *name;
		const char **value;
		unsigned needs;
	} known[] = {
		{ "prefix", &url->prefix, 0 },
		{ "db", &p->database, 0 },
		{ "allow_data_loss", &p->allow_data_loss, 0 },
		{ "create", &p->create, 0 },
		{ "password_file", &url->login.password_file, 0 },
		{ "sentinel_user", &url->sentinel_login.user, FORM_SENTINEL },
		{ "sentinel_password_file", &url->sentinel_login.password_file, FORM_SENTINEL },
		{ "ca_file", &url->ca_file, FORM_TLS },
		{ "cert_file", &url->cert_file, FORM_TLS },
		{ "key_file", &url->key_file, FORM_TLS },
	};
	char *value = split(name, '=');

	if (value == NULL)
		return reject(p, "each parameter must have the form NAME=VALUE");
	for (size_t i = 0; i < sizeof known / sizeof known[0]; i++) {
		if (strcmp(name, known[i].name) != 0)
			continue;
		if (known[i].needs & ~p->form)
			return reject(p, "the parameter %s needs a URL that starts with %s", name,
				      known[i].needs == FORM_TLS ? "rediss://" : "redis+sentinel://");
		if (*known[i].value != NULL)
			return reject(p, "%s is given twice", name);
		if (value[0] == '\0')
			return reject(p, "the parameter %s is empty; give a value or remove it", name);
		*known[i].value = value;
		return decode(p, value, name);
	}
	return reject(p,
		      "unknown parameter \"%.40s\"; the parameters are prefix, db, allow_data_loss, create, "
		      "password_file, sentinel_user, sentinel_password_file, ca_file, cert_file and key_file",
		      name);
}

/* If the parameter is absent, *ret_is_on keeps its default. */
static int parse_switch(const struct parser *p, const char *name, const char *value, int *ret_is_on)
{
	if (value == NULL)
		return DTSS_OK;
	*ret_is_on = strcmp(value, "yes") == 0;
	if (!*ret_is_on && strcmp(value, "no") != 0)
		return reject(p, "%s is \"%.40s\"; expected yes or no", name, value);
	return DTSS_OK;
}

static int check(const struct parser *p)
{
	struct rd_url *url = p->url;

	url->prefix = url->prefix != NULL ? url->prefix : "dtss";
	url->database = p->database != NULL ? number(p->database, DATABASE_MAX) : 0;
	if (url->database < 0)
		return reject(p, "the database \"%.40s\" must be a number from 0 to %d", p->database, DATABASE_MAX);
	url->may_create = 1;
	if (parse_switch(p, "allow_data_loss", p->allow_data_loss, &url->allows_data_loss) < 0 ||
	    parse_switch(p, "create", p->create, &url->may_create) < 0)
		return DTSS_E_INVALID;
	if (strlen(url->prefix) > RD_PREFIX_LEN_MAX || url->prefix[strspn(url->prefix, ALPHANUMERIC "._-:")] != '\0')
		return reject(p, "the prefix \"%.70s\" must have at most %d letters, digits, dots, colons, - and _",
			      url->prefix, RD_PREFIX_LEN_MAX);
	if (url->prefix[strlen(url->prefix) - 1] == ':')
		return reject(p, "the prefix \"%s\" ends with a colon; remove it, because the store adds one",
			      url->prefix);
	if ((url->login.password != NULL) + (url->login.password_file != NULL) + (p->password != NULL) > 1)
		return reject(p, "the password is given in more than one way; keep one");
	if (p->password != NULL && (p->password[0] == '\0' || strlen(p->password) > RD_PASSWORD_LEN_MAX))
		return reject(p, "the password must have 1 to %d bytes", RD_PASSWORD_LEN_MAX);
	if (p->password != NULL)
		url->login.password = memcpy(url->password, p->password, strlen(p->password));
	if (url->login.user != NULL && url->login.password == NULL && url->login.password_file == NULL)
		return reject(
			p, "the user has no password; use USER:PASSWORD@, :PASSWORD@ or the parameter password_file");
	if (url->sentinel_login.user != NULL && url->sentinel_login.password_file == NULL)
		return reject(p, "sentinel_user needs sentinel_password_file");
	if ((url->cert_file == NULL) != (url->key_file == NULL))
		return reject(p, "cert_file and key_file must be given together");
	return DTSS_OK;
}

/* rest is the URL without its scheme. */
static int parse(struct parser *p, char *rest)
{
	size_t authority_len = strcspn(rest, "/?");
	char *at = strrchr(rest, '@'), *query, *path;

	/* Otherwise a part of the password would be taken for the host or the path, and be quoted in a message. */
	if (authority_len > 0 && at != NULL && at > rest + authority_len)
		return reject(p, "an @ follows a / or ?; in a password write / as %%2F and ? as %%3F, and elsewhere "
				 "write @ as %%40");
	if (authority_len > 0 && at != NULL) {
		*at = '\0';
		if (parse_login(p, rest) < 0)
			return DTSS_E_INVALID;
		rest = at + 1;
	}
	query = split(rest, '?');
	path = split(rest, '/');
	if ((p->form & FORM_UNIX ? parse_socket(p, rest, path) : parse_hosts(p, rest, path)) < 0)
		return DTSS_E_INVALID;
	for (char *next; query != NULL && query[0] != '\0'; query = next) {
		next = split(query, '&');
		if (parse_parameter(p, query) < 0)
			return DTSS_E_INVALID;
	}
	return check(p);
}

int rd_url_parse(struct rd_url *url, const char *text, const char *password, char problem[DTSS_STORE_PROBLEM_MAX])
{
	struct parser p = { .url = url, .password = password, .problem = problem };

	memset(url, 0, sizeof *url);
	if (text != NULL && strlen(text) > RD_URL_LEN_MAX)
		return reject(&p, "it has %zu bytes; the limit is %d", strlen(text), RD_URL_LEN_MAX);
	for (size_t i = 0; text != NULL && i < sizeof schemes / sizeof schemes[0]; i++) {
		if (strncasecmp(text, schemes[i].name, strlen(schemes[i].name)) != 0)
			continue;
		p.form = schemes[i].form;
		url->tls = (p.form & FORM_TLS) != 0;
		(void)snprintf(url->text, sizeof url->text, "%s", text + strlen(schemes[i].name));
		return parse(&p, url->text);
	}
	return reject(&p, "it must start with redis://, rediss://, redis+unix://, redis+sentinel:// or "
			  "rediss+sentinel://");
}

const char *rd_address_text(const struct rd_address *address, char text[RD_ADDRESS_TEXT_MAX])
{
	if (address->port == 0)
		(void)snprintf(text, RD_ADDRESS_TEXT_MAX, "%s", address->host);
	else if (strchr(address->host, ':') != NULL)
		(void)snprintf(text, RD_ADDRESS_TEXT_MAX, "[%s]:%d", address->host, address->port);
	else
		(void)snprintf(text, RD_ADDRESS_TEXT_MAX, "%s:%d", address->host, address->port);
	return text;
}
