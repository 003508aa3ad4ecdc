/* SPDX-License-Identifier: MIT */
#include "dtssd/files/storage.h"

#ifdef WITHOUT_S3

const struct storage_ops *storage_s3(const char *location, struct problem *p)
{
	problem_set(p, DTSS_E_UNSUPPORTED,
		    "%s needs libcurl and expat; install libcurl4-openssl-dev and libexpat1-dev, and build dtssd again",
		    location);
	return NULL;
}

#else

#include <curl/curl.h>
#include <gnutls/crypto.h>
#include <poll.h>
#include <stdlib.h>
#include <string.h>
#include <dtss/tls.h>
#include "common/base64.h"
#include "common/clock.h"
#include "common/curl_stale.h"
#include "common/files.h"
#include "common/log.h"
#include "dtssd/files/s3_profile.h"
#include "dtssd/files/s3_xml.h"

/* Keys have only these characters, so a URL does not escape them, apart from a slash in a query. */
#define KEY_CHARACTERS "abcdefghijklmnopqrstuvwxyzABCDEFGHIJKLMNOPQRSTUVWXYZ0123456789-_./"
#define LOCATION_LEN_MAX 512
#define FULL_KEY_CAP (LOCATION_LEN_MAX + STORAGE_KEY_CAP)
#define S3_KEY_CAP 1025
#define SIGNING_CURL_MIN 0x075800 /* 7.88.0; the signatures of 7.81 omit headers that S3 requires in them. */
#define CONNECT_S 5L
#define REQUEST_S 40L /* for a DELETE, and for any other request while it is slower than HTTP_BODY_RATE */
/* The sender of a transfer repeats it, so its thread is soon free again. A cleanup would have to start over. */
#define TRANSFER_RETRIES 4
#define RETRY_MS 10000
#define BACKOFF_MS 25 /* It doubles with each retry. */

/* A process has one storage. These do not change after storage_s3(). */
static struct s3_settings settings;
static char host_url[PATH_LEN_MAX], path_url[PATH_LEN_MAX], key_prefix[LOCATION_LEN_MAX + 2];
static int lacks_scheme; /* 1: the user's endpoint is a bare host. */
/* host_url has the bucket in its host, and path_url in its path. This is the one in use; NULL: find_address() has yet to tell. */
static const char *_Atomic bucket_url;
/* When a request of any thread last timed out. Each thread keeps its own connection; see curl_avoid_stale(). */
static _Atomic uint64_t stale_ms;

struct request {
	const char *method;
	const char *url;  /* of the bucket */
	const char *path; /* after the bucket: "/KEY" or "?QUERY" */
	const struct text *body;
	struct text *response;
	struct page *page; /* of a listing; else NULL */
	char region[64];   /* of the bucket, if the response names it */
	char code[64], message[400];
	int has_default_cas; /* 1: libcurl's own CAs verify the server, whatever the environment says. */
	int is_rejected;     /* 1: the service has rejected the credentials, which may have been replaced since. */
};

/* ---- listings ---- */

struct page {
	char prefix[FULL_KEY_CAP];
	storage_visit_fn *visit; /* NULL: the page is only checked. */
	void *ctx;
	int is_truncated; /* -1: the page does not say. */
	char token[4 * S3_KEY_CAP];
	char key[S3_KEY_CAP], last_key[S3_KEY_CAP];
	struct tm modified;
	uint64_t size;
};

static int page_entry(struct page *p)
{
	const char *name = p->key + strlen(p->prefix);
	int rc = 0;

	if (strncmp(p->key, p->prefix, strlen(p->prefix)) != 0 || p->modified.tm_mday == 0)
		return DTSS_E_CORRUPT;
	if (p->visit && name[0] && !name[strspn(name, KEY_CHARACTERS)] && !strchr(name, '/'))
		rc = p->visit(p->ctx, &(struct storage_object){ name, p->size, timegm(&p->modified) });
	memcpy(p->last_key, p->key, strlen(p->key) + 1);
	p->key[0] = '\0';
	p->modified.tm_mday = 0;
	return rc;
}

