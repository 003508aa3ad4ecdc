/* SPDX-License-Identifier: MIT */
#ifndef DTSSD_CELL_HEADERS_H
#define DTSSD_CELL_HEADERS_H

#include "dtssd/http/server.h"

/* The headers Dtss-Cell, Dtss-Partial and Dtss-Missing-Cells; see dtss_http(7). gRPC has them as metadata. */

#define CELL_LIST_CAP (DTSS_CELLS_MAX * sizeof "255")

/* Reads the request's headers. Returns 1 if one is invalid; the exchange then has its reply. */
int cell_headers_refuse(struct exchange *x);
/* Adds their flags to a request for the node. A cell that the handler has chosen stays. */
void cell_headers_apply(const struct exchange *x, struct dtss_request *request);
/* Adds the cells that the node's current response lacks to x->missing. */
void cell_headers_note(struct exchange *x);
int cell_headers_lacks(const struct exchange *x);                                  /* 1: A cell is missing. */
void cell_headers_missing(const struct exchange *x, char ret_text[CELL_LIST_CAP]); /* "1,2" */
void cell_headers_report(struct exchange *x);                                      /* in x->response */
/* Returns 1 if the route concerns the scheduler itself, its agents or its outboxes, and so is never forwarded. */
int cell_route_is_local(const struct route *route);
/* Refuses a request and closes the connection, because a load balancer chooses again only for a new one. */
void cell_send_elsewhere(struct exchange *x, unsigned status, const struct problem *p);
/* Call it for a new worker. Returns 1 if the worker should first look for a cell without workers; it then has its reply. */
int cell_deflects_worker(struct exchange *x);

#endif
