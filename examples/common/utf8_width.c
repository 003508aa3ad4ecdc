/* SPDX-License-Identifier: MIT */
/* The width of text on a terminal. It is separate from utf8.c, because the static dtss-init must not need locales. */
#include <locale.h>
#include <pthread.h>
#include <wchar.h>
#include "common/utf8.h"

static locale_t utf8_locale; /* 0 if the system lacks it; uselocale() then changes nothing */

/* The output is UTF-8 whatever the user's locale is. */
static void load_locale(void)
{
	utf8_locale = newlocale(LC_CTYPE_MASK, "C.UTF-8", (locale_t)0);
}

unsigned utf8_cells(uint32_t point)
{
	static pthread_once_t once = PTHREAD_ONCE_INIT;
	locale_t previous;
	int cells;

	if (point < 0x80)
		return 1;
	(void)pthread_once(&once, load_locale);
	previous = uselocale(utf8_locale);
	cells = wcwidth((wchar_t)point);
	(void)uselocale(previous);
	return cells < 0 ? 1 : (unsigned)cells;
}

size_t utf8_width(const char *text, size_t most, const char **ret_end)
{
	size_t width = 0;

	for (*ret_end = text; **ret_end;) {
		uint32_t point = 0;
		size_t len = utf8_decode(*ret_end, &point), cells = len ? utf8_cells(point) : 1;

		if (width + cells > most)
			break;
		width += cells;
		*ret_end += len ? len : 1;
	}
	return width;
}
