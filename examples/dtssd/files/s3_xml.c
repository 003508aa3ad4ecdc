/* SPDX-License-Identifier: MIT */
#include "dtssd/files/s3_xml.h"

#include <dlfcn.h>
#include <dtss.h>
#include <expat.h>
#include <string.h>
#include "common/os/libc.h"

#define EXPAT_FUNCTIONS(X)                                                                                             \
	X(ParserCreate) X(ParserFree) X(SetUserData) X(SetElementHandler) X(SetCharacterDataHandler) X(Parse)
#define EXPAT_MEMBER(name) __typeof__(XML_##name) *(name);
static struct {
	EXPAT_FUNCTIONS(EXPAT_MEMBER)
} expat;

struct reader {
	struct text path, text;
	xml_visit_fn *visit;
	void *ctx;
	int rc;
};

static int resolve(void *handle, const char *name, void *ret_function)
{
	void *symbol = dlsym(handle, name);

	memcpy(ret_function, &symbol, sizeof symbol);
	return symbol != NULL;
}

int xml_load(void)
{
	void *handle = dlopen(LIBRARY_FILE("libexpat", "1"), RTLD_LAZY);

#define RESOLVE(name) &&resolve(handle, "XML_" #name, &expat.name)
	return handle EXPAT_FUNCTIONS(RESOLVE);
}

static void start_element(void *ctx, const char *name, const char **attributes)
{
	struct reader *r = ctx;

	(void)attributes;
	text_add(&r->path, "/", 1);
	text_add(&r->path, name, strlen(name));
	r->text.len = 0;
}

/* Expat may deliver one text in several pieces. */
static void add_text(void *ctx, const char *text, int len)
{
	text_add(&((struct reader *)ctx)->text, text, (size_t)len);
}

static void end_element(void *ctx, const char *name)
{
	struct reader *r = ctx;

	text_add(&r->path, "", 1);
	text_add(&r->text, "", 1);
	if (r->rc == 0 && (r->path.failed || r->text.failed))
		r->rc = DTSS_E_CORRUPT;
	if (r->rc != 0)
		return;
	r->rc = r->visit(r->ctx, r->path.bytes + 1 + strcspn(r->path.bytes + 1, "/"), r->text.bytes);
	r->path.len -= strlen(name) + 2;
	r->text.len = 0;
}

int xml_parse(const struct text *document, xml_visit_fn *visit, void *ctx)
{
	struct reader r = { .visit = visit, .ctx = ctx };
	XML_Parser parser = document->bytes ? expat.ParserCreate(NULL) : NULL;

	if (!parser)
		return DTSS_E_CORRUPT;
	expat.SetUserData(parser, &r);
	expat.SetElementHandler(parser, start_element, end_element);
	expat.SetCharacterDataHandler(parser, add_text);
	if (expat.Parse(parser, document->bytes, (int)document->len, XML_TRUE) != XML_STATUS_OK && r.rc == 0)
		r.rc = DTSS_E_CORRUPT;
	expat.ParserFree(parser);
	text_fini(&r.path);
	text_fini(&r.text);
	return r.rc;
}
