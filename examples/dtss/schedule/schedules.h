/* SPDX-License-Identifier: MIT */
#ifndef DTSS_SCHEDULES_H
#define DTSS_SCHEDULES_H

#include "dtss/client/call.h"

#define SCHEDULE_BOOT "boot:" /* then a host: the signal that its agent sends when it has started */

/* "/schedules/NAME" and what follows, for call_ask(); NULL: told. To be freed. */
char *schedule_path(const char *name, const char *rest);
/* "every weekday at 02:30, Europe/Berlin". */
void schedule_words(const json_t *schedule, char *buf, size_t cap);
/* Of every schedule there is. take gives 0, or -1 to end it. 0, or -1. */
int schedules_each(struct cli *cli, int (*take)(void *ctx, const json_t *schedule), void *ctx);
/* Makes it, or puts it in place of that of its name. 0, or -1: told. */
int schedule_put(struct cli *cli, struct call *call, const json_t *schedule, int is_new);
/* The members that a client may send, of what the API shows. NULL: out of memory. */
json_t *schedule_definition(const json_t *view);
/* Takes the first word of "schedule add NAME --every 5s -- COMMAND". 1: it did; 0: the words are the command. */
int schedule_take_name(struct cli *cli, char **words, int count);
/* Makes the words the command of cli's task. 0, or -1: told. */
int schedule_take_command(struct cli *cli, char **words, int count);
/* Binds a schedule for files, or for @reboot, to the machine of its task. 0, or -1: told. */
int schedule_bind(json_t *schedule);
/* Prints what the scheduler has answered to a put. */
void schedule_told(const struct cli *cli, const json_t *schedule);

#endif
