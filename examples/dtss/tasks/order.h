/* SPDX-License-Identifier: MIT */
#ifndef DTSS_CLI_ORDER_H
#define DTSS_CLI_ORDER_H

#include "dtss/base/cli.h"

struct ordered_task {
	json_int_t id;    /* 0: the operand is invalid, which has been reported. */
	json_int_t first; /* The first task of its retry lineage. */
	int operand;
};

enum task_order { ORDER_DEPENDENCIES_FIRST, ORDER_DEPENDENTS_FIRST };

/* Resolves the operands, and sorts them if any has dependencies. The caller frees the result. */
struct ordered_task *order_operands(struct cli *cli, enum task_order order);

#endif
