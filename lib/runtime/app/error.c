/* SPDX-License-Identifier: MIT */
#include "runtime/app/error.h"
#include <stdarg.h>
#include <stdio.h>
#include <string.h>
#include <dtss/reason.h>
#include "base/size.h"
#include "codec/cut.h"

static __thread char app_error_text[DTSS_APP_ERROR_MAX];
static __thread unsigned app_errors;
static __thread uint32_t app_reason;

uint32_t dtss_app_reason(void)
{
	return app_reason;
}

int app_because(uint32_t reason, int error)
{
	app_reason = reason != DTSS_REASON_NONE ? reason : DTSS_REASON_OF_ERROR(error);
	return error;
}

const char *dtss_app_error(void)
{
	return app_error_text;
}

unsigned app_error_count(void)
{
	return app_errors;
}

int app_fail(int error, const char *format, ...)
{
	char text[DTSS_APP_ERROR_MAX + 1]; /* The extra byte shows cut_text() that the text was too long. */
	va_list arguments;

	va_start(arguments, format);
	(void)vsnprintf(text, sizeof text, format, arguments);
	va_end(arguments);
	cut_text(app_error_text, sizeof app_error_text, text);
	app_errors++;
	return app_because(DTSS_REASON_NONE, error);
}

int app_no_memory(void)
{
	return app_fail(DTSS_E_NOMEM, "out of memory");
}

int app_require(const void *argument, const char *name)
{
	return argument != NULL ? 0 : app_fail(DTSS_E_INVALID, "%s must not be NULL", name);
}

int app_import(void *copy, size_t size, const void *given, const char *name)
{
	size_t given_size;

	memset(copy, 0, size);
	memcpy(copy, &size, sizeof size);
	if (given == NULL)
		return 0;
	memcpy(&given_size, given, sizeof given_size);
	/* These are the usual mistakes: no size, the size of a pointer, and an uninitialized struct. */
	if (given_size <= sizeof given_size || given_size > 16 * size)
		return app_fail(DTSS_E_INVALID, "%s.size is %zu; set it to the size of the struct", name, given_size);
	if (size_import(copy, size, given) < 0)
		return app_fail(DTSS_E_UNSUPPORTED, "%s has fields that libdtss " DTSS_VERSION " does not support",
				name);
	return 0;
}
