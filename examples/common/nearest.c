/* SPDX-License-Identifier: MIT */
#include "common/nearest.h"

#include <ctype.h>
#include <stdio.h>
#include <string.h>

#define NEAREST_LEN_MAX 64
#define PREFIX_LEN_MIN 3

static unsigned least(unsigned a, unsigned b, unsigned c)
{
	unsigned ab = a < b ? a : b;

	return ab < c ? ab : c;
}

static int alike(char a, char b)
{
	return tolower((unsigned char)a) == tolower((unsigned char)b);
}

/* Edit distance in which two letters that changed places count once: the most frequent slip of the fingers. */
static unsigned distance(const char *a, size_t a_len, const char *b, size_t b_len)
{
	unsigned row[3][NEAREST_LEN_MAX + 1];
	unsigned *before = row[0], *above = row[1], *here = row[2];

	for (size_t j = 0; j <= b_len; j++)
		above[j] = (unsigned)j;
	for (size_t i = 1; i <= a_len; i++) {
		here[0] = (unsigned)i;
		for (size_t j = 1; j <= b_len; j++) {
			unsigned differ = !alike(a[i - 1], b[j - 1]);

			here[j] = least(above[j] + 1, here[j - 1] + 1, above[j - 1] + differ);
			if (i > 1 && j > 1 && alike(a[i - 1], b[j - 2]) && alike(a[i - 2], b[j - 1]) &&
			    before[j - 2] + 1 < here[j])
				here[j] = before[j - 2] + 1;
		}
		unsigned *spare = before;

		before = above;
		above = here;
		here = spare;
	}
	return above[b_len];
}

/* What other programs call it: no slip of the fingers leads from one to the other. */
static const struct {
	const char *known;
	const char *words; /* with a blank on both sides */
} synonyms[] = {
	/* fields and options of a task */
	{ "argv", " command cmd args arguments exec program run script " },
	{ "env", " environment environ variables export " },
	{ "cwd", " dir directory workdir working_dir working_directory working-directory chdir " },
	{ "after", " depends depends_on depends-on dependencies dependency deps requires needs " },
	{ "retry", " retries max_retries " },
	{ "retries", " retry max-retries " },
	{ "mem", " memory ram " },
	{ "in", " delay " },
	{ "max-active", " j jobs parallel " },
	{ "slots", " j jobs parallel " },
	{ "all", " a " },
	/* kinds of dependencies */
	{ "ok", " afterok success succeeded " },
	{ "any", " afterany always done ended finished " },
	{ "notok", " afternotok error fail failed failure " },
	{ "each", " aftercorr " },
	/* commands */
	{ "ls", " list ps jobs tasks squeue sl " },
	{ "rm", " remove delete del clean purge prune " },
	{ "cancel", " kill stop abort scancel " },
	{ "submit", " add queue enqueue batch sbatch " },
	{ "run", " exec srun " },
	{ "retry", " rerun restart resubmit " },
	{ "logs", " output cat tail follow " },
	{ "show", " info status inspect describe " },
	{ "why", " explain " },
	{ "hold", " pause " },
	{ "release", " resume unhold " },
	{ "workers", " nodes agents hosts sinfo " },
	{ "up", " start " },
	{ "down", " shutdown " },
	{ "--version", " version " },
	/* of schedules */
	{ "schedule", " cron crontab schedules " },
	{ "add", " create new " },
	{ "edit", " change update set " },
	{ "fire", " run trigger start " },
	{ "pause", " disable stop suspend " },
	{ "resume", " enable unpause " },
};

static int is_synonym(const char *word, const char *known)
{
	char padded[NEAREST_LEN_MAX + 3];

	snprintf(padded, sizeof padded, " %s ", word);
	for (size_t i = 0; i < sizeof synonyms / sizeof synonyms[0]; i++)
		if (strcmp(synonyms[i].known, known) == 0 && strstr(synonyms[i].words, padded))
			return 1;
	return 0;
}

void nearest_try(struct nearest *n, const char *known)
{
	size_t word_len = strlen(n->word), known_len = strlen(known);
	unsigned d;

	if (word_len > NEAREST_LEN_MAX || known_len > NEAREST_LEN_MAX)
		return;
	d = is_synonym(n->word, known) ? 0 : distance(n->word, word_len, known, known_len);
	/* more than a third wrong is another word, not a slip */
	if (d * 3 > known_len + 1 || (n->best && d >= n->distance))
		return;
	n->best = known;
	n->distance = d;
}

void nearest_try_typed(struct nearest *n, const char *known)
{
	const size_t len = strlen(n->word);
	struct nearest one = { n->word, NULL, 0 };

	nearest_try(&one, known);
	if (len >= PREFIX_LEN_MIN && strncmp(n->word, known, len) == 0)
		one = (struct nearest){ n->word, known, one.best ? one.distance : NEAREST_LEN_MAX };
	else if (one.distance * 3 > len)
		return; /* Any short word is near some short name. */
	if (one.best && (!n->best || one.distance < n->distance))
		*n = one;
}
