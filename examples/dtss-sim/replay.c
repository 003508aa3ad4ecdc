/* SPDX-License-Identifier: MIT */
#include "dtss-sim/tool.h"

#include <inttypes.h>
#include "common/options.h"

/* Returns 0, or DTSS_E_NOT_FOUND if there was nothing to replay. */
static int replay_tell(struct dtss_replay *replay, int plain)
{
	struct dtss_replay_info info = { .size = sizeof info };
	struct dtss_sched *s = dtss_replay_sched(replay);
	uint64_t digest = s ? dtss_sched_digest_all(s) : 0;

	dtss_replay_info(replay, &info);
	if (info.segments == 0)
		return DTSS_E_NOT_FOUND;
	if (!plain) {
		printf("recorded by libdtss %s\n", info.version);
		printf("%" PRIu64 " segments, %" PRIu64 " calls, %" PRIu64 " events; %" PRIu64
		       " digests match the recording\n",
		       info.segments, info.verbs, info.events, info.marks);
		printf("last event %" PRIu64 ", final digest %016" PRIx64 "\n", info.seq, digest);
		return 0;
	}
	printf("replay verbs=%" PRIu64 " events=%" PRIu64 " seq=%" PRIu64 " digest=%016" PRIx64 "\n", info.verbs,
	       info.events, info.seq, digest);
	return 0;
}

static int replay_path(const char *path, int plain)
{
	char message[512] = "";
	struct dtss_replay *replay;
	int rc = dtss_replay_create(&replay, NULL);

	if (rc == 0) {
		rc = dtss_replay_path(replay, path, DTSS_NEVER, message, sizeof message);
		if (rc == 0 && (rc = replay_tell(replay, plain)) != 0)
			snprintf(message, sizeof message, "%s: expected a trace, but found no recorded segment", path);
		dtss_replay_destroy(replay);
	}
	if (rc == 0)
		return TOOL_OK;
	fprintf(stderr, "dtss-sim: %s\n", message[0] ? message : dtss_strerror(rc));
	return rc == DTSS_E_BUG ? TOOL_VIOLATION : TOOL_FAILED;
}

int replay_main(int argc, char **argv)
{
	static const struct option_def defs[] = { { "plain", NULL, "print one machine-readable line",
						    .set = option_flag } };
	static const struct option_example examples[] = {
		{ "Replay the trace in the directory jobs.db.trace", "dtss-sim replay jobs.db.trace" },
		{ NULL, NULL },
	};
	int plain = 0, at;
	const struct options o = {
		.program = "dtss-sim replay",
		.operands = "PATH",
		.summary = "Replay a trace (a file or a directory of trace files) and print the digest "
			   "of the final state.",
		.defs = defs,
		.count = 1,
		.ctx = &plain,
		.examples = examples,
	};

	at = options_parse(&o, argc, argv);
	if (at < 0)
		return options_status(at);
	if (at + 1 != argc)
		return options_refuse("dtss-sim replay", at == argc ? "expected the path of a trace file or directory" :
								      "expected only one trace file or directory");
	return replay_path(argv[at], plain);
}