static int page_element(void *ctx, const char *path, const char *text)
{
	struct page *p = ctx;

	if (strcmp(path, "/Contents") == 0)
		return page_entry(p);
	if (strcmp(path, "/Contents/Key") == 0)
		snprintf(p->key, sizeof p->key, "%s", text);
	else if (strcmp(path, "/Contents/Size") == 0)
		p->size = strtoull(text, NULL, 10);
	else if (strcmp(path, "/Contents/LastModified") == 0)
		return strptime(text, "%Y-%m-%dT%H:%M:%S", &p->modified) ? 0 : DTSS_E_CORRUPT;
	else if (strcmp(path, "/IsTruncated") == 0)
		p->is_truncated = strcmp(text, "false") != 0;
	else if (strcmp(path, "/NextContinuationToken") == 0)
		snprintf(p->token, sizeof p->token, "%s", text);
	return 0;
}

/* Status 200 does not prove that a listing is complete, and a cleanup relies on that. */
static int page_check(struct storage *s, struct page *p, const struct text *xml)
{
	p->visit = NULL;
	p->is_truncated = -1;
	p->token[0] = p->key[0] = p->last_key[0] = '\0';
	if (xml_parse(xml, page_element, p) != 0 || p->is_truncated < 0)
		return problem_set(&s->problem, DTSS_E_AGAIN, "the file storage returned an incomplete listing");
	return 0;
}

/* The arguments are escaped. start_after applies only if token is empty. Returns NULL if there is no memory. */
static char *list_query(const char *token, const char *prefix, const char *start_after)
{
	char *query;
	int len;

	if (token[0])
		len = asprintf(&query, "?continuation-token=%s&list-type=2&prefix=%s", token, prefix);
	else if (start_after[0])
		len = asprintf(&query, "?list-type=2&prefix=%s&start-after=%s", prefix, start_after);
	else
		len = asprintf(&query, "?list-type=2&prefix=%s", prefix);
	return len < 0 ? NULL : query;
}

/*
 * Returns the query for the page after p, which the caller frees, or NULL. libcurl 7.88 signs a query as it is, so it must be
 * sorted and escaped. A service that gives no token is asked for the keys after the last one.
 */
static char *next_query(const struct page *p)
{
	const char *after = p->token[0] ? "" : p->last_key;
	char *escaped[] = { curl_easy_escape(NULL, p->token, 0), curl_easy_escape(NULL, p->prefix, 0),
			    curl_easy_escape(NULL, after, 0) };
	char *query = NULL;

	if (escaped[0] && escaped[1] && escaped[2])
		query = list_query(escaped[0], escaped[1], escaped[2]);
	for (size_t i = 0; i < sizeof escaped / sizeof *escaped; i++)
		curl_free(escaped[i]);
	return query;
}

/* ---- errors ---- */

static int error_element(void *ctx, const char *path, const char *text)
{
	struct request *r = ctx;

	if (strcmp(path, "/Code") == 0)
		snprintf(r->code, sizeof r->code, "%s", text);
	else if (strcmp(path, "/Message") == 0)
		snprintf(r->message, sizeof r->message, "%s", text);
	return 0;
}

/* Services differ in their statuses, so the error code decides. A code matches if it contains the word. */
static const struct cause {
	const char *word;
	int result, is_about_credentials;
	const char *advice;
} causes[] = {
	{ "Quota", DTSS_E_NOSPC, 0, "the bucket is full" },
	{ "ExpiredToken", DTSS_E_AGAIN, 1, "the scheduler's AWS credentials have expired" },
	{ "TokenRefreshRequired", DTSS_E_AGAIN, 1, "the scheduler's AWS credentials have expired" },
	{ "InvalidAccessKeyId", DTSS_E_IO, 1, "check the scheduler's AWS credentials" },
	{ "InvalidToken", DTSS_E_IO, 1, "check the scheduler's AWS credentials" },
	{ "SignatureDoesNotMatch", DTSS_E_IO, 1, "check the scheduler's AWS credentials" },
	{ "RequestTimeTooSkewed", DTSS_E_AGAIN, 0, "the scheduler's clock differs from that of the service" },
	{ "RequestTimeout", DTSS_E_AGAIN, 0, "the request has timed out" },
	{ "NoSuchBucket", DTSS_E_IO, 0, "the bucket does not exist" },
};

/* Without s3:ListBucket, reading a missing object is denied too. */
static const char *permission_of(const struct request *r)
{
	if (r->page)
		return "s3:ListBucket";
	if (r->body)
		return "s3:PutObject";
	return strcmp(r->method, "DELETE") == 0 ? "s3:DeleteObject" : "s3:ListBucket and s3:GetObject";
}

