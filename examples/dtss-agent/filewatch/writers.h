/* SPDX-License-Identifier: MIT */
#ifndef AGENT_WRITERS_H
#define AGENT_WRITERS_H

#include <stddef.h>
#include <sys/types.h>

/* Files that processes have open for writing, as far as this one may look. Zeros are a valid one. */
struct writers_file {
	dev_t dev;
	ino_t ino;
};

struct writers {
	struct writers_file *files; /* in order, once looked */
	size_t count, cap;
	int looked;
	unsigned looks; /* how often it has */
};

/* The next question looks at all processes anew. */
void writers_forget(struct writers *w);
int writers_have(struct writers *w, dev_t dev, ino_t ino);
void writers_free(struct writers *w);

#endif
