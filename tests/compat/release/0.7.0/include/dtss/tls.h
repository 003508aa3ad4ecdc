/* SPDX-License-Identifier: MIT */
#ifndef DTSS_TLS_H
#define DTSS_TLS_H

#include <stddef.h>
#include <dtss/link.h>
#include <dtss/mem.h>

/*
 * TLS for clients. libdtss connects the socket and follows the leader; a layer encrypts the bytes. The optional library
 * libdtss-tls provides such a layer, based on libcurl. See dtss_tls_open(3).
 */

/* PEM files. NULL selects the environment variable, and "" selects none. */
struct dtss_tls_config {
	size_t size;
	const char *ca;   /* DTSS_CA: the only CAs to trust; none: the system's CAs */
	const char *cert; /* DTSS_CLIENT_CERT: a client certificate, which can replace a token */
	const char *key;  /* DTSS_CLIENT_KEY: its private key; none: the key is in the certificate's file */
};

/* Encrypts one connection at a time. No function may block. */
struct dtss_layer {
	const struct dtss_layer_ops *ops; /* first in every implementation */
};

struct dtss_layer_ops {
	size_t size;
	/* Starts or continues the handshake with HOST:PORT on a connected socket, which stays the wire's. Returns 0,
	 * DTSS_E_AGAIN, DTSS_E_CLOSED if the connection broke, or DTSS_E_IO if repeating it cannot help. */
	int (*handshake)(struct dtss_layer *layer, int fd, const char *address);
	/* As in struct dtss_wire_ops, with the errors of handshake. A read that leaves room returns all available bytes. */
	int (*read)(struct dtss_layer *layer, void *buf, size_t cap, size_t *ret_len);
	int (*write)(struct dtss_layer *layer, const void *data, size_t len, size_t *ret_len);
	/* Called before the socket is closed. In the child of a fork(), it must not touch the connection. */
	void (*hang_up)(struct dtss_layer *layer);
	const char *(*why)(struct dtss_layer *layer); /* the message of the last error */
	void (*close)(struct dtss_layer *layer);
};

#ifdef __cplusplus
extern "C" {
#endif

/* Like dtss_wire_open(), but uses the layer for dtsss:// and https://. It takes ownership of the layer, also on failure. */
DTSS_API int dtss_wire_open_layer(struct dtss_wire **ret_wire, const char *path, const char *token,
				  struct dtss_layer *layer, const struct dtss_mem *mem);

/* Returns the first readable CA file among the usual paths of Linux distributions, as a static string, or NULL. */
DTSS_API const char *dtss_system_ca_file(void);

/* In libdtss-tls: like dtss_wire_open(), with support for dtsss:// and https://. cfg may be NULL, and is copied. */
DTSS_API int dtss_tls_open(struct dtss_wire **ret_wire, const char *path, const char *token,
			   const struct dtss_tls_config *cfg, const struct dtss_mem *mem);

/* In libdtss-tls, for programs that call the HTTP API with libcurl; see dtss_tls_curl(3). */

/* Applies the environment to cfg, sets the absent files to NULL and checks the others. DTSS_E_INVALID, with a message. */
DTSS_API int dtss_tls_resolve(struct dtss_tls_config *cfg, char *message, size_t message_cap);
/* Sets the TLS options of a CURL handle from a resolved cfg. DTSS_E_UNSUPPORTED, DTSS_E_NOMEM. */
DTSS_API int dtss_tls_curl(void *easy, const struct dtss_tls_config *cfg);
/* Explains a CURLcode and its error buffer. Returns NULL unless it is a TLS failure that repeating cannot fix. */
DTSS_API const char *dtss_tls_cause(int curl_code, const char *curl_error);
/* Writes that explanation to message, which may be curl_error, and names the CA file if it is at fault. Returns 1, or 0
 * and leaves message alone if dtss_tls_cause() returns NULL. cfg is the one that dtss_tls_curl() was given. */
DTSS_API int dtss_tls_explain(const struct dtss_tls_config *cfg, int curl_code, const char *curl_error, char *message,
			      size_t message_cap);

#ifdef __cplusplus
}
#endif
#endif
