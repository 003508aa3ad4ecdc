/* SPDX-License-Identifier: MIT */
#include <curl/curl.h>
#include <string.h>
#include <dtss/tls.h>

/* The messages for TLS failures. examples/go/tls.go has the same ones, and tests/system/story/clients compares the clients. */

#define UNKNOWN_CA                                                                                                     \
	"the server's certificate is signed by an unknown CA; specify the right CA file, for example in DTSS_CA"
#define WRONG_NAME "the server's certificate is not valid for this host name; connect with a name that it lists"
#define EXPIRED "the server's certificate has expired or is not valid yet; renew it, or check this machine's clock"
#define WRONG_USE "the server's certificate is not a server certificate; issue one for server authentication"
#define NO_TLS "this port does not use TLS; use http:// or dtss://, or start dtssd with --tls-cert"
#define OLD_TLS "the server does not support TLS 1.2 or later"
#define REJECTED "the server rejected the client certificate; check its CA and its expiry"
#define BAD_CA "the CA file contains no certificate; expected PEM format"
#define BAD_CERT "cannot load the client certificate; expected PEM format and a matching key without a password"

/* libcurl has one code for several causes, so the words of its OpenSSL and GnuTLS backends decide. The first match counts. */
static const struct {
	CURLcode code;
	const char *words;
	const char *cause;
} causes[] = {
	{ CURLE_PEER_FAILED_VERIFICATION, "subject name", WRONG_NAME },
	{ CURLE_PEER_FAILED_VERIFICATION, "common name", WRONG_NAME },
	{ CURLE_PEER_FAILED_VERIFICATION, "has expired", EXPIRED },
	{ CURLE_PEER_FAILED_VERIFICATION, "not yet valid", EXPIRED },
	{ CURLE_PEER_FAILED_VERIFICATION, "not activated", EXPIRED },
	{ CURLE_PEER_FAILED_VERIFICATION, "certificate purpose", WRONG_USE },
	{ CURLE_PEER_FAILED_VERIFICATION, "", UNKNOWN_CA },
	{ CURLE_ABORTED_BY_CALLBACK, "pre-request", WRONG_USE }, /* tls_check_purpose() */
	{ CURLE_SSL_CACERT_BADFILE, "", BAD_CA },
	{ CURLE_SSL_CERTPROBLEM, "", BAD_CERT },
	{ CURLE_SSL_CONNECT_ERROR, "wrong version number", NO_TLS },
	{ CURLE_SSL_CONNECT_ERROR, "packet length too long", NO_TLS },
	{ CURLE_SSL_CONNECT_ERROR, "unexpected TLS packet", NO_TLS },
	{ CURLE_SSL_CONNECT_ERROR, "protocol version", OLD_TLS },
	{ CURLE_SSL_CONNECT_ERROR, "unsupported protocol", OLD_TLS },
	{ CURLE_SSL_CONNECT_ERROR, "invalid padding",
	  UNKNOWN_CA }, /* The trusted CA has the same name but another key. */
};

/* In TLS 1.3, the server's alert arrives after the client has finished its handshake. */
static int tls_is_rejection(int curl_code, const char *text)
{
	const char *alert = strstr(text, " alert ");

	if (curl_code != CURLE_SSL_CONNECT_ERROR && curl_code != CURLE_RECV_ERROR && curl_code != CURLE_SEND_ERROR)
		return 0;
	return alert != NULL && (strstr(alert, "certificate") != NULL || strstr(alert, "unknown ca") != NULL ||
				 strstr(alert, "access denied") != NULL); /* text-match: from the TLS library */
}

const char *dtss_tls_cause(int curl_code, const char *curl_error)
{
	for (size_t i = 0; i < sizeof causes / sizeof causes[0]; i++)
		if ((int)causes[i].code == curl_code && strstr(curl_error, causes[i].words) != NULL)
			return causes[i].cause;
	return tls_is_rejection(curl_code, curl_error) ? REJECTED : NULL;
}