/* A service that names the denied action, such as kms:GenerateDataKey, knows it better. */
static void explain_denial(struct request *r)
{
	const size_t len = strlen(r->message);

	if (!strchr(r->message, ':'))
		snprintf(r->message + len, sizeof r->message - len, "%sthe scheduler needs the permission %s",
			 len ? "; " : "", permission_of(r));
	r->is_rejected = 1;
}

static int is_due_to_curl(const struct request *r)
{
	return curl_version_info(CURLVERSION_NOW)->version_num < SIGNING_CURL_MIN &&
	       (strcmp(r->code, "SignatureDoesNotMatch") == 0 || strcmp(r->code, "AccessDenied") == 0);
}

static int code_of_status(const struct request *r, long status)
{
	if (status == 507)
		return DTSS_E_NOSPC;
	if (status >= 500 || status == 429 || status == 409 || status == 408)
		return DTSS_E_AGAIN;
	if (status == 404 && !r->body && !r->page)
		return DTSS_E_NOT_FOUND;
	return DTSS_E_IO;
}

static int classify(struct storage *s, struct request *r, long status)
{
	int result = code_of_status(r, status);

	r->code[0] = r->message[0] = '\0';
	r->is_rejected = 0;
	(void)xml_parse(r->response, error_element, r); /* A proxy's error page has no code. */
	if (strcmp(r->code, "AccessDenied") == 0)
		explain_denial(r);
	if (r->region[0] && strcmp(r->region, settings.region) != 0 && (status / 100 == 3 || status == 400))
		snprintf(r->message, sizeof r->message, "the bucket is in %s; set AWS_REGION", r->region);
	for (const struct cause *c = causes; c < causes + sizeof causes / sizeof *causes; c++) {
		if (!strstr(r->code, c->word))
			continue;
		result = c->result;
		snprintf(r->message, sizeof r->message, "%s", c->advice);
		r->is_rejected |= c->is_about_credentials;
	}
	if (r->is_rejected)
		s3_credentials_reject();
	if (is_due_to_curl(r))
		snprintf(r->message, sizeof r->message,
			 "dtssd needs libcurl 7.88 or later to sign requests, but has %s",
			 curl_version_info(CURLVERSION_NOW)->version);
	return problem_set(&s->problem, result, "the file storage returned HTTP %ld%s%s%s%s", status,
			   r->code[0] ? " " : "", r->code, r->message[0] ? ": " : "", r->message);
}

/* ---- requests ---- */

static size_t receive(char *data, size_t size, size_t count, void *ctx)
{
	struct text *t = ctx;

	text_add(t, data, size * count);
	return t->failed || t->len > MANIFEST_BYTES_MAX ? 0 : size * count;
}

static size_t receive_header(char *data, size_t size, size_t count, void *ctx)
{
	char line[128];

	snprintf(line, sizeof line, "%.*s", (int)(size * count), data);
	if (strncasecmp(line, "x-amz-bucket-region:", strlen("x-amz-bucket-region:")) == 0)
		(void)sscanf(strchr(line, ':') + 1, "%63s", ((struct request *)ctx)->region);
	return size * count;
}

static int check_stopping(void *ctx, curl_off_t a, curl_off_t b, curl_off_t c, curl_off_t d)
{
	(void)a, (void)b, (void)c, (void)d;
	return *((const struct storage *)ctx)->is_stopping;
}

static void add_header(struct curl_slist **headers, const char *name, const char *value)
{
	struct curl_slist *longer;
	char *line;

	if (!value || !value[0] || asprintf(&line, "%s: %s", name, value) < 0)
		return; /* The service refuses a request that lacks a header. */
	longer = curl_slist_append(*headers, line);
	*headers = longer ? longer : *headers;
	free(line);
}

static struct curl_slist *headers_of(const struct text *body, const struct s3_credentials *keys)
{
	struct curl_slist *headers = NULL;
	char hash[DIGEST_LEN + 1];
	unsigned char md5[16];
	char encoded_md5[BASE64_LEN(sizeof md5) + 1];

