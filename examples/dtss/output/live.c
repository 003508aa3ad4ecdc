/* SPDX-License-Identifier: MIT */
#include "dtss/output/live.h"

#include <stdio.h>
#include <sys/ioctl.h>
#include <unistd.h>
#include "common/limits.h"
#include "common/log.h"
#include "common/utf8.h"

#define BAR "########################------------------------"
#define BAR_WIDTH ((int)(sizeof BAR - 1) / 2)

int live_is_on(void)
{
	return isatty(STDERR_FILENO);
}

/* A line that wraps could not be taken back: what does not fit is cut. */
void live_show(const char *text)
{
	static int there;
	struct winsize size = { 0 };
	char clean[LOG_LINE_MAX];
	const char *end;

	if ((!there && !text[0]) || !live_is_on())
		return;
	if (ioctl(STDERR_FILENO, TIOCGWINSZ, &size) != 0 || size.ws_col < 2)
		size.ws_col = 80;
	log_escape(clean, sizeof clean, text);
	(void)utf8_width(clean, size.ws_col - 1u, &end);
	fprintf(stderr, "\r\033[K%.*s", (int)(end - clean), clean);
	there = text[0] != '\0';
}

void live_show_bar(uint64_t done, uint64_t total, const char *text)
{
	const int percent = done >= total ? 100 : (int)(100.0 * (double)done / (double)total);
	char line[LOG_LINE_MAX];

	(void)snprintf(line, sizeof line, "[%.*s] %3d%%  %s", BAR_WIDTH, &BAR[BAR_WIDTH - percent * BAR_WIDTH / 100],
		       percent, text);
	live_show(line);
}
