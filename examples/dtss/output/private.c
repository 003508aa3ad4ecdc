/* SPDX-License-Identifier: MIT */
#include "dtss/output/private.h"

#include <errno.h>
#include <string.h>
#include <sys/stat.h>
#include <unistd.h>
#include "dtss/base/cli.h"

int make_stdout_private(void)
{
	struct stat st;

	if (fstat(STDOUT_FILENO, &st) != 0 || !S_ISREG(st.st_mode) || !(st.st_mode & (S_IRWXG | S_IRWXO)))
		return 0;
	if (fchmod(STDOUT_FILENO, S_IRUSR | S_IWUSR) == 0)
		return 0;
	say("cannot give the output file the mode 0600 (%s), so others could read the token; redirect the output to a "
	    "file of your own, or to a pipe",
	    strerror(errno));
	return -1;
}
