/* SPDX-License-Identifier: MIT */
#ifndef COMMON_LIMITS_H
#define COMMON_LIMITS_H

/* Every bound of the three programs, with its reason; those of tasks and workers are in dtss/limits.h. */

/* text about what is wrong */
#define PROBLEM_FIELD_MAX 160 /* a path such as retry.rules[15].exit_max, or as much of a stranger's key */
#define PROBLEM_EXPECTED_MAX 160
#define PROBLEM_SENTENCE_MAX 512 /* one line of a terminal, or a few */
#define LOG_LINE_MAX 4096
#define LOG_FILE_MAX                                                                                                   \
	8388608 /* of a log file, and of the one before it: some 80,000 lines, months of a quiet scheduler */

/* files */
#define TOKEN_LEN_MIN 16   /* 128 bits written in the densest readable way need more than this */
#define TOKEN_LEN_MAX 1024 /* fits a header line */
#define CONFIG_BYTES_MAX 65536
#define PATH_LEN_MAX 4096
#define CALLER_ENV_MAX 131072      /* of a caller's environment: a hundred times what shells have */
#define CALLER_ENV_KEEP_S 34560000 /* 400 days after its last use */

/* JSON that strangers send */
#define JSON_DEPTH_MAX 32 /* five times what a task needs; each level costs stack and memory */

/* HTTP, the scheduler's side */
#define HTTP_BODY_MAX 8388608      /* 10,000 tasks of 800 bytes */
#define HTTP_BODIES_MAX 536870912  /* of all bodies that are being read together */
#define HTTP_DISCARD_MAX 67108864  /* of a body that is too long: read on so far, so that its sender sees the answer */
#define HTTP_HEAD_MAX 8192         /* ten times what a client of ours sends, and a line of proxies may add */
#define HTTP_FIELDS_MAX 64         /* likewise */
#define HTTP_TARGET_MAX 2048       /* a list's filters, each as long as it may be, stay below */
#define HTTP_CONNECTIONS_MAX 16384 /* 10,000 agents, maybe all from one address, are not three of four */
#define HTTP_FILES_KEPT 64         /* descriptors that connections leave to the store and everything else */
#define HTTP_CONNECTION_MEMORY                                                                                         \
	18432 /* the longest head, what its fields take, and the head of the answer; cleared for each request */
#define HTTP_BACKLOG 1024         /* a fleet that comes back at once */
#define HTTP_HEAD_MS 5000         /* from a head's first byte to its last */
#define HTTP_HEAD_LOOKS 5         /* in that time: whether an idle connection has begun one */
#define HTTP_BODY_MS 5000         /* for a body, and one more for each HTTP_BODY_RATE bytes that came */
#define HTTP_BODY_RATE 1000       /* bytes a second: a modem */
#define HTTP_BODY_MS_MAX 30000    /* for a whole body; an admitted caller must only keep that rate over this time */
#define HTTP_IDLE_MS 30000        /* without a request: ten heartbeats */
#define HTTP_IDLE_PRESSED_MS 1000 /* likewise, when three of four connections are taken */
#define HTTP_MS_MAX 3600000       /* of a deadline that is set: an hour */
#define HTTP_WRITE_MS 10000       /* a reader that takes nothing */
#define HTTP_STALL_S 30           /* libmicrohttpd's own deadline, which ours are to come before */
#define HTTP_REQUESTS_MAX 1000    /* of one connection: then it says where it comes from anew */
#define HTTP_SWEEP_MS 20          /* deadlines are looked at no more often */
#define HTTP_CROWD 4              /* requests in a round: from so many on, replies go out together */
#define HTTP_LOOKS 3              /* in a round with replies: taken, sent, and who got one asks again */
#define HTTP_LOOKS_MAX 4          /* in any round: whoever came first is not to wait for ever */
#define HTTP_RETRY_AFTER "1"
#define HTTP_TOO_LARGE_ADVICE "let the proxy pass 8 MiB (nginx: client_max_body_size 8m)"
#define HTTP_UNPROCESSABLE 422 /* libmicrohttpd's name of it has changed */
#define ONCE_HEADER "Idempotency-Key"
#define HTTP_ADDRESS "Dtss-Address" /* with which an agent is told where its connection came in */

/* a scheduler for one file */
#define ALONE_IDLE_MS 10000   /* without a program or a task that runs: then it ends */
#define ALONE_OTHERS_MS 30000 /* for another that loads the file, or is about to end */
#define ALONE_BUSY_MS 1000    /* for a program that has it for itself */
#define ALONE_STATUS 64       /* the exit status is this and the number of the error */

