/* SPDX-License-Identifier: MIT */
#ifndef DTSS_LINK_HELLO_H
#define DTSS_LINK_HELLO_H

#include <stddef.h>
#include <stdint.h>
#include <dtss/message.h>

/*
 * How a link begins:
 *
 *      program  ── HELLO ──►  guest         who it is: the first time nobody, later what it was told then
 *      program  ◄─ WELCOME ─  guest
 *      program  ══ requests, heartbeats ═══ answers, assignments ══  guest
 *      program  ── BYE ────►  guest         it does not come again: what it worked on is given to others at once
 */
#define LINK_CLIENT_MAX 40

/* These apply only if another scheduler can take over. The default leadership lease is 5 s. */
#define LINK_PROBE_MS 1000   /* A link that is silent for this long gets a probe. */
#define LINK_SILENCE_MS 3000 /* Then the client tries the next address. */

/* In place of the store's name, with DTSS_E_NOT_LEADER: the client ID is from another cell. The identity is that cell's, or
 * zeros if it was removed. The program either dials again, or sends another HELLO as a new client. */
#define LINK_OTHER_CELL "other cell"

struct link_hello {
	uint32_t release;   /* DTSS_RELEASE of the program */
	uint32_t again;     /* 1: worker is the name that it was given, and has attempts */
	const char *client; /* as it was told; "": it is new */
	const char *worker; /* the name that its worker would like */
};

struct link_welcome {
	int32_t result; /* 0; DTSS_E_VERSION: they cannot talk; DTSS_E_NOT_LEADER, ...: later, perhaps */
	uint32_t release;
	uint32_t durability; /* enum dtss_durability */
	uint8_t identity[DTSS_IDENTITY_LEN];
	uint64_t epoch;
	uint64_t incarnation; /* for its worker: greater than any that was known by that name */
	uint64_t heartbeat_ms;
	uint64_t kill_grace_ms;
	const char *client; /* who it is from now on: no other program ever was */
	const char *worker; /* the name that its worker has: that of no other program */
	const char *store;
};

/* Returns the cell that has issued a client ID: "CELL.EPOCH.NUMBER" in hexadecimal, or "EPOCH.NUMBER" in cell 0. */
uint32_t link_client_cell(const char *client);
size_t link_hello_encode(const struct link_hello *hello, void *buf, size_t cap);
size_t link_welcome_encode(const struct link_welcome *welcome, void *buf, size_t cap);
size_t link_bye_encode(void *buf, size_t cap);
/* Asks for the events after that one, and is answered like a request for them, but not before there is one. LINK_WATCH_NOW: only
 * which is the last, at once. */
#define LINK_WATCH_NOW UINT64_MAX
#define LINK_WATCH_OWN 1 /* A flag: report only the completions of the tasks that were read. */
size_t link_watch_encode(uint64_t token, uint64_t after, uint32_t flags, void *buf, size_t cap);
int link_watch_decode(const void *data, size_t len, uint64_t *ret_token, uint64_t *ret_after, uint32_t *ret_flags);
/* Strings point into the bytes. DTSS_E_CORRUPT, DTSS_E_VERSION. */
int link_hello_decode(const void *data, size_t len, struct link_hello *ret_hello);
int link_welcome_decode(const void *data, size_t len, struct link_welcome *ret_welcome);

#endif
