/* SPDX-License-Identifier: MIT */
#ifndef DTSS_LIMITS_H
#define DTSS_LIMITS_H

/*
 * Every bound in the library, with its reason. Over one of these: DTSS_E_TOO_BIG, it can never work. Those that a
 * configuration may lower or raise are called *_DEFAULT; when such a table is full: DTSS_E_FULL, it may work later.
 */

/* names: what people type and what fits a line of a table */
#define DTSS_NAME_LEN_MAX 255        /* task, queue, worker, key, resource and label names: a file name's length */
#define DTSS_TAG_LEN_MAX 64          /* fits one cache line */
#define DTSS_LABEL_VALUE_LEN_MAX 255 /* a label is for finding, not for storing */
#define DTSS_ADDRESS_LEN_MAX 255     /* a DNS name and a port */
#define DTSS_DETAIL_LEN_MAX 255      /* one sentence about how an attempt ended */

/* a task's specification */
#define DTSS_TASK_TAGS_MAX 64
#define DTSS_OWNER_LEN_MAX 255 /* the name of a principal */
#define DTSS_PRINCIPAL_QUEUES_MAX 32
#define DTSS_PRINCIPAL_USERS_MAX 32
#define DTSS_SECRETS_MAX 32 /* of one task */
#define DTSS_SECRET_NAME_LEN_MAX 128
#define DTSS_IMAGE_LEN_MAX 512        /* a repository name of 255 bytes, a tag and a digest */
#define DTSS_IMAGE_DIGEST_LEN_MAX 135 /* "sha512:" and 128 digits */
#define DTSS_ARTIFACTS_MAX 64         /* The most artifact patterns of one task. */
#define DTSS_ARTIFACT_LEN_MAX 1024    /* The most bytes of a pattern. */
#define DTSS_VOLUMES_MAX 32           /* of one task */
#define DTSS_VOLUME_LEN_MAX 4095      /* so that each of its two paths fits PATH_MAX */
#define DTSS_ATTEMPT_TOKEN_LEN_MAX 127
#define DTSS_USER_LEN_MAX 54        /* so that DTSS_TAG_USER and the name are a tag */
#define DTSS_LIMIT_KEYS_MAX 8       /* concurrency keys of one task, and likewise its rate keys */
#define DTSS_LIMIT_MAX 1000000      /* a concurrency limit, and the count and burst of a rate */
#define DTSS_DEBOUNCE_MAX_FACTOR 10 /* the default of debounce_max_ms, in units of debounce_ms */
#define DTSS_PREFERENCES_MAX 8      /* preferred tags of one task, and likewise its avoided tags */
#define DTSS_HEADERS_MAX 32
#define DTSS_HEADER_VALUE_LEN_MAX 8192 /* the size of W3C baggage */
#define DTSS_RESOURCES_MAX 16
#define DTSS_LABELS_MAX 32
#define DTSS_ARGC_MAX 4096
#define DTSS_ENV_MAX 1024
#define DTSS_AFTER_MAX 10000         /* as many as one submit may bring */
#define DTSS_ARRAY_INDEX_MAX 9999999 /* ids are reserved up to the greatest index: a block of them stays small */
#define DTSS_ARRAY_LEN_MAX 65536     /* bytes that say which indices there are */
#define DTSS_RULES_MAX 16
#define DTSS_PAYLOAD_LEN_MAX 1048576
#define DTSS_SPEC_BYTES_MAX 1310720 /* the whole encoded specification, payload included */
/* The same without the payload. With it, this limits arrays and scheduled tasks. */
#define DTSS_SPEC_SMALL_MAX 262144
#define DTSS_SUBMIT_MANY_MAX 10000
#define DTSS_AGEING_MS_MAX 2592000000    /* 30 days, for ageing_ms and reserve_ms */
#define DTSS_DURATION_MS_MAX 31536000000 /* a year; longer waits are a calendar's business */

