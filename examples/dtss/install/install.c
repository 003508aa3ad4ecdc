/* SPDX-License-Identifier: MIT */
#include "dtss/install/install.h"

#include <dirent.h>
#include <errno.h>
#include <fcntl.h>
#include <pwd.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/stat.h>
#include <unistd.h>
#include "common/descriptors.h"
#include "common/saved.h"
#include "common/store_address.h"
#include "common/system_unit.h"

#define PUBLIC_DIRECTORY 0755

/* ---- options ---- */

/* Returns NULL, or why the service cannot use this path. */
static const char *check_path(const char *path)
{
	/* The unit has ProtectHome and PrivateTmp. */
	static const char *const hidden[] = { "/home", "/root", "/run/user", "/tmp", "/var/tmp" };

	if (path[0] != '/')
		return "expected an absolute path";
	for (size_t i = 0; i < LENGTH(hidden); i++)
		if (strncmp(path, hidden[i], strlen(hidden[i])) == 0 && strchr("/", path[strlen(hidden[i])]))
			return "the service cannot see home directories or temporary ones; choose a directory such as /srv/dtss";
	return NULL;
}

static const char *set_setting(const struct option_arg *arg)
{
	if (strpbrk(arg->value, "\r\n") || !saved_is_utf8(arg->value))
		return "the value must be one line of UTF-8";
	return option_text(arg);
}

const char *install_set_store(const struct option_arg *arg)
{
	const char *store = arg->value, *refusal = NULL;

	if (store_has_password(store))
		return "the address contains a password, but all users can read dtssd.conf; pass it in PGPASSWORD or "
		       "with Redis's password_file";
	if (strncmp(store, "sqlite:", strlen("sqlite:")) == 0)
		refusal = check_path(store + strlen("sqlite:"));
	else if (store_raft_dir(store))
		refusal = check_path(store_raft_dir(store));
	else if (store_type_of(store) == STORE_TYPE_LOCAL) /* The value is not quoted, because it may be a secret. */
		refusal = "the address must start with sqlite:, postgres:, postgresql://, redis:// or raft:";
	return refusal ? refusal : set_setting(arg);
}

const char *install_set_files(const struct option_arg *arg)
{
	const char *refusal = NULL;

	if (arg->value[0] == '/')
		refusal = check_path(arg->value);
	else if (strncmp(arg->value, "s3://", strlen("s3://")) != 0)
		refusal = "expected an absolute path or s3://BUCKET/PREFIX";
	return refusal ? refusal : set_setting(arg);
}

/* ---- the plan ---- */

int install_check_machine(void)
{
	struct profile profile;
	struct problem p;

	if (system_unit_check(SERVICE_NAME, &p) != 0) {
		say("%s", p.sentence);
		return -1;
	}
	if (profile_find(&profile) != 0 || strcmp(profile.dir, PROFILE_SYSTEM_DIR) != 0) {
		say("the service reads its configuration from " PROFILE_SYSTEM_DIR ", but XDG_CONFIG_HOME selects "
		    "another directory; unset that variable");
		return -1;
	}
	return 0;
}

int install_plan(struct install *in)
{
	return install_plan_settings(in) == 0 ? install_plan_unit(in) : -1;
}

void install_free(struct install *in)
{
	free(in->additions);
	free(in->old_listen);
	free(in->drop_in);
	free(in->environment);
	conf_file_free(&in->config);
}

/* ---- applying it ---- */

static int is_empty(const char *dir)
{
	DIR *stream = opendir(dir);
	const struct dirent *entry;
	int count = 0;

	if (!stream)
		return 0;
	while ((entry = readdir(stream)))
		count += strcmp(entry->d_name, ".") != 0 && strcmp(entry->d_name, "..") != 0 &&
			 strcmp(entry->d_name, "lost+found") != 0;
	closedir(stream);
	return count == 0;
}

/* Creates a directory and its parents, which the service user can enter whatever the umask. Returns 0, or -1 with errno. */
static int make_directories(const char *dir)
{
	char path[PATH_LEN_MAX];

	for (size_t len = 1; len <= strlen(dir); len++) {
		if (dir[len] != '/' && dir[len] != '\0')
			continue;
		snprintf(path, sizeof path, "%.*s", (int)len, dir);
		if (access(path, F_OK) == 0)
			continue;
		if (mkdir(path, PUBLIC_DIRECTORY) != 0 || chmod(path, PUBLIC_DIRECTORY) != 0)
			return -1;
	}
	return 0;
}

