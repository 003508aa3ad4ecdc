/* SPDX-License-Identifier: MIT */
#include "dtss/output/parting.h"

#include <signal.h>
#include <stdarg.h>
#include <stdio.h>
#include <string.h>
#include <unistd.h>
#include "common/log.h"
#include "dtss/base/bounds.h"

/* Ready for the handler, which may do little; the other one is for the next sentence. */
static char words[2][SENTENCE_MAX + 16];
static volatile sig_atomic_t current;

static void parting_handle(int number)
{
	ssize_t ignored = write(STDERR_FILENO, words[current], strlen(words[current]));

	(void)ignored; /* nobody is left to be told */
	(void)signal(number, SIG_DFL);
	(void)raise(number);
}

void parting_words(const char *fmt, ...)
{
	static const int numbers[] = { SIGINT, SIGTERM, SIGHUP };
	char raw[SENTENCE_MAX], sentence[SENTENCE_MAX];
	va_list args;

	va_start(args, fmt);
	vsnprintf(raw, sizeof raw, fmt, args);
	va_end(args);
	log_escape(sentence, sizeof sentence, raw);
	snprintf(words[!current], sizeof words[0], "%sdtss: %s\n",
		 isatty(STDERR_FILENO) ? "\r\033[K" : "", /* a terminal may show a line, which is taken back */
		 sentence);
	current = !current;
	for (size_t i = 0; i < sizeof numbers / sizeof numbers[0]; i++)
		if (signal(numbers[i], sentence[0] ? parting_handle : SIG_DFL) == SIG_IGN) /* nohup */
			(void)signal(numbers[i], SIG_IGN);
}