/* retry */
#define DTSS_ATTEMPTS_MAX 1000            /* attempts_max, and all attempts of a task together: every loop is bounded */
#define DTSS_LOST_MAX_DEFAULT 3           /* workers that one task may take down before it is quarantined */
#define DTSS_CONDITION_LEN_MAX 32768      /* The most bytes of run_if or run_unless. */
#define DTSS_GIVE_UP_MS_DEFAULT 604800000 /* A week leaves time to repair the run that a task waits for. */
#define DTSS_ITEMS_MAX 10000              /* A dependent can still collect the results of this many indices. */
#define DTSS_ITEM_LEN_MAX 32768           /* An item must fit into an environment variable. */
#define DTSS_ITEMS_BYTES_MAX 1000000      /* All items of an array are stored in one value. */
#define DTSS_SNOOZES_MAX 1000000          /* of one task; a snooze does not count toward DTSS_ATTEMPTS_MAX */
#define DTSS_BACKOFF_MS_MIN_DEFAULT 1000
#define DTSS_BACKOFF_MS_MAX_DEFAULT 300000
#define DTSS_BACKOFF_FREE_MS 100    /* after ends that count nowhere, so that they cannot spin */
#define DTSS_OUTAGE_MS_MAX 86400000 /* how long a task waits for the scheduler, the store or the file storage */
#define DTSS_MULTIPLIER_MILLI_DEFAULT 2000
#define DTSS_MULTIPLIER_MILLI_MAX 1000000
#define DTSS_JITTER_PERCENT 25 /* jitter adds 0 to 25 % to a backoff */

/* queue settings and key overrides */
#define DTSS_WEIGHT_MAX 10000
#define DTSS_LIMIT_OVERRIDES_MAX 100000
#define DTSS_LIMIT_VALUES_MAX 256  /* different limits that unfinished tasks specify for one key */
#define DTSS_RATE_KEYS_MAX 1000000 /* rate keys with a recent start; each has a record */
#define DTSS_POSITION_MAX 10000    /* an explanation counts at most this many tasks ahead */

/* a worker */
#define DTSS_WORKER_TAGS_MAX 256
#define DTSS_WORKER_QUEUES_MAX 32
#define DTSS_QUEUE_TAGS_MAX 192                   /* the longest queue name takes 6 tags */
#define DTSS_WORKER_TASKS_MAX 65535               /* keeps the exact load ratio in 32 bits */
#define DTSS_RESOURCE_AMOUNT_MAX 4503599627370496 /* 2^52: sums stay exact, and every JSON reader keeps them */

/* Task IDs stay below 2^53, so every JSON reader keeps them. Bits 40 to 47 are the cell; see dtss_cells(7). */
#define DTSS_TASK_ID_MAX 281474976710655
#define DTSS_CELLS_MAX 256 /* Cells are numbered from 0 to 255. */
#define DTSS_CELL_SHIFT 40
#define DTSS_TASK_CELL(id) ((uint32_t)((uint64_t)(id) >> DTSS_CELL_SHIFT)) /* of an ID up to DTSS_TASK_ID_MAX */
#define DTSS_CELL_FIRST_ID(cell) (((uint64_t)(cell) << DTSS_CELL_SHIFT) + 1)
#define DTSS_CELL_LAST_ID(cell) ((((uint64_t)(cell) + 1) << DTSS_CELL_SHIFT) - 1)

/* tables: raise them for a bigger machine */
#define DTSS_TASKS_MAX_DEFAULT 1000000
#define DTSS_WORKERS_MAX_DEFAULT 20000
#define DTSS_KEYS_MAX_DEFAULT 1000000
#define DTSS_QUEUES_MAX_DEFAULT 1024
#define DTSS_REQUIREMENTS_MAX_DEFAULT 65536

/* what is counted of queues one by one; further ones together, so that whoever names queues cannot fill a monitor */
#define DTSS_QUEUE_STATS_MAX 64
#define DTSS_SPANS 16 /* classes of durations: the last but one ends after three days */

/* time, in ms */
#define DTSS_HEARTBEAT_MS_DEFAULT 3000
/* Heartbeats that fit into a lease: agents fence at nine tenths of it less the grace, or at half, counted from a heartbeat
 * whose answer they have, and with long polls that may be two heartbeats old. */
