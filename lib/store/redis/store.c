/* SPDX-License-Identifier: MIT */
#include <stdio.h>
#include "store/redis/redis.h"

int dtss_redis_open(struct dtss_store **ret_store, const struct dtss_redis_config *cfg, char *message,
		    size_t message_cap)
{
	char problem[DTSS_STORE_PROBLEM_MAX] = "dtss_redis_config.size must be the size of the structure";
	struct replicated_log *log = NULL;
	int error = cfg != NULL && cfg->size >= sizeof *cfg ? rd_log_open(&log, cfg->url, cfg->password, problem) :
							      DTSS_E_INVALID;

	if (error == DTSS_OK)
		return replicated_open(ret_store, log, &(struct replicated_config){ cfg->state_dir, cfg->bytes_max },
				       message, message_cap);
	if (message != NULL && message_cap > 0)
		(void)snprintf(message, message_cap, "%s", problem);
	return error;
}
