/* SPDX-License-Identifier: MIT */
#ifndef DTSSD_HANDOVER_H
#define DTSSD_HANDOVER_H

#include <dtss.h>

/*
 * A scheduler that is started explicitly takes its store file over from an automatic one (dtssd --for), which would otherwise
 * stay for as long as a client is connected.
 *
 *      SIGTERM to the automatic scheduler ──► lock the first byte of FILE.lock ──► open the store ──► listen on FILE.sock
 *
 * Clients start another automatic scheduler within milliseconds. While the byte is locked, that one waits for the socket instead
 * of opening the store; see shared.c. If it gets the byte first, it is stopped in the same way.
 */
struct handover {
	int lock_fd; /* of FILE.lock; -1: it is not open */
};

/*
 * Opens the store like dtss_sqlite_open(), and first stops an automatic scheduler that serves it. It waits at most
 * ALONE_OTHERS_MS for a scheduler that starts or stops, and ALONE_BUSY_MS for any other holder, and then returns DTSS_E_BUSY.
 * After success, the byte stays locked until handover_release() or the exit of the process.
 */
int handover_open_store(struct handover *h, const char *path, struct dtss_store **ret_store, char *message,
			size_t message_cap);
/* Unlocks the byte, so that clients stop waiting for a socket that this process will not provide. */
void handover_release(struct handover *h);

#endif
