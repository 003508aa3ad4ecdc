/* SPDX-License-Identifier: MIT */
#include "common/files.h"

#include <errno.h>
#include <fcntl.h>
#include <poll.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/stat.h>
#include <unistd.h>
#include "common/descriptors.h"
#include "common/log.h"
#include "common/os/host.h"
#include "common/os/libc.h"
#include "common/saved.h"
#include "common/text_file.h"

int files_standard(void)
{
	int fd;

	do {
		fd = open("/dev/null", O_RDWR);
	} while (fd >= 0 && fd < 3);
	return fd < 0 ? -1 : close(fd);
}

const char *env_value(const char *name)
{
	const char *value = getenv(name);

	return value && value[0] ? value : NULL;
}

int file_make_directory(char *path)
{
	for (char *slash = strchr(path + 1, '/');; slash = strchr(slash + 1, '/')) {
		if (slash)
			*slash = '\0';
		if (mkdir(path, 0700) != 0 && errno != EEXIST)
			return -1;
		if (!slash)
			return 0;
		*slash = '/';
	}
}

int statedir_name(char path[PATH_LEN_MAX])
{
	const char *xdg = getenv("XDG_STATE_HOME"), *home = getenv("HOME");

	if (xdg && xdg[0] == '/')
		snprintf(path, PATH_LEN_MAX, "%s/dtss", xdg);
	else if (geteuid() == 0)
		snprintf(path, PATH_LEN_MAX, "/var/lib/dtss");
	else if (home && home[0] == '/')
		snprintf(path, PATH_LEN_MAX, "%s/.local/state/dtss", home);
	else
		return -1;
	return 0;
}

int statedir_open(char path[PATH_LEN_MAX], struct problem *p)
{
	if (statedir_name(path) != 0)
		return problem_set(p, DTSS_E_INVALID, "neither XDG_STATE_HOME nor HOME is set: set one of them");
	if (file_make_directory(path) != 0)
		return problem_set(p, DTSS_E_IO, "cannot create the state directory %s: %s", path, strerror(errno));
	return 0;
}

static int file_too_long(const char *path, size_t max, struct problem *p)
{
	if (max < 1048576 || max % 1048576 != 0)
		return problem_set(p, DTSS_E_TOO_BIG, "%s is longer than the limit of %zu bytes", path, max);
	return problem_set(p, DTSS_E_TOO_BIG, "%s is longer than the limit of %zu bytes (%zu MiB)", path, max,
			   max / 1048576);
}

/* Like fread(), but also waits for a standard input that another process has made non-blocking. */
static size_t file_fill(FILE *file, char *buffer, size_t size)
{
	struct pollfd input = { .fd = fileno(file), .events = POLLIN };
	size_t len = fread(buffer, 1, size, file);

	while (len < size && ferror(file) && errno == EAGAIN) {
		clearerr(file);
		(void)poll(&input, 1, -1);
		len += fread(buffer + len, 1, size - len, file);
	}
	return len;
}

/* Counts the bytes that remain, up to a little more than max. */
static size_t file_skip(FILE *file, size_t max)
{
	char buffer[16384];
	size_t len = 0, got = 1;

	while (len <= max && got > 0)
		len += got = file_fill(file, buffer, sizeof buffer);
	return len;
}

/* Reads up to max + 1 bytes. A small file takes one allocation, so that no copy of a token is left behind. */
static char *file_contents(FILE *file, size_t expected, size_t max, size_t *ret_len)
{
	size_t room = expected > CONFIG_BYTES_MAX ? expected : CONFIG_BYTES_MAX, len = 0;
	char *text = NULL, *grown;

	for (;; room *= 2) {
		room = room < max ? room : max;
		grown = realloc(text, room + 2);
		if (!grown) {
			free(text);
			*ret_len =
				len + file_skip(file, max - len); /* If it is too long, more memory would not help. */
			errno = ENOMEM;
			return NULL;
		}
		text = grown;
		len += file_fill(file, text + len, room + 1 - len);
		if (len <= room || room == max)
			break;
	}
	text[len] = '\0';
	*ret_len = len;
	return text;
}

