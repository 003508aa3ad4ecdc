/* SPDX-License-Identifier: MIT */
#include "common/bundle/libarchive.h"

#include <dlfcn.h>
#include <string.h>
#include "common/bundle/bundle.h"
#include "common/os/libc.h"

struct libarchive libarchive;

static int resolve(void *handle, const char *name, void *ret_function)
{
	void *symbol = dlsym(handle, name);

	memcpy(ret_function, &symbol, sizeof symbol);
	return symbol != NULL;
}

const char *bundle_unsupported(void)
{
	void *handle;

	if (libarchive.error_number)
		return NULL;
	handle = dlopen(LIBRARY_FILE("libarchive", "13"), RTLD_LAZY);
#define RESOLVE(name) &&resolve(handle, "archive_" #name, &libarchive.name)
	if (handle LIBARCHIVE_FUNCTIONS(RESOLVE) && resolve(handle, "archive_errno", &libarchive.error_number))
		return NULL;
	return "uploads and artifacts need libarchive; install the package libarchive13";
}

const char *libarchive_error(struct archive *a)
{
	if (libarchive.error_number(a) > 0)
		return strerror(libarchive.error_number(a));
	return libarchive.error_string(a) ? libarchive.error_string(a) : "unknown error";
}
