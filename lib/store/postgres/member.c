/* SPDX-License-Identifier: MIT */
#include <string.h>
#include "store/contract_shared.h"
#include "store/postgres/postgres.h"

/* Of several changes to one setting, the last counts. */
static int is_superseded(const struct dtss_registration *r, size_t i)
{
	for (size_t later = i + 1; later < r->setting_count; later++)
		if (strcmp(r->settings[later].name, r->settings[i].name) == 0)
			return 1;
	return 0;
}

static void add_registration(struct pg_params *params, const struct dtss_registration *r)
{
	const struct dtss_member none = { 0 }, *m = r->member != NULL ? r->member : &none;
	const uint64_t values[] = { m->epoch, m->seq, m->lag_ms, m->release, contract_member_state(m) };
	struct pg_param *numbers, *names, *texts;

	pg_text(params, m->holder);
	pg_text(params, m->url);
	numbers = pg_array(params, PG_INT8);
	names = pg_array(params, PG_TEXT);
	texts = pg_array(params, PG_TEXT);
	for (size_t i = 0; i < sizeof values / sizeof values[0]; i++)
		pg_array_int(numbers, values[i]);
	for (size_t i = 0; i < r->setting_count; i++) {
		if (is_superseded(r, i))
			continue;
		pg_array_text(names, r->settings[i].name);
		pg_array_text(texts, r->settings[i].value);
	}
}

static void read_head(struct pg_store *s, const PGresult *result, struct contract_cluster *response)
{
	response->cluster = (struct dtss_cluster){
		.size = sizeof response->cluster,
		.epoch = pg_get_int(result, 0, 3),
		.seq = pg_get_int(result, 0, 4),
		.members = response->members,
		.settings = response->settings,
		.fork_seq = pg_get_int(result, 0, 5),
		.fork_fence = pg_get_int(result, 0, 6),
		.fork_epoch = pg_get_int(result, 0, 7),
		.lost = pg_get_int(result, 0, 8),
	};
	(void)pthread_mutex_lock(&s->base.lock);
	if (PQgetlength(result, 0, 2) == DTSS_IDENTITY_LEN)
		memcpy(s->info.identity, PQgetvalue(result, 0, 2), DTSS_IDENTITY_LEN);
	s->info.durability = (uint32_t)pg_get_int(result, 0, 9);
	(void)pthread_mutex_unlock(&s->base.lock);
}

static void read_row(PGresult *result, int row, struct contract_cluster *response)
{
	struct dtss_cluster *cluster = &response->cluster;
	const char *first = pg_get_text(result, row, 1), *second = pg_get_text(result, row, 2);
	int is_member = strcmp(PQgetvalue(result, row, 0), "member") == 0;

	if (!is_member && cluster->setting_count < DTSS_SETTINGS_MAX)
		response->settings[cluster->setting_count++] = (struct dtss_setting){ first, second };
	if (is_member && cluster->member_count < DTSS_MEMBERS_MAX)
		response->members[cluster->member_count++] = (struct dtss_member){
			.holder = first,
			.url = second,
			.epoch = pg_get_int(result, row, 3),
			.seq = pg_get_int(result, row, 4),
			.lag_ms = pg_get_int(result, row, 5),
			.release = (uint32_t)pg_get_int(result, row, 6),
			.state = (uint32_t)pg_get_int(result, row, 7),
			.age_ms = pg_get_int(result, row, 8),
			.leader = (uint32_t)pg_get_int(result, row, 9),
			.reserved = (uint32_t)(pg_get_int(result, row, 7) >> 32),
		};
}

int pg_member(struct pg_lane *lane, struct lane_op *o)
{
	struct contract_cluster *response = (void *)buffer_extend(&o->items, sizeof *response);
	struct pg_params params = { 0 };
	const char *kind;
	int error;

	if (response == NULL)
		return DTSS_E_NOMEM;
	add_registration(&params, o->op.u.registration);
	error = pg_call(&lane->conn, "SELECT * FROM @.register($1, $2, $3, $4, $5)", &params, &pg_op_of(o)->result);
	if (error < 0)
		return error;
	kind = PQgetvalue(pg_op_of(o)->result, 0, 0);
	if (strcmp(kind, "head") != 0) {
		o->done.result = strcmp(kind, "members") == 0 ? DTSS_E_FULL : DTSS_E_TOO_BIG;
		return DTSS_OK;
	}
	read_head(lane->store, pg_op_of(o)->result, response);
	for (int row = 1; row < PQntuples(pg_op_of(o)->result); row++)
		read_row(pg_op_of(o)->result, row, response);
	o->done.u.cluster = &response->cluster;
	return DTSS_OK;
}