	add_header(&headers, "x-amz-content-sha256", digest_of(hash, body ? body->bytes : "", body ? body->len : 0));
	add_header(&headers, "x-amz-security-token", keys->token);
	add_header(&headers, "Content-Type", body ? "application/octet-stream" : NULL);
	if (body && gnutls_hash_fast(GNUTLS_DIG_MD5, body->bytes, body->len, md5) == 0) /* for Object Lock */
		add_header(&headers, "Content-MD5", base64_encode(encoded_md5, md5, sizeof md5, BASE64_STANDARD));
	return headers;
}

static CURLcode perform(struct storage *s, struct request *r, const struct s3_credentials *keys)
{
	CURL *easy = s->connection;
	struct curl_slist *headers;
	char *url, provider[128];
	CURLcode result;

	if (asprintf(&url, "%s%s", r->url, r->path) < 0)
		return CURLE_OUT_OF_MEMORY;
	headers = headers_of(r->body, keys);
	snprintf(provider, sizeof provider, "aws:amz:%s:s3", settings.region);
	r->response->len = 0;
	curl_easy_reset(easy);
	curl_easy_setopt(easy, CURLOPT_URL, url);
	curl_easy_setopt(easy, CURLOPT_CUSTOMREQUEST, r->method);
	curl_easy_setopt(easy, CURLOPT_NOBODY, (long)(strcmp(r->method, "HEAD") == 0));
	curl_easy_setopt(easy, CURLOPT_HTTPHEADER, headers);
	curl_easy_setopt(easy, CURLOPT_AWS_SIGV4, provider);
	curl_easy_setopt(easy, CURLOPT_USERNAME, keys->id);
	curl_easy_setopt(easy, CURLOPT_PASSWORD, keys->secret);
	curl_easy_setopt(easy, CURLOPT_NOSIGNAL, 1L);
	curl_easy_setopt(easy, CURLOPT_FILETIME, 1L);
	curl_easy_setopt(easy, CURLOPT_CONNECTTIMEOUT, CONNECT_S);
	curl_easy_setopt(easy, CURLOPT_TIMEOUT, strcmp(r->method, "DELETE") == 0 ? REQUEST_S : 0L);
	curl_easy_setopt(easy, CURLOPT_LOW_SPEED_LIMIT, (long)HTTP_BODY_RATE);
	curl_easy_setopt(easy, CURLOPT_LOW_SPEED_TIME, REQUEST_S);
	curl_easy_setopt(easy, CURLOPT_NOPROGRESS, 0L);
	curl_easy_setopt(easy, CURLOPT_XFERINFOFUNCTION, check_stopping);
	curl_easy_setopt(easy, CURLOPT_XFERINFODATA, s);
	curl_easy_setopt(easy, CURLOPT_HEADERFUNCTION, receive_header);
	curl_easy_setopt(easy, CURLOPT_HEADERDATA, r);
	curl_easy_setopt(easy, CURLOPT_WRITEFUNCTION, receive);
	curl_easy_setopt(easy, CURLOPT_WRITEDATA, r->response);
	if (!r->has_default_cas)
		(void)dtss_tls_curl(easy, &(struct dtss_tls_config){ .size = sizeof(struct dtss_tls_config) });
	if (env_value("AWS_CA_BUNDLE")) /* Unlike DTSS_CA, it leaves the system's directory of CAs in use. */
		curl_easy_setopt(easy, CURLOPT_CAINFO, env_value("AWS_CA_BUNDLE"));
	if (r->body) {
		curl_easy_setopt(easy, CURLOPT_POSTFIELDSIZE, (long)r->body->len);
		curl_easy_setopt(easy, CURLOPT_POSTFIELDS, r->body->bytes);
	}
	curl_avoid_stale(easy, stale_ms);
	result = curl_easy_perform(easy);
	if (result == CURLE_OPERATION_TIMEDOUT)
		stale_ms = clock_ms();
	curl_slist_free_all(headers);
	free(url);
	return result;
}

static int is_trust_failure(CURLcode result)
{
	return result == CURLE_SSL_CACERT_BADFILE || result == CURLE_PEER_FAILED_VERIFICATION;
}

/* The variables may be meant for another service, so a server that libcurl's own CAs verify is accepted too. */
static CURLcode perform_with_any_ca(struct storage *s, struct request *r, const struct s3_credentials *keys)
{
	const int has_variable = env_value("SSL_CERT_FILE") || env_value("SSL_CERT_DIR") || env_value("CURL_CA_BUNDLE");
	const CURLcode first = perform(s, r, keys);
	CURLcode second;

	if (!has_variable || r->has_default_cas || !is_trust_failure(first))
		return first;
	r->has_default_cas = 1;
	second = perform(s, r, keys);
	r->has_default_cas = !is_trust_failure(second);
	return r->has_default_cas ? second : first;
}

