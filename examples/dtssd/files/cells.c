/* SPDX-License-Identifier: MIT */
#include "dtssd/files/cells.h"

#include <string.h>
#include <unistd.h>
#include "common/log.h"
#include "dtssd/files/files.h"

#define RECHECK_MS 1000
#define DOUBT_MS 5000 /* A cell that has just started needs a moment to write its record. */

int other_cells_update(struct other_cells *cells, const struct server *s)
{
	uint8_t numbers[DTSS_CELLS_MAX];
	const size_t before = cells->count, count = dtss_node_cell_numbers(s->node, numbers);
	char store[STORE_NAME_CAP];
	int has_changed = 0;

	cells->count = 0;
	for (size_t i = 0; i < count; i++) {
		const uint8_t *identity = dtss_node_cell_identity(s->node, numbers[i]);

		if (numbers[i] == s->sched->cell || !identity)
			continue;
		has_changed |= strcmp(cells->stores[cells->count], text_hex(store, identity, DTSS_IDENTITY_LEN)) != 0;
		memcpy(cells->stores[cells->count], store, sizeof store);
		cells->numbers[cells->count++] = numbers[i];
	}
	return has_changed || cells->count != before;
}

char *removed_cell_key(char ret_key[STORAGE_KEY_CAP], const char *store, unsigned cell)
{
	snprintf(ret_key, STORAGE_KEY_CAP, "%s/removed-%u", store, cell);
	return ret_key;
}

/* The leader of a cell writes the record of its ownership. data 0.4: it wrote a claim of its epoch instead. */
static int check_run(struct file_job *job, struct file_session *session)
{
	const struct other_cells *cells = &((struct cell_check *)job)->cells;
	struct storage *s = &session->storage;
	char key[STORAGE_KEY_CAP];

	for (size_t i = 0; i < cells->count; i++) {
		int rc = s->ops->get(s, removed_cell_key(key, session->store, cells->numbers[i]), NULL);

		/* Safe to delete: the cell is back, so each cleanup lists its tasks. Another removal needs a new list. */
		if (rc == 0 && (rc = s->ops->remove(s, key)) != 0)
			return rc;
		snprintf(key, sizeof key, "%s/owner", cells->stores[i]);
		rc = s->ops->get(s, key, NULL);
		if (rc == DTSS_E_NOT_FOUND && (rc = s->ops->list(s, repository_key(key, cells->stores[i], "epochs", ""),
								 storage_visit_first, NULL)) == 0)
			return problem_set(&s->problem, DTSS_E_CONFLICT,
					   "cell %u does not share it; check --files in every cell", cells->numbers[i]);
		if (rc < 0)
			return rc;
	}
	return 0;
}

static void check_done(struct file_job *job)
{
	struct cell_check *c = (struct cell_check *)job;
	const uint64_t now_ns = c->files->server->now.mono_ns;
	char expected[sizeof c->expected] = "";

	c->is_running = 0;
	c->due_ns = job->result == 0 ? DTSS_NEVER : now_ns + RECHECK_MS * NS_PER_MS;
	if (job->result != 0 && (job->result != DTSS_E_CONFLICT || now_ns < c->doubt_ns))
		return;
	if (job->result != 0)
		snprintf(expected, sizeof expected, "file storage that all cells share, but %.100s",
			 job->problem.sentence);
	if (expected[0] && strcmp(expected, c->expected) != 0)
		log_line(LOG_WARNING, "expected %s", expected);
	memcpy(c->expected, expected, sizeof expected);
}

void cell_check_step(struct cell_check *c)
{
	const struct file_service *f = c->files;
	const uint64_t now_ns = f->server->now.mono_ns;

	if (c->is_running || !file_service_epoch(f))
		return;
	if (other_cells_update(&c->cells, f->server)) {
		c->due_ns = now_ns;
		c->doubt_ns = now_ns + DOUBT_MS * NS_PER_MS;
	}
	if (!c->doubt_ns || now_ns < c->due_ns)
		return;
	c->due_ns = now_ns + RECHECK_MS * NS_PER_MS;
	if (f->is_default && access(f->location, F_OK) != 0) /* This cell has never had a file. */
		return;
	c->is_running = 1;
	c->job = (struct file_job){ .run = check_run, .done = check_done };
	file_service_run(c->files, &c->job);
}