#define HTTP_WAIT_GRID_MS 16            /* waits end on this grid, so that thousands of them end together */
#define SUBMIT_LINES_MAX 100000         /* of one NDJSON body: bounds what their outcomes need */
#define SUBMIT_WINDOW 1024              /* lines of one NDJSON body that are under way at once */
#define FOLLOW_WAIT_MS 1000             /* how often a log is looked at, and a client that has left is noticed */
#define CELL_HEADER "Dtss-Cell"         /* in a request: the only cell that executes it */
#define PARTIAL_HEADER "Dtss-Partial"   /* in a request: the response may lack unreachable cells */
#define REPEATED_HEADER "Dtss-Repeated" /* in a submit of dtss(1): another cell may have received it */
#define JOINING_HEADER "Dtss-Joining"   /* from a new worker: it dials again if this cell already has workers */
#define MISSING_CELLS_HEADER "Dtss-Missing-Cells"
#define STORE_HEADER "Dtss-Store"         /* the identity of the store */
#define FOLLOW_HEADER "Dtss-Follow"       /* the submitter is about to follow the output */
#define FOLLOW_EXPECT_MS 5000             /* output waits this long for such a client; an agent gives up after 10 s */
#define FOLLOW_EXPECT_MAX 1024            /* submitters that are remembered; the oldest gives way */
#define LEASE_HEADER "Dtss-Lease"         /* in a submit: the lease of the job that makes it */
#define SUBMITTER_HEADER "Dtss-Submitter" /* likewise, for a task that an agent runs */
#define STEP_HEADER "Dtss-Step"           /* the step that records the request of that job or task */
#define AFFINITY_HEADER "Dtss-Affinity"   /* where the submitted commands run: enum dtss_affinity, and the host */
#define DURABLE_HEADER "Dtss-Durable"     /* the handler of that task is durable */
#define DETACH_HEADER "Dtss-Detach"       /* accept the submit although that task was cancelled */
#define ATTEMPT_HEADER "Dtss-Attempt"     /* the attempt that wrote a log */
#define CURSOR_START "start"              /* the cursor of the first page of a list that is merged by time */
#define CURSOR_LEN_MAX 3072               /* of such a list or a bulk operation, with all 256 cells */
#define LEFT_OUT_HEADER "Dtss-Left-Out"   /* bytes of a log that the response lacks */
#define FOLLOW_CHUNK_MAX 65536            /* bytes read at once */
#define INPUT_WAIT_MS 10000               /* so long an agent is kept waiting for what a task reads */
#define RESULT_WAIT_MS_MAX 20000          /* likewise, who wants the result of a task: clients give up after 30 s */
#define ARRAY_RESULTS_MAX 10000           /* indices whose results a dependent finds: as many as it may have parents */
#define ARRAY_RESULTS_PAGE 32             /* indices on one page of results */
#define ARRAY_RESULTS_BYTES 8388608       /* A response is continued after this size. Agents accept 16 MiB. */
#define LIST_LIMIT_DEFAULT 100
#define STORE_TROUBLE_MS 10000            /* how long /readyz remembers that the store refused a write */
#define TRACE_BYTES_MAX 1099511627776     /* a terabyte: nobody looks further back */
#define JSON_INTEGER_MAX 9007199254740992 /* 2^53: what every reader keeps */
#define MEMORY_LONG 1048576               /* Larger blocks are mapped separately; a typical batch is smaller. */
#define MEMORY_SPARE 4194304              /* freed bytes that are kept for what comes next */
#define COMMIT_LARGE_RECORDS 128 /* of a batch that a thread commits: a smaller one would lose by the two wake-ups */
#define COMMIT_FOLLOWERS 2       /* commits after such a batch that the thread makes too, whatever their size */
#define COMMIT_COPY_BYTES_MAX 4194304 /* of a batch that is copied for that thread: some 5,000 tasks */
#define BLOCKS_LEN_MAX 1032           /* bytes of a block that is kept: what a request needs is shorter */
#define BLOCKS_KEPT_BYTES 2097152     /* of all that are kept: what a thousand tasks need together */
#define STOP_MS 7000                  /* begun requests may finish after SIGTERM; 10 s is promised */
#define LEAVE_TELL_MS 2000            /* before that, agents with work are told that the scheduler goes */
#define LEAVE_LISTEN_MS 1000          /* of that time at least, for workers that are stopped together with it */
#define AWAY_MS_DEFAULT 600000        /* an upgrade, or a reboot */
#define ORPHAN_MS_DEFAULT 3600000     /* somebody notices that the scheduler died, and starts it again */

