/* SPDX-License-Identifier: MIT */
#include "support/ha.h"

#include <check.h>
#include <poll.h>
#include <signal.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/wait.h>
#include <unistd.h>
#include <dtss.h>
#include "dtss-agent/exec/tree.h"

#define PAUSE_MS 10

static void member_path(const struct ha *h, size_t i, const char *suffix, char path[128])
{
	snprintf(path, 128, "%s/member%zu.%s", h->c.dir, i, suffix);
}

static void pause_or_fail(const struct ha *h, uint64_t began_ns, const char *what)
{
	if (dtss_now().mono_ns - began_ns > CLUSTER_WAIT_MS * UINT64_C(1000000))
		ck_abort_msg("%s; the first member logged:\n%.3000s", what, file_text(h->members[0].err));
	poll(NULL, 0, PAUSE_MS);
}

void ha_configure(struct ha *h, size_t i, const char *config)
{
	char path[128];
	FILE *file;

	member_path(h, i, "conf", path);
	file = fopen(path, "we");
	ck_assert_ptr_nonnull(file);
	fprintf(file, "%s%s", config ? config : "", config && strstr(config, "lead_ms") ? "" : "lead_ms = 2000\n");
	ck_assert_int_eq(fclose(file), 0);
}

static int is_kind(const struct ha *h, const char *kind)
{
	return strcmp(h->kind, kind) == 0;
}

void ha_address(const struct ha *h, size_t i, char address[HA_ADDRESS_MAX])
{
	if (is_kind(h, "raft"))
		snprintf(address, HA_ADDRESS_MAX, "raft:%s/member%zu", h->c.store, i);
	else
		snprintf(address, HA_ADDRESS_MAX, "%s", h->store);
}

void ha_state_dir(const struct ha *h, size_t i, char path[128])
{
	snprintf(path, 128, "%s/member%zu%s", h->c.store, i, is_kind(h, "raft") ? "/replica" : "");
}

struct arguments {
	char store[HA_ADDRESS_MAX], config[128], value[128];
	const char *option; /* which takes the value; NULL: none */
};

/* A Raft member without a directory joins a running one. */
static void member_arguments(const struct ha *h, size_t i, struct arguments *a)
{
	ck_assert_uint_lt(i, HA_MEMBERS_MAX);
	member_path(h, i, "conf", a->config);
	ha_address(h, i, a->store);
	ha_state_dir(h, i, a->value);
	a->option = is_kind(h, "redis") ? "--state-dir" : is_kind(h, "postgres") ? "--store-schema" : NULL;
	if (is_kind(h, "postgres"))
		snprintf(a->value, sizeof a->value, "%s", h->schema);
	for (size_t j = 0; j < h->count && a->option == NULL && access(a->store + strlen("raft:"), F_OK) != 0; j++) {
		a->option = h->members[j].pid != 0 ? "--join" : NULL;
		snprintf(a->value, sizeof a->value, "%s", h->members[j].url);
	}
}

int ha_fails(struct ha *h, size_t i, char *err, size_t cap)
{
	struct arguments a;
	char listen_at[32];
	int status, is_new;

	member_arguments(h, i, &a);
	is_new = is_kind(h, "raft") && a.option != NULL;
	snprintf(listen_at, sizeof listen_at, "127.0.0.1:%u", h->members[i].port);
	status = dtssd_fails(err, cap, "--listen", listen_at, "--store", a.store, "--config", a.config, a.option,
			     a.value, NULL);
	if (is_new)
		(void)tree_remove(a.store + strlen("raft:")); /* It may not have been created. */
	return status;
}

static void found_cluster(const char *store)
{
	char err[1024];

	ck_assert_msg(dtssd_fails(err, sizeof err, "--create-store", "--store", store, NULL) == 0, "%s", err);
}

void ha_start(struct ha *h, size_t i)
{
	struct dtssd_run *run = &h->members[i];
	struct arguments a;
	char log[128];

	member_arguments(h, i, &a);
	member_path(h, i, "log", log);
	snprintf(run->err, sizeof run->err, "%.95s", log);
	if (is_kind(h, "raft") && a.option == NULL && access(a.store + strlen("raft:"), F_OK) != 0)
		found_cluster(a.store);
	dtssd_again(run, "--store", a.store, "--config", a.config, a.option, a.value, NULL);
	h->count = i < h->count ? h->count : i + 1;
	h->c.servers[0] = '\0';
	for (size_t j = 0, len = 0; j < h->count; j++)
		len += (size_t)snprintf(h->c.servers + len, sizeof h->c.servers - len, "%s%s", j ? "," : "",
					h->members[j].url);
}

int ha_stop(struct ha *h, size_t i, int signal_number)
{
	return dtssd_stop(&h->members[i], signal_number);
}

void ha_freeze(struct ha *h, size_t i)
{
	siginfo_t info;

	ck_assert_int_eq(kill(h->members[i].pid, SIGSTOP), 0);
	ck_assert_int_eq(waitid(P_PID, (id_t)h->members[i].pid, &info, WSTOPPED | WNOWAIT), 0);
}

static int is_running(const struct dtssd_run *run)
{
	siginfo_t info = { 0 };

	if (run->pid == 0)
		return 0;
	ck_assert_int_eq(waitid(P_PID, (id_t)run->pid, &info, WSTOPPED | WEXITED | WNOHANG | WNOWAIT), 0);
	ck_assert_msg(info.si_pid == 0 || info.si_code == CLD_STOPPED, "a member has exited:\n%.3000s",
		      file_text(run->err));
	return info.si_pid == 0;
}

static json_t *member_get(const struct ha *h, size_t i, const char *path, long *ret_status)
{
	struct cluster one = h->c;

	memcpy(one.url, h->members[i].url, sizeof one.url);
	return cluster_call(&one, "GET", path, NULL, ret_status);
}

