/* SPDX-License-Identifier: MIT */
#ifndef AGENT_TREE_H
#define AGENT_TREE_H

/*
 * Removes what is at path and all below it, to any depth. It never follows a symbolic link or enters a mount point, whose files
 * are somebody else's. Returns 0, also when nothing was there, or -1 with errno.
 */
int tree_remove(const char *path);
/* Likewise, but keeps the directory itself, which may be a mount point. */
int tree_empty(const char *path);
/* The same by a process of its own, because a big tree takes its time; that is a child to reap, called as our helpers are. */
void tree_remove_aside(const char *path);

#endif
