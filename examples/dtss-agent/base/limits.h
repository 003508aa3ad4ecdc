/* SPDX-License-Identifier: MIT */
#ifndef AGENT_LIMITS_H
#define AGENT_LIMITS_H

#include "common/clock.h"

/* Every bound of the agent, with its reason; those of the three programs together are in common/limits.h. */

#define CGROUP_NAME_MAX 65    /* of an attempt's group, with its slash and NUL */
#define CGROUP_DEPTH_MAX 32   /* levels of groups that a task nests; each takes a descriptor during removal */
#define JOURNAL_LINE_MAX 1024 /* such a path, and some numbers */
#define JOURNAL_GONE_MAX 1000 /* attempts that have ended, before the journal is written anew */
#define JOURNAL_ROOM 262144   /* their lines, with paths of usual length; beyond it the file grows line by line */
#define JOURNAL_LOCK_MS 3000  /* so long may the guard of a killed agent need to clear up */
#define JOURNAL_KILL_MS 5000  /* then only a process that hangs in the kernel is left */

#define FILES_RESERVED 48 /* descriptors for the journal, the scheduler, the file watcher and the task being started */
#define CONNECTIONS_PER_SLOT 3                    /* one for each standard stream */
#define FILES_PER_SLOT (7 + CONNECTIONS_PER_SLOT) /* three pipes, a pidfd, the steps socket and two spool files */
#define CAPACITY_GROW_MS 2000                     /* between two increases of the offered slots after a shortage */
#define CAPACITY_LOG_MS 60000                     /* between two warnings about tasks that could not be started */

#define SPAWN_PATHS_MAX 64 /* directories of --path */
#define SPAWN_IDLE_MAX 8   /* threads that wait to start another process */
#define SPAWN_IDLE_S 2     /* until such a thread exits, so that an idle agent has none */
#define OOM_COUNT_MS 20    /* tasks that start within this time share one reading of /proc/vmstat */
#define HERE_SHOWN_MAX 120 /* bytes of a path in a remark on an attempt's end, which has others, too */
#define CLOSER_FDS_MAX 32  /* removed directories that wait to be freed */
#define TREE_DEPTH_MAX 16  /* directories that are open at once while a tree is removed */

#define ENVIRON_MAX 524288      /* of a process that may be an attempt's: a specification's, twice over */
#define KILL_AGAIN_MS 10        /* between two looks at what must die */
#define KILL_UNSURE_MS 2000     /* for repeating an inconclusive search, which busy neighbors could prolong forever */
#define STREAM_READ_SIZE 65536  /* at once: what a pipe holds */
#define STREAM_READ_MAX 262144  /* read from one pipe before the others have their turn */
#define STREAM_CHUNK_MAX 262144 /* bytes of output in one request */
#define STREAM_PASS_MAX 524288  /* waits for who follows: a request, and what was read meanwhile */
#define STREAM_RECENT_MS 200    /* between two updates of the latest output beyond the limit */
#define STREAM_REPEAT_MS 5000   /* then all of it is sent again, because a scheduler that restarts forgets it */
#define STREAM_PASS_MS 10000    /* so long the process waits for a scheduler that is away, or who follows to be back */
#define LAST_LINE_LOOK 4096     /* of stderr: its last line is not longer, when people can read it */
#define LAST_WORDS_MIN 16       /* bytes of it that say anything */
#define LAST_WORDS_ROOM 15      /* bytes of an attempt's detail that introduce and terminate that line */
#define USAGE_ROOM 32 /* bytes of an attempt's detail that its peak memory and CPU time usually take at most */
#define STREAM_GIVE_UP_MS 90000 /* a scheduler that is back within a minute has lost no output */
#define HERITAGE_ASKS 16        /* at a time: ten thousand are there within seconds */
#define HERITAGE_MS_MAX 30000   /* without an answer about the tasks before it: a start is confirmed within 60 s */
#define EXIT_RESULT_REFUSED 73  /* EX_CANTCREAT of sysexits.h: it succeeded, and its result was not taken */
#define STEP_NAME_LEN_MAX 240   /* of a step, before its number: 255 with it */
#define STEPS_STALL_MS 1000     /* A step that waits this long for the scheduler has met an outage. */
#define STEPS_CLIENTS_MAX 64    /* steps of one attempt at a time; more wait until one is done */
#define RETRY_MS_MIN 100
#define RETRY_MS_MAX 2000
#define RETRY_AFTER_MS_MAX 5000 /* however much later a server wants to be asked: two such pauses leave a lease time */