size_t ha_leader(struct ha *h)
{
	for (uint64_t began_ns = dtss_now().mono_ns;; pause_or_fail(h, began_ns, "no member becomes the leader")) {
		for (size_t i = 0; i < h->count; i++) {
			long status = 0;

			if (is_running(&h->members[i]))
				json_decref(member_get(h, i, "/readyz", &status));
			if (status == 200) {
				memcpy(h->c.url, h->members[i].url, sizeof h->c.url);
				return i;
			}
		}
	}
}

static int follows(const struct ha *h, size_t i, const json_t *cluster)
{
	json_t *health = member_get(h, i, "/healthz", NULL), *member;
	int knows = strcmp(cluster_text(health, "leader_url"), h->c.url) == 0, listed = 0;
	size_t n;

	json_decref(health);
	json_array_foreach (json_object_get(cluster, "members"), n, member)
		listed |= strcmp(cluster_text(member, "url"), h->members[i].url) == 0 &&
			  strcmp(cluster_text(member, "state"), "standby") == 0 &&
			  cluster_number(member, "lag_ms") == 0;
	json_array_foreach (json_object_get(cluster, "raft_members"), n, member)
		if (strcmp(cluster_text(member, "url"), h->members[i].url) == 0)
			listed = listed && strcmp(cluster_text(member, "role"), "voter") == 0;
	return knows && listed;
}

size_t ha_settled(struct ha *h)
{
	for (uint64_t began_ns = dtss_now().mono_ns;;
	     pause_or_fail(h, began_ns, "a member does not follow the leader")) {
		size_t leader = ha_leader(h), waiting = 0;
		json_t *cluster = member_get(h, leader, "/api/v2/cluster", NULL);

		for (size_t i = 0; i < h->count; i++)
			waiting += i != leader && is_running(&h->members[i]) && !follows(h, i, cluster);
		json_decref(cluster);
		if (waiting == 0)
			return leader;
	}
}

static void await_one_registration(struct ha *h, size_t i)
{
	const size_t leader = ha_leader(h);

	for (uint64_t began_ns = dtss_now().mono_ns;; pause_or_fail(h, began_ns, "a member does not register")) {
		const long long waited_ms = (long long)((dtss_now().mono_ns - began_ns) / 1000000);
		json_t *cluster = member_get(h, leader, "/api/v2/cluster", NULL), *member;
		int is_fresh = 0;
		size_t at;

		json_array_foreach (json_object_get(cluster, "members"), at, member)
			is_fresh |= strcmp(cluster_text(member, "url"), h->members[i].url) == 0 &&
				    cluster_number(member, "age_ms") < waited_ms;
		json_decref(cluster);
		if (is_fresh)
			return;
	}
}

/* The leader updates the agents' list a moment after it has seen the first registration, and so before it sees the second. */
void ha_await_registration(struct ha *h, size_t i)
{
	await_one_registration(h, i);
	await_one_registration(h, i);
}

int ha_available(void)
{
	return shared_store_available(shared_store_selected());
}

static void prepare(struct ha *h, const char *kind, const struct postgres *pg, const char *address)
{
	*h = (struct ha){ .kind = kind };
	cluster_prepare(&h->c, NULL);
	if (is_kind(h, "postgres")) {
		if (pg)
			h->pg = *pg;
		else
			postgres_shared(&h->pg);
		postgres_name(h->schema);
		snprintf(h->store, sizeof h->store, "postgres:%s", h->pg.conninfo);
	} else if (is_kind(h, "redis")) {
		if (!address)
			redis_open(&h->redis, SHARED_STORE_REDIS_SETTINGS);
		snprintf(h->store, sizeof h->store, "%s", address ? address : h->redis.url);
	}
}

static void start_members(struct ha *h, size_t count, const char *config)
{
	for (size_t i = 0; i < HA_MEMBERS_MAX; i++)
		ha_configure(h, i, config);
	for (size_t i = 0; i < count; i++)
		ha_start(h, i);
	if (count > 0)
		(void)ha_settled(h);
}

void ha_open(struct ha *h, const struct postgres *pg, size_t count, const char *config)
{
	prepare(h, pg ? "postgres" : shared_store_selected(), pg, NULL);
	start_members(h, count, config);
}

void ha_open_on(struct ha *h, const char *kind, const char *address, size_t count, const char *config)
{
	prepare(h, kind, NULL, address);
	start_members(h, count, config);
}

void ha_open_private(struct ha *h, size_t count, const char *config)
{
	struct postgres pg;

	if (shared_store_is("postgres"))
		postgres_private(&pg, "");
	ha_open(h, shared_store_is("postgres") ? &pg : NULL, count, config);
	h->server = count > 0 ? ha_leader(h) : 0;
}

void ha_kill_server(struct ha *h)
{
	if (is_kind(h, "raft"))
		(void)ha_stop(h, h->server, SIGKILL);
	else if (is_kind(h, "redis"))
		redis_kill(&h->redis);
	else
		postgres_kill(&h->pg);
}

void ha_start_server(struct ha *h)
{
	if (is_kind(h, "raft"))
		ha_start(h, h->server);
	else if (is_kind(h, "redis"))
		redis_start(&h->redis, SHARED_STORE_REDIS_SETTINGS);
	else
		postgres_start(&h->pg, "");
}

void ha_close(struct ha *h)
{
	cluster_stop_agents(&h->c);
	for (size_t i = 0; i < h->count; i++)
		dtssd_clean(&h->members[i]);
	if (h->redis.port != 0)
		redis_close(&h->redis);
	cluster_close(&h->c);
}
