/* SPDX-License-Identifier: MIT */
#include <check.h>
#include <stdint.h>
#include "base/hash.h"
#include "core/dispatch/heap.h"

Suite *suite_unit_heap(void);

#define ITEMS 200

struct item {
	struct heap_node node;
	uint64_t key;
};

static uint64_t comparisons;

static int before(const struct heap_node *a, const struct heap_node *b)
{
	comparisons++;
	return ((const struct item *)a)->key < ((const struct item *)b)->key;
}

START_TEST(the_first_node_is_the_least_after_any_change)
{
	static struct item items[ITEMS];
	struct heap_node *heap = NULL;

	for (uint64_t step = 0; step < 20000; step++) {
		struct item *item = step % 5 == 0 && heap != NULL ? (struct item *)heap :
								    &items[hash_word(step) % ITEMS];
		const struct item *least = NULL;

		item->key = hash_word(~step); /* A key may change before its node is deleted. */
		if (item->node.link != NULL)
			heap_delete(&heap, &item->node, before);
		if (step % 3 != 0)
			heap_insert(&heap, &item->node, before);
		for (size_t i = 0; i < ITEMS; i++)
			if (items[i].node.link != NULL && (least == NULL || items[i].key < least->key))
				least = &items[i];
		if ((const struct item *)heap != least)
			ck_abort_msg("step %d", (int)step);
	}
}
END_TEST

START_TEST(rotating_many_nodes_takes_logarithmic_time)
{
	enum { BITS = 16, COUNT = 1 << BITS, ROUNDS = 4 };
	static struct item items[COUNT];
	struct heap_node *heap = NULL;

	comparisons = 0;
	for (uint64_t turn = 0; turn < (uint64_t)COUNT * ROUNDS; turn++) {
		struct item *item = turn < COUNT ? &items[turn] : (struct item *)heap;

		if (turn >= COUNT)
			heap_delete(&heap, &item->node, before);
		item->key = turn + hash_word(turn) % COUNT;
		heap_insert(&heap, &item->node, before);
	}
	ck_assert_uint_lt(comparisons, (uint64_t)COUNT * ROUNDS * 2 * BITS);
}
END_TEST

Suite *suite_unit_heap(void)
{
	Suite *s = suite_create("unit_heap");
	TCase *c = tcase_create("heap");

	tcase_add_test(c, the_first_node_is_the_least_after_any_change);
	tcase_add_test(c, rotating_many_nodes_takes_logarithmic_time);
	suite_add_tcase(s, c);
	return s;
}
