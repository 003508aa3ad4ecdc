/* SPDX-License-Identifier: MIT */
/* The texts that systemd reads for the installed service: the unit's drop-in, and the private environment file. */
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <strings.h>
#include <sys/stat.h>
#include <unistd.h>
#include "common/os/libc.h"
#include "common/saved.h"
#include "common/store_address.h"
#include "common/text_file.h"
#include "dtss/install/install.h"

#define VARIABLE_CHARACTERS "ABCDEFGHIJKLMNOPQRSTUVWXYZ0123456789_"

static int starts_with(const char *text, const char *prefix)
{
	return text && strncmp(text, prefix, strlen(prefix)) == 0;
}

/* ---- the drop-in ---- */

/* Returns 1 for a directory of the standard hierarchy, which is the system's even while it is empty. */
static int is_system_directory(const char *dir)
{
	static const char *const standard[] = {
		"/",
		"/boot",
		"/etc",
		"/etc/opt",
		"/home",
		"/media",
		"/mnt",
		"/opt",
		"/run",
		"/srv",
		"/usr",
		"/usr/games",
		"/usr/local",
		"/usr/local/bin",
		"/usr/local/etc",
		"/usr/local/games",
		"/usr/local/include",
		"/usr/local/lib",
		"/usr/local/libexec",
		"/usr/local/sbin",
		"/usr/local/share",
		"/usr/local/src",
		"/usr/src",
		"/var",
		"/var/backups",
		"/var/cache",
		"/var/lib",
		"/var/local",
		"/var/log",
		"/var/mail",
		"/var/opt",
		"/var/spool",
	};
	struct stat st, other;

	if (stat(dir, &st) != 0 || st.st_uid != 0)
		return 0; /* The operator has given it away, and a service may be using it. */
	for (size_t i = 0; i < LENGTH(standard); i++)
		if (stat(standard[i], &other) == 0 && other.st_dev == st.st_dev && other.st_ino == st.st_ino)
			return 1;
	return 0;
}

/* Notes the directory in the first len bytes of path. The service can write to its state directory anyway. */
static int add_directory(struct install *in, const char *path, size_t len)
{
	char *dir = in->dirs[in->dir_count];

	if (!starts_with(path, "/") || starts_with(path, SERVICE_STATE_DIR "/"))
		return 0;
	if (len == 0 || len >= PATH_LEN_MAX || strcspn(path, "\"'\\") < len) {
		say("the service cannot write to %s; choose a directory below /, without quotes and backslashes", path);
		return -1;
	}
	snprintf(dir, PATH_LEN_MAX, "%.*s", (int)len, path);
	if (is_system_directory(dir)) {
		say("%s is a system directory, which the service must not own; choose a subdirectory, such as %s/dtss",
		    dir, dir);
		return -1;
	}
	in->dir_count++;
	return 0;
}

static int add_directory_of(struct install *in, const char *path)
{
	return path ? add_directory(in, path, strlen(path)) : 0;
}

static int add_store_directory(struct install *in, const char *store)
{
	const char *path = store + strlen("sqlite:");

	if (strncasecmp(store, "sqlite:/", strlen("sqlite:/")) == 0)
		return add_directory(in, path, (size_t)(strrchr(path, '/') - path));
	return add_directory_of(in, store_raft_dir(store));
}

/* systemd expands a percent sign unless it is doubled. */
static void print_directories(FILE *out, const struct install *in, const char *key)
{
	for (size_t i = 0; i < in->dir_count; i++) {
		(void)fprintf(out, "%s=\"", key);
		for (const char *at = in->dirs[i]; *at; at++)
			(void)fprintf(out, *at == '%' ? "%%%c" : "%c", *at);
		(void)fputs("\"\n", out);
	}
}

