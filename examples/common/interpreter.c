/* SPDX-License-Identifier: MIT */
#include "common/interpreter.h"

#include <errno.h>
#include <fcntl.h>
#include <string.h>
#include <unistd.h>

void interpreter_find(const char *path, char name[INTERPRETER_MAX])
{
	const int err = errno, fd = name[0] ? -1 : open(path, O_RDONLY | O_CLOEXEC | O_NONBLOCK | O_NOCTTY);
	char head[INTERPRETER_MAX] = "";

	if (fd >= 0 && read(fd, head, sizeof head - 1) > 2) {
		const char *word = head + 2 + strspn(head + 2, " \t");

		if (memcmp(head, "#!", 2) == 0) {
			const size_t len = strcspn(word, " \t\n");

			memcpy(name, word, len);
			name[len] = '\0';
		} else if (memcmp(head, "\177ELF", 4) == 0) {
			memcpy(name, INTERPRETER_LOADER, sizeof INTERPRETER_LOADER);
		}
	}
	if (fd >= 0)
		close(fd);
	errno = err;
}
