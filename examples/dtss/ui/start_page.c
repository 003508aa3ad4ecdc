/* SPDX-License-Identifier: MIT */
#include "dtss/ui/start_page.h"

#include <errno.h>
#include <fcntl.h>
#include <stdio.h>
#include <string.h>
#include <sys/stat.h>
#include <unistd.h>
#include "common/files.h"
#include "dtss/base/cli.h"

/* Closes the descriptor. Returns 0, or -1 with errno. */
static int write_redirect(int fd, const char *url)
{
	FILE *file = fdopen(fd, "w");

	if (!file) {
		close(fd);
		return -1;
	}
	fputs("<!DOCTYPE html>\n<title>dtss</title>\n<meta http-equiv=\"refresh\" content=\"0;url=", file);
	for (const char *at = url; *at; at++)
		fprintf(file, strchr("\"&<>", *at) ? "&#%d;" : "%c", *at);
	fputs("\">\n", file);
	return fclose(file) == 0 ? 0 : -1;
}

int start_page_write(const char *url, char ret_path[START_PAGE_PATH_CAP])
{
	char dir[PATH_LEN_MAX];
	struct problem p;
	int fd;

	if (statedir_open(dir, &p) != 0) {
		say("cannot start a browser: %s", p.sentence);
		return -1;
	}
	snprintf(ret_path, START_PAGE_PATH_CAP, "%s/ui.html", dir);
	(void)unlink(
		ret_path); /* Safe to delete: the name is reserved for this page, and an earlier command wrote it. */
	fd = open(ret_path, O_WRONLY | O_CREAT | O_EXCL | O_CLOEXEC, S_IRUSR | S_IWUSR);
	if (fd >= 0 && write_redirect(fd, url) == 0)
		return 0;
	say("cannot start a browser: %s: %s", ret_path, strerror(errno));
	return -1;
}