/* event streams */
#define EXPIRY_HEADER "Dtss-Certificate-Warning" /* the scheduler's certificate or its CA is about to expire */
#define LAST_ID_HEADER "Last-Event-ID"
#define STREAMS_MAX 1000            /* open at once: one for each browser of a large team */
#define STREAM_TICK_MS 100          /* New events are collected so long, and then written together. */
#define STREAM_COALESCE_MS 500      /* between two "changed" messages */
#define STREAM_KEEP_ALIVE_MS 10000  /* well below the read timeout of a proxy */
#define STREAM_RETRY_MS "1000"      /* A browser waits so long before it reconnects. */
#define STREAM_END_MS 200           /* for the last message; less than HANDOVER_MS */
#define STREAM_SLOW_END_MS 30000    /* likewise, for a slow reader */
#define STREAM_PEER_MS 300000       /* A peer that acknowledges nothing for so long is gone. */
#define STREAM_WRITE_BYTES 65536    /* of one turn, but for its last event */
#define STREAM_SOCKET_BYTES 131072  /* the send buffer of the socket */
#define STREAM_PAGE_EVENTS 4096     /* read from the store at once */
#define STREAM_CACHE_BYTES 33554432 /* of the pages that the streams share */
#define STREAM_CACHE_PAGES 128      /* likewise; a lookup examines each of them */
#define STREAM_BUSY_EVENTS 1000     /* a second: the scheduler is busy from this rate on, */
#define STREAM_BUSY_MS 1000         /* and for so long afterwards */
#define STREAM_BUSY_PERCENT 4       /* of its time is then for the streams */
#define STREAM_QUIET_PERCENT 50     /* otherwise */
#define MERGED_SPANS_MAX 131072     /* of events/merged.h; half of them are dropped at this count */

/* Routes that dtssd runs for the clients of other cells */
#define RELAY_SESSIONS_MAX 2000   /* responses in progress: STREAMS_MAX, and as many logs and waits */
#define RELAY_WINDOW_BYTES 262144 /* of a response are read ahead */
#define RELAY_HOLD_MS 2000        /* A read waits this long for data. */
#define RELAY_POLL_MS 250         /* between two checks of a waiting response and its client */
#define RELAY_IDLE_MS 10000       /* A response is dropped if its reader is silent for this long. */
#define RELAY_REOPEN_MS 1000      /* between two attempts to open the event stream of a cell */

/* gRPC */
#define GRPC_STREAMS_DEFAULT 256    /* calls in progress on one connection; clients queue further ones */
#define GRPC_STREAMS_MAX 10000      /* of that setting */
#define GRPC_OPEN_MESSAGE_MAX 256   /* of a request that needs no token */
#define GRPC_UNPACKED_MAX 134217728 /* memory for one decoded request, in which 2 bytes can become a whole structure */
#define GRPC_WINDOW_BYTES 1048576   /* A client may send so much ahead, so a large request takes few round trips. */
#define GRPC_QUEUE_BYTES 65536      /* A stream produces no further message while so much is unsent. */
#define GRPC_HEALTH_MS 250          /* between two checks for a health watcher */
#define TOUCH_BUCKETS 256           /* Tasks that share a bucket cause a waiting call one needless request. */

/* a member of a cluster */
#define LEADER_HEADER                                                                                                  \
	"Dtss-Leader" /* this scheduler does not lead and did nothing; the value is the leader's URL or "none" */
#define EPOCH_HEADER "Dtss-Epoch" /* this scheduler leads a cluster */
#define LEAD_MS_MAX 3600000       /* a dead leader is replaced only after its lease has expired */
#define HANDOVER_MS 300       /* begun requests may finish after SIGTERM; the next leader is promised within a second */
#define ANNOUNCE_MS 5000      /* "listening on" waits at most so long for the member's role to be known */
#define MEMBER_SILENT_MS 5000 /* five missed registrations */
#define OUTAGE_LOG_MS 60000   /* between two log lines about an unavailable store */
#define SETTINGS_RECHECK_MS 10000 /* after a member has written cluster-wide settings, it reads them again */

#define LINK_PROBE_S 15 /* of silence on a link, before TCP asks whether its peer is there: five heartbeats */

/* the transport over HTTP */
#define POLL_WAIT_MS_MAX 3000 /* a suspended connection does not notice that its client has left */
#define POLL_ANSWER_MS 5000   /* a heartbeat that the scheduler has not answered by then: 503 */
#define POLL_COMPANY_MS 100   /* work waits so long for its heartbeat's answer, to come home with it */
#define OUTBOX_MAX 4096       /* messages for a worker that no poll has fetched; heartbeats repair what is dropped */
#define OUTBOXES_MAX 65536    /* incarnations that polled lately: a big fleet that restarts again and again */
#define POLL_ASSIGN_BYTES_MAX 8388608 /* then the answer ends behind an assignment; an agent takes 16 MiB */
#define OUTBOX_KEEP_MS 60000          /* so long after the last poll a worker's outbox is kept */
#define OUTBOX_BUCKETS 4096

#endif
