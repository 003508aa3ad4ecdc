/* SPDX-License-Identifier: MIT */
#include "base/hash.h"
#include "store/contract_shared.h"
#include "store/replicated/replicated.h"

/* Applying LEAD and MEMBER: epochs, forks of the log, members and settings. The rules are those of the PostgreSQL store. */

#define MEMBER_SILENT_US 10000000 /* A full cluster gives up a member that has been silent for this long. */
#define BYTES_MAX_SETTING "store_bytes_max"

/* ---- forks ---- */

/* All replicas must arrive at the same identity, so the entry's time is the only source of randomness. */
static void renew_identity(struct replica_head *head, uint64_t stamp_us)
{
	for (size_t i = 0; i < DTSS_IDENTITY_LEN; i += 8)
		(void)wire_add64(head->identity + i, hash_word(wire_load64(head->identity + i) ^ hash_word(stamp_us)));
}

/* A scheduler has seen this batch. If the log lacks it, all writes stop until the next LEAD, which forks. */
int repl_apply_witness(struct replica *r, uint64_t epoch, uint64_t seq, uint64_t stamp_us)
{
	struct replica_head *head = &r->head;

	if (epoch == 0 || head->importing)
		return SQLITE_OK;
	if (epoch < head->fork_epoch && seq > head->fork_seq + head->lost) {
		if (head->lost == 0)
			renew_identity(head, stamp_us);
		head->lost = seq - head->fork_seq;
	} else if (epoch >= head->fork_epoch && seq > head->seq && seq > head->seen_seq) {
		head->seen_seq = seq;
		head->leads = 0;
		return epoch > head->epoch ? replica_set_epoch(r, epoch) : SQLITE_OK;
	}
	return SQLITE_OK;
}

static int read_counters(struct sqlite_store *db, struct dtss_meta_record *ret_meta)
{
	sqlite3_stmt *st = db->statements[STATEMENT_NUMBER_GET];
	struct dtss_record_body *body;
	int rc = sqlite3_bind_text(st, 1, "record", -1, SQLITE_STATIC);

	if (rc == SQLITE_OK)
		rc = sqlite3_step(st);
	if (rc == SQLITE_ROW) {
		const void *data = sqlite3_column_blob(st, 0);
		int error = dtss_record_decode(data, (size_t)sqlite3_column_bytes(st, 0), dtss_mem_libc(), &body);

		if (error == DTSS_OK) {
			*ret_meta = body->u.meta;
			dtss_record_free(body, dtss_mem_libc());
			rc = SQLITE_OK;
		} else {
			rc = error == DTSS_E_NOMEM ? SQLITE_NOMEM : SQLITE_CORRUPT;
		}
	}
	(void)sqlite3_reset(st); /* It repeats the error of the step. */
	return rc == SQLITE_DONE ? SQLITE_OK : rc;
}

static int fork_log(struct repl_change *c, uint64_t epoch)
{
	struct replica_head *head = &c->replica->head;
	struct sqlite_store *db = c->replica->db;
	struct dtss_record_body body = { .kind = DTSS_RECORD_META };
	unsigned char record[512];
	int rc = read_counters(db, &body.u.meta);
	size_t len;

	head->fork_seq = head->seq;
	head->fork_fence = body.u.meta.fence;
	head->fork_epoch = epoch;
	head->lost = head->seen_seq > head->seq ? head->seen_seq - head->seq : 0;
	head->seen_seq = 0;
	if (head->lost > 0 || c->fork_renews_identity)
		renew_identity(head, c->stamp_us);
	contract_fork_advance(&body.u.meta, head->written_us != 0 ? (c->stamp_us - head->written_us) / 1000 : 0, epoch);
	len = dtss_record_encode(&body, record, sizeof record);
	DTSS_ASSERT(len <= sizeof record);
	if (rc == SQLITE_OK)
		rc = sqlite3_bind_blob(db->statements[STATEMENT_META_PUT], 1, record, (int)len, SQLITE_TRANSIENT);
	return rc == SQLITE_OK ? sqlite_run(db, STATEMENT_META_PUT) : rc;
}

static uint64_t event_bytes_to_keep(uint64_t wanted)
{
	if (wanted == 0)
		return DTSS_SQLITE_EVENT_BYTES_DEFAULT;
	return wanted < DTSS_EVENT_BYTES_MIN ? DTSS_EVENT_BYTES_MIN : wanted;
}

int repl_apply_lead(struct repl_change *c)
{
	struct replica *r = c->replica;
	const char *holder = repl_get_text(&c->in);
	const uint64_t event_bytes = wire_get64(&c->in), seen_epoch = wire_get64(&c->in), seen_seq = wire_get64(&c->in);
	int rc = repl_apply_witness(r, seen_epoch, seen_seq, c->stamp_us);
	uint64_t epoch = r->head.epoch + 1;

	if (r->head.importing) {
		c->done->result = DTSS_E_STATE;
		return rc;
	}
	if (rc == SQLITE_OK &&
	    (r->head.seen_seq != 0 || (r->head.timeline != 0 && r->head.timeline != c->lock.timeline))) {
		epoch = c->stamp_us > epoch ? c->stamp_us : epoch;
		rc = fork_log(c, epoch);
	}
	r->head.leads = 1;
	r->head.term = c->lock.term;
	r->head.timeline = c->lock.timeline;
	r->head.event_bytes = event_bytes_to_keep(event_bytes);
	c->done->u.epoch = epoch;
	if (rc == SQLITE_OK)
		rc = replica_exec(r, "INSERT OR REPLACE INTO meta VALUES('holder', %Q)", holder);
	return rc == SQLITE_OK ? replica_set_epoch(r, epoch) : rc;
}

