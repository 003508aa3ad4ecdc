/* SPDX-License-Identifier: MIT */
#ifndef DTSSD_FILES_S3_PROFILE_H
#define DTSSD_FILES_S3_PROFILE_H

#include "dtssd/files/storage.h"

/* The credentials and settings for S3, from the environment and from the files that the AWS CLI reads. */
struct s3_credentials {
	char id[256], secret[256], token[8192]; /* token "": none */
};

struct s3_settings {
	char endpoint[1024]; /* "": Amazon's */
	char region[64];
	char addressing_style[16];
};

/* Returns 0, or DTSS_E_INVALID with the problem if no source of credentials is configured. It runs no process. */
int s3_profile_open(struct s3_settings *ret_settings, struct problem *p);
/* Any thread may call it. It blocks while a credential_process runs. Returns 0, or DTSS_E_AGAIN with s->problem. */
int s3_credentials_get(struct storage *s, struct s3_credentials *ret);
/* The service has rejected the credentials, so they are read again. */
void s3_credentials_reject(void);

#endif
