/* SPDX-License-Identifier: MIT */
#include <grpc/health/v1/health.pb-c.h>
#include <stdlib.h>
#include "dtssd/grpc/h2.h"

/* grpc.health.v1.Health. Every service, and the server as a whole, is serving exactly when /readyz succeeds. */
#define STATUS(name) GRPC__HEALTH__V1__HEALTH_CHECK_RESPONSE__SERVING_STATUS__##name

typedef Grpc__Health__V1__HealthCheckResponse__ServingStatus serving_status;

struct watcher {
	struct grpc *grpc;
	serving_status sent;
};

static const char *service_of(const struct call *call)
{
	return ((const Grpc__Health__V1__HealthCheckRequest *)call->request)->service;
}

static int is_known(struct call *call)
{
	return !service_of(call)[0] || h2_service_exists(h2_stream_of(call)->session->grpc, service_of(call));
}

static void send_status(struct call *call, serving_status status)
{
	Grpc__Health__V1__HealthCheckResponse response = GRPC__HEALTH__V1__HEALTH_CHECK_RESPONSE__INIT;

	response.status = status;
	call_send_message(call, &response.base);
}

static void check_replied(struct call *call, const struct forward_reply *reply)
{
	send_status(call, reply->problem ? STATUS(NOT_SERVING) : STATUS(SERVING));
	call_finish(call, GRPC_OK, NULL);
}

static void check_start(struct call *call, const ProtobufCMessage *request)
{
	struct problem p;

	(void)request;
	if (is_known(call)) {
		call_forward(call, &(struct forward){ .handle = api_readyz, .replied = check_replied });
		return;
	}
	problem_set(&p, DTSS_E_NOT_FOUND,
		    "service: there is no service \"%.100s\"; leave it empty to check the scheduler", service_of(call));
	call_fail(call, &p);
}

static void watch_due(struct call *call);

static void watch_replied(struct call *call, const struct forward_reply *reply)
{
	const serving_status status = reply->problem ? STATUS(NOT_SERVING) : STATUS(SERVING);
	struct watcher *watcher = call->state;

	if (status != watcher->sent)
		send_status(call, status);
	watcher->sent = status;
	call_wait(call, 0, GRPC_HEALTH_MS, watch_due);
}

static void watch_due(struct call *call)
{
	call_forward(call, &(struct forward){ .handle = api_readyz, .replied = watch_replied });
}

static void watcher_free(void *state)
{
	struct watcher *watcher = state;

	watcher->grpc->health_watchers--;
	free(watcher);
}

/* The protocol keeps the call for an unknown service open, in case the service appears. */
static void watch_start(struct call *call, const ProtobufCMessage *request)
{
	struct grpc *g = call->exchange->server->grpc;
	struct watcher *watcher = g->health_watchers < STREAMS_MAX ? calloc(1, sizeof *watcher) : NULL;

	(void)request;
	if (!watcher) {
		call_finish(call, GRPC_RESOURCE_EXHAUSTED,
			    "too many health watchers are connected; call Check instead");
		return;
	}
	watcher->grpc = g;
	g->health_watchers++;
	call->state = watcher;
	call->release = watcher_free;
	if (is_known(call))
		watch_due(call);
	else
		send_status(call, STATUS(SERVICE_UNKNOWN));
}

#define FLAGS (GRPC_OPEN | GRPC_STANDBY | GRPC_LENIENT)

const struct grpc_method health_methods[] = {
	{ "/grpc.health.v1.Health/Check", &grpc__health__v1__health_check_request__descriptor, check_start, FLAGS },
	{ "/grpc.health.v1.Health/Watch", &grpc__health__v1__health_check_request__descriptor, watch_start,
	  FLAGS | GRPC_STREAM },
	{ NULL, NULL, NULL, 0 },
};