static int request_once(struct storage *s, struct request *r)
{
	const struct dtss_tls_config tls = { .size = sizeof tls, .ca = env_value("AWS_CA_BUNDLE") };
	struct s3_credentials keys;
	CURLcode result;
	char bad_ca[PROBLEM_SENTENCE_MAX] = "";
	long status = 0, modified = -1;

	if (s3_credentials_get(s, &keys) != 0)
		return s->problem.code;
	if (s->valid_ms && *s->valid_ms < clock_ms() && strcmp(r->method, "DELETE") == 0) /* after a long wait */
		return problem_set(&s->problem, DTSS_E_AGAIN, "the cleanup was interrupted; try again");
	s->connection = s->connection ? s->connection : curl_easy_init();
	result = s->connection ? perform_with_any_ca(s, r, &keys) : CURLE_OUT_OF_MEMORY;
	if (result == CURLE_SSL_CACERT_BADFILE) /* The advice for the other causes is about schedulers. */
		(void)dtss_tls_explain(&tls, (int)result, "", bad_ca, sizeof bad_ca);
	if (result != CURLE_OK)
		return problem_set(&s->problem, DTSS_E_AGAIN, "cannot reach the file storage%s: %s%s",
				   strncmp(r->url, "https:", strlen("https:")) == 0 ? " over HTTPS" : "",
				   bad_ca[0] ? bad_ca : curl_easy_strerror(result),
				   result == CURLE_SSL_CONNECT_ERROR && lacks_scheme ?
					   "; if it has no TLS, start the endpoint (AWS_ENDPOINT_URL) with http://" :
					   "");
	curl_easy_getinfo(s->connection, CURLINFO_RESPONSE_CODE, &status);
	curl_easy_getinfo(s->connection, CURLINFO_FILETIME, &modified);
	s->modified = modified;
	if (status / 100 == 2)
		return r->page ? page_check(s, r->page, r->response) : 0;
	return classify(s, r, status);
}

/*
 * A host such as "data.example.com" may start with the bucket's name by chance, and a profile may be meant for another service.
 * A listing shows which address works. If neither does, the problem is that of host_url.
 */
static int find_address(struct storage *s)
{
	struct page page = { 0 };
	struct text xml = { 0 };
	struct request r = { .method = "GET", .url = host_url, .response = &xml, .page = &page };
	char *query;

	snprintf(page.prefix, sizeof page.prefix, "%smembers/", key_prefix);
	r.path = query = next_query(&page);
	if (!query)
		return problem_set(&s->problem, DTSS_E_NOMEM, "out of memory");
	if (request_once(s, &r) != 0) {
		const struct problem first = s->problem;

		r.url = path_url;
		r.url = request_once(s, &r) == 0 ? path_url : NULL;
		s->problem = first;
	}
	if (r.url)
		bucket_url = r.url;
	free(query);
	text_fini(&xml);
	return r.url ? 0 : s->problem.code;
}

static int request(struct storage *s, struct request *r)
{
	const uint64_t until_ms = clock_ms() + RETRY_MS;
	int rc = bucket_url ? 0 : find_address(s);

	if (rc != 0)
		return rc;
	r->url = bucket_url;
	rc = request_once(s, r);
	if (rc != 0 && rc != DTSS_E_NOT_FOUND && strcmp(r->method, "HEAD") == 0) {
		r->method = "GET"; /* The response to HEAD has no error code. */
		rc = request_once(s, r);
	}
	if (rc == DTSS_E_IO && r->is_rejected)
		rc = request_once(s, r); /* This reads the credentials again. */
	for (int i = 0; rc == DTSS_E_AGAIN && (s->valid_ms ? *s->valid_ms != 0 : i < TRANSFER_RETRIES); i++) {
		if (clock_ms() + ((uint64_t)BACKOFF_MS << i) > until_ms || *s->is_stopping)
			break;
		(void)poll(NULL, 0, BACKOFF_MS << i);
		rc = request_once(s, r);
	}
	return rc;
}

static int request_object(struct storage *s, const char *method, const char *key, const struct text *body,
			  struct text *ret)
{
	char path[FULL_KEY_CAP + 4];
	struct text unused = { 0 };
	int rc;

