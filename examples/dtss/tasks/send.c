/* SPDX-License-Identifier: MIT */
/* dtss send. The value stays text, because a JSON library would round its numbers. */
#include "dtss/base/cli.h"

#include <dtss/private/json_tokenizer.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include "common/text_file.h"
#include "dtss/base/member.h"
#include "dtss/client/again.h"
#include "dtss/client/key.h"
#include "dtss/follow/unused_input.h"

#define VALUE_FILE_MAX 1048576 /* White space does not count toward the size of a message. */
#define REF_DIGITS 32

struct message {
	const char *recipient; /* an ID or a ref; NULL: --task-key names it */
	const char *name, *value, *key;
};

/* A ref has 32 hexadecimal digits, which a UUID separates with dashes. */
static int is_ref(const char *text)
{
	size_t digits = 0;

	for (const char *at = text; *at; at++)
		digits += *at != '-';
	return digits == REF_DIGITS && text[strspn(text, "0123456789abcdefABCDEF-")] == '\0';
}

static int is_json(const char *text)
{
	struct json_span rest = json_span_of(text, strlen(text));
	char stack[JSON_DEPTH_MAX - 1]; /* The request is one more level. */

	return json_check_value(&rest, JSON_CHECK_SURROGATES, stack, sizeof stack) &&
	       json_peek(&rest) == JSON_END_OF_TEXT;
}

/* Returns CLI_USAGE after printing why the value is not JSON. */
static int refuse_value(const struct cli *cli, const char *value)
{
	const char first = value[strspn(value, " \t\r\n")];

	if (cli->file)
		return options_refuse(cli->program, "--file %.200s: expected one JSON value with at most %d levels",
				      cli->file, JSON_DEPTH_MAX - 1);
	if (strcmp(value, "-") == 0)
		return options_refuse(cli->program, "the value - is not JSON; to read standard input, use --file -");
	if (first == '{' || first == '[')
		return options_refuse(
			cli->program,
			"the value %.64s is not JSON with at most %d levels; names and strings need double "
			"quotes, inside single quotes for the shell, as in '{\"ok\":true}'",
			value, JSON_DEPTH_MAX - 1);
	return options_refuse(cli->program,
			      "the value %.64s is not JSON; a string needs double quotes, "
			      "inside single quotes for the shell, as in '\"yes\"'",
			      value);
}

/* Splits the operands. Returns an exit status. */
static int take_operands(const struct cli *cli, struct message *message)
{
	const int name_at = cli->send.task_key ? 0 : 1;

	if (cli->operand_count <= name_at)
		return options_refuse(cli->program, "missing argument: expected ID NAME, or --task-key KEY NAME");
	if (cli->operand_count > name_at + 2)
		return options_refuse(cli->program, "--task-key replaces the ID: expected only NAME [JSON]");
	if (cli->send.queue && !cli->send.task_key)
		return options_refuse(cli->program, "--queue needs --task-key");
	message->recipient = name_at > 0 ? cli->operands[0] : NULL;
	message->name = cli->operands[name_at];
	message->value = cli->operand_count > name_at + 1 ? cli->operands[name_at + 1] : NULL;
	if (message->value && cli->file)
		return options_refuse(cli->program, "give the value as an argument or with --file, not both");
	if (!message->value && !cli->file && unused_input_exists(cli))
		return options_refuse(cli->program, "standard input has data that the message would not get; "
						    "send it with --file -, or add </dev/null");
	return CLI_OK;
}

/* Returns 0, or -1 after printing an error. */
static int write_request(struct cli *cli, const struct message *message, char *path, size_t cap, struct text *body)
{
	snprintf(path, cap, "/messages");
	text_open(body, '{');
	if (!message->recipient) {
		text_put_string(body, "task_key", cli->send.task_key);
	} else if (is_ref(message->recipient)) {
		text_put_string(body, "ref", message->recipient);
	} else {
		const json_int_t id = operand_id(cli, message->recipient);

		if (id == 0)
			return -1;
		snprintf(path, cap, "/tasks/%lld/messages", (long long)id);
	}
	if (cli->send.queue)
		text_put_string(body, "queue", cli->send.queue);
	text_put_string(body, "name", message->name);
	text_put_string(body, "key", message->key);
	if (message->value) {
		text_key(body, "value");
		text_json(body, message->value, strlen(message->value));
	}
	text_add(body, "}", sizeof "}"); /* with the NUL */
	if (body->repaired) {
		say("the name, the keys and the queue of a message must be UTF-8 text");
		return -1;
	}
	return body->failed ? out_of_memory() : 0;
}

static void print_outcome(const struct cli *cli, const struct message *message, const json_t *response)
{
	const long long task = task_number(response, "task");

	if (cli->json)
		print_json(response);
	else if (cli->key && json_is_true(json_object_get(response, "repeated")))
		output_printf(stdout, "task %lld already has a message with key %s\n", task, cli->key);
	else
		output_printf(stdout, "sent %s to task %lld\n", message->name, task);
}

/* The message always has a key, so that the user can repeat the command if its outcome stays unknown. */
static int deliver(struct cli *cli, struct message message)
{
	char made_key[TASK_KEY_LEN], path[64];
	struct call call = { .once = 1 };
	struct text body = { 0 };
	int rc = cli->key ? 0 : task_new_key(made_key);

	message.key = cli->key ? cli->key : made_key;
	if (rc == 0)
		rc = write_request(cli, &message, path, sizeof path, &body);
	if (rc == 0)
		rc = call_ask(cli, &call, "POST", path, body.bytes);
	if (rc == 0)
		print_outcome(cli, &message, call.json);
	else if (call.reached && again_may(&call))
		say("to send the message at most once, repeat the command with --key %s", message.key);
	text_fini(&body);
	call_fini(&call);
	return rc == 0 ? CLI_OK : CLI_FAILED;
}

int command_send(struct cli *cli)
{
	struct message message = { 0 };
	struct problem p = { 0 };
	char *contents = NULL;
	size_t len;
	int status = take_operands(cli, &message);

	if (status != CLI_OK)
		return status;
	if (cli->file) {
		if (text_file_read(strcmp(cli->file, "-") == 0 ? NULL : cli->file, VALUE_FILE_MAX, &contents, &len,
				   &p) != 0) {
			say("%s", p.sentence);
			return CLI_FAILED;
		}
		message.value = contents;
	}
	status = !message.value || is_json(message.value) ? deliver(cli, message) : refuse_value(cli, message.value);
	free(contents);
	return status;
}