#define DTSS_LEASE_HEARTBEATS_MIN 5
#define DTSS_LEASE_MS_DEFAULT 30000
#define DTSS_SUSPICIOUS_MS_DEFAULT 10000
#define DTSS_OFFLINE_MS_DEFAULT 20000
#define DTSS_START_CONFIRM_MS_DEFAULT 60000 /* leased, listed by its worker, but never started */
#define DTSS_PULL_MS_MAX 86400000           /* a container task has this much longer to start, for pulling its image */
#define DTSS_KILL_GRACE_MS_DEFAULT 10000    /* between SIGTERM and SIGKILL */
#define DTSS_PLACEMENT_GRACE_MS_DEFAULT 1000
#define DTSS_KEY_TTL_MS_DEFAULT 86400000
/* requests that are done once: an answer that was lost is asked for again soon */
#define DTSS_ONCE_CLIENT_MAX 1000              /* of one client */
#define DTSS_ONCE_MAX 100000                   /* of all: some 20 MB */
#define DTSS_ONCE_PARTS_MAX 1000000            /* parts of a request that are done one by one */
#define DTSS_WORKER_FORGET_MS_DEFAULT 86400000 /* offline that long without a task: its entry is dropped */

/* one call */
#define DTSS_STEP_MAX 1024            /* transitions a verb or tick may make; the rest follows in the next tick */
#define DTSS_LIST_MAX 1000            /* entries a page */
#define DTSS_ACTOR_LEN_MAX 255        /* who asks: an address, the name of a user or a token */
#define DTSS_EVENTS_MAX 10000         /* events an answer: some 3 MB of JSON */
#define DTSS_RETENTION_RULES_MAX 1000 /* each is asked for by itself */
#define DTSS_QUERY_IDS_MAX 500        /* IDs in one query */
#define DTSS_SCAN_MAX 10000           /* rows a store looks at for one page; then the page ends early, with a cursor */
#define DTSS_HEARTBEAT_REPORTS_MAX 1024

/* the agent's engine */
#define DTSS_AGENT_UNACKED_MAX 1024   /* ended attempts, beyond max_tasks, whose end is not yet acknowledged */
#define DTSS_AGENT_UNANSWERED_MAX 8   /* heartbeats without an answer, then a change no longer sends one at once ... */
#define DTSS_AGENT_REPEAT_MS_MIN 100  /* ... but this long after the one before */
#define DTSS_AGENT_STANDSTILL_MS 1000 /* called so much later than it asked for, it stood still */
#define DTSS_AGENT_ASK_MS 5000        /* then it waits so long for an answer before it stops what has no lease */
#define DTSS_AGENT_REPORT_AGAIN_MS 1000 /* a report that was not acknowledged is not repeated sooner */
#define DTSS_AGENT_SENT_MAX 64          /* heartbeats whose sending time is remembered; later answers renew nothing */

/* Tasks that a worker holds beyond its slots. */
#define DTSS_PREFETCH_DEFAULT 32 /* of dtss-agent */
#define DTSS_PREFETCH_AUTO 128   /* the default of the libraries */
#define DTSS_PREFETCH_MAX 10000
#define DTSS_PREFETCH_WAIT_MS 1000 /* A worker returns a task that has waited this long for a slot. */

/* logs */
#define DTSS_LOG_CHUNK_MAX 1048576                       /* one append */
#define DTSS_LOG_STREAM_MAX 16777216                     /* live bytes of one stream of one attempt */
#define DTSS_EMIT_LEN_MAX 65536                          /* the JSON of one emitted value */
#define DTSS_VALUES_WAIT_MS_MAX 30000                    /* how long one request waits for emitted values */
#define DTSS_VALUES_READERS_MAX 10000                    /* requests that wait for them on one scheduler */
#define DTSS_LOG_TAIL_MAX 65536                          /* kept from the end beyond that */
#define DTSS_LOG_NOTICE_MAX 256                          /* the sentence between the two */
#define DTSS_RESULT_LEN_MAX 2097152                      /* the result of an attempt */
#define DTSS_RESULT_SMALL_MAX 65536                      /* A larger result is stored in another format. */
#define DTSS_RESULT_CHUNK_MAX 2097156                    /* a result and its header, which a store gets at once */
#define DTSS_STEP_VALUE_LEN_MAX 4096                     /* the value of a struct dtss_step, as of a command's step */
#define DTSS_STEPS_BYTES_MAX 1048576                     /* all such steps of a task */
#define DTSS_JOB_STEP_LEN_MAX 2097152                    /* the value of a handler's step */
#define DTSS_JOB_STEPS_BYTES_MAX 16777216                /* all step records of a job */
#define DTSS_STEPS_CHUNK_MAX 2098180                     /* the records in one request; the largest record fits */
#define DTSS_INPUT_MAX 9007199254740991                  /* the number of an input: what every reader of JSON keeps */
#define DTSS_INPUT_FENCE(number) (UINT64_MAX - (number)) /* greater than that of any attempt */

