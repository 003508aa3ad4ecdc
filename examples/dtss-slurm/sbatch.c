/* SPDX-License-Identifier: MIT */
#include "dtss-slurm/request.h"

#include <stdlib.h>
#include <string.h>
#include <unistd.h>
#include "common/text_file.h"
#include "dtss-slurm/jobs.h"
#include "dtss/client/key.h"

#define SCRIPT_BYTES_MAX 131000 /* encoded; Linux limits an environment variable to 128 KiB */
#define DIRECTIVE "#SBATCH"

/* Returns the script. NULL reads stdin. Unless its first line ends with a CR, any CR is data, as in a here-document. */
static char *script_read(const char *path)
{
	struct problem p;
	char *text, *script;
	size_t len;
	const int rc = text_file_read_unconverted(path, SCRIPT_BYTES_MAX, &text, &len, &p);

	if (rc == DTSS_E_TOO_BIG)
		fail("the script is larger than %d bytes; submit a short one that calls it", SCRIPT_BYTES_MAX);
	if (rc != 0)
		fail("%s%s", p.sentence, rc == DTSS_E_INVALID ? "; to run a program, use --wrap" : "");
	script = text_of("%s", text);
	free(text);
	if (strncmp(script, "#!", 2) != 0)
		fail("the script %s; its first line must name an interpreter, such as #!/bin/sh",
		     script[0] ? "does not start with #!" : "is empty");
	if (script[strcspn(script, "\r\n")] == '\r')
		(void)text_file_convert_line_endings(script);
	return script;
}

/* JSON carries only UTF-8, so "%" and all bytes beyond ASCII are percent-encoded. */
static json_t *script_encode(const char *script)
{
	char *text = lasting(3 * strlen(script) + 1), *end = text;

	for (const unsigned char *at = (const unsigned char *)script; *at; at++)
		end += sprintf(end, *at == '%' || *at > 127 ? "%%%02X" : "%c", *at);
	if (end - text > SCRIPT_BYTES_MAX)
		fail("the script is larger than %d bytes; submit a short one that calls it", SCRIPT_BYTES_MAX);
	return json_string(text);
}

/* The directives end at the first line that is neither blank nor a comment. */
static void directives_read(const char *script)
{
	char *rest = text_of("%s", script);

	for (const char *line; (line = strsep(&rest, "\n")) && strchr("#", line[strspn(line, " \t")]);) {
		json_t *words, *word;
		char **argv;
		size_t i;
		int at;

		if (strncmp(line, DIRECTIVE, strlen(DIRECTIVE)) != 0)
			continue;
		words = request_words(line + strlen(DIRECTIVE), " \t");
		argv = lasting((json_array_size(words) + 2) * sizeof *argv);
		json_array_foreach (words, i, word)
			argv[i + 1] = text_of("%s", json_string_value(word));
		at = given_read(job_options, (int)i + 1, argv, 1);
		if (argv[at])
			fail("unexpected \"%s\" in the line \"%s\"", argv[at], line);
	}
}

/* Slurm would send mail, and would reject a job that no node can run. */
static void warn_of_differences(struct call *call, json_int_t id)
{
	static const char stuck[] = "no_workers,no_tag,no_tag_set,not_online,resource";
	const char *path = text_of("/tasks/%lld/explain", (long long)id);

	if (strcasecmp(given_or("mail-type", "none"), "none") != 0)
		caution("--mail-type has no effect; no mail is sent");
	if (call_round(scheduler(), call, "GET", path, CALL_JSON, NULL) == 0 &&
	    list_has(stuck, task_text(call->json, "why")))
		caution("%s", task_text(call->json, "text"));
}

/* Returns the highest exit status of the job or its indices, and at least 1 if any did not complete. */
static int job_wait(struct call *call, json_int_t id)
{
	struct jobs jobs;
	int status = 0;

	call->quiet = 0;
	for (unsigned pause_ms = WAIT_MS_MIN;; pause_ms += pause_ms < WAIT_MS_MAX ? WAIT_MS_MIN : 0) {
		if (call_persist_task(scheduler(), call, id) != 0)
			return CLI_FAILED;
		if (task_is_final(call->json))
			break;
		(void)usleep(pause_ms * 1000);
	}
	jobs = jobs_find(&(struct job_query){ .ids = text_of("%lld", (long long)id), .states = ALL_STATES });
	for (size_t i = 0; i < jobs.count; i++) {
		const int code = job_exit_code(&jobs.at[i]) ? job_exit_code(&jobs.at[i]) :
							      jobs.at[i].state != COMPLETED;

		status = code > status ? code : status;
	}
	return status;
}

int sbatch_main(int argc, char **argv)
{
	static struct call call = { .quiet = 1 };
	const int at = given_read(job_options, argc, argv, 1);
	const char *wrap = given("wrap");
	char *unnamed[] = { text_of(wrap ? "wrap" : "sbatch") }, key[TASK_KEY_LEN], *body;
	const char *script;
	json_t *task;
	json_int_t id;

	if (wrap && at < argc)
		fail("--wrap takes the place of a script, so \"%s\" is not allowed; quote the whole command", argv[at]);
	script = wrap ? text_of("#!/bin/sh\n%s\n", wrap) : script_read(argv[at]);
	if (!wrap)
		directives_read(script);
	given_read_variables(job_options);
	(void)given_read(job_options, argc, argv, 1); /* The command line overrides both. */
	task = at < argc ? request_task("job", argv + at, argc - at) : request_task("job", unnamed, 1);
	json_object_set_new(json_object_get(task, "shared_env"), SCRIPT_VARIABLE, script_encode(script));
	if (!given("no-requeue"))
		json_object_set_new(task, "retry",
				    json_pack("{s:[{s:[s], s:i, s:i, s:s}]}", "rules", "on", "exit", "exit_min",
					      REQUEUE_STATUS, "exit_max", REQUEUE_STATUS, "action", "ignore"));
	if (task_new_key(key) != 0) /* With a key, the request can be repeated if its response is lost. */
		return CLI_FAILED;
	json_object_set_new(task, "key", json_string(key));
	body = json_dumps(task, JSON_COMPACT);
	if (call_persist(scheduler(), &call, "POST", "/tasks", body) != 0)
		fail("Batch job submission failed: %s", call.json ? task_text(call.json, "error") : call.error);
	free(body);
	id = task_number(call.json, "id");
	if (given("parsable"))
		printf("%lld%s\n", (long long)id, given("clusters") ? ";" CLUSTER_NAME : "");
	else if (!given("quiet"))
		printf("Submitted batch job %lld\n", (long long)id);
	(void)fflush(stdout);
	if (isatty(STDERR_FILENO)) /* Snakemake takes the last word of both streams for the ID. */
		warn_of_differences(&call, id);
	return given("wait") ? job_wait(&call, id) : CLI_OK;
}
