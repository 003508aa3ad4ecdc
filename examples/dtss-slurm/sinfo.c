/* SPDX-License-Identifier: MIT */
#include "dtss-slurm/nodes.h"

#include <string.h>
#include "dtss-slurm/values.h"

static const struct slurm_option options[] = {
	{ "clusters", 'M', VALUE, MAPPED, NULL, NULL },
	{ "Format", 'O', VALUE, MAPPED, NULL, NULL },
	{ "format", 'o', VALUE, MAPPED, "SINFO_FORMAT", NULL },
	{ "list-reasons", 'R', FLAG, MAPPED, NULL, NULL },
	{ "long", 'l', FLAG, MAPPED, NULL, NULL },
	{ "Node", 'N', FLAG, MAPPED, NULL, NULL },
	{ "nodes", 'n', VALUE, MAPPED, NULL, NULL },
	{ "noheader", 'h', FLAG, MAPPED, NULL, NULL },
	{ "partition", 'p', LIST, MAPPED, "SINFO_PARTITION", NULL },
	{ "states", 't', LIST, MAPPED, NULL, NULL },
	{ "summarize", 's', FLAG, MAPPED, NULL, NULL },
	{ "all", 'a', FLAG, NO_EFFECT, NULL, NULL },
	{ "exact", 'e', FLAG, NO_EFFECT, NULL, NULL },
	{ "local", 0, FLAG, NO_EFFECT, NULL, NULL },
	{ "verbose", 'v', FLAG, NO_EFFECT, NULL, NULL },
	{ "iterate", 'i', VALUE, REFUSED, NULL, NULL },
	{ "json", 0, FLAG, REFUSED, NULL, NULL },
	{ "reservation", 'T', FLAG, REFUSED, NULL, NULL },
	{ 0 },
};

static const char blank_fields[] =
	"AllocMem ALLOCMEM,AllocNodes ALLOCNODES S,Cluster CLUSTER V,Cores CORES Y,CPUsLoad CPU_LOAD O,"
	"DefaultTime DEFAULTTIME L,Disk TMP_DISK d,features_act ACTIVE_FEATURES b,FreeMem FREE_MEM e,"
	"Groups GROUPS g,MaxCPUsPerNode MAX_CPUS_PER_NODE B,NodeAddr NODE_ADDR o,OverSubscribe OVERSUBSCRIBE h,"
	"PreemptMode PREEMPT_MODE M,PriorityJobFactor PRIO_JOB_FACTOR I,Root ROOT r,Size JOB_SIZE s,"
	"SocketCoreThread S:C:T z,Sockets SOCKETS X,Threads THREADS Z,TimeStamp TIMESTAMP H,User USER u,"
	"UserLong USER U,Version VERSION v,Weight WEIGHT w";

static const char *default_format(void)
{
	if (given("list-reasons"))
		return "%20E %N";
	if (given("Node"))
		return given("long") ? "%9N %.6D %.9P %.11T %4c %.6m %.8f %20E" : "%9N %.6D %.9P %6t";
	if (given("summarize"))
		return "%9P %.5a %.10l %.16F %N";
	return given("long") ? "%9P %.5a %.10l %.6D %.11T %N" : "%9P %.5a %.10l %.6D %.6t %N";
}

/* A default format cuts no name. */
static void widen(struct layout_cell *cell, struct node_rows rows)
{
	for (; cell->column; cell++) {
		for (size_t i = 0; cell->width != 0 && strchr("NP", cell->column->letter) && i < rows.count; i++) {
			const int len = (int)strlen(field_for_nodes(&rows.at[i], cell->column->field));

			if (len > cell->width && len > -cell->width)
				cell->width = cell->width > 0 ? len : -len;
		}
	}
}

int sinfo_main(int argc, char **argv)
{
	const struct slurm_column *columns = layout_with_blanks(node_columns, blank_fields);
	struct layout_cell *layout;
	struct node_rows rows;

	given_read_only(options, argc, argv);
	layout = given("Format") ? layout_of_list(columns, given("Format")) :
				   layout_of_format(columns, given_or("format", default_format()));
	rows = nodes_find(layout, given("Node") != NULL, given("partition"),
			  given("nodes") ? hosts_expand(given("nodes")) : NULL,
			  given_or("states", given("list-reasons") ? "down,drain" : NULL));
	if (!given("Format") && !given("format"))
		widen(layout, rows);
	if (given("long") && !given("noheader"))
		layout_print_date();
	if (!given("noheader"))
		layout_print(layout, field_for_nodes, NULL);
	for (size_t i = 0; i < rows.count; i++)
		layout_print(layout, field_for_nodes, &rows.at[i]);
	return CLI_OK;
}
