/* SPDX-License-Identifier: MIT */
#include "dtss-agent/daemon/last.h"

#include <errno.h>
#include <fcntl.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <unistd.h>
#include "common/files.h"
#include "common/log.h"
#include "dtss-agent/attempt/attempt.h"

static int last_fill(int fd, const struct dtss_message *message)
{
	size_t len = dtss_message_encode(message, NULL, 0), written = 0;
	char *bytes = malloc(len);
	ssize_t n = 1;

	if (!bytes)
		return -ENOMEM;
	(void)dtss_message_encode(message, bytes, len);
	while (written < len && n > 0) {
		n = write(fd, bytes + written, len - written);
		written += n > 0 ? (size_t)n : 0;
	}
	free(bytes);
	return written < len || fsync(fd) < 0 ? -errno : 0;
}

/* Under another name until it is whole. Should the power go before the new name is durable, the tasks count as lost. */
int last_write(const char *path, const struct dtss_message *message)
{
	char fresh[PATH_LEN_MAX + 32];
	int fd, rc;

	snprintf(fresh, sizeof fresh, "%s.new", path);
	fd = open(fresh, O_WRONLY | O_CREAT | O_TRUNC | O_CLOEXEC | O_NOFOLLOW, 0600);
	if (fd < 0)
		return -errno;
	rc = last_fill(fd, message);
	close(fd);
	/* Safe to overwrite: the message repeats the outcomes of the old file that are still unacknowledged. */
	if (rc == 0 && rename(fresh, path) < 0)
		rc = -errno;
	if (rc < 0)
		(void)unlink(fresh);
	return rc;
}

void last_read(struct last *last, const char *path)
{
	struct problem problem;
	size_t len;
	int rc;

	*last = (struct last){ 0 };
	if (access(path, F_OK) < 0)
		return;
	if (file_read(path, DTSS_MESSAGE_BYTES_MAX, &last->bytes, &len, &problem) != 0)
		log_line(LOG_WARNING, "cannot recover the task outcomes saved by the previous run: %s",
			 problem.sentence);
	else if ((rc = dtss_message_decode(last->bytes, len, dtss_mem_libc(), &last->message)) != 0)
		log_line(LOG_WARNING, "cannot recover the task outcomes saved by the previous run: %s%s", path,
			 rc == DTSS_E_NOMEM ? ": out of memory" : " is damaged");
}

void last_fini(struct last *last)
{
	dtss_message_free(last->message, dtss_mem_libc());
	free(last->bytes);
}

int last_write_stop(const char *path, const struct attempt *first, const uint8_t identity[DTSS_IDENTITY_LEN])
{
	struct dtss_message message = { .size = sizeof message, .type = DTSS_MESSAGE_HEARTBEAT };
	struct dtss_message_heartbeat *m = &message.u.heartbeat;
	struct dtss_report *reports;
	char stop[PATH_LEN_MAX + 16];
	size_t count = 0;
	int rc;

	for (const struct attempt *a = first; a; a = a->next)
		count++;
	if (count == 0)
		return 0;
	if (!(reports = calloc(2 * count, sizeof *reports)))
		return -ENOMEM;
	m->heartbeat =
		(struct dtss_heartbeat){ .size = sizeof m->heartbeat, .name = "stop", .kind = DTSS_WORKER_AGENT };
	m->reports = reports;
	memcpy(m->identity, identity, DTSS_IDENTITY_LEN);
	for (const struct attempt *a = first; a; a = a->next) {
		const struct dtss_outcome released = { .cause = DTSS_CAUSE_RELEASED,
						       .detail = "its worker was killed while shutting down" };
		struct dtss_report report = { .size = sizeof report,
					      .task = { a->kin.task },
					      .fence = a->kin.fence,
					      .attempt = a->kin.attempt,
					      .kind = DTSS_REPORT_STARTED };

		if ((a->kin.pid || a->container) && 2 * count <= DTSS_HEARTBEAT_REPORTS_MAX)
			reports[m->report_count++] = report; /* A release alone says that the command never ran. */
		report.kind = DTSS_REPORT_ENDED;
		report.outcome = released;
		reports[m->report_count++] = report;
	}
	snprintf(stop, sizeof stop, "%s.stop", path);
	rc = last_write(stop, &message);
	free(reports);
	return rc;
}

void last_settle_stop(const char *path, int adopt)
{
	char stop[PATH_LEN_MAX + 16];

	snprintf(stop, sizeof stop, "%s.stop", path);
	if (adopt && access(path, F_OK) < 0)
		(void)rename(stop, path);
	(void)unlink(stop); /* Safe to delete: it holds no real outcome, and without it the attempts count as lost. */
}
