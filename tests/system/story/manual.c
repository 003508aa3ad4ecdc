/* SPDX-License-Identifier: MIT */
/* The installed manual. */
#include "suites.h"
#include "support/outside.h"

Suite *suite_story_manual(void);

/* The manifest is reduced to the manual, so that nothing has to be built. */
#define MAKE                                                                                                           \
	"MAKEFLAGS= make -s -C $DTSS_SOURCE BUILD=$PWD/build DESTDIR=$PWD/root PREFIX=/usr -o all workflow_schema= "   \
	"'manifest=$(manual)' "

START_TEST(every_public_function_has_a_page_until_it_is_uninstalled)
{
	outside_ok(MAKE "install", "");
	outside_ok("cd root/usr/share/man && grep -ho 'dtss_[a-z0-9_]*;' $DTSS_SOURCE/lib/*.map | tr -d ';' | "
		   "grep -v ^dtss_private_ | "
		   "while read -r name; do mandoc man3/$name.3 2>&1 | sed 's/.\b//g; /^SYNOPSIS/q' | "
		   "grep -qE \" $name(,| |$)\" && echo found || echo $name; done | sort -u",
		   "found\n");
	outside_ok(MAKE "uninstall && find root ! -type d", "");
}
END_TEST

Suite *suite_story_manual(void)
{
	Suite *suite = suite_create("story/manual");
	TCase *tcase = tcase_create("all");

	tcase_set_timeout(tcase, 120);
	tcase_add_checked_fixture(tcase, outside_enter, outside_leave);
	tcase_add_test(tcase, every_public_function_has_a_page_until_it_is_uninstalled);
	suite_add_tcase(suite, tcase);
	return suite;
}
