/* SPDX-License-Identifier: MIT */
#include <string.h>
#include "codec/trace.h"
#include "core/driver.h"

void trace_put_config(struct wire_out *out, const struct dtss_config *cfg)
{
	wire_put64(out, cfg->seed);
	wire_put32(out, cfg->placement);
	wire_put32(out, cfg->tasks_max);
	wire_put32(out, cfg->queue_tasks_max);
	wire_put32(out, cfg->workers_max);
	wire_put32(out, cfg->keys_max);
	wire_put32(out, cfg->queues_max);
	wire_put32(out, cfg->requirements_max);
	wire_put64(out, cfg->lease_ms);
	wire_put64(out, cfg->heartbeat_ms);
	wire_put64(out, cfg->suspicious_ms);
	wire_put64(out, cfg->offline_ms);
	wire_put64(out, cfg->start_confirm_ms);
	wire_put64(out, cfg->kill_grace_ms);
	wire_put64(out, cfg->placement_grace_ms);
	wire_put64(out, cfg->key_ttl_ms);
	wire_put64(out, cfg->worker_forget_ms);
}

void trace_get_config(struct wire_in *in, struct dtss_config *cfg)
{
	memset(cfg, 0, sizeof *cfg);
	cfg->size = sizeof *cfg;
	cfg->seed = wire_get64(in);
	cfg->placement = wire_get32(in);
	cfg->tasks_max = wire_get32(in);
	cfg->queue_tasks_max = wire_get32(in);
	cfg->workers_max = wire_get32(in);
	cfg->keys_max = wire_get32(in);
	cfg->queues_max = wire_get32(in);
	cfg->requirements_max = wire_get32(in);
	cfg->lease_ms = wire_get64(in);
	cfg->heartbeat_ms = wire_get64(in);
	cfg->suspicious_ms = wire_get64(in);
	cfg->offline_ms = wire_get64(in);
	cfg->start_confirm_ms = wire_get64(in);
	cfg->kill_grace_ms = wire_get64(in);
	cfg->placement_grace_ms = wire_get64(in);
	cfg->key_ttl_ms = wire_get64(in);
	cfg->worker_forget_ms = wire_get64(in);
}

void trace_put_config_news(struct wire_out *out, const struct dtss_config *cfg)
{
	uint32_t news = (cfg->orphan_ms != 0 || cfg->door != 0 ? TRACE_HEAD_ABSENCE : 0) |
			(cfg->ageing_ms != 0 || cfg->reserve_ms != 0 ? TRACE_HEAD_STARVATION : 0) |
			(cfg->cell != 0 ? TRACE_HEAD_CELL : 0) | (cfg->local_id_max != 0 ? TRACE_HEAD_LOCAL : 0);

	wire_put_news(out, news);
	if (news & TRACE_HEAD_ABSENCE) {
		wire_put64(out, cfg->orphan_ms);
		wire_put64(out, cfg->door);
	}
	if (news & TRACE_HEAD_STARVATION) {
		wire_put64(out, cfg->ageing_ms);
		wire_put64(out, cfg->reserve_ms);
	}
	if (news & TRACE_HEAD_CELL)
		wire_put64(out, cfg->cell);
	if (news & TRACE_HEAD_LOCAL)
		wire_put64(out, cfg->local_id_max);
}

void trace_get_config_news(struct wire_in *in, struct dtss_config *cfg)
{
	uint32_t news =
		wire_get_news(in, TRACE_HEAD_ABSENCE | TRACE_HEAD_STARVATION | TRACE_HEAD_CELL | TRACE_HEAD_LOCAL);

	if (news & TRACE_HEAD_ABSENCE) {
		cfg->orphan_ms = wire_get64(in);
		cfg->door = wire_get64(in);
	}
	if (news & TRACE_HEAD_STARVATION) {
		cfg->ageing_ms = wire_get64(in);
		cfg->reserve_ms = wire_get64(in);
	}
	if (news & TRACE_HEAD_CELL)
		cfg->cell = wire_get64(in);
	if (news & TRACE_HEAD_LOCAL)
		cfg->local_id_max = wire_get64(in);
}
