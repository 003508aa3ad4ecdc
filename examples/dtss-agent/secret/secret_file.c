/* SPDX-License-Identifier: MIT */
#include "dtss-agent/secret/secret_file.h"

#include <errno.h>
#include <fcntl.h>
#include <limits.h>
#include <stdarg.h>
#include <stdio.h>
#include <string.h>
#include <sys/stat.h>
#include <unistd.h>
#include "common/text_file.h"
#include "dtss-agent/exec/fault.h"

#define NAME_CHARACTERS "ABCDEFGHIJKLMNOPQRSTUVWXYZabcdefghijklmnopqrstuvwxyz0123456789_"
#define ENCODED_SIZE (3 * DTSS_NAME_LEN_MAX + 1)
#define RELATIVE_SIZE (ENCODED_SIZE + DTSS_NAME_LEN_MAX + sizeof "dtss..")
#define FD_PATH_SIZE 32

int secret_refuse(char detail[DTSS_DETAIL_LEN_MAX + 1], const char *name, const char *format, ...)
{
	const int len = snprintf(detail, DTSS_DETAIL_LEN_MAX + 1, "secret %.128s: ", name);
	va_list args;

	va_start(args, format);
	vsnprintf(detail + len, (size_t)(DTSS_DETAIL_LEN_MAX + 1 - len), format, args);
	va_end(args);
	return ENOKEY;
}

/* A problem of this machine keeps its errno, so that the attempt is not counted against the task. */
static int refuse_errno(char detail[DTSS_DETAIL_LEN_MAX + 1], const char *name, const char *what, int err)
{
	const int refused = secret_refuse(detail, name, "cannot read %.100s: %s", what, strerror(err));

	return fault_of_errno(err) == FAULT_WORKER ? err : refused;
}

/* A leading dot is encoded too, which rules out ".." and the "..data" of Kubernetes. */
static void encode_queue(const char *queue, char encoded[ENCODED_SIZE])
{
	for (size_t i = 0; queue[i] && i < DTSS_NAME_LEN_MAX; i++) {
		if (strchr(NAME_CHARACTERS "-", queue[i]) || (queue[i] == '.' && i > 0))
			*encoded++ = queue[i];
		else
			encoded += sprintf(encoded, "%%%02X", (unsigned char)queue[i]);
	}
	*encoded = '\0';
}

static const char *fd_path(int fd, char path[FD_PATH_SIZE])
{
	snprintf(path, FD_PATH_SIZE, "/proc/self/fd/%d", fd);
	return path;
}

/* Asks the kernel where the open file is, so a link that changes meanwhile cannot mislead the check. */
static int is_inside(int dir, int file)
{
	char link[FD_PATH_SIZE], outer[PATH_MAX], inner[PATH_MAX];
	const ssize_t outer_len = readlink(fd_path(dir, link), outer, sizeof outer);
	const ssize_t inner_len = readlink(fd_path(file, link), inner, sizeof inner);

	return outer_len > 0 && inner_len > outer_len && memcmp(outer, inner, (size_t)outer_len) == 0 &&
	       (inner[outer_len] == '/' || outer_len == 1);
}

/* Returns the number of bytes, which is SECRET_BUFFER_SIZE - 1 at most, or a negative errno. */
static ssize_t read_bytes(int file, char value[SECRET_BUFFER_SIZE])
{
	char link[FD_PATH_SIZE];
	const int fd = open(fd_path(file, link), O_RDONLY | O_CLOEXEC | O_NONBLOCK);
	ssize_t len = 0, n = 1;

	if (fd < 0)
		return -errno;
	while (n > 0 && len < SECRET_BUFFER_SIZE - 1) {
		n = read(fd, value + len, (size_t)(SECRET_BUFFER_SIZE - 1 - len));
		len = n < 0 ? -errno : len + n;
	}
	close(fd);
	return len;
}

/* Removes what an editor or echo adds: a byte order mark, and one line ending. Returns the new length. */
static size_t trim(char *value, size_t len)
{
	const size_t mark_len = byte_order_mark_len(value, len);

	len -= mark_len;
	memmove(value, value + mark_len, len);
	if (len > 0 && value[len - 1] == '\n')
		len -= len > 1 && value[len - 2] == '\r' ? 2 : 1;
	value[len] = '\0';
	return len;
}

static int read_value(int dir, int file, const char *relative, const char *name, char value[SECRET_BUFFER_SIZE],
		      char detail[DTSS_DETAIL_LEN_MAX + 1])
{
	struct stat st;
	ssize_t got;
	size_t len;

	if (!is_inside(dir, file))
		return secret_refuse(detail, name, "%.100s links to a file outside the secrets directory", relative);
	if (fstat(file, &st) < 0 || !S_ISREG(st.st_mode))
		return secret_refuse(detail, name, "%.100s is not a regular file", relative);
	got = read_bytes(file, value);
	if (got < 0)
		return refuse_errno(detail, name, relative, (int)-got);
	len = trim(value, (size_t)got);
	if (len > SECRET_LEN_MAX)
		return secret_refuse(detail, name, "the value exceeds the limit of %d bytes", SECRET_LEN_MAX);
	if (strlen(value) < len)
		return secret_refuse(detail, name, "the value contains a NUL byte; save it as UTF-8 text or as base64");
	return 0;
}

static int is_absent(int err)
{
	return err == ENOENT || err == ENOTDIR;
}

/* O_PATH finds the file without opening it, which could have effects on a device or a FIFO. */
static int find_and_read(int dir, const char *queue, const char *name, char value[SECRET_BUFFER_SIZE],
			 char detail[DTSS_DETAIL_LEN_MAX + 1])
{
	char encoded[ENCODED_SIZE], nested[RELATIVE_SIZE], flat[RELATIVE_SIZE];
	const char *relative = nested;
	int file, err;

	encode_queue(queue, encoded);
	snprintf(nested, sizeof nested, "%s/%s", encoded, name);
	snprintf(flat, sizeof flat, "dtss.%s.%s", encoded, name);
	file = openat(dir, relative, O_PATH | O_CLOEXEC);
	if (file < 0 && is_absent(errno)) {
		relative = flat;
		file = openat(dir, relative, O_PATH | O_CLOEXEC);
	}
	if (file < 0 && is_absent(errno))
		return secret_refuse(detail, name, "not found; create %s or %s in the agent's secrets directory",
				     nested, flat);
	if (file < 0)
		return refuse_errno(detail, name, relative, errno);
	err = read_value(dir, file, relative, name, value, detail);
	close(file);
	return err;
}

int secret_file_read(const char *dir, const char *queue, const char *name, char value[SECRET_BUFFER_SIZE],
		     char detail[DTSS_DETAIL_LEN_MAX + 1])
{
	int fd, err;

	/* The scheduler has checked these, but the confinement must not depend on that. */
	if (!queue[0] || !name[0] || name[strspn(name, NAME_CHARACTERS)] || strlen(name) > DTSS_NAME_LEN_MAX)
		return secret_refuse(detail, "name", "expected letters, digits and underscores");
	if (!dir)
		return secret_refuse(detail, name, "this agent has no secrets directory; start it with --secrets-dir");
	fd = open(dir, O_PATH | O_DIRECTORY | O_CLOEXEC);
	if (fd < 0)
		return refuse_errno(detail, name, "the secrets directory", errno);
	err = find_and_read(fd, queue, name, value, detail);
	close(fd);
	return err;
}
