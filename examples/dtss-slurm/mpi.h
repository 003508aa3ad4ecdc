/* SPDX-License-Identifier: MIT */
#ifndef SLURM_MPI_H
#define SLURM_MPI_H

/*
 * Returns the name of an MPI library that the command links directly or indirectly, or NULL if it has none or cannot be
 * inspected. The command is an argument list as for execvp(), and is not run. It may start with a launcher such as time.
 * The caller must not free the name.
 */
const char *mpi_library_of(char *const *command);

#endif
