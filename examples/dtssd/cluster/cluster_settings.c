/* SPDX-License-Identifier: MIT */
#include "dtssd/cluster/cluster_settings.h"

#include <string.h>
#include "common/clock.h"
#include "common/text.h"

static uint64_t checksum_of(const struct dtss_cluster *cluster)
{
	uint64_t hash = TEXT_HASH;

	for (size_t i = 0; i < cluster->setting_count; i++) {
		hash = text_hash(hash, cluster->settings[i].name, strlen(cluster->settings[i].name) + 1);
		hash = text_hash(hash, cluster->settings[i].value, strlen(cluster->settings[i].value) + 1);
	}
	return hash;
}

static const char *value_of(const struct settings *s, const char *name)
{
	const struct dtss_setting *found = settings_given(s, name);

	return found && found->value ? found->value : SETTING_DEFAULT;
}

/* Reads the store's settings, with those of own (if not NULL) in their place. */
static int merge(struct settings *merged, const struct dtss_cluster *cluster, const struct settings *own,
		 struct problem *p)
{
	int rc = 0;

	settings_init(merged);
	for (size_t i = 0; i < cluster->setting_count && rc == 0; i++) {
		const struct dtss_setting *stored = &cluster->settings[i];

		if (own && settings_given(own, stored->name))
			continue;
		if (settings_is_cluster_wide(stored->name))
			rc = settings_set(merged, stored->name, stored->value, p);
		else
			log_line(LOG_WARNING, "the cluster's setting %s has no effect in this version", stored->name);
	}
	for (size_t i = 0; own && i < own->given_count && rc == 0; i++)
		rc = settings_set(merged, own->given[i].name, value_of(own, own->given[i].name), p);
	return rc != 0 ? rc : settings_check(merged, SETTINGS_OF_CLUSTER, p);
}

static void log_changes(const struct settings *old, const struct settings *fresh)
{
	for (size_t i = 0; i < fresh->given_count; i++) {
		const char *name = fresh->given[i].name;

		if (strcmp(value_of(old, name), value_of(fresh, name)) != 0)
			log_line(LOG_INFO, "cluster setting: %s = %s", name, value_of(fresh, name));
	}
	for (size_t i = 0; i < old->given_count; i++)
		if (old->given[i].value && !settings_given(fresh, old->given[i].name))
			log_line(LOG_INFO, "cluster setting: %s = " SETTING_DEFAULT, old->given[i].name);
}

/* An outdated file on one machine would otherwise change the whole cluster without notice. */
static void log_overrides(const struct dtss_cluster *cluster, const struct settings *own)
{
	for (size_t i = 0; i < cluster->setting_count; i++) {
		const struct dtss_setting *stored = &cluster->settings[i];

		if (settings_given(own, stored->name) && strcmp(value_of(own, stored->name), stored->value) != 0)
			log_line(LOG_WARNING, "%s changes %s from %s to %s for the whole cluster", own->config,
				 stored->name, stored->value, value_of(own, stored->name));
	}
}

/* dtss cluster init writes these lines only for the first scheduler, so the files of the others are right to lack them. */
static int is_from_cluster_init(const struct dtss_setting *setting)
{
	return (strcmp(setting->name, "reserve_ms") == 0 || strcmp(setting->name, "long_job_ms") == 0) &&
	       setting->value && strcmp(setting->value, "60000") == 0;
}

/* A line that was removed from the file while the scheduler was stopped leaves its value in the store. */
static void log_leftovers(const struct settings *merged, const struct settings *own)
{
	for (size_t i = 0; own->config && i < merged->given_count; i++)
		if (!settings_given(own, merged->given[i].name) && !is_from_cluster_init(&merged->given[i]))
			log_line(LOG_WARNING,
				 "%s does not set %s, but the cluster keeps the value %s; to reset it, set it to %s",
				 own->config, merged->given[i].name, merged->given[i].value, SETTING_DEFAULT);
}

static int publish(struct dtss_node *node, const struct dtss_cluster *cluster, const struct settings *own,
		   struct problem *p)
{
	int rc;

	log_overrides(cluster, own);
	rc = dtss_node_settings(node, own->given, own->given_count);
	return rc == 0 ? 0 : problem_set(p, rc, "cannot store " SETTINGS_OF_CLUSTER ": %s", dtss_strerror(rc));
}

int cluster_settings_update(struct cluster_settings *c, struct dtss_node *node, const struct settings *own,
			    struct dtss_time now)
{
	struct dtss_cluster cluster = { .size = sizeof cluster };
	const struct dtss_member *self;
	int publishing = (c->publish || !c->loaded) && own->given_count > 0, rc;
	struct settings merged;
	struct problem p;

	if (dtss_node_cluster(node, &cluster, &self) != 0)
		return 0;
	if (c->loaded && !publishing && checksum_of(&cluster) == c->checksum &&
	    (!c->recheck_ns || now.mono_ns < c->recheck_ns))
		return 0;
	c->checksum = checksum_of(&cluster);
	c->publish = 0;
	/* Another member may restore the old values before they are read again, and then the checksum would not change. */
	c->recheck_ns = publishing ? now.mono_ns + SETTINGS_RECHECK_MS * NS_PER_MS : 0;
	rc = merge(&merged, &cluster, publishing ? own : NULL, &p);
	if (rc == 0 && publishing)
		rc = publish(node, &cluster, own, &p);
	if (rc != 0) {
		log_line(LOG_ERROR, "%s; %s", p.sentence,
			 c->loaded ? "keeping the current settings" : "set the correct value in the --config file");
		settings_fini(&merged);
		return c->loaded ? 0 : rc;
	}
	merged.sched.cell = own->sched.cell; /* The store records its cell in the task IDs, not as a setting. */
	log_changes(&c->current, &merged);
	if (!c->loaded)
		log_leftovers(&merged, own);
	settings_fini(&c->current);
	c->current = merged;
	c->loaded = 1;
	return 1;
}
