/* SPDX-License-Identifier: MIT */
#include "dtss/store/copy.h"

#include <stdio.h>
#include <string.h>
#include "common/os/libc.h"
#include "common/store_address.h"
#include "dtss/store/copy_settings.h"

#define MEMBER_SILENCE_MS                                                                                              \
	5000 /* A scheduler registers every second, so one that is silent for this long has stopped. */

#define BYTES_MAX_SETTING "store_bytes_max"
#define REMOVE_REPLICAS "remove " STORE_REPLICA_FILE " from the state directory of each scheduler before you start it"
#define MIB 1048576ULL

struct copy {
	struct copy_store source, target;
	struct copy_writer *writer;
	struct dtss_store_info source_info;
	uint64_t epoch; /* the source's */
	struct copy_summary copied;
};

int copy_parse_store(struct copy_store *s, const char *operand, const char *role, int is_target)
{
	s->backend = &copy_sqlite;
	s->address = operand;
	if (postgres_conninfo(operand)) {
		s->backend = &copy_postgres;
		s->address = postgres_conninfo(operand);
	} else if (store_has_replica(operand)) {
		s->backend = store_raft_dir(operand) ? &copy_raft : &copy_redis;
	} else if (strncmp(operand, "sqlite:", strlen("sqlite:")) == 0) {
		s->address += strlen("sqlite:");
	} else if (strpbrk(operand, ":=") || strcmp(operand, "memory") == 0 || strcmp(operand, "-") == 0) {
		/* The operand may be a mistyped address with a password, so it is not printed. */
		say("invalid %s: expected FILE, sqlite:FILE, postgres:CONNINFO, a postgres:// or redis:// URL, or raft:DIR; "
		    "write sqlite:FILE if the file's name contains : or =",
		    role);
		return -1;
	}
	if (!(is_target ? s->backend->open_target : s->backend->open_source)) {
		if (build_is_portable() && s->backend != &copy_sqlite)
			say("cannot use this %s, because all stores but SQLite need Linux", role);
		else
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
	if (copy_parse_store(&c->source, cli->operands[0], "SOURCE", 0) != 0 ||
	    copy_parse_store(&c->target, cli->operands[1], "TARGET", 1) != 0)
		return -1;
	if (cli->store_schema && c->source.backend != &copy_postgres && c->target.backend != &copy_postgres) {
		say("--store-schema needs a PostgreSQL store as SOURCE or TARGET");
		return -1;
	}
	c->source.schema = c->target.schema = cli->store_schema ? cli->store_schema : "dtss";
	return 0;
}

static int has_moved_setting(const struct dtss_cluster *cluster)
{
	for (size_t i = 0; i < cluster->setting_count; i++)
		if (strcmp(cluster->settings[i].name, COPY_MOVED_SETTING) == 0)
			return 1;
	return 0;
}

static const struct dtss_cluster *read_stopped_cluster(struct copy_store *s)
{
	const struct dtss_cluster *cluster = copy_read_cluster(s, NULL, 0);

	if (cluster && has_moved_setting(cluster)) {
		(void)copy_refuse_moved(s);
		return NULL;
	}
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

static int check_submissions(struct copy_store *source)
{
	return source->backend->check_submissions ? source->backend->check_submissions(source) : 0;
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
	return rc < 0 ? copy_fail(s, "open the store", rc) : check_submissions(s);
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

/* Only a store with a replica has a size limit. */
static int pass_settings(struct copy *c, const struct dtss_setting *all, size_t all_count)
{
	struct dtss_store_info target = { .size = sizeof target };
	struct dtss_setting settings[DTSS_SETTINGS_MAX];
	size_t count = 0;

	(void)c->target.store->ops->info(c->target.store, &target);
	for (size_t i = 0; i < all_count; i++) {
		const int saved = target.shared ? 0 : copy_save_setting(&c->target, &all[i]);

		if (saved < 0)
			return -1;
		if (!saved && (target.bytes_max != 0 || strcmp(all[i].name, BYTES_MAX_SETTING) != 0))
			settings[count++] = all[i];
	}
	if (count == 0)
		return 0;
	if (target.shared)
		return copy_read_cluster(&c->target, settings, count) ? 0 : -1;
	say("warning: %s cannot hold the cluster settings; add these lines to dtssd.conf before you start its scheduler:",
	    c->target.name);
	for (size_t i = 0; i < count; i++)
		output_printf(stderr, "%s = %s\n", settings[i].name, settings[i].value);
	return 0;
}

/* Nothing keeps a scheduler from starting on a shared source, so it is checked again. */
static int finish_source(struct copy *c)
{
	const int is_plain_file = !c->source_info.shared && c->source.setting_count == 0;
	const struct dtss_cluster *cluster;

	if (is_plain_file && copy_load_settings(&c->source, (c->copied.flags & DTSS_SUMS_CONFIGURED) != 0) != 0)
		return -1;
	if (!c->source_info.shared)
		return pass_settings(c, c->source.settings, c->source.setting_count);
	cluster = read_stopped_cluster(&c->source);
	if (!cluster)
		return -1;
	if (cluster->epoch != c->epoch || cluster->seq != c->copied.meta.seq) {
		say("%s: a scheduler has used the store during the copy; stop it and copy again", c->source.name);
		return -1;
	}
	return pass_settings(c, cluster->settings, cluster->setting_count);
}

/* The first leader would prune the history of a target that is above 90% of its size limit. */
static int has_room(struct copy_store *target, struct dtss_store_info *ret_info)
{
	*ret_info = (struct dtss_store_info){ .size = sizeof *ret_info };
	(void)target->store->ops->info(target->store, ret_info);
	return ret_info->bytes_max == 0 || ret_info->bytes <= ret_info->bytes_max / 100 * 90;
}

static int make_room(struct copy_store *target)
{
	struct dtss_store_info info;
	char value[24];

	if (has_room(target, &info))
		return 0;
	(void)snprintf(value, sizeof value, "%llu", (2 * info.bytes / MIB + 1) * MIB);
	if (!copy_read_cluster(target, &(struct dtss_setting){ BYTES_MAX_SETTING, value }, 1))
		return -1;
	if (has_room(target, &info)) {
		say("warning: the store has %llu bytes, so the cluster setting " BYTES_MAX_SETTING " was raised to %s",
		    (unsigned long long)info.bytes, value);
		return 0;
	}
	say("%s: the store has %llu bytes, but the server's memory allows only %llu; raise maxmemory to five times the "
	    "size of the store",
	    target->name, (unsigned long long)info.bytes, (unsigned long long)info.bytes_max / 100 * 90);
	return -1;
}

static void close_store(struct copy_store *s)
{
	if (s->store)
		s->store->ops->close(s->store);
	s->store = NULL;
}

void copy_close_store(struct copy_store *s)
{
	close_store(s);
	if (s->backend->clean_up)
		s->backend->clean_up(s);
}

static int finish(struct copy *c)
{
	const uint32_t flags = c->copied.flags & DTSS_SUMS_KEPT;
	struct dtss_import end = { .step = DTSS_IMPORT_END, .flags = flags, .epoch = c->epoch };

	memcpy(end.identity, c->source_info.identity, sizeof end.identity);
	if (c->source.backend->stop_submissions && c->source.backend->stop_submissions(&c->source, c->epoch) != 0)
		return -1;
	if (check_submissions(&c->source) != 0 || finish_source(c) != 0 || make_room(&c->target) != 0 ||
	    copy_write_end(c->writer, &end) != 0)
		return -1;
	close_store(&c->target);
	return c->target.backend->publish ? c->target.backend->publish(&c->target) : 0;
}

static int transfer(struct copy *c)
{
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
	if (c->source.backend->mark_moved && c->source.backend->mark_moved(&c->source) != 0) {
		say("the copy is complete, but the source is not marked as moved; remove the source, or its unfinished "
		    "tasks and schedules may run twice");
		return -1;
	}
	return 0;
}

static int run(struct copy *c)
{
	int rc;

	copy_catch_signals();
	rc = transfer(c);
	copy_writer_close(c->writer);
	copy_close_store(&c->target);
	copy_close_store(&c->source);
	return rc;
}

int command_store_copy(struct cli *cli)
{
	struct copy c = { 0 };
	const uint64_t *counts = c.copied.counts;

	if (parse(cli, &c) != 0)
		return CLI_USAGE;
	if (run(&c) != 0)
		return CLI_FAILED;
	output_printf(stdout, "copied %s to %s\n", c.source.name, c.target.name);
	printf("verified %llu unfinished and %llu finished tasks, %llu bytes of output and %llu events\n",
	       (unsigned long long)counts[COPY_LIVE], (unsigned long long)counts[COPY_HISTORY],
	       (unsigned long long)counts[COPY_OUTPUT], (unsigned long long)counts[COPY_EVENTS]);
	if (c.source.backend == &copy_raft || c.source.backend == &copy_backup)
		printf("as after a restore, the store has a new identity, and new task IDs start at %llu\n",
		       (unsigned long long)c.copied.meta.next_task);
	if (c.source.backend->mark_moved)
		puts("schedulers now refuse the source; to undo that, run dtss store reopen SOURCE");
	if (c.source.backend == &copy_raft)
		puts("the other members of its cluster are not marked, so do not start them again");
	if (c.target.backend == &copy_redis)
		puts(REMOVE_REPLICAS);
	store_print_files_note("copied", NULL);
	puts("if the new store uses the same file storage, start it and run dtss store gc --take-over");
	return CLI_OK;
}

int command_store_reopen(struct cli *cli)
{
	struct copy_store s = { .schema = cli->store_schema ? cli->store_schema : "dtss" };
	int rc;

	if (cli->path || cli->url) {
		say("%s does not apply to store reopen; name the store as STORE", cli->path ? "--path" : "--url");
		return CLI_USAGE;
	}
	if (copy_parse_store(&s, cli->operands[0], "STORE", 0) != 0)
		return CLI_USAGE;
	if (cli->store_schema && s.backend != &copy_postgres) {
		say("--store-schema needs a PostgreSQL store");
		return CLI_USAGE;
	}
	copy_catch_signals();
	rc = s.backend->reopen(&s);
	copy_close_store(&s);
	if (rc != 0)
		return CLI_FAILED;
	output_printf(stdout,
		      "reopened %s; do not use its copy too, or unfinished tasks and schedules will run twice\n",
		      s.name);
	return CLI_OK;
}

int copy_restore(const char *address, const char *backup)
{
	struct copy c = { .source = { .backend = &copy_backup, .address = backup } };

	if (copy_parse_store(&c.target, address, "--store", 1) != 0)
		return CLI_USAGE;
	if (run(&c) != 0)
		return CLI_FAILED;
	output_printf(stdout, "restored %s from %s: %llu unfinished and %llu finished tasks\n", c.target.name, backup,
		      (unsigned long long)c.copied.counts[COPY_LIVE],
		      (unsigned long long)c.copied.counts[COPY_HISTORY]);
	printf("new task IDs start at %llu\n", (unsigned long long)c.copied.meta.next_task);
	puts(store_raft_dir(address) ?
		     "start a scheduler on this directory, and let the others join it with new directories" :
		     REMOVE_REPLICAS);
	store_print_files_note("restored", NULL);
	return CLI_OK;
}
