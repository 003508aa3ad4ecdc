/* SPDX-License-Identifier: MIT */
#ifndef DTSS_STORE_POSTGRES_SCHEMA_FIELDS_H
#define DTSS_STORE_POSTGRES_SCHEMA_FIELDS_H

#include "codec/spec_fields.h"
#include "store/postgres/schema.h"

/* The parts of the schema that follow from the table of task fields. */

/* An SQL expression. From release 5 on, each field in SQL raises the revision, so that existing stores get functions that accept it. */
#define PG_REVISION_SQL "(" PG_NUMBER(PG_REVISION) SPEC_NEWS_MAP(PG_FIELD_REVISION) ")"
#define PG_FIELD_REVISION(member, kind, count, bit, release, ...) PG_SINCE_##release
#define PG_SINCE_2
#define PG_SINCE_3
#define PG_SINCE_4
#define PG_SINCE_5 " + 1"
#define PG_SINCE_6 " + 1"
#define PG_SINCE_10 /* Its only field is not offered in SQL. */

/*
 * The types in SQL(name, type). Each gives a JSON type, says whether the field is in the lists of ranges, of names and of
 * elements, and has the rest of its entry there. A NAME is a string of at most 255 bytes.
 */
#define SQL_STRING "string", SQL_OUT, SQL_OUT, SQL_OUT, ""
#define SQL_NAME "string", SQL_OUT, SQL_IN, SQL_OUT, ""
#define SQL_BOOLEAN "boolean", SQL_OUT, SQL_OUT, SQL_OUT, ""
#define SQL_RANGE(low, high) "number", SQL_IN, SQL_OUT, SQL_OUT, PG_NUMBER(low) ", " PG_NUMBER(high)
#define SQL_ARRAY "array", SQL_OUT, SQL_OUT, SQL_OUT, ""
#define SQL_ARRAY_OF(type) "array", SQL_OUT, SQL_OUT, SQL_IN, "'[*]', '" #type "'"
#define SQL_OBJECT "object", SQL_OUT, SQL_OUT, SQL_OUT, ""
#define SQL_OBJECT_OF(type) "object", SQL_OUT, SQL_OUT, SQL_IN, "'.*', '" #type "'"
#define SQL_IN(text) text
#define SQL_OUT(text)

/* The text of one list. Define SQL_ENTRY(name, type, range, is_name, elements, rest) as the text of an entry first. */
#define SQL_LIST SPEC_FIELDS(SQL_ROW, SQL_ROW)
#define SQL_ROW(member, kind, count, bit, release, key, worker, access, limit, interfaces) interfaces
#define SQL(name, type) SQL_EXPANDED(#name, SQL_##type)
#define SQL_EXPANDED(...) SQL_ENTRY(__VA_ARGS__)
#define C_ONLY
#define HTTP_ONLY
#define NO_SQL

#endif