/* A directory that has contents or another owner is the operator's. The service reports it if it cannot write there. */
static int prepare_directory(const char *dir)
{
	const struct passwd *user = getpwnam(SERVICE_USER);
	struct stat st;

	if (make_directories(dir) != 0 || stat(dir, &st) != 0) {
		say("cannot create %s: %s", dir, strerror(errno));
		return -1;
	}
	if (!user || st.st_uid != 0 || !is_empty(dir))
		return 0;
	if (chown(dir, user->pw_uid, user->pw_gid) != 0 || chmod(dir, S_IRWXU) != 0) {
		say("cannot give %s to the user " SERVICE_USER ": %s", dir, strerror(errno));
		return -1;
	}
	say("gave the empty directory %s to the user " SERVICE_USER, dir);
	return 0;
}

/* The cluster's first scheduler has left a mark in its file storage, so a shared directory is never empty. */
static void warn_of_unshared_files(const struct install *in)
{
	const char *dir = conf_file_get(&in->config, "files");

	if (!in->joins || !dir || dir[0] != '/')
		return;
	if (access(dir, F_OK) != 0 || is_empty(dir))
		say("warning: %s is missing or empty, so it is not the other schedulers' directory; mount that one here, "
		    "or use S3, or this scheduler refuses uploads and artifacts when it leads",
		    dir);
}

/* Appending keeps the file's owner, its mode and a link to it. Returns 1, 0 if there is nothing to add, or -1. */
static int append_settings(const struct install *in)
{
	const char *path = in->config.path;
	int fd, is_written;

	if (!in->additions[0])
		return 0;
	fd = open(path, O_WRONLY | O_APPEND | O_CLOEXEC);
	is_written = fd >= 0 && dprintf(fd, "\n%s", in->additions) > 0 && descriptor_sync(fd) == 0;
	if (!is_written)
		say("cannot write %s: %s", path, strerror(errno));
	else if (!in->new_config)
		output_printf(stdout, "%-7s %s\n", "updated", path);
	if (fd >= 0)
		close(fd);
	return is_written ? 1 : -1;
}

/* Takes and returns the result of system_file_write(), with any problem as -1. */
static int report_write(int rc, const char *path, const struct problem *p)
{
	if (rc < 0) {
		say("%s", p->sentence);
		return -1;
	}
	if (rc > 0)
		output_printf(stdout, "%-7s %s\n", "wrote", path);
	return rc;
}

static int write_environment(const struct install *in)
{
	struct problem p;

	if (!in->environment)
		return 0;
	return report_write(system_file_write(SERVICE_ENV_FILE, in->environment, S_IRUSR | S_IWUSR, &p),
			    SERVICE_ENV_FILE, &p);
}

static int write_drop_in(const struct install *in)
{
	char path[PATH_LEN_MAX];
	struct problem p;

	snprintf(path, sizeof path, SYSTEM_UNIT_DROP_IN, SERVICE_NAME);
	return report_write(system_unit_write_drop_in(SERVICE_NAME, in->drop_in, &p), path, &p);
}

int install_apply(struct cli *cli, const struct install *in, const char *url)
{
	/* The drop-in comes last: until it exists, the service keeps its old configuration. */
	int (*const writers[])(const struct install *) = { append_settings, write_environment, write_drop_in };
	int has_changed = 0;

	warn_of_unshared_files(in);
	for (size_t i = 0; i < in->dir_count; i++)
		if (prepare_directory(in->dirs[i]) != 0)
			return -1;
	for (size_t i = 0; i < LENGTH(writers); i++) {
		const int rc = writers[i](in);

		if (rc < 0)
			return -1;
		has_changed |= rc;
	}
	/* Safe to delete: the service no longer reads this file, and dtssd.conf names the same store if it holds any data. */
	if (unlink(SERVICE_PINNED_FILE) == 0)
		output_printf(stdout, "%-7s %s\n", "removed", SERVICE_PINNED_FILE);
	if (in->has_new_store) /* Safe to delete: the file is empty, and stands for the previous store. */
		(void)unlink(SERVICE_STORE_MARK);
	(void)fflush(stdout); /* The list comes before any error; main() reports write errors. */
	if (in->old_listen)
		say("the service's address changes from %s to %s; any client or agent that used the old one now needs "
		    "%s, the CA and a token",
		    in->old_listen, conf_file_get(&in->config, "listen"), url);
	return install_start(cli, in, url, has_changed);
}