/* waits and messages */
#define DTSS_MESSAGE_NAME_LEN_MAX 128
#define DTSS_MESSAGE_VALUE_LEN_MAX 65536
#define DTSS_MAILBOX_BYTES_MAX 1048576 /* the unread messages of a job */
#define DTSS_MAILBOX_KEYS_MAX 1000     /* A job remembers the keys of this many messages. */
#define DTSS_WAITS_MAX 64              /* the pending waits of a job */
#define DTSS_WAIT_MS_MAX 3153600000000 /* a hundred years */
#define DTSS_SUSPENSIONS_WARN 1000     /* A job gets a warning at this many suspensions. */

/* progress */
#define DTSS_PROGRESS_MAX 9007199254740991 /* done and total: every JSON reader keeps them */
#define DTSS_PROGRESS_MESSAGE_LEN_MAX 255
#define DTSS_PROGRESS_GAP_MS 250     /* A worker sends an attempt's progress at most this often. */
#define DTSS_PROGRESS_REPEAT_MS 5000 /* It repeats unchanged progress this often, for a restarted scheduler. */

/* values */
#define DTSS_VALUE_NAME_LEN_MAX 400  /* of programs on top of the engine: a kind, a slash, and a name */
#define DTSS_VALUE_BYTES_MAX 1048576 /* the tasks of a scheduled workflow */
#define DTSS_VALUES_MAX 1000000
#define DTSS_GROUPS_MAX 10000 /* then the counts go of the one whose last task ended first */

/* schedules */
#define DTSS_SCHEDULES_MAX 100000
#define DTSS_SLOT_LATE_MS 60000   /* later than that, a slot was missed */
#define DTSS_MISSED_RUNS_MAX 1000 /* of one schedule, after an absence */
#define DTSS_SIGNAL_LEN_MAX 65536 /* what a signal brings */
#define DTSS_SIGNALS_MAX 10000    /* that came and are not yet done with */
#define DTSS_SIGNAL_FILE "file:"  /* then where, ':' and which files: agents there send it for each, with its path */

/* a store */
#define DTSS_STORE_OPS_MAX 65536            /* submitted and not yet answered */
#define DTSS_STORE_GROUP_BYTES_MAX 16777216 /* written in one transaction before it is committed without being asked */
#define DTSS_LIST_BYTES_MAX 8388608         /* of one page, but for its last task; then the page ends early */
#define DTSS_MEMORY_HISTORY_MAX 100000      /* finished tasks that the memory store keeps: the last that finished */
#define DTSS_MEMORY_BATCHES_MAX 1024        /* batches that it keeps for followers */
#define DTSS_MEMORY_BATCH_BYTES_MAX 67108864
#define DTSS_MEMORY_EVENT_BYTES_DEFAULT 16777216  /* of events that it keeps: some 200,000 */
#define DTSS_SQLITE_BATCH_BYTES_MAX 67108864      /* of batches that are kept for followers */
#define DTSS_SQLITE_EVENT_BYTES_DEFAULT 268435456 /* of events that are kept: of a million tasks or more */
#define DTSS_EVENT_BYTES_MIN 65536                /* so that who watches has time to ask again */
#define DTSS_EVENT_PAGE_BYTES_MAX 1048576         /* of events in one answer of a store, but for its last batch */
#define DTSS_MEMORY_LOG_BYTES_MAX 268435456       /* then the stream that was silent longest is dropped */
#define DTSS_MEMORY_RESULT_BYTES_MAX 268435456    /* then the task that ended first is dropped, with its result */

