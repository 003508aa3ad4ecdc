/* SPDX-License-Identifier: MIT */
#include "dtss/output/span.h"

#include <stdio.h>

void span_text(int64_t ns, char *buf, size_t cap)
{
	int64_t s = ns / 1000000000;

	if (s < 1)
		snprintf(buf, cap, "%dms", (int)(ns / 1000000));
	else if (s < 60)
		snprintf(buf, cap, "%d.%ds", (int)s, (int)(ns / 100000000 % 10));
	else if (s < 3600)
		snprintf(buf, cap, "%dm%02ds", (int)(s / 60), (int)(s % 60));
	else if (s < 86400)
		snprintf(buf, cap, "%dh%02dm", (int)(s / 3600), (int)(s / 60 % 60));
	else
		snprintf(buf, cap, "%lldd%02dh", (long long)(s / 86400), (int)(s / 3600 % 24));
}
