/* SPDX-License-Identifier: MIT */
/*
 * A crash-safe job runner that needs only dtss-core.c and POSIX: both engines, a log file, recovery and compaction.
 *
 *	make amalgamation && cc -Ibuild -o durable examples/embed/durable.c build/dtss-core.c
 *	durable DIRECTORY [NAME:MS[:DELAY_MS]]...
 *
 * Each job waits for MS milliseconds, in place of real work. The program exits when all jobs have finished. If you kill it and
 * run it again, it continues: an accepted job is never lost, but an interrupted one runs again from its start. NAME is an
 * idempotency key, so repeating the command within a day adds no job.
 */
#define _DEFAULT_SOURCE 1 /* NOLINT(bugprone-reserved-identifier): It exposes POSIX under -std=c99. */
#include <dtss-core.h>
#include <err.h>
#include <errno.h>
#include <fcntl.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/file.h>
#include <sys/mman.h>
#include <time.h>
#include <unistd.h>

#define NS_PER_MS UINT64_C(1000000)
#define NS_PER_S UINT64_C(1000000000)
#define SLACK_BYTES 16384 /* The log is compacted at twice the size of its snapshot, plus this. */

/* The log is a sequence of frames: a snapshot in pieces, an end mark, and then one frame for each later batch. */
enum frame_type { FRAME_PIECE = 0x64740001, FRAME_SNAPSHOT_END, FRAME_BATCH };
struct frame { /* This header is in the machine's byte order, and the data follows it. */
	uint32_t type, len;
	uint64_t checksum;
};

static struct dtss_sched *sched;
static struct dtss_agent *agent;
static FILE *log_file;
static int directory_fd;
static long snapshot_bytes;
static uint64_t job_fence, job_end_ns = DTSS_NEVER; /* The worker has one slot. */

/* Every error is fatal. After a failed write or fsync(), the engine is ahead of the disk, and only recovery can fix that. */
static void require(int ok, const char *what)
{
	if (!ok)
		err(1, "%s", what);
}

static int check(int result)
{
	if (result < 0)
		errx(1, "%s", dtss_errname(result));
	return result;
}

/* Both engines pause together during a suspend. With workers on other machines, use CLOCK_BOOTTIME. */
static struct dtss_time now(void)
{
	struct timespec mono, wall;

	require(clock_gettime(CLOCK_MONOTONIC, &mono) == 0 && clock_gettime(CLOCK_REALTIME, &wall) == 0, "clock");
	return (struct dtss_time){ .mono_ns = (uint64_t)mono.tv_sec * NS_PER_S + (uint64_t)mono.tv_nsec,
				   .wall_ns = (int64_t)wall.tv_sec * (int64_t)NS_PER_S + wall.tv_nsec };
}

static uint64_t checksum(struct frame frame, const uint8_t *data) /* FNV-1a */
{
	uint64_t sum = UINT64_C(0xcbf29ce484222325) ^ ((uint64_t)frame.type << 32 | frame.len);

	for (size_t i = 0; i < frame.len; i++)
		sum = (sum ^ data[i]) * UINT64_C(0x100000001b3);
	return sum;
}

static void append_frame(uint32_t type, const void *data, size_t len)
{
	struct frame frame = { .type = type, .len = (uint32_t)len };

	frame.checksum = checksum(frame, data);
	require(fwrite(&frame, sizeof frame, 1, log_file) == 1 && fwrite(data, 1, len, log_file) == len,
		"write the log");
}

/* Returns 1, and the header, if the bytes begin with an intact frame. */
static int parse_frame(const uint8_t *bytes, size_t len, struct frame *frame)
{
	if (len < sizeof *frame)
		return 0;
	memcpy(frame, bytes, sizeof *frame);
	return frame->type >= FRAME_PIECE && frame->type <= FRAME_BATCH && frame->len <= len - sizeof *frame &&
	       frame->checksum == checksum(*frame, bytes + sizeof *frame);
}

static void replay(struct dtss_sched *s, const uint8_t *log, size_t len)
{
	struct dtss_batch *batch;
	struct frame frame;
	int has_snapshot = 0;
	size_t at = 0;

	for (; parse_frame(log + at, len - at, &frame); at += sizeof frame + frame.len) {
		const uint8_t *data = log + at + sizeof frame;

		if (frame.type == FRAME_PIECE) {
			check(dtss_sched_restore(s, data, frame.len));
		} else if (frame.type == FRAME_SNAPSHOT_END) {
			has_snapshot = 1;
		} else {
			check(dtss_batch_decode(data, frame.len, dtss_mem_libc(), &batch));
			check(dtss_sched_apply(s, batch));
			dtss_batch_free(batch, dtss_mem_libc());
		}
	}
	/* A crash can tear only the last batch, which was never confirmed. Skipping any other frame would lose accepted jobs. */
	while (at < len && !parse_frame(log + at, len - at, &frame))
		at++;
	if (at < len || !has_snapshot)
		errx(1, "the log is damaged; restore it from a backup");
}

