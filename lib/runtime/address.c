/* SPDX-License-Identifier: MIT */
#include <string.h>
#include "runtime/impl.h"

/* Tells the address of a scheduler from the other locations of a store. */

static int address_has_scheme(const char *location, const char *scheme)
{
	return strncmp(location, scheme, strlen(scheme)) == 0;
}

int hub_address_is_secure(const char *location)
{
	return address_has_scheme(location, "dtsss://") || address_has_scheme(location, "https://");
}

int hub_is_address(const char *location)
{
	return address_has_scheme(location, "dtss://") || address_has_scheme(location, "http://") ||
	       hub_address_is_secure(location);
}
