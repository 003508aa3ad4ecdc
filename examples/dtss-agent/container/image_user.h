/* SPDX-License-Identifier: MIT */
#ifndef AGENT_CONTAINER_IMAGE_USER_H
#define AGENT_CONTAINER_IMAGE_USER_H

#include "dtss-agent/exec/account.h"

#define IMAGE_GROUPS_MAX 64

/* The account for an image's USER, resolved by Docker's rules. An ID of -1 is unknown. */
struct image_user {
	struct account account; /* points to name and groups */
	char name[256], group[256];
	gid_t groups[IMAGE_GROUPS_MAX];
};

void image_user_init(struct image_user *u, const char *text); /* text is "USER[:GROUP]" */
/* Call both in this order, each with the image's file in a tar archive, which they overwrite. len 0: there is no file. */
void image_user_read_passwd(struct image_user *u, char *tar, size_t len);
/* Returns NULL, or the reason why no task can run as this user. */
const char *image_user_read_group(struct image_user *u, char *tar, size_t len);

#endif