/* Returns a new engine with the contents of the log. It is not the leader yet. */
static struct dtss_sched *recover(void)
{
	const int fd = open("log", O_RDONLY);
	struct dtss_sched *s;

	require(fd >= 0 || errno == ENOENT, "open the log");
	check(dtss_sched_create(&s, NULL, NULL));
	if (fd >= 0) {
		const size_t len = (size_t)lseek(fd, 0, SEEK_END);
		void *log = mmap(NULL, len, PROT_READ, MAP_PRIVATE, fd, 0);

		require(log != MAP_FAILED && close(fd) == 0, "read the log");
		replay(s, log, len);
		munmap(log, len);
	}
	return s;
}

/*
 * Replaces the log with a snapshot, atomically, and returns the recovered engine from which it was taken. Never store the
 * snapshot of a leader: it contains monotonic times, which mean nothing after a reboot.
 */
static struct dtss_sched *compact(void)
{
	struct dtss_snapshot snapshot = { .size = sizeof snapshot };
	struct dtss_sched *copy = recover();
	const void *piece;
	size_t len;

	require(!log_file || fclose(log_file) == 0, "close the log");
	log_file = fopen("log.new", "wb");
	require(log_file != NULL, "create log.new");
	while (check(dtss_sched_snapshot(copy, &snapshot, &piece, &len)))
		append_frame(FRAME_PIECE, piece, len);
	append_frame(FRAME_SNAPSHOT_END, "", 0);
	require(fflush(log_file) == 0 && fsync(fileno(log_file)) == 0, "sync log.new");
	require(rename("log.new", "log") == 0 && fsync(directory_fd) == 0, "replace the log");
	snapshot_bytes = ftell(log_file);
	return copy;
}

/* Makes all changes durable. Only then may the engine, a worker or the user hear that they are stored. */
static void commit(void)
{
	struct dtss_batch batch = { .size = sizeof batch };

	if (!check(dtss_sched_batch(sched, &batch)))
		return;
	const size_t len = dtss_batch_encode(&batch, NULL, 0);
	void *bytes = malloc(len);

	require(bytes != NULL, "encode a batch");
	append_frame(FRAME_BATCH, bytes, dtss_batch_encode(&batch, bytes, len));
	free(bytes);
	require(fflush(log_file) == 0 && fsync(fileno(log_file)) == 0, "sync the log");
	dtss_sched_stored(sched, now(), batch.last_seq);
	if (ftell(log_file) > 2 * snapshot_bytes + SLACK_BYTES)
		dtss_sched_destroy(compact());
}

/* Real work belongs in a thread or a process, because the loop must keep running to renew the job's lease. */
static void start_job(struct dtss_agent_start start)
{
	struct dtss_task_spec *spec;

	check(dtss_spec_decode(start.spec, start.spec_len, dtss_mem_libc(), &spec));
	printf("task %llu started: %s, attempt %u\n", (unsigned long long)start.task.v, spec->key, start.attempt);
	job_fence = start.fence;
	job_end_ns = now().mono_ns + strtoull(spec->payload, NULL, 10) * NS_PER_MS;
	dtss_spec_free(spec, dtss_mem_libc());
	check(dtss_agent_started(agent, now(), start.fence));
}

/* If the worker engine has stopped the job, it replaces this success with the reason for the stop. */
static void end_job(void)
{
	const struct dtss_outcome success = { .cause = DTSS_CAUSE_EXIT, .exit_code = 0 };

	check(dtss_agent_ended(agent, now(), job_fence, &success));
	job_fence = 0;
	job_end_ns = DTSS_NEVER;
}

/* The response renews the worker's leases. Over a network, dtss_message_encode() would carry both messages. */
static void answer(const struct dtss_message *heartbeat)
{
	struct dtss_ack acks[8];
	const struct dtss_answer_config cfg = { .size = sizeof cfg,
						.acks = acks,
						.ack_cap = sizeof acks / sizeof *acks };
	struct dtss_message response;
	uint64_t seq;

	check(dtss_sched_answer(sched, now(), heartbeat, &cfg, &response, &seq));
	check(response.u.answer.result);
	commit(); /* This stores every event, and so also seq, for which the response must wait. */
	check(dtss_agent_message(agent, now(), &response));
}

