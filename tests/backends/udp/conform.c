/* SPDX-License-Identifier: MIT */
/* Runs the conformance suite on the example transport, and tests its size limit. No case may be skipped. */
#include <dtss/conform.h>

int udp_main(int argc, char **argv);
#define main udp_main
#include "embed/udp.c" /* NOLINT(bugprone-suspicious-include): The example has no header. */
#undef main

#define REQUIRE(condition) require(condition, #condition)

static void require(int holds, const char *condition)
{
	if (!holds) {
		fprintf(stderr, "udp-conform: failed: %s\n", condition);
		exit(1);
	}
}

/* The worker gets the smallest receive buffer that the example allows for, whatever this machine permits. */
static int open_ends(void *ctx, const char *worker, struct dtss_transport **ret_scheduler,
		     struct dtss_transport **ret_worker)
{
	struct sockaddr_in address = { .sin_family = AF_INET, .sin_addr = { htonl(INADDR_LOOPBACK) } };
	socklen_t len = sizeof address;
	const int rmem_max = 212992;

	(void)ctx;
	(void)worker;
	*ret_scheduler = udp_open(address, 1);
	REQUIRE(*ret_scheduler != NULL && getsockname(udp_fd(*ret_scheduler), (void *)&address, &len) == 0);
	*ret_worker = udp_open(address, 0);
	REQUIRE(*ret_worker != NULL);
	REQUIRE(setsockopt(udp_fd(*ret_worker), SOL_SOCKET, SO_RCVBUF, &rmem_max, sizeof rmem_max) == 0);
	return 0;
}

static void report(void *ctx, const struct dtss_conform_report *r)
{
	if (r->outcome != DTSS_CONFORM_PASSED)
		fprintf(stderr, "udp-conform: %s: %s\n", r->name, r->detail);
	*(int *)ctx += r->outcome != DTSS_CONFORM_PASSED;
}

static const struct dtss_message *receive(struct dtss_transport *end)
{
	struct pollfd input = { .fd = udp_fd(end), .events = POLLIN };
	const struct dtss_message *message;
	const char *peer;

	while (udp_poll(end, &message, &peer) != 1)
		REQUIRE(poll(&input, 1, 30000) == 1);
	return message;
}

static void the_largest_task_fits_and_a_larger_message_is_refused(void)
{
	static char payload[MESSAGE_BYTES_MAX], bytes[2 * MESSAGE_BYTES_MAX], token[DTSS_ATTEMPT_TOKEN_LEN_MAX + 1];
	struct dtss_task_spec spec = { .size = sizeof spec, .payload = payload, .payload_len = DTSS_SPEC_SMALL_MAX };
	struct dtss_message heartbeat = { .size = sizeof heartbeat, .type = DTSS_MESSAGE_HEARTBEAT };
	struct dtss_message assign = { .size = sizeof assign, .type = DTSS_MESSAGE_ASSIGN };
	struct dtss_transport *scheduler, *worker;

	open_ends(NULL, "w", &scheduler, &worker);
	heartbeat.u.heartbeat.heartbeat = (struct dtss_heartbeat){
		.size = sizeof(struct dtss_heartbeat), .name = "w", .kind = DTSS_WORKER_AGENT, .incarnation = 1
	};
	REQUIRE(udp_send(worker, NULL, &heartbeat) == 0 && receive(scheduler)->type == DTSS_MESSAGE_HEARTBEAT);

	assign.u.assign = (struct dtss_message_assign){
		.task = { 1 }, .fence = 1, .epoch = 1, .incarnation = 1, .lease_ms = 1000, .attempt = 1, .heartbeat = 1
	};
	assign.u.assign.token = memset(token, 't', sizeof token - 1);
	assign.u.assign.spec = bytes;
	spec.payload_len += SPEC_BYTES_MAX - dtss_spec_encode(&spec, NULL, 0);
	assign.u.assign.spec_len = dtss_spec_encode(&spec, bytes, sizeof bytes);
	REQUIRE(udp_send(scheduler, "w", &assign) == 0 && receive(worker)->u.assign.spec_len == SPEC_BYTES_MAX);

	spec.payload_len = sizeof payload;
	assign.u.assign.spec_len = dtss_spec_encode(&spec, bytes, sizeof bytes);
	REQUIRE(udp_send(scheduler, "w", &assign) == DTSS_E_TOO_BIG);
	udp_close(worker);
	udp_close(scheduler);
}

int main(void)
{
	int not_passed = 0;
	const struct dtss_conform_config cfg = {
		.size = sizeof cfg, .ctx = &not_passed, .transport_open = open_ends, .report = report
	};

	REQUIRE(dtss_transport_conform(&cfg) == 0 && not_passed == 0);
	the_largest_task_fits_and_a_larger_message_is_refused();
	return 0;
}
