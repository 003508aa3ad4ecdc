/* SPDX-License-Identifier: MIT */
#ifndef DTSS_CELL_H
#define DTSS_CELL_H

#include <stddef.h>
#include <stdint.h>
#include <dtss/link.h>

/*
 * Cells: independent clusters that share a map. A node forwards each request to the cell that it belongs to, once its server
 * has called dtss_node_cells(). See dtss_cells(7).
 */
struct dtss_node;

#define DTSS_CELL_WAIT_MS 5000     /* A request waits this long for a cell that has just become unreachable. */
#define DTSS_CELL_CURSOR_MAX 16383 /* bytes of a cursor */
#define DTSS_CELL_WAITS_MAX 16384  /* tasks of other cells that linked clients await without polling */
#define DTSS_CELL_FIELD "cell"     /* the field of a problem that is caused by another cell, and not by this node */

/* For dtss_request.cell_flags. ONE and HERE exclude each other. */
enum dtss_cell_flag {
	DTSS_CELLS_PARTIAL = 1, /* Accept a response that lacks unreachable cells; see dtss_node_answer_cells(). */
	DTSS_CELLS_ONE = 2,     /* Execute the request only in dtss_request.cell. */
	DTSS_CELLS_HERE = 4,    /* Execute the request only in the cell that receives it. */
	DTSS_CELLS_REPEATED = 8 /* Another cell may have received this submit, whose key dtss(1) has generated. */
};

struct dtss_cells_config {
	size_t size;
	/* Opens a wire, which the node then owns, to the schedulers of a cell. urls is a list with commas, and token may
	 * be empty. The wire must not block. Returns 0 or a negative error, and must not call the node. */
	int (*open)(void *ctx, const char *urls, const char *token, struct dtss_wire **ret_wire);
	void *ctx;
};

/* The part of a response that concerns cells. The caller sets size. */
struct dtss_answer_cells {
	size_t size;
	const uint8_t *missing; /* the cells that the response lacks, in ascending order */
	size_t missing_count;
	const char *cursor;   /* dtss_request.cursor for the next page; NULL: there is none */
	const uint8_t *items; /* the cell of each element of a merged list; NULL: the response does not say */
	size_t item_count;
};

/* A DTSS_REQUEST_RELAY that this cell has received. The caller sets size. The pointers are valid until the response. */
struct dtss_relayed {
	size_t size;
	uint64_t ticket;
	const struct dtss_principal *principal; /* NULL: no restriction */
	const void *data;
	size_t len;
};

#ifdef __cplusplus
extern "C" {
#endif

/* Lets the node reach other cells. Call it before the first step. DTSS_E_INVALID; DTSS_E_UNSUPPORTED: the node is a client. */
DTSS_API int dtss_node_cells(struct dtss_node *node, const struct dtss_cells_config *config);
/* Returns 1 if the node's link to the cell is up, or else 0. For the node's own cell, it returns 0 only while a restored
 * store has not been accepted. DTSS_E_NOT_FOUND: the cell is unknown, or the node does not lead. DTSS_E_STATE: it was removed. */
DTSS_API int dtss_node_cell_reachable(const struct dtss_node *node, uint32_t cell);
/* Describes the response that was handed out last, also a failed one. The result is valid as long as that response. */
DTSS_API void dtss_node_answer_cells(struct dtss_node *node, struct dtss_answer_cells *ret_cells);
/* Stores the numbers of all cells, in ascending order, and returns their count. ret_cells has room for DTSS_CELLS_MAX. */
DTSS_API size_t dtss_node_cell_numbers(const struct dtss_node *node, uint8_t *ret_cells);
/* Returns the identity of a cell's store as the map has it, or NULL. It is valid until the next call that takes the time. */
DTSS_API const uint8_t *dtss_node_cell_identity(const struct dtss_node *node, uint32_t cell);
/* Returns 1 and a request, or 0. Respond to each one with dtss_node_relay_answer(), which copies the data. */
DTSS_API int dtss_node_relayed(struct dtss_node *node, struct dtss_relayed *ret_request);
DTSS_API void dtss_node_relay_answer(struct dtss_node *node, uint64_t ticket, int result, const void *data, size_t len);

#ifdef __cplusplus
}
#endif

#endif
