/* SPDX-License-Identifier: MIT */
#include "dtss/follow/peek.h"

#include <errno.h>
#include <fcntl.h>
#include <poll.h>
#include <sys/ioctl.h>
#include <sys/socket.h>
#include <sys/stat.h>
#include <unistd.h>

static ssize_t peek_file(char *buf, size_t cap, int *ret_is_all)
{
	const off_t offset = lseek(STDIN_FILENO, 0, SEEK_CUR);
	const ssize_t len = offset < 0 ? -1 : pread(STDIN_FILENO, buf, cap, offset);
	char next;

	if (len < 0 && errno == ESPIPE)
		errno = ENOTSUP;
	*ret_is_all = len >= 0 && pread(STDIN_FILENO, &next, 1, offset + len) == 0;
	return len;
}

#ifdef DTSS_PORTABLE
static ssize_t copy_pipe(char *buf, size_t cap)
{
	(void)buf;
	(void)cap;
	errno = ENOTSUP;
	return -1;
}
#else
static ssize_t copy_pipe(char *buf, size_t cap)
{
	int copy[2], err;
	ssize_t len;

	if (pipe2(copy, O_CLOEXEC) != 0)
		return -1;
	len = tee(STDIN_FILENO, copy[1], cap, SPLICE_F_NONBLOCK);
	if (len > 0)
		len = read(copy[0], buf, (size_t)len);
	err = errno;
	close(copy[0]);
	close(copy[1]);
	errno = err == EAGAIN || err == EINTR ? err : ENOTSUP; /* A sandbox may forbid tee(). */
	return len;
}
#endif

/* The hangup is checked first, so that no byte can arrive between the copy and that check. */
static ssize_t peek_stream(int is_socket, char *buf, size_t cap, int *ret_is_all)
{
	struct pollfd input = { STDIN_FILENO, POLLIN, 0 };
	const int has_hung_up = poll(&input, 1, 0) == 1 && (input.revents & POLLHUP);
	const ssize_t len = is_socket ? recv(STDIN_FILENO, buf, cap, MSG_PEEK | MSG_DONTWAIT) : copy_pipe(buf, cap);
	int unread = 0;

	*ret_is_all = len > 0 && has_hung_up && ioctl(STDIN_FILENO, FIONREAD, &unread) == 0 && unread == len;
	return len;
}

ssize_t peek_input(char *buf, size_t cap, int *ret_is_all)
{
	struct stat st;

	if (fstat(STDIN_FILENO, &st) != 0)
		return -1;
	if (S_ISREG(st.st_mode))
		return peek_file(buf, cap, ret_is_all);
	if (S_ISFIFO(st.st_mode) || S_ISSOCK(st.st_mode))
		return peek_stream(S_ISSOCK(st.st_mode), buf, cap, ret_is_all);
	errno = ENOTSUP;
	return -1;
}

void peek_consume(size_t len)
{
	struct pollfd input = { STDIN_FILENO, POLLIN, 0 };
	char discarded[16384];

	while (len > 0 && poll(&input, 1, 0) == 1) {
		const ssize_t n = read(STDIN_FILENO, discarded, len < sizeof discarded ? len : sizeof discarded);

		if (n <= 0)
			return;
		len -= (size_t)n;
	}
}
