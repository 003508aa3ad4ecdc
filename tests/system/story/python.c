/* SPDX-License-Identifier: MIT */
#include <stdio.h>
#include "support/outside.h"

Suite *suite_story_python(void);

/* The Python package, by its own tests: examples/python/tests. */

/* The first python3 that has pytest: the system's is the one that make deps equips. */
#define PYTHON                                                                                                         \
	"export PYTHONPATH=$PWD/package PYTHONDONTWRITEBYTECODE=1; for p in python3 /usr/bin/python3; do "             \
	"$p -c 'import pytest' 2>/dev/null && break; done; "

/* The tests start many interpreters and wait for real leases. So the package is compiled once, and two halves run side by side. */
START_TEST(its_own_tests_pass)
{
	outside_ok(PYTHON "$p -c 'import pytest, flask' || echo 'make deps installs pytest, flask and gunicorn'; "
			  "cp -RL $DTSS_PYTHON package && $p -m compileall -q package",
		   "");
	outside_ok(PYTHON "half() { $p -m pytest -q -p no:cacheprovider -o faulthandler_timeout=100 --basetemp=$PWD/$1 "
			  "$2 >$1.said 2>&1 || "
			  "{ echo failed; tail -c 2000 $1.said; }; }; "
			  "all=$DTSS_SOURCE/examples/python/tests; "
			  "first=\"$all/test_work.py $all/test_slots.py $all/test_calls.py\"; "
			  "half a \"$first\" | { half b \"$all $(printf ' --ignore=%s' $first)\"; cat; }",
		   "");
}
END_TEST

Suite *suite_story_python(void)
{
	Suite *s = suite_create("story_python");
	TCase *t = tcase_create("python");

	tcase_add_checked_fixture(t, outside_enter, outside_leave);
	tcase_set_timeout(t, 900);
	tcase_add_test(t, its_own_tests_pass);
	suite_add_tcase(s, t);
	return s;
}
