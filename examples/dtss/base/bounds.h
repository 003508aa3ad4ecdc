/* SPDX-License-Identifier: MIT */
#ifndef DTSS_BOUNDS_H
#define DTSS_BOUNDS_H

/* Every bound of the client, with its reason; those that the programs share are in common/limits.h. */
#define COMMAND_OPTIONS_MAX 96
#define COMMANDS_MAX 96
#define CALL_CONNECT_MS 5000 /* a host that is switched off says nothing at all */
#define CALL_HANDSHAKES_MAX 8
#define CALL_TIMEOUT_MS 30000      /* A request fails when it has been slower than HTTP_BODY_RATE for this long. */
#define CALL_REPLY_MAX 536870912   /* a page of 1,000 tasks at their largest is half of it */
#define CALL_PATH_MAX 8192         /* all filters, each byte of them as %XX */
#define BACKOFF_MS_MIN 100         /* while the scheduler is unavailable */
#define BACKOFF_MS_MAX 2000        /* a person may be watching */
#define BACKOFF_CLUSTER_MS_MAX 500 /* A new leader is expected within seconds. */
#define RETRY_AFTER_MS_MAX 60000   /* however much later a server wants to be asked again */
#define ASK_MS_MAX 60000           /* so long a question is asked again: a proxy's servers restart within it */
#define AWAY_MS_MAX 86400000       /* so long who waits for a task does: then its key may be forgotten (key_ttl_ms) */
#define PROBE_MS 1000              /* A request that is silent for this long makes the client probe the scheduler. */
#define PROBE_SILENCE_MS 3000      /* Then it tries another member; the default leadership lease is 5 s. */
#define PROBE_SLACK_MS 10          /* The timers of libcurl may fire this much early. */
#define PROBE_BODY_MAX 2048        /* of the response of /healthz */
#define RELEASE_QUERY_MS 10000     /* An error is printed without the hint to upgrade if the release takes longer. */
#define SURVEY_MS 2500             /* cluster status warns of a silent address within 3 s of its start. */
#define URL_MEMBER_MAX 2048        /* one address of a list, which may have the path prefix of a proxy */
#define EXPLAIN_MS 300             /* what starts at once needs no explanation */
#define EXPLAIN_AGAIN_MS 1000
#define FOLLOW_IDLE_MS 900  /* a log request that fails after this time may have hit a proxy's idle timeout */
#define FOLLOW_APART_MS 100 /* one stream has ended this long before the other: the attempt may still be running */
#define LOOK_MS 500         /* between two looks at a task that was cancelled */
#define DRAIN_MS 1000       /* so long what it had written is still shown when it has ended */
#define WAIT_MS_MIN 50      /* between two looks at tasks that are waited for */
#define WAIT_MS_MAX 1000
#define WAIT_COST 10       /* a pause is a tenth of the time that has passed, and looks at many take a tenth of it */
#define WAIT_FEW 8         /* so many are looked at one by one: events are those of all tasks */
#define WAIT_PAGE_MIN 50   /* tasks for which a page of a list costs less than to look at each */
#define WAIT_LOOK_MS 60000 /* all are looked at again after so long, whatever events say */
#define WAIT_CELL_MS 60000 /* A cell that becomes unreachable is waited for this long: a failover or a restart. */
#define WAIT_NEXT_MS 60000 /* so long what was skipped may take to be retried behind another: what never can be stays */
#define FOLLOWERS_WAIT_MS 10000    /* so long retry --group waits to count the skipped tasks that follow */
#define FOLLOWERS_LOOK_MS 50       /* between two looks at them */
#define SELECTION_MAX 1000000      /* tasks that show, logs and why take by filters: each is a request */
#define RETRY_CHANGES_MAX 100000   /* tasks that a retry with changes takes by filters: each is a commit */
#define RETRY_REFUSALS_MAX 20      /* Such a retry stops after this many errors. */
#define DEPENDENTS_PARENTS_MAX 200 /* retried tasks whose finished dependents are looked up */
#define DEPENDENTS_MS_MAX 2000     /* for all of those lookups */
#define DEPENDENTS_NAMED_MAX 10
#define CHILDREN_COUNTED_MAX 10000     /* by dtss show, in ten requests */
#define DESCENDANTS_COUNTED_MAX 100000 /* by a dry run of dtss cancel with IDs */
#define GRAPH_JOBS_MAX 5000            /* in a tree of jobs; the graph of a workflow in the web UI has as many */
#define SHOW_ELEMENTS_MAX 20           /* dependencies that dtss show lists on a terminal */
#define MERGE_TASKS_MAX 200  /* that are followed together: each takes a process, and a descriptor of the usual 1,024 */
#define MERGE_ASK_MS 100     /* between two looks for further tasks to follow */
#define MERGE_LINE_MAX 65536 /* longer ones are cut in two */
#define INPUT_CHUNK_MAX 262144 /* bytes of standard input in one request */
#define SINK_WRITE_MAX 4096    /* PIPE_BUF: does not block where poll() says that there is room */
#define MANY_FEW 20            /* tasks that a person has in view: more are told before anything is done to them */
#define LIST_PAGE 1000         /* DTSS_LIST_MAX */
#define LIST_PAGE_SHOWN 100    /* on a terminal, when nothing else was asked for */
#define LIST_COUNT_MS 300      /* so long those that it does not show are counted */
#define LIST_COUNT_MIN 2000    /* tasks that are counted however long it takes */
#define TASK_KEY_LEN 48        /* a random key, with its NUL */
#define COLUMNS_MAX 20
#define FILTERS_MAX (20 + DTSS_LABELS_MAX)
#define TABLE_CELL_MAX 512         /* bytes of a cell, with all that is escaped */
#define TABLE_WIDTH_MIN 8          /* a column that has to give way keeps so many cells */
#define TABLE_WIDTH_MAX 40         /* columns of a cell on a terminal */
#define TABLE_WIDE_MIN 20          /* columns that a wide cell needs to be of use */
#define JOBS_BYTES_MAX 268435456   /* of a file with tasks: a million long lines */
#define STAGE_FDS_MAX 4096         /* of all attempts of a rehearsal that run at a time */
#define STAGE_CLIENTS_MAX 16       /* steps of one attempt at a time, in a rehearsal */
#define STAGE_LOOK_MS 1000         /* so often a scheduler is called at least: its leases are ten times as long */
#define STAGE_KILL_MS 5000         /* so long the killed children of an attempt may take to end */
#define STAGE_BRIEF_MS 100         /* a kill by the clock would hit a shorter command at another place each time */
#define STAGE_BESIDE_MAX 64        /* further attempts at a time, for tasks that wait for the start of another */
#define STAGE_BYTES_MAX 1073741824 /* of a directory that is copied for each run */
#define WORKFLOW_KEY_LEN 6         /* a billion of them: two of the same name hardly ever meet */
#define TREE_DEPTH_MAX 32          /* lists and maps within each other, in a workflow */
#define TREE_NODES_MAX 1000000     /* its words: a hundred for each task, if there are as many as there may be */
#define JOBS_TOLD_MAX 20           /* mistakes in one that are told: more fill the screen */
#define SLICE_TASKS_MAX 1000       /* of a file, in one request: their ids appear while the others are under way */
#define SLICE_BYTES_MAX 524288     /* likewise, plus one task; nginx accepts 1 MiB by default */
#define SENTENCE_MAX 512
#define SERVICE_ARGS_MAX 65536   /* of a program in the background: tags may come from a file */
#define SERVICE_START_MS 60000   /* until it serves: a busy machine, and a store that was not closed */
#define SERVICE_LOOK_MS 10       /* so often that is looked at */
#define SERVICE_MOMENT_MS 1000   /* what ends within it needs no explanation */
#define SERVICE_END_MS 60000     /* an agent gives tasks ten seconds twice, and then reports them */
#define SERVICE_OTHERS_MS 90000  /* so long another dtss up or down may be at work */
#define UP_OPTIONS_MAX 16        /* a machine has few resources that are not found by themselves */
#define UP_PATHS_MAX 64          /* as an agent takes */
#define CHOSEN_BYTES_MAX 4194304 /* of those options when they are kept: Linux gives an argument 128 KiB */
#define URL_LEN_MAX 300          /* with a host's name */
#define PORT_FIRST 8080          /* of dtss up; else the next that is free, */
#define PORT_COUNT 20            /* of so many; else any */
#define COMMAND_TEXT_MAX 4096    /* of a command line that is shown */

#define POOL_CONNECTIONS_MAX 8
#define PREFETCH_ITEMS_MIN 4  /* Fewer items take no longer than a new connection with TLS. */
#define PREFETCH_ITEMS_MAX 64 /* Their output waits for the whole batch. */
#define PREFETCH_PATH_MAX 128
#define PREFETCH_BYTES 2097152     /* of unused responses, from which on no further request is started */
#define PREFETCH_BYTES_MAX 8388608 /* Larger responses are limited by the bandwidth, so prefetching ends. */
#define PREFETCH_FILES_MAX 262144  /* bytes of a task's artifacts; larger ones have a progress bar */

#define EVENTS_TAIL 20           /* events that dtss events prints by default */
#define EVENTS_SEARCH_MAX 100000 /* of the latest events are searched for them: a few seconds at most */
#define EVENTS_RANGE_MIN 256     /* events in the first request; a page with fewer has reached the end of the log */
#define EVENTS_POLL_MS 200       /* between two requests at the end of the log */
#define TOP_INTERVAL_MS 2000     /* between two samples */
#define TOP_INTERVAL_MS_MIN 100
#define TOP_INTERVAL_MS_MAX 3600000
#define TOP_SCREEN_BYTES 65536

#endif
