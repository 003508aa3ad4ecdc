/* SPDX-License-Identifier: MIT */
#include <string.h>
#include <dtss/error.h>
#include <dtss/policy.h>
#include <dtss/reason.h>
#include <dtss/task.h>
#include <dtss/version.h>
#include <dtss/worker.h>
#include "base/sentence.h"

/* Every name that numbers have, each from the one list in its header. */
#define NAMES_CASE(name, value, text)                                                                                  \
	case value:                                                                                                    \
		return text;
#define NAMES_SYMBOL(name, value, text)                                                                                \
	case value:                                                                                                    \
		return #name;
#define NAMES_MESSAGE(name, value, text) NAMES_CASE(name, value, MESSAGE_OR(text, #name))
#define NAMES_PARSE(enumerator, value, text)                                                                           \
	if (strcmp(name, text) == 0)                                                                                   \
		return value;

const char *dtss_version(void)
{
	return DTSS_VERSION;
}

const char *dtss_errname(int error)
{
	switch (error) {
		DTSS_ERROR_MAP(NAMES_SYMBOL)
	}
	return "DTSS_E_?";
}

const char *dtss_strerror(int error)
{
	switch (error) {
		DTSS_ERROR_MAP(NAMES_MESSAGE)
	}
	return "unknown error";
}

const char *dtss_cause_name(uint32_t cause)
{
	switch (cause) {
		DTSS_CAUSE_MAP(NAMES_CASE)
	}
	return "?";
}

int dtss_cause_parse(const char *name)
{
	DTSS_CAUSE_MAP(NAMES_PARSE)
	return -1;
}

/* The scheduler stores the text of DTSS_REASON_STRICT with an attempt, so every build has it. */
#define NAMES_REASON(name, value, code, text)                                                                          \
	{ value, code, MESSAGE_OR(text, name == DTSS_REASON_STRICT ? text : code) },
#define NAMES_GENERAL(name, value, text)                                                                               \
	{ DTSS_REASON_OF_ERROR(value), &#name[(value) < 0 ? 7 : 5], MESSAGE_OR(text, #name) }, /* no prefix */
static const struct names_reason {
	uint32_t value;
	const char *code, *text;
} names_reasons[] = { DTSS_REASON_MAP(NAMES_REASON) DTSS_ERROR_MAP(NAMES_GENERAL){ DTSS_REASON_NONE, "", "" } };

/* Finds a reason by its value or by its code. The last row stands for an unknown one. */
static const struct names_reason *names_find_reason(uint32_t value, const char *code)
{
	const struct names_reason *row = names_reasons;

	while (row->value != DTSS_REASON_NONE && (code != NULL ? strcmp(row->code, code) != 0 : row->value != value))
		row++;
	return row;
}

const char *dtss_reason_code(uint32_t reason)
{
	return reason == DTSS_REASON_NONE ? "" : names_find_reason(reason, NULL)->code;
}

const char *dtss_reason_text(uint32_t reason)
{
	return names_find_reason(reason, NULL)->text;
}

uint32_t dtss_reason_parse(const char *code)
{
	return names_find_reason(DTSS_REASON_NONE, code)->value;
}

const char *dtss_task_state_name(uint32_t state)
{
	switch (state) {
		DTSS_TASK_STATE_MAP(NAMES_CASE)
	}
	return "?";
}

int dtss_task_state_parse(const char *name)
{
	DTSS_TASK_STATE_MAP(NAMES_PARSE)
	return -1;
}

int dtss_task_state_terminal(uint32_t state)
{
	return state >= DTSS_TASK_SUCCEEDED && state < DTSS_TASK_STATES;
}

const char *dtss_worker_status_name(uint32_t status)
{
	switch (status) {
		DTSS_WORKER_STATUS_MAP(NAMES_CASE)
	}
	return "?";
}
