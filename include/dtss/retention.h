/* SPDX-License-Identifier: MIT */
#ifndef DTSS_RETENTION_H
#define DTSS_RETENTION_H

/* For servers that own a store, and must not delete what an earlier server has kept. */
#include <dtss/node.h>
#include <dtss/store.h>

#ifdef __cplusplus
extern "C" {
#endif

/* The default ages of dtssd and of applications. */
#define DTSS_SUCCEEDED_AGE_MS_DEFAULT UINT64_C(604800000)
#define DTSS_UNSUCCESSFUL_AGE_MS_DEFAULT UINT64_C(2592000000)

/*
 * Returns 1 if the policy may keep a task, or the record of a run, longer than the default does, and otherwise 0. NULL keeps
 * everything. A policy that dtss_node_retention() rejects gets the same error code.
 */
DTSS_API int dtss_retention_exceeds_default(const struct dtss_retention *retention);

/*
 * Lets keeps() exempt a task from its age limit by returning 1. It must not call the node. The guard lasts until the policy is
 * replaced, and each call makes retention look at the exempted tasks again. Returns 0 or DTSS_E_FORKED.
 */
DTSS_API int dtss_node_retention_guard(struct dtss_node *node,
				       int (*keeps)(void *ctx, const struct dtss_task_view *task), void *ctx);

/*
 * Copies the setting that a SQLite store has saved under this name to ret_value, with a NUL. Returns 0, DTSS_E_NOT_FOUND,
 * DTSS_E_TOO_BIG if it does not fit, DTSS_E_UNSUPPORTED if the store is not from dtss_sqlite_open(), or the error of a failed read.
 */
DTSS_API int dtss_sqlite_setting_get(struct dtss_store *store, const char *name, char *ret_value, size_t cap);
/* Durably saves a setting, or removes it if value is NULL. It writes nothing unless the value changes, and fails likewise. */
DTSS_API int dtss_sqlite_setting_set(struct dtss_store *store, const char *name, const char *value);

#ifdef __cplusplus
}
#endif

#endif
