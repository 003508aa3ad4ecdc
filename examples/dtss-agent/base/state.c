/* SPDX-License-Identifier: MIT */
#include "dtss-agent/base/state.h"

#include <dirent.h>
#include <errno.h>
#include <fcntl.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/mman.h>
#include <unistd.h>

int state_saving(struct state s)
{
	return s.file->saving;
}

void state_fail(struct state s, int err)
{
	if (!s.file->err)
		s.file->err = err;
}

/* Takes over the value. */
static void state_set(struct state s, const char *key, json_t *value)
{
	if (json_object_set_new(s.json, key, value) < 0)
		state_fail(s, ENOMEM);
}

/* ---- the file ---- */

struct state state_create(struct state_file *file)
{
	struct state s = { file, json_object() };

	*file = (struct state_file){ .fd = memfd_create("dtss-agent-state", MFD_CLOEXEC), .saving = 1, .root = s.json };
	if (file->fd < 0)
		state_fail(s, errno);
	file->descriptors = state_list(s, "descriptors").json;
	return s;
}

static void descriptors_inherit(struct state_file *file, int inherit)
{
	for (size_t i = 0; i < json_array_size(file->descriptors); i++) {
		const int fd = (int)json_integer_value(json_array_get(file->descriptors, i));

		if (fcntl(fd, F_SETFD, inherit ? 0 : FD_CLOEXEC) < 0 && !file->err)
			file->err = errno;
	}
}

struct state state_open(struct state_file *file, const char *variable)
{
	char *end;
	const long fd = strtol(variable, &end, 10);

	*file = (struct state_file){ .fd = -1, .err = EBADMSG };
	if (*end != ':' || fd <= STDERR_FILENO || lseek((int)fd, (off_t)strtoll(end + 1, NULL, 10), SEEK_SET) < 0)
		return (struct state){ file, NULL };
	file->fd = (int)fd;
	file->root = json_loadfd(file->fd, 0, NULL);
	file->descriptors = json_object_get(file->root, "descriptors");
	if (file->descriptors && fcntl(file->fd, F_SETFD, FD_CLOEXEC) == 0)
		file->err = 0;
	descriptors_inherit(file, 0);
	return (struct state){ file, file->root };
}

/* libcurl leaves some of its sockets open across exec, and the scheduler would keep sending to them. */
static int descriptors_close_on_exec(void)
{
	DIR *dir = opendir("/proc/self/fd");
	const struct dirent *entry;

	if (!dir)
		return errno;
	while ((entry = readdir(dir))) {
		const long fd = strtol(entry->d_name, NULL, 10);

		if (fd > STDERR_FILENO)
			(void)fcntl((int)fd, F_SETFD, FD_CLOEXEC);
	}
	closedir(dir);
	return 0;
}

/* Returns the offset of the bytes. */
static uint64_t state_append(struct state s, const void *bytes, size_t len)
{
	const uint64_t offset = s.file->size;

	errno = ENOSPC; /* A short write sets none. */
	if (pwrite(s.file->fd, bytes, len, (off_t)offset) != (ssize_t)len)
		state_fail(s, errno);
	s.file->size += len;
	return offset;
}

void state_seal(struct state_file *file, char variable[64])
{
	const struct state s = { file, file->root };
	char *text = json_dumps(file->root, JSON_COMPACT);

	if (text)
		snprintf(variable, 64, "%d:%llu", file->fd, (unsigned long long)state_append(s, text, strlen(text)));
	state_fail(s, text ? descriptors_close_on_exec() : ENOMEM);
	free(text);
	descriptors_inherit(file, 1);
	if (fcntl(file->fd, F_SETFD, 0) < 0)
		state_fail(s, errno);
}

void state_close(struct state_file *file)
{
	if (file->saving)
		descriptors_inherit(file, 0);
	if (file->fd >= 0)
		close(file->fd);
	json_decref(file->root);
	*file = (struct state_file){ .fd = -1 };
}

