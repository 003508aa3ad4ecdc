/* SPDX-License-Identifier: MIT */
#ifndef COMMON_BUNDLE_LIBARCHIVE_H
#define COMMON_BUNDLE_LIBARCHIVE_H

#include <archive.h>
#include <archive_entry.h>

#ifndef ARCHIVE_READDISK_NO_SPARSE /* since libarchive 3.6 */
#define ARCHIVE_READDISK_NO_SPARSE 0
#endif

/* libarchive is loaded on demand. With libxml2 and ICU, it would otherwise slow down the start of every dtss command. */
/* clang-format off */
#define LIBARCHIVE_FUNCTIONS(X) \
	X(entry_copy_pathname) X(entry_copy_symlink) X(entry_free) X(entry_new) X(entry_pathname) X(entry_set_mode) \
	X(entry_symlink) X(error_string) X(free) X(read_disk_descend) X(read_disk_new) X(read_disk_open) \
	X(read_disk_set_behavior) X(read_disk_set_symlink_hybrid) X(read_next_header) X(write_data) X(write_disk_new) \
	X(write_disk_set_options) X(write_finish_entry) X(write_header)
/* clang-format on */

/* Valid after bundle_unsupported() has returned NULL. */
extern struct libarchive {
#define LIBARCHIVE_MEMBER(name) __typeof__(archive_##name) *(name);
	LIBARCHIVE_FUNCTIONS(LIBARCHIVE_MEMBER)
#undef LIBARCHIVE_MEMBER
	int (*error_number)(struct archive *);
} libarchive;

const char *libarchive_error(struct archive *a);

#endif