	snprintf(path, sizeof path, "/%s%s", key_prefix, key);
	rc = request(
		s, &(struct request){ .method = method, .path = path, .body = body, .response = ret ? ret : &unused });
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

static int s3_list(struct storage *s, const char *dir, storage_visit_fn *visit, void *ctx)
{
	struct page page = { .ctx = ctx };
	struct text xml = { 0 };
	char *query = NULL, *previous;
	int rc;

	snprintf(page.prefix, sizeof page.prefix, "%s%s", key_prefix, dir);
	do {
		previous = query;
		query = next_query(&page);
		if (!query || (previous && (strcmp(query, previous) == 0 || (!page.token[0] && !page.last_key[0]))))
			rc = problem_set(&s->problem, DTSS_E_AGAIN, "cannot continue a listing of the file storage");
		else
			rc = request(s, &(struct request){
						.method = "GET", .path = query, .response = &xml, .page = &page });
		free(previous);
		page.visit = visit;
		rc = rc != 0 ? rc : xml_parse(&xml, page_element, &page);
	} while (rc == 0 && (page.is_truncated || page.token[0]));
	free(query);
	text_fini(&xml);
	return rc;
}

static void s3_close(struct storage *s)
{
	curl_easy_cleanup(s->connection);
}

/* Sets the URLs and key_prefix. The bucket is in the path, unless the endpoint's host names it or the profile says so. */
static int choose_address(const char *bucket, struct problem *p)
{
	const int len = (int)strcspn(bucket, "/");
	const char *style = settings.addressing_style, *scheme = "https://";
	char *host = settings.endpoint;
	int is_named;

	lacks_scheme = host[0] && !strstr(host, "://");
	if (!host[0])
		snprintf(settings.endpoint, sizeof settings.endpoint, "s3.%s.amazonaws.com", settings.region);
	if (strncasecmp(host, "http://", strlen("http://")) == 0)
		scheme = "http://";
	host += strncasecmp(host, scheme, strlen(scheme)) == 0 ? strlen(scheme) : 0;
	if (!host[0] || strstr(host, "://"))
		return problem_set(p, DTSS_E_INVALID,
				   "expected a host or an http:// or https:// URL in AWS_ENDPOINT_URL");
	if (style[0] && strcmp(style, "virtual") != 0 && strcmp(style, "path") != 0 && strcmp(style, "auto") != 0)
		log_line(LOG_WARNING, "ignoring addressing_style %s; expected auto, path or virtual", style);
	if (host[strlen(host) - 1] == '/')
		host[strlen(host) - 1] = '\0';
	is_named = strcmp(style, "path") != 0 && strncmp(host, bucket, (size_t)len) == 0 && host[len] == '.';
	snprintf(host_url, sizeof host_url, "%s%.*s.%s", scheme, len, bucket, is_named ? host + len + 1 : host);
	snprintf(path_url, sizeof path_url, "%s%s/%.*s", scheme, host, len, bucket);
	bucket_url = is_named || strcmp(style, "virtual") == 0 ? NULL : path_url;
	snprintf(key_prefix, sizeof key_prefix, "%s%s", bucket[len] ? bucket + len + 1 : "", bucket[len] ? "/" : "");
	return 0;
}

const struct storage_ops *storage_s3(const char *location, struct problem *p)
{
	static const struct storage_ops ops = { s3_put, s3_get, s3_remove, s3_list, s3_close, NULL };
	const char *bucket = location + strlen("s3://");

	if (!bucket[0] || strlen(location) > LOCATION_LEN_MAX || bucket[strspn(bucket, KEY_CHARACTERS)] ||
	    strstr(bucket - 1, "//") || strstr(bucket - 1, "/."))
		problem_set(p, DTSS_E_INVALID,
			    "expected s3://BUCKET/PREFIX with at most 512 letters, digits and \"-_./\"");
	else if (!xml_load())
		problem_set(p, DTSS_E_UNSUPPORTED, "%s needs expat; install the package libexpat1", location);
	else if (curl_global_init(CURL_GLOBAL_DEFAULT) != CURLE_OK)
		problem_set(p, DTSS_E_IO, "cannot initialize libcurl");
	else if (s3_profile_open(&settings, p) == 0 && choose_address(bucket, p) == 0)
		return &ops;
	return NULL;
}

#endif
