/* SPDX-License-Identifier: MIT */
#include <stdio.h>
#include "sim/sim.h"

/*
 * The first client also plays a machine that watches files for the schedule f. Like dtss-agent it tells of one file at a time,
 * under a key, until that is acknowledged; now and then it tells of an earlier one again, as after a restart. It also pauses
 * and edits the schedule. Whether a run has files is not drawn, so that the choices of older runs keep their meaning.
 */
int client_files(const struct sim *s)
{
	return client_uses(s, USE_VIEWS) && client_uses(s, USE_AGAIN) && client_uses(s, USE_LOGS);
}

static void file_ask(struct sim *s, uint32_t verb, uint32_t file)
{
	client_ask(s, 0, ASK_FILE, file, 0, verb, 0);
}

void client_file_turn(struct sim *s)
{
	enum { TURN_PAUSE = 4, TURN_EDIT, TURN_AGAIN, TURNS };
	struct sim_files *files = &s->clients[0].files;
	uint64_t turn = s->faults_on ? sim_choose(s, TURNS) : 0;

	files->next_ns = 0;
	if (s->faults_on && files->taken == files->found && files->found < SIM_FILES_MAX)
		files->found++;
	if (files->result == DTSS_E_NOT_FOUND || turn == TURN_EDIT)
		file_ask(s, DTSS_SCHEDULE_PUT, 0);
	else if (files->result == DTSS_E_STATE)
		file_ask(s, DTSS_SCHEDULE_RESUME, 0);
	else if (turn == TURN_PAUSE)
		file_ask(s, DTSS_SCHEDULE_PAUSE, 0);
	else if (turn == TURN_AGAIN)
		file_ask(s, DTSS_SCHEDULE_FILE, (uint32_t)sim_choose(s, files->found));
	else if (files->taken < files->found)
		file_ask(s, DTSS_SCHEDULE_FILE, files->taken);
}

void client_file_answer(struct sim *s, const struct sim_call *call, const struct sim_reply *reply)
{
	struct sim_files *files = &s->clients[0].files;

	files->result = reply ? reply->result : DTSS_E_UNKNOWN;
	if (files->result == 0 && call->more == DTSS_SCHEDULE_FILE && call->index == files->taken)
		files->taken++;
	files->next_ns = s->true_ns + (s->faults_on ? 200 + sim_choose(s, 4000) : 1000) * SIM_MS;
}

int client_file_deliver(struct sim *s, uint32_t scheduler, const struct sim_call *call, struct dtss_request *r)
{
	static const char *const argv[] = { "import", "{}" };
	char path[24];
	const struct dtss_task_spec task = { .size = sizeof task, .argv = argv, .argc = 2, .retry.lost_max = 1000 };
	const struct dtss_schedule def = { .size = sizeof def,
					   .name = "f",
					   .signal = DTSS_SIGNAL_FILE "w0:" SIM_FILE_DIR "*",
					   .overlap = DTSS_OVERLAP_ALLOW,
					   .task = &task };
	const struct dtss_once once = { .size = sizeof once, .key = path, .client = "f" };
	struct dtss_schedule_request request = { .size = sizeof request, .what = call->more, .name = def.name };
	struct dtss_request whole = *r;

	snprintf(path, sizeof path, SIM_FILE_DIR "%u", (unsigned)call->index);
	if (call->more == DTSS_SCHEDULE_PUT)
		request.schedule = &def;
	if (call->more == DTSS_SCHEDULE_FILE) {
		request.payload = path;
		whole.once = &once;
	}
	whole.type = DTSS_REQUEST_SCHEDULE;
	whole.u.schedule = &request;
	return link_request(s, scheduler, &whole);
}