#define TOOL_OUTPUT_MAX 262144 /* per stream of nvidia-smi or a credential helper; a token has a few KiB */
#define TOOL_POLL_MS 10
#define GPUS_MAX 256         /* 16 GPUs with seven MIG instances each are 112 devices */
#define GPU_ID_LEN_MAX 63    /* MIG-GPU-UUID/N/N has about 50 characters */
#define GPUS_DETECT_MS 20000 /* nvidia-smi may need seconds for each GPU while the driver starts */

#define TRANSFER_MS_MAX 82800000  /* 23 hours for receiving, because the scheduler allows a day */
#define TRANSFER_STOPPED_MS 60000 /* for the artifacts of a cancelled attempt, which should end soon */
#define TRANSFER_RETRY_MS 600000  /* while the scheduler is unreachable, and could not use a free slot */
#define TRANSFER_RELEASE_MS 3000  /* of storage errors before a command; then the task gives up its slot */
#define TRANSFER_PAUSE_MS 30000   /* at most, before a transfer process that has failed is started again */
#define TRANSFER_REPORT_MS 3000   /* A stopping agent ends its transfers this early, to report their attempts. */
#define TRANSFER_QUIET_MS 500     /* A shorter transfer reports no progress. */
#define UNDECLARED_MS_MAX 5000    /* for storing undeclared files; then they stay on the worker */
#define STEP_FILES_LOOK_MAX 10000 /* entries of a temporary directory that the main loop examines for a step */
#define WALK_DEPTH_MAX 128        /* levels of a task's directory that are searched; each takes a descriptor */
#define UNSENT_DAYS 7             /* for a person to recover files that were not stored */
#define UNSENT_LOOK_MS 3600000    /* between two searches for those that have expired */
#define CACHE_BYTES_DEFAULT (INT64_C(10) << 30)
#define CACHE_BYTES_MAX (INT64_C(1) << 40) /* An eviction lists all blocks in memory. */
#define CACHE_DISK_SHARE 4          /* The cache takes at most this part of the space that would be free without it. */
#define CACHE_BLOCK_BYTES_MIN 65536 /* A smaller block counts as this much, which limits the number of files. */

#define DOCKER_CONFIG_MAX 1048576  /* hundreds of registries with long tokens */
#define CREDENTIAL_HELPER_MS 60000 /* a helper may have to ask a cloud service for a token */
#define PULL_PROGRESS_MS 2000      /* between two byte counts in a task's log; engines report many per second */
#define PULL_PING_MS 10000         /* after a failed pull, for the engine to show that it still works */

#define SECRET_LEN_MAX 65536     /* half of what Linux allows for one environment variable */
#define SECRETS_BYTES_MAX 262144 /* of one task: exec takes 2 MiB, including the arguments and the other variables */
#define CA_FILE_MAX 4194304      /* the bundle of all public authorities has about 200 KiB */

#define ENGINE_RESPONSE_MAX 16777216 /* a list of ten thousand containers */
#define ENGINE_PING_MS 5000          /* between two checks of a container engine that works */
#define ENGINE_PROBE_MS 15000        /* for a response to such a check; then the engine counts as hung */
#define ENGINE_DESCRIBE_MS 60000 /* for the first two requests; Podman runs the package manager to respond to them */
#define ENGINE_RETRY_MS 1000     /* after a failed request */
#define ENGINE_REQUEST_MS 300000 /* a storage driver may copy the whole image for each container */
#define PULL_MS_DEFAULT 600000
#define VOLUME_ROOTS_MAX 64
#define CONTAINER_REPORTS_MAX 16      /* read from one container before the others have their turn */
#define CONTAINER_EXPLAIN_MS 30000    /* for the engine to report whether a failed task ran out of memory */
#define CONTAINER_EXPLAIN_AGAIN_MS 20 /* between two such questions, while the engine has not noticed the exit */
#define REMOVALS_MAX 16               /* containers that are being removed at a time; each takes a connection */
#define REMOVAL_QUICK_TRIES 10        /* then a container that cannot be removed is logged, and tried with each sweep */
#define REMOVAL_AT_EXIT_MS 10000      /* for the last containers, after the outcomes have been reported */
#define SWEEP_MS_MIN 1000             /* between two searches for leftover containers; the pause doubles */
#define SWEEP_MS_MAX 60000

