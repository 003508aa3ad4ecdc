/* SPDX-License-Identifier: MIT */
#include "dtssd/files/storage.h"

#ifdef WITHOUT_S3

const struct storage_ops *storage_s3(const char *location, struct problem *p)
{
	problem_set(p, DTSS_E_UNSUPPORTED, "%s needs libcurl; install libcurl4-openssl-dev and build dtssd again",
		    location);
	return NULL;
}

#else

#include <curl/curl.h>
#include <stdlib.h>
#include <string.h>
#include "common/files.h"

/* Keys have only these characters, so neither a URL nor XML escapes them, apart from a slash in a query. */
#define KEY_CHARACTERS "abcdefghijklmnopqrstuvwxyzABCDEFGHIJKLMNOPQRSTUVWXYZ0123456789-_./"
#define LOCATION_LEN_MAX 512
#define FULL_KEY_CAP (LOCATION_LEN_MAX + STORAGE_KEY_CAP)
#define CONNECT_S 5L
#define REQUEST_S 40L

static const char *env_or(const char *name, const char *otherwise)
{
	return env_value(name) ? env_value(name) : otherwise;
}

static const char *bucket_of(const char *location)
{
	return location + strlen("s3://");
}

static size_t receive(char *data, size_t size, size_t count, void *ctx)
{
	struct text *t = ctx;

	text_add(t, data, size * count);
	return t->failed || t->len > MANIFEST_BYTES_MAX ? 0 : size * count;
}

static int check_stopping(void *ctx, curl_off_t a, curl_off_t b, curl_off_t c, curl_off_t d)
{
	(void)a, (void)b, (void)c, (void)d;
	return *((const struct storage *)ctx)->is_stopping;
}

/* Returns the text after the start tag, or "". */
static const char *element(const char *xml, const char *tag)
{
	const char *at = xml ? strstr(xml, tag) : NULL;

	return at ? at + strlen(tag) : "";
}

static int judge(struct storage *s, const char *method, CURLcode result, struct text *response)
{
	const char *code;
	long status = 0;

	if (result != CURLE_OK)
		return problem_set(&s->problem, DTSS_E_AGAIN, "cannot reach the file storage: %s (%s)",
				   curl_easy_strerror(result), s->location);
	curl_easy_getinfo(s->connection, CURLINFO_RESPONSE_CODE, &status);
	if (status / 100 == 2)
		return 0;
	text_add(response, "", 1);
	code = element(response->bytes, "<Code>");
	problem_set(&s->problem, DTSS_E_IO, "the file storage returned HTTP %ld%s%.*s (%s)%s", status,
		    code[0] ? " " : "", (int)strcspn(code, "<"), code, s->location,
		    status == 403 ? "; check the scheduler's AWS credentials" : "");
	if (status == 404 && strcmp(method, "PUT") != 0 && strncmp(code, "NoSuchBucket", strlen("NoSuchBucket")) != 0)
		s->problem.code = DTSS_E_NOT_FOUND;
	else if (status >= 500 || status == 429 || status == 409 ||
		 strncmp(code, "RequestTimeout", strlen("RequestTimeout")) == 0)
		s->problem.code = status == 507 ? DTSS_E_NOSPC : DTSS_E_AGAIN;
	return s->problem.code;
}

static void add_header(struct curl_slist **headers, const char *name, const char *value)
{
	struct curl_slist *longer;
	char *line;

	if (!value || asprintf(&line, "%s: %s", name, value) < 0)
		return; /* The service refuses a request that lacks a header. */
	longer = curl_slist_append(*headers, line);
	*headers = longer ? longer : *headers;
	free(line);
}

/* target is "BUCKET/KEY" or "BUCKET?QUERY". libcurl 7.88 signs the query as it is, so it must be sorted and escaped. */
static int request(struct storage *s, const char *method, const char *target, const struct text *body,
		   struct text *response)
{
	const char *region = env_or("AWS_REGION", env_or("AWS_DEFAULT_REGION", "us-east-1"));
	const char *endpoint = env_or("AWS_ENDPOINT_URL_S3", env_value("AWS_ENDPOINT_URL"));
	char url[4 * PATH_LEN_MAX], provider[128], hash[DIGEST_LEN + 1];
	CURL *easy = s->connection = s->connection ? s->connection : curl_easy_init();
	struct curl_slist *headers = NULL;
	CURLcode result;