/* Does all that is due, and returns the number of actions. */
static int run_worker(void)
{
	struct dtss_agent_action action = { .size = sizeof action };
	int count = 0;

	if (job_end_ns <= now().mono_ns)
		end_job();
	check(dtss_agent_tick(agent, now()));
	for (; dtss_agent_next_action(agent, &action); count++) {
		if (action.type == DTSS_AGENT_SEND)
			answer(action.u.message);
		else if (action.type == DTSS_AGENT_START)
			start_job(action.u.start);
		else if (action.type == DTSS_AGENT_STOP && action.u.stop.fence == job_fence)
			end_job();
	}
	return count;
}

static void start_engines(void)
{
	struct dtss_agent_config cfg = { .size = sizeof cfg, .name = "local", .max_tasks = 1, .incarnation = 1 };
	struct dtss_stats stats = { .size = sizeof stats };
	struct dtss_worker_view last;

	sched = compact(); /* This also removes a torn batch, so that nothing is appended after it. */
	/* Each leader stores an event before it sends anything, so this exceeds every epoch that was ever used. */
	dtss_sched_stats(sched, &stats);
	check(dtss_sched_lead(sched, now(), stats.seq + 1));
	/* The very next incarnation declares the last one dead, so its jobs need not wait for their leases to expire. */
	if (dtss_sched_worker_get(sched, cfg.name, &last) == 0)
		cfg.incarnation = last.incarnation + 1;
	check(dtss_agent_create(&agent, &cfg, NULL));
}

static void submit(const char *argument)
{
	char name[64], ms[10], delay_ms[10] = "0";
	struct dtss_task_spec spec = { .size = sizeof spec, .key = name, .payload = ms };
	dtss_task_id id;
	int end = 0;

	if (sscanf(argument, "%63[^:]:%9[0-9]%n:%9[0-9]%n", name, ms, &end, delay_ms, &end) < 2 || argument[end])
		errx(1, "%s: expected NAME:MS or NAME:MS:DELAY_MS", argument);
	spec.payload_len = strlen(ms) + 1;
	spec.delay_ms = strtoull(delay_ms, NULL, 10);
	spec.retry.lost_max = 100; /* Each crash loses the running attempts, and the default allows only 3 losses. */
	check(dtss_sched_submit(sched, now(), &spec, &id));
	commit();
	printf("task %llu accepted: %s\n", (unsigned long long)id.v, name);
}

/* Does all that is due, and returns the number of actions. */
static int run_scheduler(void)
{
	struct dtss_action action = { .size = sizeof action };
	const struct dtss_event *event = &action.u.event;
	int count = 0;

	check(dtss_sched_tick(sched, now()));
	commit();
	for (; dtss_sched_next_action(sched, &action); count++) {
		if (action.type == DTSS_ACTION_SEND)
			check(dtss_agent_message(agent, now(), action.u.send.message));
		else if (event->type == DTSS_EVENT_TASK && dtss_task_state_terminal(event->to))
			printf("task %llu %s\n", (unsigned long long)event->task, dtss_task_state_name(event->to));
	}
	return count;
}

static void sleep_until_due(void)
{
	const uint64_t sched_ns = dtss_sched_next_ns(sched), agent_ns = dtss_agent_next_ns(agent);
	const uint64_t engines_ns = sched_ns < agent_ns ? sched_ns : agent_ns;
	const uint64_t ns = job_end_ns < engines_ns ? job_end_ns : engines_ns;
	const struct timespec until = { .tv_sec = (time_t)(ns / NS_PER_S), .tv_nsec = (long)(ns % NS_PER_S) };

	(void)clock_nanosleep(CLOCK_MONOTONIC, TIMER_ABSTIME, &until, NULL); /* Waking early is harmless. */
}

int main(int argc, char **argv)
{
	const struct dtss_task_filter any = { 0 };
	struct dtss_task_view task;

	if (argc < 2)
		errx(1, "usage: durable DIRECTORY [NAME:MS[:DELAY_MS]]...");
	(void)setvbuf(stdout, NULL, _IOLBF, 0);
	require(chdir(argv[1]) == 0 && (directory_fd = open(".", O_RDONLY)) >= 0, argv[1]);
	require(flock(directory_fd, LOCK_EX | LOCK_NB) == 0, "lock the directory");
	start_engines();
	for (int i = 2; i < argc; i++)
		submit(argv[i]);
	for (;;) {
		if (run_worker() + run_scheduler() > 0)
			continue; /* Each engine may have given the other one something to do. */
		if (dtss_sched_task_next(sched, &any, &task) == DTSS_E_NOT_FOUND)
			return 0;
		sleep_until_due();
	}
}