/* ---- members and settings ---- */

static int make_room(struct repl_change *c, const char *holder)
{
	uint64_t others;
	int rc = replica_number(c->replica, &others, "SELECT count(*) FROM member WHERE holder <> %Q", holder);

	if (rc != SQLITE_OK || others < DTSS_MEMBERS_MAX)
		return rc;
	rc = replica_exec(c->replica,
			  "DELETE FROM member WHERE holder ="
			  " (SELECT holder FROM member WHERE seen_us < %lld ORDER BY seen_us, holder LIMIT 1)",
			  (long long)c->stamp_us - MEMBER_SILENT_US);
	if (rc == SQLITE_OK && sqlite3_changes(c->replica->db->writer) == 0)
		c->done->result = DTSS_E_FULL;
	return rc;
}

/* Safe to delete: a member that is still alive registers again, and the witness keeps its position. */
static int put_member(struct repl_change *c, const struct dtss_member *m)
{
	struct replica *r = c->replica;
	int rc = repl_apply_witness(r, m->epoch, m->seq, c->stamp_us);

	if (rc == SQLITE_OK)
		rc = replica_exec(r, "DELETE FROM member WHERE seen_us < %lld OR holder = %Q",
				  (long long)c->stamp_us - (long long)REPL_MEMBER_EXPIRY_US, m->holder);
	if (rc == SQLITE_OK && m->state != 0)
		rc = make_room(c, m->holder);
	if (rc != SQLITE_OK || m->state == 0 || c->done->result < 0)
		return rc;
	return replica_exec(r, "INSERT INTO member VALUES(%Q, %Q, %lld, %lld, %lld, %u, %lld, %lld)", m->holder, m->url,
			    (long long)m->epoch, (long long)m->seq, (long long)m->lag_ms, m->release,
			    (long long)contract_member_state(m), (long long)c->stamp_us);
}

/* Changes nothing if there would be too many. Safe to overwrite: the request names each setting that it changes. */
static int put_settings(struct repl_change *c, uint32_t count)
{
	struct replica *r = c->replica;
	uint64_t total = 0;
	int rc = replica_exec(r, "SAVEPOINT settings");

	for (uint32_t i = 0; i < count && rc == SQLITE_OK && !c->in.failed; i++) {
		const char *name = repl_get_text(&c->in), *value = repl_get_text(&c->in);

		c->in.failed |= name == NULL;
		if (!c->in.failed)
			rc = value != NULL ?
				     replica_exec(r, "INSERT OR REPLACE INTO setting VALUES(%Q, %Q)", name, value) :
				     replica_exec(r, "DELETE FROM setting WHERE name = %Q", name);
	}
	if (rc == SQLITE_OK)
		rc = replica_number(r, &total, "SELECT count(*) FROM setting");
	if (total > DTSS_SETTINGS_MAX)
		c->done->result = DTSS_E_TOO_BIG;
	if (rc == SQLITE_OK)
		rc = replica_exec(r, total > DTSS_SETTINGS_MAX ? "ROLLBACK TO settings; RELEASE settings" :
								 "RELEASE settings");
	return rc != SQLITE_OK ? rc :
				 replica_number(r, &r->head.bytes_max,
						"SELECT max(CAST(value AS INTEGER), %d) FROM setting WHERE name = %Q",
						DTSS_REPLICATED_BYTES_MIN, BYTES_MAX_SETTING);
}

/* The member's wall clock follows the settings. data 0.3: an entry may lack it. */
static uint32_t peek_wall_s(struct wire_in in, uint32_t setting_count)
{
	for (uint32_t i = 0; i < setting_count && !in.failed; i++) {
		(void)repl_get_text(&in);
		(void)repl_get_text(&in);
	}
	return in.left >= 4 ? wire_get32(&in) : 0;
}

int repl_apply_member(struct repl_change *c)
{
	struct dtss_member m = { 0 };
	uint32_t setting_count;
	int rc = SQLITE_OK;

	m.holder = repl_get_text(&c->in);
	m.url = repl_get_text(&c->in);
	m.epoch = wire_get64(&c->in);
	m.seq = wire_get64(&c->in);
	m.lag_ms = wire_get64(&c->in);
	m.release = wire_get32(&c->in);
	m.state = wire_get32(&c->in);
	setting_count = wire_get32(&c->in);
	m.reserved = peek_wall_s(c->in, setting_count);
	if (m.holder != NULL && c->replica->head.importing)
		c->done->result = DTSS_E_STATE;
	else if (m.holder != NULL && !c->in.failed)
		rc = put_member(c, &m);
	return rc == SQLITE_OK && c->done->result == DTSS_OK && setting_count > 0 ? put_settings(c, setting_count) : rc;
}