/* a cluster */
#define DTSS_LEAD_MS_DEFAULT 5000  /* the term of the leader lease */
#define DTSS_LEAD_MS_MIN 500       /* leaves time for several renewals within one term */
#define DTSS_MEMBERS_MAX 32        /* schedulers of one store, and addresses in a client's list */
#define DTSS_MEMBER_URL_MAX 255    /* bytes of an advertised URL */
#define DTSS_SETTINGS_MAX 64       /* cluster-wide settings */
#define DTSS_SETTING_LEN_MAX 16384 /* bytes of one value */
#define DTSS_STORE_PROBLEM_MAX 256 /* bytes of a store's error message, with the NUL */

/* The size limit of a Redis or Raft store. Redis holds the data in memory, and Raft up to half of it. */
#define DTSS_REPLICATED_BYTES_DEFAULT 1073741824
#define DTSS_REPLICATED_BYTES_MIN 4194304

/* a Raft store */
#define DTSS_RAFT_MEMBERS_MAX 9           /* Every member votes, so more would only slow down each write. */
#define DTSS_RAFT_ELECTION_MS_DEFAULT 666 /* An election takes up to twice as long, within a leader lease of 2 s. */
#define DTSS_RAFT_ELECTION_MS_MIN 100
#define DTSS_RAFT_ELECTION_MS_MAX 10000
#define DTSS_RAFT_JOIN_MS 30000  /* for the cluster to admit a new member */
#define DTSS_RAFT_TICKET_LEN 128 /* hexadecimal digits of what a new member receives, including the cluster secret */

/* the node */
#define DTSS_NODE_REQUESTS_MAX 65536 /* requests begun and not yet answered */
#define DTSS_NODE_WAIT_MS 30000      /* how long a blocking call waits for an asynchronous store */
#define DTSS_NODE_OPEN_WAIT_MS 2000  /* how long dtss_node_open() waits for the first response of such a store */
#define DTSS_NODE_CLOSE_WAIT_MS 500  /* how long dtss_node_close() waits for it to confirm the resignation */
#define DTSS_NODE_PUMP_MAX 64        /* rounds that the waiting calls of the node step before they give up */
#define DTSS_MESSAGE_BYTES_MAX 8388608
#define DTSS_LOOP_MESSAGES_MAX 4096 /* on the way to one end of a loop; more are lost, as on any network */

/* forecasts; see dtss_planning(7) */
#define DTSS_ETA_SAMPLES_MIN 3    /* With fewer earlier tasks, a duration is unknown. */
#define DTSS_ETA_SAMPLES_MAX 50   /* Only the latest tasks count, so that an estimate follows a change. */
#define DTSS_ETA_TASKS_MAX 200000 /* unfinished tasks, including the remaining indices of arrays */
#define DTSS_ETA_MS_MAX 20000
#define DTSS_ETA_REQUESTS_MAX 4 /* at a time; there is one what-if at a time */
#define DTSS_WHAT_IF_TASKS_MAX 1000000
#define DTSS_WHAT_IF_MS_MAX 120000
#define DTSS_WHAT_IF_DAYS_MAX 300 /* A run must end before its leases do, which last DTSS_DURATION_MS_MAX. */
#define DTSS_WHAT_IF_WORKERS_MAX 10000
#define DTSS_WHAT_IF_CHANGES_MAX 64       /* weights, and likewise workers to leave out */
#define DTSS_FORECAST_BYTES_MAX 536870912 /* for the tasks of one request, apart from its private engine */

/* a link between programs */
#define DTSS_LINK_FRAME_MAX 67108864  /* one request or answer */
#define DTSS_LINK_ASKED_MAX 500       /* sent and not yet answered; fewer than are remembered of a client */
#define DTSS_LINK_UNREAD_MAX 16777216 /* waits for a program that does not read; then nothing more is read from it */
#define DTSS_LINK_PATIENCE_MS 60000   /* so long a call waits for whoever leads, and a request for a connection */
#define DTSS_GUESTS_MAX 10000         /* programs that are linked to a node */

/* a trace */
#define DTSS_TRACE_BYTES_DEFAULT 1073741824 /* of all segments: some days of a busy scheduler */
#define DTSS_TRACE_BYTES_MIN 65536          /* so that a segment is more than a write */
#define DTSS_TRACE_SEGMENTS 16              /* of a full ring; what is lost with the oldest is a sixteenth */
#define DTSS_TRACE_FRAME_MAX 268435456      /* of the greatest frame: what is longer is damage */

#endif
