/* SPDX-License-Identifier: MIT */
#ifndef DTSS_BASE_SOVERSION_H
#define DTSS_BASE_SOVERSION_H

/*
 * The number in the names of the shared libraries. Raise it only if programs of the last release must be rebuilt.
 * The makefiles and the Debian packages read it from here.
 */
#define DTSS_SOVERSION 0

#endif
