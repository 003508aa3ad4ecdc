/* SPDX-License-Identifier: MIT */
#include "dtss/store/copy.h"

#include <stdio.h>
#include <string.h>
#include "dtss/store/locate.h"

#define MEMBER_SILENCE_MS                                                                                              \
	5000 /* A scheduler registers every second, so one that is silent for this long has stopped. */

struct copy {
	struct copy_store source, target;
	struct copy_writer *writer;
	struct dtss_store_info source_info;
	uint64_t epoch; /* the source's */
	struct copy_summary copied;
};

static int parse_store(struct copy_store *s, const char *operand, const char *role)
{
	s->backend = &copy_sqlite;
	s->address = operand;
	if (store_is_postgres(operand)) {
		s->backend = &copy_postgres;
		s->address += strncmp(operand + strcspn(operand, ":"), "://", 3) == 0 ? 0 : strlen("postgres:");
	} else if (strncmp(operand, "sqlite:", strlen("sqlite:")) == 0) {
		s->address += strlen("sqlite:");
	} else if (strpbrk(operand, ":=") || strcmp(operand, "memory") == 0 || strcmp(operand, "-") == 0) {
		/* The operand may be a mistyped address with a password, so it is not printed. */
		say("invalid %s: expected FILE, sqlite:FILE, postgres:CONNINFO or a postgres:// URL; "
		    "write sqlite:FILE if the file's name contains : or =",
		    role);
		return -1;
	}
	if (!s->backend->open_source) {
		say("cannot use this %s, because dtss was built without %s", role, s->backend->package);
		return -1;
	}
	return 0;
}

static int parse(const struct cli *cli, struct copy *c)
{
	if (cli->path || cli->url) {
		say("%s does not apply to store copy; name the stores as SOURCE and TARGET",
		    cli->path ? "--path" : "--url");
		return -1;
	}
	if (parse_store(&c->source, cli->operands[0], "SOURCE") != 0 ||
	    parse_store(&c->target, cli->operands[1], "TARGET") != 0)
		return -1;
	if (cli->store_schema && c->source.backend != &copy_postgres && c->target.backend != &copy_postgres) {
		say("--store-schema needs a PostgreSQL store as SOURCE or TARGET");
		return -1;
	}
	c->source.schema = c->target.schema = cli->store_schema ? cli->store_schema : "dtss";
	return 0;
}

/* The result is valid until the next call on the store. NULL: an error was printed. */
static const struct dtss_cluster *read_cluster(struct copy_store *s, const struct dtss_setting *settings, size_t count)
{
	struct dtss_registration registration = { sizeof registration, NULL, settings, count };
	struct dtss_store_op op = { .type = DTSS_STORE_MEMBER, .u.registration = &registration };
	struct dtss_store_done done;
	int rc = copy_call(s, &op, &done);

	if (rc == 0)
		return done.u.cluster;
	(void)copy_fail(s, count ? "write the cluster settings" : "read the list of schedulers", rc);
	return NULL;
}

static const struct dtss_cluster *read_stopped_cluster(struct copy_store *s)
{
	const struct dtss_cluster *cluster = read_cluster(s, NULL, 0);

	for (size_t i = 0; cluster && i < cluster->member_count; i++) {
		const struct dtss_member *member = &cluster->members[i];

		if (member->leader || member->age_ms < MEMBER_SILENCE_MS) {
			say("%s: the store is in use by the scheduler %s, last seen %.1f seconds ago; stop all of its "
			    "schedulers first",
			    s->name, member->url[0] ? member->url : member->holder, (double)member->age_ms / 1000);
			return NULL;
		}
	}
	return cluster;
}

/* A store that is not shared is locked while it is open, and reveals its epoch only by granting the next one. */
static int open_source(struct copy *c)
{
	struct dtss_store_op lead = { .type = DTSS_STORE_LEAD, .u.lead.holder = "dtss store copy" };
	struct copy_store *s = &c->source;
	const struct dtss_cluster *cluster;
	struct dtss_store_done done;
	int rc;

	if (s->backend->open_source(s) != 0)
		return -1;
	c->source_info.size = sizeof c->source_info;
	rc = s->store->ops->info(s->store, &c->source_info);
	if (rc == 0 && c->source_info.shared) {
		cluster = read_stopped_cluster(s);
		if (!cluster)
			return -1;
		c->epoch = cluster->epoch;
		rc = s->store->ops->info(s->store, &c->source_info); /* It has connected now, and knows its identity. */
	} else if (rc == 0 && (rc = copy_call(s, &lead, &done)) == 0) {
		c->epoch = done.u.epoch;
	}
	return rc < 0 ? copy_fail(s, "open the store", rc) : s->backend->check_submissions(s);
}

