/* SPDX-License-Identifier: MIT */
#ifndef DTSSD_HANDOVER_H
#define DTSSD_HANDOVER_H

#include <sys/types.h>
#include <dtss.h>

#define HANDOVER_RETRY_MS 1 /* Automatic schedulers try every 20 ms, so this process usually gets the byte first. */

/*
 * A scheduler that is started explicitly takes its store file over from an automatic one (dtssd --for), which would otherwise
 * stay for as long as a client is connected.
 *
 *      SIGTERM to the automatic scheduler ──► lock the first byte of FILE.lock ──► open the store ──► listen on FILE.sock
 *
 * Clients start another automatic scheduler within milliseconds. While the byte is locked, that one waits for the socket instead
 * of opening the store; see shared.c. If it gets the byte first, it is stopped in the same way.
 *
 * An automatic scheduler takes the file over too, but only from one of an older release. Many clients may start one at the same
 * time, so only the one that has locked another byte of FILE.lock sends the signal.
 */
struct handover {
	int lock_fd;     /* of FILE.lock; -1: it is not open */
	pid_t signalled; /* The last process that got the signal, or 0. A second signal would cut its shutdown short. */
};

enum server_state {
	SERVER_ABSENT,  /* Nobody listens on the socket. */
	SERVER_LEAVING, /* An automatic scheduler has been asked to stop, or may be once it responds. */
	SERVER_STAYING  /* It is not to be replaced, or this process cannot identify or signal it. */
};

/*
 * Opens the store like dtss_sqlite_open(), and first stops an automatic scheduler that serves it. It waits at most
 * ALONE_OTHERS_MS for a scheduler that starts or stops, and ALONE_BUSY_MS for any other holder, and then returns DTSS_E_BUSY.
 * After success, the byte stays locked until handover_release() or the exit of the process.
 */
int handover_open_store(struct handover *h, const char *path, struct dtss_store **ret_store, char *message,
			size_t message_cap);
/*
 * Stops the scheduler that serves the store if it is automatic and of an older release. Call it until the store can be opened or
 * it returns SERVER_STAYING, and then call handover_release(). Each call waits at most a few seconds for a response.
 */
enum server_state handover_stop_older(struct handover *h, const char *path);
/* Returns 1 if a scheduler serves the store and reports that it has no tokens, and 0 if it has some or that is not known. */
int handover_server_lacks_tokens(const char *path);
/* Tells other schedulers that this one may be replaced, until the descriptor of FILE.lock is closed. Call it with the store open. */
void handover_mark_automatic(int lock_fd);
/* Unlocks the byte, so that clients stop waiting for a socket that this process will not provide. */
void handover_release(struct handover *h);

#endif
