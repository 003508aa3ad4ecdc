/* SPDX-License-Identifier: MIT */
/*
 * The installed service reads only dtssd.conf. This file finds out which settings the service has had so far, and either appends
 * them to dtssd.conf or refuses.
 */
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <strings.h>
#include <sys/stat.h>
#include <unistd.h>
#include "common/store_address.h"
#include "common/system_unit.h"
#include "common/text_file.h"
#include "dtss/install/install.h"

/* These repeat the package's unit and its postinst. */
#define PACKAGE_FILE PROFILE_SYSTEM_DIR "/package.conf"
#define PACKAGE_STORE "sqlite:" SERVICE_STATE_DIR "/dtssd.db"
#define PACKAGE_LISTEN "127.0.0.1:8080"
#define PACKAGE_LONG_JOB_MS "60000"

#define ROOTS_OWN_STORE "/var/lib/dtss/dtssd.db" /* of dtss cluster init --start */

/* These settings decide where the data is, or how long it is kept. */
static const char *const data_keys[] = { "store-schema",   "state-dir",  "files",
					 "cell",           "keep",       "run_age_ms",
					 "run_count_max",  "key_ttl_ms", "event_bytes_max",
					 "audit_bytes_max" };

/* The service as it would start now. */
struct service {
	struct conf_file config;  /* dtssd.conf, without the additions */
	struct conf_file package; /* empty if the service reads dtssd.conf instead */
	struct conf_file pinned;  /* empty after an installation */
	int reads_config;         /* 1: it reads dtssd.conf */
	const char *store, *listen;
	int has_store; /* 1: that store may hold data */
};

static const char *first_of(const char *preferred, const char *other)
{
	return preferred ? preferred : other;
}

static int both_differ(const char *a, const char *b)
{
	return a && b && strcmp(a, b) != 0;
}

static const char *shown(const char *store)
{
	return store_has_password(store) ? store_type_name(store_type_of(store)) : store;
}

/* ---- the service today ---- */

/* Accepts only options that dtssd.conf makes redundant: --config with that file, and --listen with its address. */
static int read_option(struct service *s, const char *name, const char *value)
{
	if (!value)
		return -1;
	if (strcmp(name, "--config") == 0 && strcmp(value, s->config.path) == 0) {
		s->reads_config = 1;
		return 0;
	}
	s->listen = conf_file_get(&s->config, "listen");
	return strcmp(name, "--listen") == 0 && s->listen && strcmp(value, s->listen) == 0 ? 0 : -1;
}

static int read_options(struct service *s)
{
	char *options, *rest = NULL;
	struct problem p;
	int rc = 0;

	if (system_unit_options(SERVICE_NAME, &options, &p) != 0) {
		say("%s", p.sentence);
		return -1;
	}
	for (char *name = strtok_r(options, " \t=", &rest); name && rc == 0; name = strtok_r(NULL, " \t=", &rest))
		if ((rc = read_option(s, name, strtok_r(NULL, " \t", &rest))) != 0)
			say("OPTIONS in " SYSTEM_UNIT_DEFAULTS " has %s, which would override the new configuration; "
			    "move its options into %s as lines of KEY = VALUE, set OPTIONS=\"\", and run this command again",
			    SERVICE_NAME, name[0] == '-' ? name : "a value",
			    s->reads_config ? s->config.path : PACKAGE_FILE);
	free(options);
	return rc;
}

static int may_hold_data(const char *store)
{
	if (strncasecmp(store, "sqlite:", strlen("sqlite:")) == 0)
		return access(store + strlen("sqlite:"), F_OK) == 0;
	return store_type_of(store) != STORE_TYPE_LOCAL;
}

static int read_service(struct service *s, const struct install *in)
{
	const char *path = in->profile->paths[PROFILE_CONFIG];
	const int is_installed = system_unit_is_installed(SERVICE_NAME);
	const struct conf_file *own;

	s->reads_config = is_installed;
	if ((in->new_config ? conf_file_parse(&s->config, path, in->new_config) : conf_file_read(&s->config, path)) !=
	    0)
		return -1;
	if (read_options(s) != 0 || (!s->reads_config && conf_file_read(&s->package, PACKAGE_FILE) != 0))
		return -1;
	if (!is_installed && conf_file_read(&s->pinned, SERVICE_PINNED_FILE) != 0)
		return -1;
	own = s->reads_config ? &s->config : &s->package;
	s->store = conf_file_get(&s->pinned, "store");
	if (!s->store || (!may_hold_data(s->store) && conf_file_get(own, "store")))
		s->store = conf_file_get(own, "store"); /* The pin of a store that was never used protects nothing. */
	if (!s->store && is_installed && !in->new_config) {
		say("%s no longer sets store; add the line for the store that the service uses, and run this command again",
		    path);
		return -1;
	}
	s->store = first_of(s->store, PACKAGE_STORE);
	s->has_store = may_hold_data(s->store);
	s->listen = first_of(s->listen, conf_file_get(&s->pinned, "listen"));
	s->listen = first_of(s->listen, first_of(conf_file_get(own, "listen"), PACKAGE_LISTEN));
	return 0;
}

