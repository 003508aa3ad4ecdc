/* SPDX-License-Identifier: MIT */
#include "dtssd/files/s3_xml.h"

#include <dtss.h>
#include <stdlib.h>
#include <string.h>

#define PATH_CAP 512

/* Appends the character or the entity at the start of xml to t, and returns the rest. Only ASCII entities are decoded. */
static const char *add_character(struct text *t, const char *xml)
{
	static const char *const entities[] = { "&amp;", "&lt;", "&gt;", "&quot;", "&apos;" };
	char *end = NULL;
	const long code =
		strncmp(xml, "&#", 2) == 0 ? strtol(xml + 2 + (xml[2] == 'x'), &end, xml[2] == 'x' ? 16 : 10) : 0;

	if (code > 0 && code < 128 && *end == ';') {
		text_add(t, &(char){ (char)code }, 1);
		return end + 1;
	}
	for (size_t i = 0; xml[0] == '&' && i < sizeof entities / sizeof *entities; i++) {
		if (strncmp(xml, entities[i], strlen(entities[i])) == 0) {
			text_add(t, &"&<>\"'"[i], 1);
			return xml + strlen(entities[i]);
		}
	}
	text_add(t, xml, 1);
	return xml + 1;
}

/* Returns like xml_parse() once the root element has ended. text is a buffer. */
static int read_elements(const char *xml, struct text *text, xml_visit_fn *visit, void *ctx)
{
	char path[PATH_CAP] = "";

	for (const char *end;; xml = end + 1) {
		const char *name;
		char *last = strchr(path, '\0');
		size_t len;
		int rc;

		for (text->len = 0; *xml && *xml != '<';)
			xml = add_character(text, xml);
		text_add(text, "", 1);
		if (text->failed || !(end = strchr(xml, '>')))
			return DTSS_E_CORRUPT;
		if (xml[1] == '?')
			continue;
		name = xml + 1 + (xml[1] == '/');
		len = strcspn(name, " \t\r\n/>");
		if (xml[1] != '/') {
			if (xml[1] == '!' || len + 2 > (size_t)(path + sizeof path - last))
				return DTSS_E_CORRUPT;
			*(char *)mempcpy(stpcpy(last, "/"), name, len) = '\0';
			if (end[-1] != '/')
				continue;
			text->bytes[0] = '\0';
		}
		last = strrchr(path, '/');
		if (!last || strlen(last + 1) != len || strncmp(last + 1, name, len) != 0)
			return DTSS_E_CORRUPT;
		rc = visit(ctx, strchrnul(path + 1, '/'), text->bytes);
		if (rc != 0 || last == path)
			return rc;
		*last = '\0';
	}
}

int xml_parse(const struct text *document, xml_visit_fn *visit, void *ctx)
{
	char *xml = document->bytes ? strndup(document->bytes, document->len) : NULL;
	struct text text = { 0 };
	const int rc = xml ? read_elements(xml, &text, visit, ctx) : DTSS_E_CORRUPT;

	text_fini(&text);
	free(xml);
	return rc;
}
