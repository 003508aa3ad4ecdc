/* SPDX-License-Identifier: MIT */
#include <stdlib.h>
#include "suites.h"
#include "support/outside.h"

Suite *suite_story_go(void);

/* What a reader of dtss_go(7) does, with the package and nothing else. */

/* 0: there is no go here. */
static int enter_module(void)
{
	char output[4096];

	if (outside_run(output, "command -v go") != 0)
		return 0;
	ck_assert_int_eq(setenv("GOFLAGS", "", 1), 0);
	ck_assert_int_eq(setenv("GOPROXY", "off", 1), 0);
	outside_ok("go mod init jobs", NULL);
	outside_ok("$(sed -n 's|DIRECTORY|'$DTSS_SOURCE'|; /^go mod edit -require/p' $DTSS_SOURCE/man/dtss_go.7)", "");
	return 1;
}

#define RUN "GOCACHE=$DTSS_BUILD/go/cache go build -o program . && PATH=$DTSS_BUILD:$PATH ./program"

START_TEST(the_example_says_hello)
{
	if (!enter_module())
		return;
	outside_ok("cp $DTSS_SOURCE/examples/go/hello/main.go .", "");
	outside_ok(RUN, "hello, world\n");
}
END_TEST

START_TEST(the_program_of_the_page_does_what_it_says)
{
	if (!enter_module())
		return;
	outside_ok(
		"sed -n '/^package main/,/^[.]Ed/{/^[.]Ed/d; s/\\\\e/\\\\/g; p}' $DTSS_SOURCE/man/dtss_go.7 >main.go",
		"");
	outside_ok(RUN, "a.png is 200 wide <nil>\n task 2: failed: a width of 0\n");
}
END_TEST

START_TEST(it_has_a_scheduler_of_its_own)
{
	if (enter_module())
		outside_ok("GOCACHE=$DTSS_BUILD/go/cache DTSSD=/nothing go test -tags dtss_embed -run InMemory dtss",
			   NULL);
}
END_TEST

START_TEST(its_own_tests_pass)
{
	if (enter_module())
		outside_ok("GOCACHE=$DTSS_BUILD/go/cache DTSSD=$DTSS_BUILD/dtssd go test dtss dtss/shop", NULL);
}
END_TEST

/* make lint runs go vet, which would analyze the standard library again here. */
START_TEST(dtsstest_needs_neither_a_scheduler_nor_cgo)
{
	if (enter_module())
		outside_ok("GOCACHE=$DTSS_BUILD/go/cache DTSSD=/nothing CGO_ENABLED=0 go test -vet=off dtss/dtsstest",
			   NULL);
}
END_TEST

START_TEST(the_program_of_the_readme_runs)
{
	if (!enter_module())
		return;
	outside_ok("sed -n '/^package main/,/^```/{/^```/d; p}' $DTSS_SOURCE/examples/go/README.md >main.go", "");
	outside_ok(RUN, "hello, world <nil>\n");
}
END_TEST

START_TEST(its_declarations_are_those_of_the_headers)
{
	if (enter_module())
		outside_ok("cd $DTSS_SOURCE/examples/go && sh declare.sh | diff declared.go -", "");
}
END_TEST

Suite *suite_story_go(void)
{
	Suite *s = suite_create("story_go");
	TCase *t = tcase_create("go");

	tcase_set_timeout(t, COMPILE_TIMEOUT_S);
	tcase_add_checked_fixture(t, outside_enter, outside_leave);
	tcase_add_test(t, the_example_says_hello);
	tcase_add_test(t, the_program_of_the_page_does_what_it_says);
	tcase_add_test(t, it_has_a_scheduler_of_its_own);
	tcase_add_test(t, its_own_tests_pass);
	tcase_add_test(t, dtsstest_needs_neither_a_scheduler_nor_cgo);
	tcase_add_test(t, the_program_of_the_readme_runs);
	tcase_add_test(t, its_declarations_are_those_of_the_headers);
	suite_add_tcase(s, t);
	return s;
}