/* ---- refusals ---- */

/* Returns the value that a file gives the key, or NULL. */
static const char *configured(const struct service *s, const char *key)
{
	return first_of(conf_file_get(&s->config, key), conf_file_get(&s->package, key));
}

static int check_option(const struct service *s, const char *key, const char *value)
{
	if (!both_differ(value, configured(s, key)))
		return 0;
	say("--%s differs from the setting in %s, and this command never changes it; if that setting is wrong, edit the file",
	    key, conf_file_get(&s->config, key) ? s->config.path : PACKAGE_FILE);
	return -1;
}

static int check_store_stays(const struct service *s, const struct install *in, const char *store)
{
	if (s->has_store && strcmp(store, s->store) != 0) {
		say("the service already has the store %s, and this command never changes the store", shown(s->store));
		say("to switch to %s, stop the service, copy any tasks with dtss store copy, and move the old store away",
		    shown(store));
		return -1;
	}
	if (s->has_store && in->files && !configured(s, "files") && store_type_of(store) == STORE_TYPE_LOCAL) {
		say("the service already keeps its files beside %s; to use --files, stop it, move them, and set files in %s",
		    store, s->reads_config ? s->config.path : PACKAGE_FILE);
		return -1;
	}
	return 0;
}

/* The service is about to read a dtssd.conf that it has not read before. */
static int check_data_settings_stay(const struct service *s)
{
	for (size_t i = 0; s->has_store && !s->reads_config && i < LENGTH(data_keys); i++) {
		if (!conf_file_get(&s->config, data_keys[i]) || conf_file_get(&s->package, data_keys[i]))
			continue;
		say("%s sets %s, which would change where the service keeps its data, or for how long; "
		    "if that is intended, add the same line to " PACKAGE_FILE ", and otherwise remove it",
		    s->config.path, data_keys[i]);
		return -1;
	}
	return 0;
}

/* The CA and the token of an existing cluster must not end up in front of an empty store of their own. */
static int check_no_split(const struct service *s, const struct install *in, const char *store)
{
	const int has_no_store_yet = !s->has_store && !in->store && !configured(s, "store");

	if (in->joins && store_type_of(store) == STORE_TYPE_LOCAL) {
		say("%s exists, so this is a further scheduler of a cluster; give the store that they share with --store",
		    in->profile->paths[PROFILE_TOKEN]);
		return -1;
	}
	if (in->joins && store_type_of(store) == STORE_TYPE_RAFT && !configured(s, "join")) {
		say("a further Raft member would start a cluster of its own; add join = URL, with the URL of a member, "
		    "to " PACKAGE_FILE ", and run this command again");
		return -1;
	}
	if (has_no_store_yet && !in->new_config && access(ROOTS_OWN_STORE, F_OK) == 0) {
		say("the service would not see the tasks in " ROOTS_OWN_STORE
		    "; carry them over as the guide's chapter "
		    "on clusters describes, or start with an empty store by adding --store " PACKAGE_STORE);
		return -1;
	}
	return 0;
}

/* ---- the additions ---- */

static int add(FILE *out, const char *key, const char *value)
{
	const char *quote = "";

	if (strchr(value, '"'))
		quote = "'";
	else if (!value[0] || strpbrk(value, " \t#;'"))
		quote = "\"";
	if (quote[0] && strchr(value, quote[0])) {
		say("cannot write the value of %s, which contains both kinds of quotes; set it in dtssd.conf yourself",
		    key);
		return -1;
	}
	(void)fprintf(out, "%s = %s%s%s\n", key, quote, value, quote);
	return 0;
}

static int is_carried_over(const struct service *s, const struct conf_line *setting)
{
	const int is_from_package = conf_key_is(setting->key, "long_job_ms") &&
				    strcmp(setting->value, PACKAGE_LONG_JOB_MS) == 0;

	if (conf_key_is(setting->key, "listen") || conf_key_is(setting->key, "store"))
		return 0;
	return s->has_store || !is_from_package;
}

