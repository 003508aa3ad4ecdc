/* SPDX-License-Identifier: MIT */
#include "dtss/store/copy.h"

#include <stdlib.h>
#include <string.h>
#include "common/units.h"
#include "dtss/client/again.h"
#include "dtss/view/view.h"

/* Uploads and artifacts are outside the store, and only a running scheduler manages them. */
#define GC_TIMEOUT_MS 3600000

void store_print_files_note(const char *verb, const char *path)
{
	output_printf(stdout,
		      "uploads and artifacts were not %s; by default, %s keeps them in %s.files; see dtss_files(7)\n",
		      verb, path ? "this store" : "a SQLite store FILE", path ? path : "FILE");
}

int command_store_gc(struct cli *cli)
{
	struct call call = { .timeout_ms = GC_TIMEOUT_MS };
	const char *age = cli->older_than;
	char path[64] = "/files/gc";
	int64_t ms = 0;
	int rc;

	if (age && strcmp(age, "0") != 0 && strcmp(age, "0s") != 0 &&
	    units_duration_ms(age, DTSS_DURATION_MS_MAX, &ms) != 0)
		return options_refuse(cli->program,
				      "--older-than: expected a duration such as 0, 90s or 2h, not \"%.64s\"", age);
	if (age)
		snprintf(path, sizeof path, "/files/gc?age_ms=%lld", (long long)ms);
	if (cli->take_over)
		snprintf(path + strlen(path), sizeof path - strlen(path), "%ctake_over=1", age ? '&' : '?');
	rc = call_ask(cli, &call, "POST", path, NULL);
	if (rc == 0 && cli->json)
		print_json(call.json);
	else if (rc == 0)
		printf("removed %lld bytes of unused files; %lld bytes remain\n",
		       (long long)task_number(call.json, "removed_bytes"), (long long)task_number(call.json, "bytes"));
	call_fini(&call);
	return rc == 0 ? CLI_OK : CLI_FAILED;
}
