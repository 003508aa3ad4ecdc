/* SPDX-License-Identifier: MIT */
/* Each argument is a malformed location. Only the library that serves it can reject it, so that library must have been found. */
#include <dtss/app.h>
#include <stdio.h>

int main(int argc, char **argv)
{
	struct dtss_app *app;

	for (int i = 1; i < argc; i++) {
		if (dtss_app_open(&app, argv[i], NULL) != DTSS_E_INVALID) {
			fprintf(stderr, "%s: %s\n", argv[i], dtss_app_error());
			return 1;
		}
	}
	return 0;
}