static int verify(struct copy *c)
{
	struct copy_summary found;

	if (copy_read(&c->target, NULL, &found) != 0)
		return -1;
	for (size_t part = 0; part < COPY_PARTS; part++) {
		if (found.counts[part] != c->copied.counts[part] ||
		    found.checksums[part] != c->copied.checksums[part]) {
			say("%s: verification failed: the checksum of the %s differs from the source's (%llu written, %llu read)",
			    c->target.name, copy_part_names[part], (unsigned long long)c->copied.counts[part],
			    (unsigned long long)found.counts[part]);
			return -1;
		}
	}
	return 0;
}

/* Nothing keeps a scheduler from starting on a shared source, so it is checked again. Its settings are passed on. */
static int finish_shared_source(struct copy *c)
{
	const struct dtss_cluster *cluster = read_stopped_cluster(&c->source);
	struct dtss_store_info target = { .size = sizeof target };

	if (!cluster)
		return -1;
	if (cluster->epoch != c->epoch || cluster->seq != c->copied.meta.seq) {
		say("%s: a scheduler has used the store during the copy; stop it and copy again", c->source.name);
		return -1;
	}
	if (cluster->setting_count == 0)
		return 0;
	if (c->target.store->ops->info(c->target.store, &target) == 0 && target.shared)
		return read_cluster(&c->target, cluster->settings, cluster->setting_count) ? 0 : -1;
	say("warning: %s cannot hold the cluster settings; add these lines to dtssd.conf before you start its scheduler:",
	    c->target.name);
	for (size_t i = 0; i < cluster->setting_count; i++)
		output_printf(stderr, "%s = %s\n", cluster->settings[i].name, cluster->settings[i].value);
	return 0;
}

static void close_store(struct copy_store *s)
{
	if (s->store)
		s->store->ops->close(s->store);
	s->store = NULL;
}

static int finish(struct copy *c)
{
	struct dtss_import end = { .step = DTSS_IMPORT_END, .flags = c->copied.flags, .epoch = c->epoch };

	memcpy(end.identity, c->source_info.identity, sizeof end.identity);
	if (c->source.backend->stop_submissions && c->source.backend->stop_submissions(&c->source, c->epoch) != 0)
		return -1;
	if (c->source.backend->check_submissions(&c->source) != 0 ||
	    (c->source_info.shared && finish_shared_source(c) != 0) || copy_write_end(c->writer, &end) != 0)
		return -1;
	close_store(&c->target);
	return c->target.backend->publish ? c->target.backend->publish(&c->target) : 0;
}

static int run(struct copy *c)
{
	const uint64_t *counts = c->copied.counts;

	if (open_source(c) != 0 || c->target.backend->open_target(&c->target) != 0)
		return -1;
	c->writer = copy_writer_open(&c->target);
	if (!c->writer)
		return -1;
	if (copy_read(&c->source, c->writer, &c->copied) != 0 || verify(c) != 0 || finish(c) != 0) {
		say("the copy is incomplete; the source is intact, and you can run the same command again");
		return -1;
	}
	if (c->source.backend->print_omissions)
		c->source.backend->print_omissions(&c->source);
	output_printf(stdout, "copied %s to %s\n", c->source.name, c->target.name);
	printf("verified %llu unfinished and %llu finished tasks, %llu bytes of output and %llu events\n",
	       (unsigned long long)counts[COPY_LIVE], (unsigned long long)counts[COPY_HISTORY],
	       (unsigned long long)counts[COPY_OUTPUT], (unsigned long long)counts[COPY_EVENTS]);
	printf("use only one of the two stores from now on, or unfinished tasks and schedules will run twice\n");
	return 0;
}

int command_store_copy(struct cli *cli)
{
	struct copy c = { 0 };
	struct copy_store *const stores[] = { &c.target, &c.source };
	int rc;

	if (parse(cli, &c) != 0)
		return CLI_USAGE;
	copy_catch_signals();
	rc = run(&c);
	copy_writer_close(c.writer);
	for (size_t i = 0; i < 2; i++) {
		close_store(stores[i]);
		if (stores[i]->backend->clean_up)
			stores[i]->backend->clean_up(stores[i]);
	}
	return rc == 0 ? CLI_OK : CLI_FAILED;
}
