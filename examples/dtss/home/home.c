/* SPDX-License-Identifier: MIT */
#include "dtss/home/home.h"

#include <errno.h>
#include <fcntl.h>
#include <stdio.h>
#include <string.h>
#include <sys/file.h>
#include <sys/random.h>
#include <sys/stat.h>
#include <unistd.h>
#include "dtss/base/cli.h"

int home_find(struct home *h)
{
	*h = (struct home){ .lock_fd = -1 };
	if (statedir_name(h->dir) != 0)
		return -1;
	snprintf(h->token_file, sizeof h->token_file, "%s/token", h->dir);
	snprintf(h->secrets_dir, sizeof h->secrets_dir, "%s/secrets", h->dir);
	snprintf(h->config, sizeof h->config, "%s/up.conf", h->dir);
	service_init(&h->scheduler, h->dir, "dtssd");
	service_init(&h->agent, h->dir, "dtss-agent");
	return 0;
}

int home_url(const struct home *h, char url[URL_LEN_MAX])
{
	return service_said(&h->scheduler, "listening on ", url, URL_LEN_MAX);
}

/* Whoever may write there could have us run what he likes. */
static int home_check(const struct home *h)
{
	struct stat st;

	if (stat(h->dir, &st) != 0)
		say("%s: %s", h->dir, strerror(errno));
	else if (st.st_uid != geteuid())
		say("the state directory %s belongs to another user; set XDG_STATE_HOME to a directory that you own",
		    h->dir);
	else if (st.st_mode & (S_IWGRP | S_IWOTH))
		say("the state directory %s is writable by other users; fix this with chmod 700", h->dir);
	else
		return 0;
	return -1;
}

int home_lock(struct home *h)
{
	char path[PATH_LEN_MAX + 32];

	snprintf(path, sizeof path, "%s/up.lock", h->dir);
	h->lock_fd = open(path, O_RDWR | O_CREAT | O_CLOEXEC | O_NOFOLLOW, 0600);
	for (int ms = 0; h->lock_fd >= 0; ms += SERVICE_LOOK_MS) {
		if (flock(h->lock_fd, LOCK_EX | LOCK_NB) == 0)
			return 0;
		if (errno != EWOULDBLOCK && errno != EINTR)
			break;
		if (ms >= SERVICE_OTHERS_MS) {
			say("another dtss up or dtss down is still running in %s", h->dir);
			return -1;
		}
		usleep(SERVICE_LOOK_MS * 1000);
	}
	say("%s: %s", path, strerror(errno));
	return -1;
}

/* It stays the same, so that who waits for a task finds its scheduler again after a restart. */
static int home_token(const struct home *h)
{
	char fresh[sizeof h->token_file + 8], text[2 * 32 + 2];
	unsigned char secret[32];
	int fd, ok;

	if (access(h->token_file, F_OK) == 0)
		return 0;
	snprintf(fresh, sizeof fresh, "%s.new", h->token_file);
	/* Safe to overwrite: the directory's lock is held, and there is no token yet. */
	fd = open(fresh, O_WRONLY | O_CREAT | O_TRUNC | O_CLOEXEC | O_NOFOLLOW, 0600);
	ok = fd >= 0 && getentropy(secret, sizeof secret) == 0;
	for (size_t i = 0; i < sizeof secret; i++)
		snprintf(text + 2 * i, 4, "%02x\n", secret[i]);
	ok = ok && write(fd, text, sizeof text - 1) == sizeof text - 1 && rename(fresh, h->token_file) == 0;
	if (!ok)
		say("cannot create %s: %s", h->token_file, strerror(errno));
	if (fd >= 0)
		close(fd);
	return ok ? 0 : -1;
}

static int home_secrets(const struct home *h)
{
	if (mkdir(h->secrets_dir, 0700) == 0 || errno == EEXIST)
		return 0;
	say("cannot create %s: %s", h->secrets_dir, strerror(errno));
	return -1;
}

/* A directory that has a token or a store keeps the trace limit that it had, so that an upgrade deletes no trace. */
static int home_config(const struct home *h)
{
	char store[PATH_LEN_MAX + 32];
	FILE *file;

	snprintf(store, sizeof store, "%s/dtssd.db", h->dir);
	if (access(h->token_file, F_OK) == 0 || access(store, F_OK) == 0 || access(h->config, F_OK) == 0)
		return 0;
	file = fopen(h->config, "wxe");
	if (file)
		fputs("# The scheduler's settings for dtss up without --config; see dtssd.conf(5).\n"
		      "trace_bytes_max = 67108864\n",
		      file);
	if (file && fclose(file) == 0)
		return 0;
	say("cannot create %s: %s", h->config, strerror(errno));
	if (file)
		(void)unlink(h->config); /* Safe to delete: it was created above, and is incomplete. */
	return -1;
}

int home_open(struct home *h)
{
	char dir[PATH_LEN_MAX];
	struct problem p;

	if (statedir_open(dir, &p) != 0) {
		say("%s", p.sentence);
		return -1;
	}
	if (home_find(h) == 0 && home_check(h) == 0 && home_lock(h) == 0 && home_config(h) == 0 && home_token(h) == 0 &&
	    home_secrets(h) == 0)
		return 0;
	home_close(h);
	return -1;
}

void home_close(struct home *h)
{
	if (h->lock_fd >= 0)
		close(h->lock_fd);
	h->lock_fd = -1;
}
