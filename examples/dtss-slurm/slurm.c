/* SPDX-License-Identifier: MIT */
#include "dtss-slurm/slurm.h"

#include <pwd.h>
#include <stdlib.h>
#include <string.h>
#include <unistd.h>
#include "dtss/client/address.h"

const char *command_name = "dtss-slurm";

static void report(const char *level, const char *fmt, va_list args)
{
	char message[LOG_LINE_MAX];

	(void)vsnprintf(message, sizeof message, fmt, args);
	output_printf(stderr, "%s: %s: %s\n", command_name, level, message);
}

void complain(const char *fmt, ...)
{
	va_list args;

	va_start(args, fmt);
	report("error", fmt, args);
	va_end(args);
}

void caution(const char *fmt, ...)
{
	va_list args;

	va_start(args, fmt);
	if (isatty(STDERR_FILENO))
		report("warning", fmt, args);
	va_end(args);
}

void fail(const char *fmt, ...)
{
	va_list args;

	va_start(args, fmt);
	report("error", fmt, args);
	va_end(args);
	exit(CLI_FAILED);
}

/* The blocks form a list, so that a leak checker finds them reachable. */
void *lasting(size_t size)
{
	static void **newest;
	void **block = calloc(1, sizeof *block + size);

	if (!block)
		fail("out of memory");
	*block = newest;
	newest = block;
	return block + 1;
}

char *text_of(const char *fmt, ...)
{
	va_list args;
	size_t size;
	char *text;

	va_start(args, fmt);
	size = (size_t)vsnprintf(NULL, 0, fmt, args) + 1;
	va_end(args);
	text = lasting(size);
	va_start(args, fmt);
	(void)vsnprintf(text, size, fmt, args);
	va_end(args);
	return text;
}

json_t *lasting_json(json_t *value)
{
	return *(json_t **)lasting(sizeof(json_t *)) = value;
}

json_t *utf8_string(const char *text)
{
	json_t *string = json_string(text);

	if (!string)
		fail("\"%.200s\" is not valid UTF-8", text);
	return string;
}

char *list_next(const char **list)
{
	const char *start = *list ? *list + strspn(*list, ",") : "", *end = start;

	for (int in_brackets = 0; *end && (in_brackets || *end != ','); end++)
		in_brackets = *end == '[' || (in_brackets && *end != ']');
	*list = end;
	return end > start ? text_of("%.*s", (int)(end - start), start) : NULL;
}

int list_has(const char *list, const char *item)
{
	const size_t len = strlen(item);

	for (const char *at = list; at; at = strchr(at, ',') ? strchr(at, ',') + 1 : NULL)
		if (strncmp(at, item, len) == 0 && (at[len] == ',' || at[len] == '\0'))
			return 1;
	return list == NULL;
}

struct cli *scheduler(void)
{
	static struct cli cli;

	if (cli.command)
		return &cli;
	cli.command = command_find("run");
	(void)snprintf(cli.program, sizeof cli.program, "%s", command_name);
	if (curl_global_init(CURL_GLOBAL_DEFAULT) != CURLE_OK || address_find(&cli) != 0)
		exit(CLI_FAILED);
	return &cli;
}

json_t *scheduler_get(const char *path)
{
	static struct call call;

	if (call_ask(scheduler(), &call, "GET", path, NULL) != 0)
		exit(CLI_FAILED);
	return lasting_json(json_incref(call.json));
}

const char *login_name(const char *user)
{
	const struct passwd *account;
	uid_t uid;

	if (user && user[strspn(user, "0123456789")])
		return user;
	uid = user ? (uid_t)strtoul(user, NULL, 10) : getuid();
	account = getpwuid(uid);
	return account ? text_of("%s", account->pw_name) : text_of("%u", (unsigned)uid);
}
