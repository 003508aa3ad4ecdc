/* SPDX-License-Identifier: MIT */
#ifndef DTSS_VERSION_H
#define DTSS_VERSION_H

/* The one home of the version: the Makefile, the .pc files and --version read it from here. */
#define DTSS_VERSION_MAJOR 0
#define DTSS_VERSION_MINOR 10
#define DTSS_VERSION_PATCH 0
#define DTSS_VERSION "0.10.0"

/* The protocol release, which schedulers, workers and clients announce to each other. It is the minor version. */
#define DTSS_RELEASE 10
/* The lowest protocol release that a client may announce on a link. */
#define DTSS_CLIENT_RELEASE_MIN 8

/* Every function that a program may call carries this mark; all other symbols stay inside the shared library. A vendored copy
 * may define it as empty, and so export nothing under -fvisibility=hidden. */
#ifndef DTSS_API
#if defined(__GNUC__) && __GNUC__ >= 4 && !defined(_WIN32)
#define DTSS_API __attribute__((visibility("default")))
#else
#define DTSS_API
#endif
#endif

#if defined(__GNUC__) && __GNUC__ >= 4
#define DTSS_NORETURN __attribute__((__noreturn__, __cold__))
#define DTSS_PRINTF(format, first) __attribute__((__format__(__printf__, format, first)))
#else
#define DTSS_NORETURN
#define DTSS_PRINTF(format, first)
#endif

#ifdef __cplusplus
extern "C" {
#endif

/* The version of the library that is running, for example "0.10.0"; static storage. */
DTSS_API const char *dtss_version(void);

#ifdef __cplusplus
}

/* Like extern "C" { and }, for a header in which a function has the name of a struct. g++ reports that under -Wshadow. */
#if defined(__GNUC__) && __GNUC__ >= 5
/* clang-format off */
#define DTSS_CXX_BEGIN _Pragma("GCC diagnostic push") _Pragma("GCC diagnostic ignored \"-Wshadow\"") extern "C" {
#define DTSS_CXX_END } _Pragma("GCC diagnostic pop")
/* clang-format on */
#else
#define DTSS_CXX_BEGIN extern "C" {
#define DTSS_CXX_END }
#endif
#endif
#endif