	if (!easy)
		return judge(s, method, CURLE_OUT_OF_MEMORY, response);
	if (endpoint)
		snprintf(url, sizeof url, "%s%s%s", endpoint, endpoint[strlen(endpoint) - 1] == '/' ? "" : "/", target);
	else
		snprintf(url, sizeof url, "https://s3.%s.amazonaws.com/%s", region, target);
	snprintf(provider, sizeof provider, "aws:amz:%s:s3", region);
	add_header(&headers, "x-amz-content-sha256", digest_of(hash, body ? body->bytes : "", body ? body->len : 0));
	add_header(&headers, "x-amz-security-token", env_value("AWS_SESSION_TOKEN"));
	add_header(&headers, "Content-Type", body ? "application/octet-stream" : NULL);
	response->len = 0;
	curl_easy_reset(easy);
	curl_easy_setopt(easy, CURLOPT_URL, url);
	curl_easy_setopt(easy, CURLOPT_CUSTOMREQUEST, method);
	curl_easy_setopt(easy, CURLOPT_NOBODY, (long)(strcmp(method, "HEAD") == 0));
	curl_easy_setopt(easy, CURLOPT_HTTPHEADER, headers);
	curl_easy_setopt(easy, CURLOPT_AWS_SIGV4, provider);
	curl_easy_setopt(easy, CURLOPT_USERNAME, env_value("AWS_ACCESS_KEY_ID"));
	curl_easy_setopt(easy, CURLOPT_PASSWORD, env_value("AWS_SECRET_ACCESS_KEY"));
	curl_easy_setopt(easy, CURLOPT_NOSIGNAL, 1L);
	curl_easy_setopt(easy, CURLOPT_CONNECTTIMEOUT, CONNECT_S);
	curl_easy_setopt(easy, CURLOPT_TIMEOUT, REQUEST_S);
	curl_easy_setopt(easy, CURLOPT_NOPROGRESS, 0L);
	curl_easy_setopt(easy, CURLOPT_XFERINFOFUNCTION, check_stopping);
	curl_easy_setopt(easy, CURLOPT_XFERINFODATA, s);
	curl_easy_setopt(easy, CURLOPT_WRITEFUNCTION, receive);
	curl_easy_setopt(easy, CURLOPT_WRITEDATA, response);
	if (env_value("AWS_CA_BUNDLE"))
		curl_easy_setopt(easy, CURLOPT_CAINFO, env_value("AWS_CA_BUNDLE"));
	if (body) {
		curl_easy_setopt(easy, CURLOPT_POSTFIELDSIZE, (long)body->len);
		curl_easy_setopt(easy, CURLOPT_POSTFIELDS, body->bytes);
	}
	result = curl_easy_perform(easy);
	curl_slist_free_all(headers);
	return judge(s, method, result, response);
}

static int request_object(struct storage *s, const char *method, const char *key, const struct text *body,
			  struct text *ret)
{
	char target[FULL_KEY_CAP];
	struct text unused = { 0 };
	int rc;

	snprintf(target, sizeof target, "%s/%s", bucket_of(s->location), key);
	rc = request(s, method, target, body, ret ? ret : &unused);
	text_fini(&unused);
	return rc;
}

static int s3_put(struct storage *s, const char *key, const void *data, size_t len)
{
	return request_object(s, "PUT", key, &(struct text){ .bytes = (char *)data, .len = len }, NULL);
}

static int s3_get(struct storage *s, const char *key, struct text *ret)
{
	return request_object(s, ret ? "GET" : "HEAD", key, NULL, ret);
}

static int s3_remove(struct storage *s, const char *key)
{
	const int rc = request_object(s, "DELETE", key, NULL, NULL);

	return rc == DTSS_E_NOT_FOUND ? 0 : rc;
}

