/* SPDX-License-Identifier: MIT */
#include <check.h>
#include <ctype.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include "dtssd/http/server.h"
#include "support/page.h"

Suite *suite_unit_openapi_page(void);

static int is_letter(char c)
{
	return isalnum((unsigned char)c) || c == '_';
}

/* 1: the name stands in the text as a whole. */
static int names(const char *text, const char *name)
{
	size_t len = strlen(name);

	for (const char *at = text; (at = strstr(at, name)); at += len)
		if ((at == text || !is_letter(at[-1])) && !is_letter(at[len]))
			return 1;
	return 0;
}

START_TEST(the_pages_name_every_member)
{
	json_t *document = openapi_document(), *schema, *property;
	char *http = page_read("man/dtss_http.7"), *v1 = page_read("man/dtss_api_v1.7");
	const char *name, *member;

	json_object_foreach (json_object_get(json_object_get(document, "components"), "schemas"), name, schema) {
		int old = strncmp(name, "V1", 2) == 0;

		json_object_foreach (json_object_get(schema, "properties"), member, property)
			ck_assert_msg(names(old ? v1 : http, member), "%s(7) does not mention %s of %s",
				      old ? "dtss_api_v1" : "dtss_http", member, name);
	}
	free(http);
	free(v1);
	json_decref(document);
}
END_TEST

START_TEST(the_document_has_every_header_of_the_page)
{
	json_t *document = openapi_document();
	char *page = page_read("man/dtss_http.7"), *text = json_dumps(document, JSON_COMPACT);
	size_t len = 0;

	for (const char *at = page; (at = strstr(at, "Dtss-")); at += len) {
		char in_request[64], in_response[64];

		for (len = 0; is_letter(at[len]) || at[len] == '-';)
			len++;
		(void)snprintf(in_request, sizeof in_request, "\"name\":\"%.*s\"", (int)len, at);
		(void)snprintf(in_response, sizeof in_response, "\"%.*s\":{", (int)len, at);
		ck_assert_msg(strstr(text, in_request) || strstr(text, in_response), "openapi.json lacks %.*s",
			      (int)len, at);
	}
	ck_assert_uint_gt(len, 0);
	free(page);
	free(text);
	json_decref(document);
}
END_TEST

Suite *suite_unit_openapi_page(void)
{
	Suite *suite = suite_create("unit/openapi_page");
	TCase *tcase = tcase_create("all");

	tcase_add_test(tcase, the_pages_name_every_member);
	tcase_add_test(tcase, the_document_has_every_header_of_the_page);
	suite_add_tcase(suite, tcase);
	return suite;
}
