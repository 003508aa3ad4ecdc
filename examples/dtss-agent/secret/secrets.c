/* SPDX-License-Identifier: MIT */
#include "dtss-agent/secret/secrets.h"

#include <errno.h>
#include <stdlib.h>
#include <string.h>

/* This is the table of the Knuth-Morris-Pratt search, which mask.c uses. */
static void find_borders(struct secret *s)
{
	uint32_t border = 0;

	for (size_t n = 1; n < s->len; n++) {
		while (border > 0 && s->value[n] != s->value[border])
			border = s->border[border];
		border += s->value[n] == s->value[border];
		s->border[n + 1] = border;
	}
}

int secrets_add(struct secrets *secrets, const char *name, const char *value, size_t shown)
{
	const size_t len = strlen(value);
	struct secret *all, *s;

	if (len == 0)
		return 0;
	all = secrets->count < SECRETS_MAX ? realloc(secrets->all, (secrets->count + 1) * sizeof *all) : NULL;
	if (!all)
		return ENOMEM;
	secrets->all = all;
	s = &all[secrets->count];
	*s = (struct secret){ .name = strdup(name), .border = calloc(len + 1, sizeof *s->border), .len = len };
	if (!s->name || !s->border || !(s->value = strdup(value))) {
		free(s->name);
		free(s->border);
		return ENOMEM;
	}
	s->shown = shown < len ? shown : 0;
	find_borders(s);
	secrets->count++;
	if (len > secrets->longest)
		secrets->longest = len;
	return 0;
}

const char *secrets_find(const struct secrets *secrets, const void *data, size_t len)
{
	for (size_t i = 0; secrets && i < secrets->count; i++)
		if (memmem(data, len, secrets->all[i].value, secrets->all[i].len))
			return secrets->all[i].name;
	return NULL;
}

void secrets_fini(struct secrets *secrets)
{
	for (size_t i = 0; i < secrets->count; i++) {
		explicit_bzero(secrets->all[i].value, secrets->all[i].len);
		free(secrets->all[i].value);
		free(secrets->all[i].name);
		free(secrets->all[i].border);
	}
	free(secrets->all);
	*secrets = (struct secrets){ 0 };
}
