/* SPDX-License-Identifier: MIT */
#ifndef TESTS_SUPPORT_LINK_SAME_H
#define TESTS_SUPPORT_LINK_SAME_H

#include <dtss.h>

/*
 * What a struct points to is compared first. Then its copy is made to point to the same, and so all its bytes must be those of the
 * sample: a member that nobody thought of is compared, too.
 */
#define BEGIN(got)                                                                                                     \
	ck_assert_ptr_nonnull(got);                                                                                    \
	memcpy(&copy, got, sizeof copy)
#define TEXT(member)                                                                                                   \
	ck_assert_pstr_eq(copy.member, sample->member);                                                                \
	copy.member = sample->member
#define SEEN(member) copy.member = sample->member
#define END() ck_assert_mem_eq(&copy, sample, sizeof copy)

void link_same_texts(const char *const *sample, const char *const *got, size_t count);
void link_same_resources(const struct dtss_resource *sample, const struct dtss_resource *got, size_t count);
void link_same_spec(const struct dtss_task_spec *sample, const struct dtss_task_spec *got);
void link_same_parameters(const struct dtss_parameter *sample, const struct dtss_parameter *got, size_t count);
void link_same_workflow(const struct dtss_workflow *sample, const struct dtss_workflow *got);
void link_same_schedule(const struct dtss_schedule *sample, const struct dtss_schedule *got);

#endif
