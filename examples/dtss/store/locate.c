/* SPDX-License-Identifier: MIT */
#include "dtss/store/locate.h"

#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include "common/address/url.h"
#include "common/conf_line.h"
#include "common/saved.h"
#include "common/store_address.h"
#include "common/text_file.h"
#include "dtss/home/home.h"
#include "dtss/up/chosen.h"
#include "dtss/up/up.h"

#define SQLITE_SCHEME "sqlite:"

int store_is_postgres(const char *address)
{
	return store_type_of(address) == STORE_TYPE_POSTGRES;
}

int refuse_replicated(const char *source)
{
	say("%s must name a file, not a Redis or Raft store; to back up or restore such a store, name it with --store, "
	    "as in dtss store backup --store ADDRESS backup.db",
	    source);
	return -1;
}

int refuse_postgres(const char *source)
{
	say("%s names a PostgreSQL store, but backup, restore and check do not work on one; use pg_dump, "
	    "pg_restore and pg_amcheck; see dtss_admin(7)",
	    source);
	return -1;
}

static int refuse_address(const char *source, const char *address)
{
	if (store_is_postgres(address))
		return refuse_postgres(source);
	if (store_has_replica(address))
		return refuse_replicated(source);
	say("%s is %s, but dtss store works on the store's file; run it on the scheduler's machine with --path FILE",
	    source, url_for_message(address));
	return -1;
}

/* The setting "store" in the text of a dtssd.conf, which is modified; NULL if it is not set. */
static const char *store_setting(char *text)
{
	const char *found = NULL;
	struct conf_line setting;

	for (char *line = saved_line(&text); line; line = saved_line(&text))
		if (!conf_line_read(line, &setting) && setting.key && conf_key_is(setting.key, "store"))
			found = setting.value;
	return found;
}

/* dtss up runs its scheduler in the root directory. */
static int read_config(const char *config, struct located *ret)
{
	struct problem p = { 0 };
	const char *store;
	char *text;
	size_t len;
	int rc = 0;

	if (text_file_read(config, CONFIG_BYTES_MAX, &text, &len, &p) != 0) {
		say("cannot find the store of dtss up: %s; name it with --path FILE", p.sentence);
		return -1;
	}
	store = store_setting(text);
	if (store && strncmp(store, SQLITE_SCHEME, strlen(SQLITE_SCHEME)) == 0) {
		store += strlen(SQLITE_SCHEME);
		snprintf(ret->path, sizeof ret->path, "%s%s", store[0] == '/' ? "" : "/", store);
	} else if (store_type_of(store) != STORE_TYPE_LOCAL) {
		rc = refuse_address(config, store);
	} else if (store) {
		say("%s sets store = %s, which is not a file; name a store file with --path FILE", config, store);
		rc = -1;
	}
	free(text);
	return rc;
}

static int locate_own(const struct cli *cli, struct home *home, int create, struct located *ret)
{
	struct cli saved = { .table = cli->table };
	struct problem p = { 0 };
	char *text = NULL;
	int rc;

	if (create && statedir_open(home->dir, &p) != 0) {
		say("%s", p.sentence);
		return -1;
	}
	ret->is_own = 1;
	snprintf(ret->path, sizeof ret->path, "%s/dtssd.db", home->dir);
	rc = chosen_read(&saved, home, &text);
	for (size_t i = 0; rc == 0 && i < saved.up_count; i++)
		if (strcmp(saved.up[i].option, "--config") == 0)
			rc = read_config(saved.up[i].value, ret);
	free(text);
	return rc;
}

/* After dtss down, the last address still stands for this store, unless another program has taken its port. */
static int is_own_url(const struct cli *cli, struct home *home, const char *url)
{
	struct cli saved = { .table = cli->table };
	char own_url[URL_LEN_MAX], *text = NULL;
	int rc;

	if (home_url(home, own_url) == 0)
		return strcmp(url, own_url) == 0;
	rc = chosen_read(&saved, home, &text);
	free(text);
	return rc == 0 && strcmp(url, home->last_url) == 0 && up_port(url, 0) != 0;
}

int locate_store(const struct cli *cli, int create, struct located *ret)
{
	const char *path = cli->path || cli->url ? cli->path : env_value("DTSS_PATH");
	const char *url = cli->url ? cli->url : env_value("DTSS_URL");
	struct home home;

	*ret = (struct located){ 0 };
	if (path && (strstr(path, "://") || store_type_of(path) != STORE_TYPE_LOCAL))
		return refuse_address(cli->path ? "--path" : "DTSS_PATH", path);
	if (path && (!path[0] || strlen(path) >= PATH_LEN_MAX)) {
		say("invalid store path \"%.80s\": expected 1 to %d bytes", path, PATH_LEN_MAX - 1);
		return -1;
	}
	if (path) {
		memcpy(ret->path, path, strlen(path) + 1);
		return 0;
	}
	if (home_find(&home) != 0) {
		say("there is no state directory, because HOME is not set; name the store with --path FILE");
		return -1;
	}
	if (url && !is_own_url(cli, &home, url))
		return refuse_address(cli->url ? "--url" : "DTSS_URL", url);
	return locate_own(cli, &home, create, ret);
}
