/* SPDX-License-Identifier: MIT */
#include "common/bundle/bundle.h"

/* Replaces the files that need libarchive or GnuTLS. */

const char *bundle_unsupported(void)
{
	return "this program was built without uploads and artifacts; install libarchive-dev and libgnutls28-dev, and build it again";
}

int bundle_send(struct courier *c, const struct bundle_source *source, const char *path, char ret_id[BUNDLE_ID_CAP])
{
	ret_id[0] = '\0';
	return bundle_receive(c, path, NULL, source->dir, NULL, 0);
}

int bundle_pack(struct courier *c, const struct bundle_source *source, struct bundle_packed *ret)
{
	*ret = (struct bundle_packed){ 0 };
	return bundle_send(c, source, NULL, ret->hash);
}

int bundle_receive(struct courier *c, const char *path, const struct manifest *m, const char *dir, const char *subdir,
		   unsigned flags)
{
	(void)path, (void)m, (void)dir, (void)subdir, (void)flags;
	return problem_set(&c->problem, DTSS_E_UNSUPPORTED, "%s", bundle_unsupported());
}

int bundle_prune(struct courier *c, const struct bundle_source *source, const struct manifest *m)
{
	return bundle_receive(c, NULL, m, source->dir, NULL, 0);
}
