/* SPDX-License-Identifier: MIT */
#ifndef AGENT_STATE_H
#define AGENT_STATE_H

#include <jansson.h>
#include <stddef.h>
#include <stdint.h>

/*
 * The state that an agent passes to its next program. It is a file in memory, because it contains secrets:
 *
 *	bytes and strings ... | a JSON object with the numbers, and [offset, length] for each of those
 *
 * Each module has one "transfer" function, which lists its fields for both saving and restoring. Restoring leaves a field
 * unchanged if the state lacks it, so a release can add fields. To rename a key or change its meaning, or the protocol of
 * dtss-init, raise STATE_FORMAT. Agents of different formats do not re-execute each other.
 */
#define STATE_FORMAT "1"
#define STATE_VARIABLE                                                                                                 \
	"DTSS_AGENT_STATE" /* "FD:OFFSET". The Debian package looks for this name in the running program. */

struct state_file {
	int fd;
	int saving;
	int err; /* the first positive errno; check it once, after all transfers */
	uint64_t size;
	json_t *root;
	json_t *descriptors; /* those that must survive exec */
};

/* An object or a list in the file. */
struct state {
	struct state_file *file;
	json_t *json;
};

/* Both return the outermost object. Call state_close() even if file->err is set. */
struct state state_create(struct state_file *file);
struct state state_open(struct state_file *file, const char *variable);
/* Completes a created file, and leaves only the standard streams and the transferred descriptors open across exec. */
void state_seal(struct state_file *file, char variable[64]);
void state_close(struct state_file *file);

int state_saving(struct state s);
void state_fail(struct state s, int err);

struct state state_object(struct state s, const char *key);
struct state state_list(struct state s, const char *key);
/* Appends an object when saving. When restoring, index must be below state_count(). */
struct state state_item(struct state list, size_t index);
size_t state_count(struct state list);

/* An integer or enumeration of 1, 4 or 8 bytes. */
#define STATE_NUMBER(s, key, field) state_number((s), (key), &(field), sizeof(field))
void state_number(struct state s, const char *key, void *field, size_t size);
/* Returns 1 if the condition was true when the state was saved. */
int state_flag(struct state s, const char *key, int condition);
void state_descriptor(struct state s, const char *key, int *fd);
/* The first len bytes of a buffer that has room for cap bytes. */
void state_buffer(struct state s, const char *key, void *buffer, size_t len, size_t cap);
/* A string in a buffer. */
#define STATE_CHARS(s, key, array) state_chars((s), (key), (array), sizeof(array))
void state_chars(struct state s, const char *key, char *text, size_t cap);
/* Allocated bytes, or NULL. Restoring allocates at least cap bytes, and adds a NUL. */
void state_bytes(struct state s, const char *key, char **bytes, size_t *len, size_t cap);
void state_string(struct state s, const char *key, char **text);
void state_json(struct state s, const char *key, json_t **value);

#endif
