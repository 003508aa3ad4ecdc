/* SPDX-License-Identifier: MIT */
#include "dtss/install/conf_file.h"

#include <ctype.h>
#include <errno.h>
#include <stdlib.h>
#include <string.h>
#include <unistd.h>
#include "common/saved.h"
#include "common/text_file.h"
#include "dtss/base/cli.h"

static int split(struct conf_file *file)
{
	char *rest = file->text, *text;

	for (int number = 1; (text = saved_line(&rest)); number++) {
		struct conf_line line;
		const char *refusal = conf_line_read(text, &line);

		if (!refusal && line.key && file->count == CONF_FILE_SETTINGS_MAX)
			refusal = "the file has too many settings";
		if (refusal) {
			say("%s:%d: %s", file->path, number, refusal);
			return -1;
		}
		if (!line.key)
			continue;
		for (char *at = line.key; *at; at++) /* conf_key_is() expects a name in lower case. */
			*at = (char)tolower((unsigned char)*at);
		file->settings[file->count++] = line;
	}
	return 0;
}

int conf_file_read(struct conf_file *ret, const char *path)
{
	struct problem p;
	size_t len;

	*ret = (struct conf_file){ .path = path };
	if (access(path, F_OK) != 0 && errno == ENOENT)
		return 0;
	if (text_file_read(path, CONFIG_BYTES_MAX, &ret->text, &len, &p) == 0)
		return split(ret);
	say("%s", p.sentence);
	return -1;
}

int conf_file_parse(struct conf_file *ret, const char *path, const char *text)
{
	*ret = (struct conf_file){ .path = path, .text = strdup(text) };
	return ret->text ? split(ret) : out_of_memory();
}

const char *conf_file_get(const struct conf_file *file, const char *key)
{
	for (size_t i = 0; i < file->count; i++)
		if (conf_key_is(file->settings[i].key, key))
			return file->settings[i].value;
	return NULL;
}

void conf_file_free(struct conf_file *file)
{
	free(file->text);
	*file = (struct conf_file){ 0 };
}