static int list_request(struct storage *s, const char *prefix, const char *after, struct text *page)
{
	char *escaped[] = { curl_easy_escape(NULL, prefix, 0), curl_easy_escape(NULL, after, 0) };
	const char *bucket = bucket_of(s->location);
	char target[2 * PATH_LEN_MAX];
	int rc = judge(s, "GET", CURLE_OUT_OF_MEMORY, page);

	if (escaped[0] && escaped[1]) {
		snprintf(target, sizeof target, "%.*s?list-type=2&prefix=%s%s%s", (int)strcspn(bucket, "/"), bucket,
			 escaped[0], after[0] ? "&start-after=" : "", escaped[1]);
		rc = request(s, "GET", target, NULL, page);
	}
	curl_free(escaped[0]);
	curl_free(escaped[1]);
	text_add(page, "", 1);
	return rc;
}

/* A cleanup relies on a complete list, so anything unexpected is an error. Leaves the page's last key in key. */
static int list_page(struct storage *s, const char *xml, const char *prefix, char key[FULL_KEY_CAP],
		     storage_visit_fn *visit, void *ctx)
{
	int rc = 0, is_valid = element(xml, "<IsTruncated>")[0] == 'f';

	while (rc == 0 && (xml = element(xml, "<Contents>"))[0]) {
		const char *name = element(xml, "<Key>");
		struct tm modified = { 0 };

		snprintf(key, FULL_KEY_CAP, "%.*s", (int)strcspn(name, "<"), name);
		is_valid = strncmp(key, prefix, strlen(prefix)) == 0 &&
			   strptime(element(xml, "<LastModified>"), "%Y-%m-%dT%H:%M:%S", &modified);
		if (!is_valid)
			break;
		name = key + strlen(prefix);
		if (name[0] && !name[strspn(name, KEY_CHARACTERS)] && !strchr(name, '/'))
			rc = visit(ctx, &(struct storage_object){ name, strtoull(element(xml, "<Size>"), NULL, 10),
								  timegm(&modified) });
	}
	return is_valid ? rc :
			  problem_set(&s->problem, DTSS_E_IO, "the file storage returned an invalid list (%s)",
				      s->location);
}

static int s3_list(struct storage *s, const char *dir, storage_visit_fn *visit, void *ctx)
{
	const char *slash = strchr(bucket_of(s->location), '/');
	char prefix[FULL_KEY_CAP], key[FULL_KEY_CAP] = "";
	struct text page = { 0 };
	int rc;

	snprintf(prefix, sizeof prefix, "%s%s%s", slash ? slash + 1 : "", slash ? "/" : "", dir);
	do {
		rc = list_request(s, prefix, key, &page);
		rc = rc != 0 ? rc : list_page(s, page.bytes, prefix, key, visit, ctx);
	} while (rc == 0 && element(page.bytes, "<IsTruncated>")[0] != 'f');
	text_fini(&page);
	return rc;
}

static void s3_close(struct storage *s)
{
	curl_easy_cleanup(s->connection);
}

const struct storage_ops *storage_s3(const char *location, struct problem *p)
{
	static const struct storage_ops ops = { s3_put, s3_get, s3_remove, s3_list, s3_close };
	const char *bucket = bucket_of(location);

	if (!bucket[0] || strlen(location) > LOCATION_LEN_MAX || bucket[strspn(bucket, KEY_CHARACTERS)] ||
	    strstr(bucket - 1, "//") || strstr(bucket - 1, "/."))
		problem_set(p, DTSS_E_INVALID,
			    "expected s3://BUCKET/PREFIX with at most 512 letters, digits and \"-_./\"");
	else if (!env_value("AWS_ACCESS_KEY_ID") || !env_value("AWS_SECRET_ACCESS_KEY"))
		problem_set(p, DTSS_E_INVALID,
			    "%s needs the environment variables AWS_ACCESS_KEY_ID and AWS_SECRET_ACCESS_KEY", location);
	else if (curl_global_init(CURL_GLOBAL_DEFAULT) != CURLE_OK)
		problem_set(p, DTSS_E_IO, "cannot initialize libcurl");
	else
		return &ops;
	return NULL;
}

#endif