/* ---- objects and lists ---- */

struct state state_object(struct state s, const char *key)
{
	if (state_saving(s))
		state_set(s, key, json_object());
	return (struct state){ s.file, json_object_get(s.json, key) };
}

struct state state_list(struct state s, const char *key)
{
	if (state_saving(s))
		state_set(s, key, json_array());
	return (struct state){ s.file, json_object_get(s.json, key) };
}

struct state state_item(struct state list, size_t index)
{
	if (state_saving(list) && json_array_append_new(list.json, json_object()) < 0)
		state_fail(list, ENOMEM);
	return (struct state){ list.file,
			       json_array_get(list.json, state_saving(list) ? state_count(list) - 1 : index) };
}

size_t state_count(struct state list)
{
	return json_array_size(list.json);
}

/* ---- fields ---- */

static int64_t number_load(const void *field, size_t size)
{
	int64_t wide;
	int32_t word;

	if (size == sizeof wide) {
		memcpy(&wide, field, size);
		return wide;
	}
	if (size == sizeof word) {
		memcpy(&word, field, size);
		return word;
	}
	return *(const uint8_t *)field;
}

static void number_store(void *field, size_t size, int64_t wide)
{
	const int32_t word = (int32_t)wide;

	if (size == sizeof wide)
		memcpy(field, &wide, size);
	else if (size == sizeof word)
		memcpy(field, &word, size);
	else
		*(uint8_t *)field = (uint8_t)wide;
}

void state_number(struct state s, const char *key, void *field, size_t size)
{
	const json_t *saved = json_object_get(s.json, key);

	if (state_saving(s))
		state_set(s, key, json_integer(number_load(field, size)));
	else if (saved)
		number_store(field, size, json_integer_value(saved));
}

int state_flag(struct state s, const char *key, int condition)
{
	int flag = state_saving(s) && condition;

	STATE_NUMBER(s, key, flag);
	return flag;
}

void state_descriptor(struct state s, const char *key, int *fd)
{
	STATE_NUMBER(s, key, *fd);
	if (state_saving(s) && *fd >= 0 && json_array_append_new(s.file->descriptors, json_integer(*fd)) < 0)
		state_fail(s, ENOMEM);
}

static size_t state_length(struct state s, const char *key)
{
	return (size_t)json_integer_value(json_array_get(json_object_get(s.json, key), 1));
}

void state_buffer(struct state s, const char *key, void *buffer, size_t len, size_t cap)
{
	const json_int_t offset = json_integer_value(json_array_get(json_object_get(s.json, key), 0));
	const size_t saved = state_length(s, key);

	if (state_saving(s))
		state_set(s, key, json_pack("[II]", (json_int_t)state_append(s, buffer, len), (json_int_t)len));
	else if (saved > cap || pread(s.file->fd, buffer, saved, (off_t)offset) != (ssize_t)saved)
		state_fail(s, EBADMSG);
}

void state_chars(struct state s, const char *key, char *text, size_t cap)
{
	state_buffer(s, key, text, strlen(text) + 1, cap);
	text[cap - 1] = '\0';
}

void state_bytes(struct state s, const char *key, char **bytes, size_t *len, size_t cap)
{
	if (!state_saving(s) && json_object_get(s.json, key)) {
		*len = state_length(s, key);
		*bytes = calloc(1, (*len > cap ? *len : cap) + 1);
		if (!*bytes)
			state_fail(s, ENOMEM);
	}
	if (*bytes)
		state_buffer(s, key, *bytes, *len, *len);
}

void state_string(struct state s, const char *key, char **text)
{
	size_t len = *text ? strlen(*text) : 0;

	state_bytes(s, key, text, &len, 0);
}

void state_json(struct state s, const char *key, json_t **value)
{
	if (!state_saving(s))
		*value = json_incref(json_object_get(s.json, key));
	else if (*value)
		state_set(s, key, json_incref(*value));
}
