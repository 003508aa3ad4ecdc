/* SPDX-License-Identifier: MIT */
#include "dtss/client/identity.h"

#include <stdlib.h>
#include <string.h>
#include <strings.h>
#include <unistd.h>

#define PREFIX STORE_HEADER ": "
#define PREFIX_LEN (sizeof PREFIX - 1)
#define DIGITS ((size_t)2 * DTSS_IDENTITY_LEN)

static const struct cli *command;
static pid_t command_pid;
static int has_response, is_refusal;
static char request_line[PREFIX_LEN + DIGITS + 1] = PREFIX "*";

void identity_forget(const struct cli *cli)
{
	command = cli;
	command_pid = getpid();
	has_response = 0;
	memcpy(request_line + PREFIX_LEN, "*", sizeof "*");
}

int identity_is_pending(void)
{
	return !has_response;
}

int identity_is_known(void)
{
	return request_line[PREFIX_LEN] != '*';
}

struct curl_slist *identity_headers(const struct cli *cli, int type)
{
	static struct curl_slist heads[sizeof cli->headers / sizeof cli->headers[0]];

	heads[type] = (struct curl_slist){ .data = request_line, .next = cli->headers[type] };
	return &heads[type];
}

void identity_check(const char *line, size_t len)
{
	char *known = request_line + PREFIX_LEN;

	has_response = 1;
	if (len > strlen("HTTP/") && strncmp(line, "HTTP/", strlen("HTTP/")) == 0)
		is_refusal = memmem(line, len, " 412", strlen(" 412")) != NULL;
	if (!command || len < PREFIX_LEN + DIGITS || strncasecmp(line, PREFIX, PREFIX_LEN) != 0)
		return;
	if (known[0] == '*')
		memcpy(known, line + PREFIX_LEN, DIGITS);
	/* Without a refusal, the request was sent before a store was known, and has reached another cell. */
	if (!is_refusal || memcmp(known, line + PREFIX_LEN, DIGITS) == 0)
		return;
	if (command->new_tasks && getpid() != command_pid)
		exit(CLI_FAILED); /* The parent process reports it at its next search. */
	say("the store at %s was restored or replaced while this command was running. %s", command->url,
	    command->command->after_restore ? command->command->after_restore :
					      "Task IDs may now refer to other tasks; check your tasks with dtss ls");
	exit(command->command->flags & COMMAND_WRAPS ? CLI_NOT_RUN : CLI_FAILED);
}
