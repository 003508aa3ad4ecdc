/* SPDX-License-Identifier: MIT */
#include <string.h>
#include "runtime/impl.h"

/* Tells the kinds of location apart. */

#define ADDRESS_SHARED "shared:"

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

int hub_is_postgres(const char *location)
{
	return address_has_scheme(location, "postgres:") || address_has_scheme(location, "postgresql://");
}

const char *hub_location_path(const char *location)
{
	return address_has_scheme(location, ADDRESS_SHARED) ? location + strlen(ADDRESS_SHARED) : location;
}