#define POLLS_MAX 8 /* under way at once, as many as the engine sends unanswered; each overtakes the others */
#define POST_RESPONSE_MAX 16777216 /* a poll may bring assignments for every slot */
#define POST_CONNECT_MS 5000
#define POST_DNS_CACHE_S 60   /* libcurl's default, which applies while no request fails */
#define POST_REFUSED_MS 1000  /* a refusal comes within a round trip */
#define POST_TIMEOUT_MS 20000 /* a hanging connection is given up well before a lease ends */

#define LINK_RECORD_SIZE 16384 /* read or written at once: a record of TLS */
#define LINK_READ_MAX 1048576  /* read from the link before deadlines and processes have their turn */
#define LINK_BATCH_MAX 4096    /* messages that are put in order together, as many as a poll brings */
#define LINK_SILENCE_SHARE 6   /* a link is dead after this part of a lease without an answer: a poll still renews it */
#define LINK_SILENCE_MS_MAX 3000 /* well within DTSS_AGENT_ASK_MS, for an agent that wakes up with a dead link */
#define LINK_SLOW_SHARE 4        /* A link to a scheduler that is merely slow is kept for this part of a lease. */
#define LINK_REASONS_MAX 8       /* different reasons that are logged for one outage */
#define LINK_AGAIN_MS_MIN 500
#define LINK_AGAIN_MS_MAX 60000 /* a proxy that passes no upgrade is asked about once a minute */
#define FAREWELL_MS 1000        /* for the guard to tell the scheduler, well within JOURNAL_LOCK_MS */

#define PROBE_MS_MIN 100  /* between two probes of one scheduler, just after the leader was lost */
#define PROBE_MS_MAX 2000 /* a fleet without a leader must not overload the standbys */
#define PROBE_SHARE 8     /* the pause is this part of the time without a leader, and of a lease at most */
#define PROBE_TIMEOUT_MS 3000
#define PROBE_FIRST_MS 5000                  /* between two attempts to reach a member that has never responded */
#define ADDRESSES_MAX (3 * DTSS_MEMBERS_MAX) /* those of --server, of the leader's list, and of a standby's */

#define WATCHES_MAX 1000        /* patterns of files, of one agent */
#define WATCH_FILES_MAX 1000000 /* in the directories of all of them: some 100 MB */
#define WATCH_SCAN_MS 10000     /* between two looks at a whole directory, which may be on another machine, at most */
#define WATCH_SCAN_SHARE 100    /* of its time such a look takes one part at most */
#define WATCH_QUIET_MS 10000    /* a file is whole when it does not change for so long, if nobody says that or else */
#define WATCH_QUIET_MS_MAX 86400000
#define WATCH_SETTLE_MS 200   /* before a closed file is reported, so that an upload can set its times and mode */
#define WATCH_RETIME_MS 5000  /* after a report, in which new timestamps alone are part of the same upload */
#define WATCH_OPEN_MS 3600000 /* that events alone keep an unchanged file open; inotify may have merged two closes */
#define WATCH_REPEAT_MS 10000 /* after a report, in which a change may be the work of the triggered task */
#define WATCH_REPEATS_FREE 4  /* such reports in a row before the file backs off */
#define WATCH_BACKOFF_MS_MIN 1000
#define WATCH_BACKOFF_MS_MAX 300000
#define WATCH_END_MS 1000 /* a directory that hangs does not hold up the end for longer */
#define TOLD_SYNC_MAX 500 /* files that are told before that is on the disk: the scheduler knows the last 1,000 */
#define TOLD_MAX 2000000  /* files that are remembered, some 100 MB: at least half of them have gone */

#define REEXEC_CHECK_MS 30000 /* for the new program to check the options */
#define REEXEC_HOLD_MS 1000   /* of waiting for tasks to start, before the agent takes no new ones */
#define REEXEC_WAIT_MS 900000 /* of waiting in all: longer than the default time for pulling an image */

#define GRACE_MS_MAX 86400000
#define STOP_REPORT_MS 15000 /* after the grace: to tell the scheduler, then the agent ends without */
#define STOP_NOW_MS 2000     /* likewise after a second signal */

#define DOUBT_SIGNAL_MS 2000  /* after SIGTERM has killed a task, for a shutdown to reach the agent too */
#define DOUBT_HANDLER_MS 300  /* likewise after any failure of a task that handles SIGTERM, which is usually real */
#define DOUBT_LONG_TASK_S 10  /* A task that has run this long rarely ends by chance with the agent's signal. */
#define GRACE_LOOK_MS_MAX 250 /* between two searches for processes that are using their grace period */

#endif
