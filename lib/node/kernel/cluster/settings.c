/* SPDX-License-Identifier: MIT */
#include <string.h>
#include "node/kernel/node.h"

/* Changes of the cluster-wide settings. Every registration carries them until the store has confirmed one. */

static size_t settings_find(const struct node_cluster *c, const char *name)
{
	size_t i = 0;

	while (i < c->pending_count && strcmp(c->pending[i].name, name) != 0)
		i++;
	return i;
}

static int settings_named(const struct dtss_setting *settings, size_t count, const char *name)
{
	size_t i;

	for (i = 0; i < count; i++)
		if (strcmp(settings[i].name, name) == 0)
			return 1;
	return 0;
}

/* How many settings the store will have after the pending changes and these. */
static size_t settings_total(const struct node_cluster *c, const struct dtss_setting *settings, size_t count)
{
	size_t total = 0, i;

	for (i = 0; i < count; i++)
		total += settings[i].value != NULL;
	for (i = 0; i < c->pending_count; i++)
		total += !c->pending[i].removes && !settings_named(settings, count, c->pending[i].name);
	for (i = 0; i < c->view.setting_count; i++) {
		const char *name = c->view.settings[i].name;

		total += !settings_named(settings, count, name) && settings_find(c, name) == c->pending_count;
	}
	return total;
}

static int settings_check(const struct node_cluster *c, const struct dtss_setting *settings, size_t count)
{
	size_t pending = c->pending_count, i;

	if (count > 0 && settings == NULL)
		return DTSS_E_INVALID;
	if (count > DTSS_SETTINGS_MAX)
		return DTSS_E_TOO_BIG;
	for (i = 0; i < count; i++) {
		const struct dtss_setting *s = &settings[i];

		if (s->name == NULL || s->name[0] == '\0' || settings_named(settings, i, s->name))
			return DTSS_E_INVALID;
		if (strlen(s->name) > DTSS_NAME_LEN_MAX ||
		    (s->value != NULL && strlen(s->value) > DTSS_SETTING_LEN_MAX))
			return DTSS_E_TOO_BIG;
		pending += settings_find(c, s->name) == c->pending_count;
	}
	return pending > DTSS_SETTINGS_MAX || settings_total(c, settings, count) > DTSS_SETTINGS_MAX ? DTSS_E_TOO_BIG :
												       0;
}

static int settings_copy(struct dtss_node *n, struct node_setting *ret_copy, const struct dtss_setting *setting)
{
	size_t name_size = strlen(setting->name) + 1;

	memset(ret_copy, 0, sizeof *ret_copy);
	ret_copy->removes = setting->value == NULL;
	ret_copy->size = name_size + (setting->value != NULL ? strlen(setting->value) + 1 : 0);
	ret_copy->name = n->mem.alloc(n->mem.ctx, ret_copy->size);
	if (ret_copy->name == NULL)
		return DTSS_E_NOMEM;
	memcpy(ret_copy->name, setting->name, name_size);
	if (setting->value != NULL)
		memcpy(ret_copy->name + name_size, setting->value, ret_copy->size - name_size);
	return 0;
}

static void settings_free(struct dtss_node *n, const struct node_setting *setting)
{
	n->mem.release(n->mem.ctx, setting->name, setting->size);
}

int dtss_node_settings(struct dtss_node *node, const struct dtss_setting *settings, size_t count)
{
	struct node_setting copies[DTSS_SETTINGS_MAX];
	struct node_cluster *c;
	size_t i;
	int rc;

	if (!node_is_own(node))
		return DTSS_E_FORKED;
	c = node->cluster;
	rc = c != NULL ? settings_check(c, settings, count) : DTSS_E_UNSUPPORTED;
	if (rc < 0)
		return rc;
	for (i = 0; i < count; i++) {
		if (settings_copy(node, &copies[i], &settings[i]) < 0) {
			while (i > 0)
				settings_free(node, &copies[--i]);
			return DTSS_E_NOMEM;
		}
	}
	for (i = 0; i < count; i++) {
		size_t at = settings_find(c, copies[i].name);

		if (at < c->pending_count)
			settings_free(node, &c->pending[at]);
		else
			c->pending_count++;
		c->pending[at] = copies[i];
		c->due_ns = 0;
	}
	return 0;
}

size_t node_settings_send(struct node_cluster *c, struct dtss_setting ret_settings[DTSS_SETTINGS_MAX])
{
	size_t i;

	for (i = 0; i < c->pending_count; i++) {
		struct node_setting *s = &c->pending[i];

		s->sent = 1;
		ret_settings[i].name = s->name;
		ret_settings[i].value = s->removes ? NULL : s->name + strlen(s->name) + 1;
	}
	return c->pending_count;
}

void node_settings_drop(struct dtss_node *n, int only_sent)
{
	struct node_cluster *c = n->cluster;
	size_t left = 0, i;

	for (i = 0; i < c->pending_count; i++) {
		if (only_sent && !c->pending[i].sent)
			c->pending[left++] = c->pending[i];
		else
			settings_free(n, &c->pending[i]);
	}
	c->pending_count = left;
}
