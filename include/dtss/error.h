/* SPDX-License-Identifier: MIT */
#ifndef DTSS_ERROR_H
#define DTSS_ERROR_H

#include <dtss/version.h>

/*
 * Operating errors are returned as negative int; 0 (or a positive count) is success. Programmer errors are asserted.
 * A value, once published, keeps its number and its meaning for ever. X(name, value, sentence)
 */
#define DTSS_ERROR_MAP(X)                                                                                              \
	X(DTSS_OK, 0, "success")                                                                                       \
	X(DTSS_E_NOMEM, -1, "out of memory; nothing was changed")                                                      \
	X(DTSS_E_INVALID, -2, "invalid argument")                                                                      \
	X(DTSS_E_TOO_BIG, -3, "an argument exceeds its limit")                                                         \
	X(DTSS_E_FULL, -4, "a table or queue is full; it may work later")                                              \
	X(DTSS_E_NOT_FOUND, -5, "not found")                                                                           \
	X(DTSS_E_CONFLICT, -6, "the idempotency key is already used by a different task")                              \
	X(DTSS_E_FENCED, -7, "stale fencing token: the attempt was superseded or has ended")                           \
	X(DTSS_E_STATE, -8, "the operation is not allowed in the current state")                                       \
	X(DTSS_E_NO_WORKER, -9, "no available worker matching requirements")                                           \
	X(DTSS_E_STALE, -10, "a newer process has registered under this worker's name")                                \
	X(DTSS_E_EPOCH, -11, "another scheduler leads with a newer epoch")                                             \
	X(DTSS_E_NOT_LEADER, -12, "this scheduler does not lead")                                                      \
	X(DTSS_E_CORRUPT, -13, "the data is corrupt")                                                                  \
	X(DTSS_E_VERSION, -14, "the data was written by a newer version")                                              \
	X(DTSS_E_IO, -15, "input or output failed")                                                                    \
	X(DTSS_E_BUSY, -16, "the store is in use by another process")                                                  \
	X(DTSS_E_NOSPC, -17, "no space is left on the device")                                                         \
	X(DTSS_E_UNKNOWN, -18, "the outcome is unknown; repeating it with the same key is safe")                       \
	X(DTSS_E_COMPACTED, -19, "the requested history has been compacted")                                           \
	X(DTSS_E_AGAIN, -20, "not now; try again")                                                                     \
	X(DTSS_E_CLOSED, -21, "the object is closed")                                                                  \
	X(DTSS_E_BUG, -22, "internal error in libdtss; please report it as a bug")                                     \
	X(DTSS_E_UNSUPPORTED, -23, "operation not supported")                                                          \
	X(DTSS_E_NOT_OURS, -24, "the file is not a libdtss store")                                                     \
	X(DTSS_E_OFFSET, -25, "the offset is past the end of the stored data")                                         \
	X(DTSS_E_FORKED, -26, "a handle opened before a fork cannot be used in the child process")                     \
	X(DTSS_E_REUSED, -27, "the idempotency key was already used for a different request")                          \
	X(DTSS_E_REPLACED, -28, "the store was removed, replaced or restored from a backup; open it again")            \
	X(DTSS_E_DENIED, -29, "permission denied")                                                                     \
	X(DTSS_E_CELL, -30, "the store belongs to another cell")                                                       \
	X(DTSS_E_FAILED, -31, "the task did not succeed")                                                              \
	X(DTSS_E_SUSPENDED, -32, "the job is being suspended, so its handler must return")

enum dtss_error {
#define DTSS_ERROR_ENUM(name, value, text) name = value,
	DTSS_ERROR_MAP(DTSS_ERROR_ENUM)
#undef DTSS_ERROR_ENUM
		DTSS_ERROR_ENUM_END = 1
};

#ifdef __cplusplus
extern "C" {
#endif

/* "DTSS_E_NOMEM"; for a number that is no error of ours "DTSS_E_?". Static storage. */
DTSS_API const char *dtss_errname(int error);
/* The sentence above; for a number that is no error of ours "unknown error". Static storage. */
DTSS_API const char *dtss_strerror(int error);
/*
 * Never returns. The library calls it when one of its own invariants does not hold. The definition that comes with the
 * library prints the place to stderr and aborts; a program that takes core.o or libdtss.a may define its own.
 */
DTSS_API void dtss_assert_failed(const char *file, int line, const char *condition) DTSS_NORETURN;

#ifdef __cplusplus
}
#endif
#endif
