/* SPDX-License-Identifier: MIT */
#include "dtss-agent/install/service_files.h"

#include <errno.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <unistd.h>
#include "common/saved.h"
#include "common/system_unit.h"
#include "dtss-agent/daemon/online.h"

#define STOP_MARGIN_S 40 /* A shutdown takes two grace periods, and then reports the outcomes. */

int service_option_add(struct service_option **list, const struct option_arg *arg)
{
	struct service_option *option = calloc(1, sizeof *option);

	if (!option)
		return -1;
	while (*list && (*list)->def <= arg->def)
		list = &(*list)->next;
	*option = (struct service_option){ .next = *list, .def = arg->def };
	*list = option;
	option->value = arg->value ? strdup(arg->value) : NULL;
	return arg->value && !option->value ? -1 : 0;
}

/* Symbolic links stay in the path, so that the operator can replace a file by switching one. Returns 0, or -1 with errno. */
static int make_absolute(char **path)
{
	char cwd[PATH_LEN_MAX], *absolute;

	if ((*path)[0] == '/')
		return 0;
	if (!getcwd(cwd, sizeof cwd) || asprintf(&absolute, "%s/%s", strcmp(cwd, "/") == 0 ? "" : cwd, *path) < 0)
		return -1;
	free(*path);
	*path = absolute;
	return 0;
}

static int is_printable(const char *text)
{
	for (const char *c = text; *c; c++)
		if ((unsigned char)*c < ' ' || *c == 0x7f)
			return 0;
	return saved_is_utf8(text);
}

int service_options_prepare(struct service_option *list)
{
	for (struct service_option *o = list; o; o = o->next) {
		if (!o->value)
			continue;
		if (o->def->flags & SERVICE_OPTION_PATH && make_absolute(&o->value) != 0)
			return options_refuse(SERVICE_NAME, "--%s %s: %s", o->def->name, o->value, strerror(errno));
		if (!is_printable(o->value))
			return options_refuse(SERVICE_NAME,
					      "--%s: with --install, expected UTF-8 without control characters",
					      o->def->name);
	}
	return 0;
}

void service_options_free(struct service_option *list)
{
	for (struct service_option *next; list; list = next) {
		next = list->next;
		free(list->value);
		free(list);
	}
}

/* systemd removes backslashes twice: when it reads the quoted variable, and when it splits the variable into words. */
static void print_option(FILE *out, const char *name, const char *value)
{
	fprintf(out, " --%s%s", name, value ? "=" : "");
	for (const char *c = value; c && *c; c++) {
		if (strchr(" '\"\\", *c))
			fputs("\\\\", out);
		if (strchr("\"\\`$", *c))
			fputc('\\', out);
		fputc(*c, out);
	}
}

static void print_options(FILE *out, const struct settings *s)
{
	fputs("# The options of dtss-agent.service. To change them, run dtss-agent --install again.\n" SERVICE_OPTIONS_START
	      "--retry-tls",
	      out);
	print_option(out, "work-dir", s->work_dir);
	/* The spent invitation matters only before --server, where it permits sending the saved token to that address. */
	if (s->join && s->server)
		print_option(out, "join", s->join);
	if (s->server)
		print_option(out, "server", s->server);
	for (const struct service_option *o = s->given; o; o = o->next)
		if (!(o->def->flags & SERVICE_OPTION_OMITTED))
			print_option(out, o->def->name, o->value);
	fputs("\"\n", out);
}

static void print_drop_in(FILE *out, const struct settings *s)
{
	fputs("[Unit]\nRequiresMountsFor=\"", out);
	for (const char *c = s->work_dir; *c; c++) {
		if (strchr("\"\\%", *c))
			fputc(*c == '%' ? '%' : '\\', out);
		fputc(*c, out);
	}
	fprintf(out,
		"\"\n\n[Service]\n"
		"EnvironmentFile=" SERVICE_OPTIONS_FILE "\n"
		"ExecStart=\n"
		"ExecStart=/usr/bin/dtss-agent $INSTALL_OPTIONS $OPTIONS\n"
		"RuntimeDirectory=" SERVICE_NAME "\n"
		"Environment=" ONLINE_VARIABLE "=" SERVICE_ONLINE_FILE "\n"
		"TimeoutStopSec=%llu\n",
		2ULL * s->grace_ms / 1000 + STOP_MARGIN_S);
	/* systemd sets the mode again at every reload, and other users' tasks must still reach their directories. */
	fputs("User=root\nGroup=root\nStateDirectoryMode=0711\n", out);
}

int service_files_write(const struct settings *s, struct problem *p)
{
	char *options = NULL, *drop_in = NULL;
	size_t options_len, drop_in_len;
	FILE *options_out = open_memstream(&options, &options_len);
	FILE *drop_in_out = open_memstream(&drop_in, &drop_in_len);
	int failed = !options_out || !drop_in_out, first, second;

	if (options_out) {
		print_options(options_out, s);
		failed |= fclose(options_out) != 0;
	}
	if (drop_in_out) {
		print_drop_in(drop_in_out, s);
		failed |= fclose(drop_in_out) != 0;
	}
	first = failed ? problem_set(p, DTSS_E_NOMEM, "out of memory") :
			 system_file_write(SERVICE_OPTIONS_FILE, options, 0600, p);
	second = first < 0 ? first : system_unit_write_drop_in(SERVICE_NAME, drop_in, p);
	free(options);
	free(drop_in);
	return second != 0 ? second : first;
}