const char *file_display_name(const char *path)
{
	return path ? path : "stdin";
}

int file_read(const char *path, size_t max, char **ret_text, size_t *ret_len, struct problem *p)
{
	FILE *file = path ? fopen(path, "re") : stdin;
	struct stat st;
	off_t size = file && fstat(fileno(file), &st) == 0 && S_ISREG(st.st_mode) ? st.st_size : 0;
	size_t len = 0;
	char *text = file && size <= (off_t)max ? file_contents(file, (size_t)size, max, &len) : NULL;
	int rc = 0;

	if (size > (off_t)max || len > max)
		rc = file_too_long(file_display_name(path), max, p);
	else if (!text || ferror(file))
		rc = problem_set(p, DTSS_E_IO, "cannot read %s: %s", file_display_name(path), strerror(errno));
	if (file && path)
		fclose(file);
	if (rc != 0) {
		free(text);
		return rc;
	}
	*ret_text = text;
	*ret_len = len;
	return 0;
}

ssize_t file_head(const char *path, char *buf, size_t cap)
{
	const int fd = open(path, O_RDONLY | O_CLOEXEC);
	const ssize_t len = fd < 0 ? -1 : read(fd, buf, cap - 1);

	if (fd >= 0)
		close(fd);
	buf[len > 0 ? len : 0] = '\0';
	return len;
}

int file_sync(const char *path)
{
	const int fd = open(path, O_RDONLY | O_CLOEXEC), rc = fd < 0 ? -1 : descriptor_sync(fd);

	if (fd >= 0)
		close(fd);
	return rc;
}

int token_set(struct token *token, const char *text, struct problem *p)
{
	size_t len = strlen(text);

	if (len < TOKEN_LEN_MIN || len > TOKEN_LEN_MAX)
		return problem_set(p, DTSS_E_INVALID, "the token must be %d to %d characters long, but it has %zu",
				   TOKEN_LEN_MIN, TOKEN_LEN_MAX, len);
	for (size_t i = 0; i < len; i++)
		if (text[i] <= ' ' || text[i] > '~')
			return problem_set(p, DTSS_E_INVALID,
					   "the token must contain only printable ASCII characters and no spaces");
	memset(token, 0, sizeof *token);
	memcpy(token->text, text, len);
	return 0;
}

int token_read(struct token *token, const char *path, struct problem *p)
{
	char *text = NULL;
	struct stat st;
	size_t len;
	int rc = text_file_read(path, CONFIG_BYTES_MAX, &text, &len, p);
	char *rest = text, *line = NULL;

	if (rc != 0)
		return rc;
	while ((line = saved_line(&rest)) && !(line = saved_trim(line))[0])
		;
	rc = token_set(token, line ? line : "", p);
	erase_secret(text, len);
	free(text);
	if (rc != 0 || stat(path, &st) != 0)
		return rc;
	if (st.st_mode & (S_IWGRP | S_IWOTH))
		return problem_set(p, DTSS_E_INVALID,
				   "the token file %s is writable by other users; run chmod 600 on it", path);
	if (st.st_mode & (S_IRGRP | S_IROTH))
		log_line(LOG_WARNING, "the token file %s is readable by other users; run chmod 600 on it", path);
	return 0;
}

int token_equals(const struct token *token, const char *text)
{
	char padded[sizeof token->text] = { 0 };
	size_t len = strlen(text);
	unsigned differ = len > TOKEN_LEN_MAX;

	memcpy(padded, text, len <= TOKEN_LEN_MAX ? len : TOKEN_LEN_MAX);
	for (size_t i = 0; i < sizeof padded; i++)
		differ |= (unsigned char)padded[i] ^ (unsigned char)token->text[i];
	return differ == 0;
}

void program_beside(const char *name, char path[PATH_LEN_MAX])
{
	char *slash = host_program(path, PATH_LEN_MAX - 64) == 0 ? strrchr(path, '/') : NULL;

	if (slash)
		snprintf(slash + 1, 64, "%s", name);
	if (!slash || access(path, X_OK) != 0)
		snprintf(path, PATH_LEN_MAX, "%s", name);
}
