/* SPDX-License-Identifier: MIT */
#include "dtss-slurm/mpi.h"

#include <fcntl.h>
#include <stdlib.h>
#include <string.h>
#include <sys/mman.h>
#include <sys/stat.h>
#include <sys/wait.h>
#include <unistd.h>
#include "dtss-slurm/launch.h"

/* A script may close or reuse a low descriptor, and MPICH would then write its request into another file. */
#define PMI_FD_MIN 900

/* Returns the file that execvp() would run, or "" if PATH has none. */
static const char *find_program(const char *command)
{
	char *rest = text_of("%s", getenv("PATH") ? getenv("PATH") : "/bin:/usr/bin");

	for (const char *directory; !strchr(command, '/') && (directory = strsep(&rest, ":"));) {
		const char *path = text_of("%s/%s", directory[0] ? directory : ".", command);

		if (access(path, X_OK) == 0 && access(text_of("%s/.", path), F_OK) != 0)
			return path;
	}
	return strchr(command, '/') ? command : "";
}

static int is_launcher(const char *command)
{
	const char *name = strrchr(command, '/') ? strrchr(command, '/') + 1 : command;

	return list_has("env,nice,nohup,numactl,stdbuf,taskset,time,timeout", name);
}

/* Skips launchers such as "time -p", whose program is their first argument that can be run. */
static const char *real_program(char *const *command)
{
	const char *path = find_program(*command);

	while (is_launcher(path) && command[1]) {
		const char *next = find_program(*++command);

		path = access(next, X_OK) == 0 ? next : path;
	}
	return path;
}

/* A shorter prefix would also match libmpir, which does arithmetic, and libmpiseq, which stands in for MPI in serial programs. */
static int is_mpi(const char *name)
{
	return strncmp(name, "libmpi.", 7) == 0 || strncmp(name, "libmpi_", 7) == 0 ||
	       strncmp(name, "libmpich", 8) == 0;
}

/* ldd has the system's loader resolve the libraries as it would for a run, and then stop before any code of the program. */
const char *mpi_library_of(char *const *command)
{
	const char *found = NULL;
	FILE *list = fdopen(memfd_create("ldd", 0), "r");
	const pid_t child = list ? launch_fork() : -1;
	char name[256];

	if (!list)
		return NULL;
	if (child == 0) {
		(void)dup2(fileno(list), STDOUT_FILENO);
		(void)dup2(fileno(list), STDERR_FILENO);
		(void)unsetenv("LD_PRELOAD"); /* A profiler's libraries say nothing about the program. */
		(void)execl("/usr/bin/ldd", "ldd", "--", real_program(command), (char *)NULL);
		_exit(CLI_NOT_STARTED);
	}
	(void)waitpid(child, NULL, 0);
	rewind(list);
	while (!found && fscanf(list, "%255s%*[^\n]", name) == 1)
		found = is_mpi(name) ? text_of("%s", name) : NULL;
	(void)fclose(list);
	return found;
}

int mpi_forbid_singletons(void)
{
	const int file = memfd_create("pmi", MFD_CLOEXEC);
	/* MPICH sends its first request to this descriptor, and aborts because it cannot read the response. */
	const int write_only = open(text_of("/proc/self/fd/%d", file), O_WRONLY | O_CLOEXEC);
	const int fd = fcntl(write_only, F_DUPFD, PMI_FD_MIN);

	(void)close(file);
	(void)close(write_only);
	launch_set_number("PMI_FD", fd >= 0 ? fd : INT32_MAX); /* A closed descriptor makes it abort too. */
	/* Open MPI 5 aborts if it has a namespace but no rank. MPICH must not take that for a sign of PMIx. */
	launch_set("PMIX_NAMESPACE", "srun-cannot-start-mpi-ranks");
	launch_set("MPIR_CVAR_PMI_VERSION", env_value("MPIR_CVAR_PMI_VERSION") ? NULL : "1");
	return fd;
}

int mpi_was_tried(int fd)
{
	struct stat status;

	return fd >= 0 && fstat(fd, &status) == 0 && status.st_size > 0;
}