static int carry_over(FILE *out, const struct service *s)
{
	struct stat st;
	const int is_private = stat(PACKAGE_FILE, &st) == 0 && !(st.st_mode & S_IROTH);

	for (size_t i = 0; i < s->package.count; i++) {
		const struct conf_line *setting = &s->package.settings[i];
		const char *present = conf_file_get(&s->config, setting->key);

		if (!is_carried_over(s, setting) || (present && strcmp(present, setting->value) == 0))
			continue;
		if (present) {
			say(PACKAGE_FILE " sets %s to another value than %s does; remove one of the two settings",
			    setting->key, s->config.path);
			return -1;
		}
		if (is_private) {
			say(PACKAGE_FILE
			    " is private, so its setting %s is not copied into %s, which all users can read; "
			    "remove the setting, or make the file readable",
			    setting->key, s->config.path);
			return -1;
		}
		if (add(out, setting->key, setting->value) != 0)
			return -1;
	}
	return 0;
}

static int add_store(FILE *out, const struct service *s, const char *store)
{
	if (conf_file_get(&s->config, "store"))
		return 0;
	if (!store_has_password(store))
		return add(out, "store", store);
	say("the service's store contains a password, but all users can read %s; take it out, and pass it in PGPASSWORD "
	    "or with Redis's password_file",
	    s->config.path);
	return -1;
}

static void add_new_cluster_settings(FILE *out, const struct service *s)
{
	const char *long_job_ms = configured(s, "long_job_ms");

	if (!configured(s, "reserve_ms"))
		(void)fputs(NEW_CLUSTER_RESERVE, out);
	if (!long_job_ms || strcmp(long_job_ms, PACKAGE_LONG_JOB_MS) == 0)
		(void)fputs(NEW_CLUSTER_LONG_JOB, out);
}

static int make_additions(struct install *in, const struct service *s, const char *store)
{
	size_t len;
	FILE *out = open_memstream(&in->additions, &len);
	int rc;

	if (!out)
		return out_of_memory();
	rc = add_store(out, s, store);
	if (rc == 0 && in->files && !configured(s, "files"))
		rc = add(out, "files", in->files);
	if (rc == 0)
		rc = carry_over(out, s);
	if (in->new_config && !in->has_token && !s->has_store)
		add_new_cluster_settings(out, s);
	return fclose(out) == 0 ? rc : out_of_memory();
}

static int parse_result(struct install *in)
{
	const char *path = in->profile->paths[PROFILE_CONFIG];
	char *old = NULL, *whole;
	struct problem p;
	size_t len;
	int rc;

	if (!in->new_config && text_file_read(path, CONFIG_BYTES_MAX, &old, &len, &p) != 0) {
		say("%s", p.sentence);
		return -1;
	}
	rc = asprintf(&whole, "%s\n%s", first_of(in->new_config, old), in->additions);
	free(old);
	if (rc < 0)
		return out_of_memory();
	rc = conf_file_parse(&in->config, path, whole);
	free(whole);
	return rc;
}

static int plan(struct install *in, const struct service *s)
{
	const char *store = first_of(in->store, first_of(configured(s, "store"), s->store));
	const char *listen = conf_file_get(&s->config, "listen");

	if (!listen) {
		say("%s does not set listen; add a line such as listen = 0.0.0.0:8443", s->config.path);
		return -1;
	}
	in->joins = in->has_token && in->new_config && !s->has_store;
	in->has_new_store = strcmp(store, s->store) != 0;
	if (check_option(s, "store", in->store) != 0 || check_option(s, "files", in->files) != 0)
		return -1;
	if (check_store_stays(s, in, store) != 0 || check_data_settings_stay(s) != 0 ||
	    check_no_split(s, in, store) != 0)
		return -1;
	if (s->has_store && strcmp(listen, s->listen) != 0 && !(in->old_listen = strdup(s->listen)))
		return out_of_memory();
	return make_additions(in, s, store) == 0 ? parse_result(in) : -1;
}

int install_plan_settings(struct install *in)
{
	struct service s = { 0 };
	const int rc = read_service(&s, in) == 0 ? plan(in, &s) : -1;

	conf_file_free(&s.config);
	conf_file_free(&s.package);
	conf_file_free(&s.pinned);
	return rc;
}
