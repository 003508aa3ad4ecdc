/* SPDX-License-Identifier: MIT */
#include "dtss/base/cli.h"

#include <stdlib.h>
#include "dtss/files/files.h"
#include "dtss/follow/input.h"
#include "dtss/follow/unused_input.h"
#include "dtss/follow/watch.h"
#include "dtss/run/complete.h"
#include "dtss/run/each.h"
#include "dtss/select/indices.h"
#include "dtss/spec/caller.h"
#include "dtss/tasks/warnings.h"
#include "dtss/tasks/why.h"
#include "dtss/view/flow.h"
#include "dtss/view/view.h"

int command_run(struct cli *cli)
{
	struct watch_plan plan = { .attempt = 1, .streams = WATCH_STDOUT | WATCH_STDERR };
	char sentence[SENTENCE_MAX], *body = NULL;
	int status = CLI_NOT_RUN, is_wrong = 0;
	struct input input = { 0 };
	json_t *task = NULL;

	if (cli->force && !json_object_get(cli->task, "artifacts")) {
		say("--force applies only to artifacts; add --artifact PATTERN");
		return CLI_NOT_RUN;
	}
	if (indices_after(cli) != 0 || caller_place(cli) != 0 || caller_slot(cli) != 0 || caller_env(cli) != 0 ||
	    caller_output(cli) != 0)
		return CLI_NOT_RUN;
	if (json_object_get(cli->task, "items")) {
		if ((cli->no_input || unused_input_refuse(cli) == 0) && task_complete(cli, &body) == 0)
			status = each_run(cli, body);
		if (status == CLI_OK && !cli->no_input && unused_input_check(cli) != 0)
			status = CLI_NOT_RUN;
	} else if (input_open(cli, &input) == 0 && task_complete(cli, &body) == 0) {
		plan.body = body;
		plan.input = &input;
		plan.ret_is_wrong = &is_wrong;
		task = watch_task(cli, &plan);
	}
	if (task) {
		status = task_status(task, sentence, sizeof sentence);
		why_add_reason(cli, task, sentence, sizeof sentence);
		if (task_gave_up(task) && task_words(task)[0])
			snprintf(sentence, sizeof sentence, "%s: %s", dtss_reason_text(DTSS_REASON_GAVE_UP),
				 task_words(task));
		if (!sentence[0]) /* the status is the command's own; but something may have been otherwise than here */
			task_remark(task, sentence, sizeof sentence);
		if (sentence[0])
			say("task %lld: %s", (long long)task_number(task, "id"), sentence);
		warnings_note(cli, task);
		if ((artifacts_copy_back(cli, task) != 0 || is_wrong) && status == CLI_OK)
			status = CLI_NOT_RUN;
	}
	json_decref(task);
	free(body);
	return status;
}