static int make_drop_in(struct install *in)
{
	size_t len;
	FILE *out;

	if (add_store_directory(in, conf_file_get(&in->config, "store")) != 0 ||
	    add_directory_of(in, conf_file_get(&in->config, "state-dir")) != 0 ||
	    add_directory_of(in, conf_file_get(&in->config, "files")) != 0)
		return -1;
	out = open_memstream(&in->drop_in, &len);
	if (!out)
		return out_of_memory();
	(void)fputs("[Unit]\n", out);
	print_directories(out, in, "RequiresMountsFor");
	/*
	 * The package's unit creates the store with STORE_SETTINGS, and sets STORE_OPTIONS. An older unit does neither, so every
	 * release understands this command line, and a downgrade of the package keeps the store.
	 */
	(void)fprintf(out,
		      "\n[Service]\nEnvironmentFile=-" SERVICE_ENV_FILE "\nEnvironment=\"STORE_SETTINGS=--config %s\"\n"
		      "ExecStart=\nExecStart=/usr/bin/dtssd --config %s $STORE_OPTIONS $OPTIONS\n",
		      in->config.path, in->config.path);
	print_directories(out, in, "ReadWritePaths");
	return fclose(out) == 0 ? 0 : out_of_memory();
}

/* ---- the environment ---- */

/* Returns 1 if the service needs this NAME=VALUE from the caller's environment. All variables of libpq start with PG. */
static int is_passed_on(const struct install *in, const char *entry)
{
	const size_t name_len = strspn(entry, VARIABLE_CHARACTERS);

	if (entry[name_len] != '=' || entry[name_len + 1] == '\0')
		return 0;
	if (starts_with(entry, "PG"))
		return store_type_of(conf_file_get(&in->config, "store")) == STORE_TYPE_POSTGRES;
	return starts_with(entry, "AWS_") && starts_with(conf_file_get(&in->config, "files"), "s3://");
}

/* Returns 1 if the caller's environment replaces this line of the old file. A session token belongs to its key. */
static int is_replaced(const struct install *in, const char *line)
{
	const char *name =
		starts_with(line, "AWS_SESSION_TOKEN=") && env_value("AWS_ACCESS_KEY_ID") ? "AWS_ACCESS_KEY_ID=" : line;

	for (char **entry = environ; *entry; entry++)
		if (is_passed_on(in, *entry) && strncmp(*entry, name, strcspn(*entry, "=") + 1) == 0)
			return 1;
	return 0;
}

static int print_kept_lines(FILE *out, const struct install *in)
{
	char *text, *rest;
	const char *line;
	struct problem p;
	size_t len;

	if (access(SERVICE_ENV_FILE, F_OK) != 0) {
		(void)fputs("# The private environment of dtssd.service; see dtss-cluster(1).\n", out);
		return 0;
	}
	if (text_file_read(SERVICE_ENV_FILE, CONFIG_BYTES_MAX, &text, &len, &p) != 0) {
		say("%s", p.sentence);
		return -1;
	}
	for (rest = text; (line = saved_line(&rest));)
		if (line[0] && !is_replaced(in, line))
			(void)fprintf(out, "%s\n", line);
	free(text);
	return 0;
}

/* The quoting is that of EnvironmentFile in systemd.exec(5). */
static int print_variable(FILE *out, const char *entry)
{
	const int name_len = (int)strcspn(entry, "=");

	if (strpbrk(entry, "\r\n") || !saved_is_utf8(entry)) {
		say("the variable %.*s contains a line break or invalid UTF-8", name_len, entry);
		return -1;
	}
	(void)fprintf(out, "%.*s=\"", name_len, entry);
	for (const char *at = entry + name_len + 1; *at; at++)
		(void)fprintf(out, strchr("\"\\`$", *at) ? "\\%c" : "%c", *at);
	(void)fputs("\"\n", out);
	return 0;
}

static int make_environment(struct install *in)
{
	char **entry = environ;
	size_t len;
	FILE *out;
	int rc;

	while (*entry && !is_passed_on(in, *entry))
		entry++;
	if (!*entry)
		return 0;
	out = open_memstream(&in->environment, &len);
	if (!out)
		return out_of_memory();
	for (rc = print_kept_lines(out, in); rc == 0 && *entry; entry++)
		if (is_passed_on(in, *entry))
			rc = print_variable(out, *entry);
	return fclose(out) == 0 ? rc : out_of_memory();
}

int install_plan_unit(struct install *in)
{
	return make_drop_in(in) == 0 ? make_environment(in) : -1;
}
