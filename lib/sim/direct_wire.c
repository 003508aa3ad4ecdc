/* SPDX-License-Identifier: MIT */
#include "sim/direct_wire.h"

#include <string.h>

void direct_wire_cut(struct direct_wire *wire, uint32_t end)
{
	dtss_guest_close(wire->guest, *wire->now, end);
	wire->guest = NULL;
}

static void direct_hang_up(struct dtss_wire *base)
{
	direct_wire_cut((struct direct_wire *)base, DTSS_GUEST_AWAY);
}

static int direct_dial(struct dtss_wire *base, struct dtss_time now)
{
	struct direct_wire *wire = (struct direct_wire *)base;
	const struct dtss_guest_config cfg = { .size = sizeof cfg };

	(void)now;
	return dtss_guest_open(&wire->guest, *wire->scheduler, &cfg);
}

static int direct_read(struct dtss_wire *base, void *buf, size_t cap, size_t *ret_len)
{
	const struct direct_wire *wire = (struct direct_wire *)base;
	const void *data = wire->guest ? dtss_guest_data(wire->guest, ret_len) : NULL;

	if (!data)
		return DTSS_E_CLOSED;
	*ret_len = *ret_len < cap ? *ret_len : cap;
	memcpy(buf, data, *ret_len);
	dtss_guest_written(wire->guest, *ret_len);
	return 0;
}

static int direct_write(struct dtss_wire *base, const void *data, size_t len, size_t *ret_len)
{
	const struct direct_wire *wire = (struct direct_wire *)base;

	*ret_len = len;
	return wire->guest ? dtss_guest_read(wire->guest, *wire->now, data, len) : DTSS_E_CLOSED;
}

static int direct_fd(struct dtss_wire *base)
{
	(void)base;
	return -1;
}

void direct_wire_init(struct direct_wire *wire, struct dtss_node *const *scheduler, const struct dtss_time *now)
{
	static const struct dtss_wire_ops ops = { .size = sizeof ops,
						  .name = "direct",
						  .dial = direct_dial,
						  .read = direct_read,
						  .write = direct_write,
						  .hang_up = direct_hang_up,
						  .fd = direct_fd,
						  .close = direct_hang_up };

	*wire = (struct direct_wire){ .base.ops = &ops, .scheduler = scheduler, .now = now };
}
