/* SPDX-License-Identifier: MIT */
#ifndef COMMON_HOLDER_H
#define COMMON_HOLDER_H

#include <stddef.h>

/*
 * Keeps a SQLite store to one side of a shared folder. Locks and sockets do not cross the border of a virtual machine, but the
 * contents of files do. A side is one boot of one kernel together with the folder's device number.
 *
 * While a process uses DIR/NAME, a thread rewrites DIR/.NAME.holder every second with its side and the time. The processes of
 * one side share that file, because the store's own lock decides between them, and the last one removes it.
 *
 *      no file, or our side's ───► go on at once
 *      another side's ─┬─ it changes ───► refuse
 *                      └─ it does not for 5 s ───► overwrite it, and go on if it is still ours after 1 s
 *
 * The record cannot be in NAME.lock, whose size tells an embedded scheduler how its predecessor has ended.
 */

/*
 * Call this before SQLite opens the store, for one store in a process. Returns DTSS_E_BUSY with a message if another side uses
 * the store. Otherwise it returns 0, also if the file cannot be written, which leaves the store to its lock alone.
 * If another side takes over later, because this process was suspended, the process exits without closing the store.
 */
int holder_take(const char *store, char *message, size_t message_cap);
/* Call this after the store is closed. It does nothing if nothing is held. */
void holder_release(void);

#endif
