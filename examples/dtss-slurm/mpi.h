/* SPDX-License-Identifier: MIT */
#ifndef SLURM_MPI_H
#define SLURM_MPI_H

/*
 * Returns the name of an MPI library that the command links directly or indirectly, or NULL if it has none or cannot be
 * inspected. The command is an argument list as for execvp(), and is not run. It may start with a launcher such as time.
 * The caller must not free the name.
 */
const char *mpi_library_of(char *const *command);

/*
 * Sets variables with which MPI_Init() fails in this process's children, instead of making each of them rank 0 of 1. An
 * mpiexec among them still works. Returns a descriptor for mpi_was_tried(), which the children must inherit.
 */
int mpi_forbid_singletons(void);
/* Returns 1 if a child has tried to reach a process manager, as MPICH does. Open MPI reports its failure by itself. */
int mpi_was_tried(int fd);

#endif
