/* SPDX-License-Identifier: MIT */
#include <check.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include "common/json/json_container.h"
#include "support/described.h"
#include "support/sample.h"
#include "support/tls.h"

/* Each route as it is used, with all that may be said and answered there: openapi.json knows all of it, and no more. */

#define TASKS "/api/v2/tasks"
#define WORKERS "/api/v2/workers"
#define SCHEDULES "/api/v2/schedules"
#define POLL WORKERS "/w/poll?wait_ms="
#define AGENT_R "{\"name\":\"r\",\"incarnation\":1,\"max_tasks\":1,\"tags\":[\"r\"],"
#define ALL "*" /* a task with all that a task may have */

#define PERIOD "\"from\":\"2020-01-01T00:00:00Z\",\"to\":\"2021-01-01T00:00:00Z\""
#define GROUPS "/api/v2/groups"
#define MANY                                                                                                                     \
	"&cause=rule&queue=q&name=n&label=l&worker=w&owner=o&group=g&search=s&key=k&depends_on=1&after=1.0.2&all=no&dry_run=yes" \
	"&warnings=yes&error=e&arg=a&fingerprint=0123456789ab&parent=1&ancestor=1"

static const struct step {
	const char *method;
	const char *path;
	const char *body;
	long status;
} steps[] = {
	/* clients of v1 */
	{ "POST", "/api/v1/heartbeat",
	  "{\"worker_id\":\"old\",\"address\":\"10.0.0.1:9000\",\"resource_tags\":[\"a\"],\"max_tasks\":4,"
	  "\"current_tasks\":1,\"timestamp\":1702540800}",
	  200 },
	{ "POST", "/api/v1/schedule", "{\"task_id\":\"t\",\"required_tags\":[\"a\"]}", 200 },
	{ "POST", "/api/v1/schedule", "{\"task_id\":\"t\",\"required_tags\":[\"b\"]}", 503 },
	{ "GET", "/api/v1/workers", NULL, 200 },
	/* tasks 1 to 4 go to an agent and end in different ways */
	{ "POST", TASKS,
	  "[{\"argv\":[\"a\"]},{\"argv\":[\"b\"]},{\"argv\":[\"c\"]},{\"argv\":[\"d\"],\"labels\":{\"group\":\"x\"}}]",
	  201 },
	{ "POST", POLL "3000",
	  "{\"name\":\"w\",\"incarnation\":2,\"number\":1,\"epoch\":1,\"fence_seen\":0,\"stopping\":false,\"max_tasks\":4,"
	  "\"identity\":\"00000000000000000000000000000000\",\"used\":0,\"address\":\"10.0.0.2:9000\",\"tags\":[\"gpu\",\"dtss:2\"],"
	  "\"resources\":{\"memory_mb\":2048},\"sent_wall_ns\":1765000100000000000}",
	  200 },
	{ "POST", POLL "3000",
	  "{\"name\":\"w\",\"incarnation\":2,\"number\":2,\"fence_seen\":4,\"max_tasks\":4,\"tags\":[\"gpu\"],\"held\":["
	  "{\"task\":1,\"fence\":1,\"attempt\":1,\"state\":\"running\"},{\"task\":2,\"fence\":2,\"attempt\":1,\"state\":\"running\"},"
	  "{\"task\":3,\"fence\":3,\"attempt\":1,\"state\":\"running\"},{\"task\":4,\"fence\":4,\"attempt\":1,\"state\":\"leased\"}],"
	  "\"reports\":[{\"task\":1,\"fence\":1,\"attempt\":1,\"kind\":\"started\"},"
	  "{\"task\":2,\"fence\":2,\"attempt\":1,\"kind\":\"started\"},{\"task\":3,\"fence\":3,\"attempt\":1,\"kind\":\"started\"}]}",
	  200 },
	{ "POST", WORKERS "/w/log?task=1&fence=1&stream=stdout&offset=0", "hello", 200 },
	{ "POST", WORKERS "/w/log?task=1&fence=1&stream=stdout&offset=99", "a gap", 409 },
	{ "POST", WORKERS "/w/log?task=1&fence=9&stream=stdout&offset=0", "nobody's", 409 },
	{ "GET", TASKS "/1/log?attempt=1&stream=stdout&offset=1&follow=0&whole=1", NULL, 200 },
	{ "POST", WORKERS "/w/log?task=1&fence=1&stream=stdout&offset=5&pass=1", "nobody follows", 404 },
	{ "POST", WORKERS "/w/log?task=1&fence=1&stream=stdout&offset=9&recent=1", "latest", 200 },
	{ "GET", TASKS "/1/log?offset=5&recent=1", NULL, 200 },
	{ "POST", TASKS "/3/input?offset=0&end=0", "it has none", 409 },
	{ "POST", WORKERS "/w/input?task=3&fence=9&offset=0&last=0", "", 200 },
	{ "POST", TASKS "/hold?ids=3", "", 200 },
	{ "POST", TASKS "/3/cancel?dry_run=yes", "", 200 },
	{ "POST", TASKS "/3/cancel", "", 200 },
	{ "POST", TASKS "/3/remove", "", 409 },
	{ "POST", POLL "3000",
	  "{\"name\":\"w\",\"incarnation\":2,\"number\":3,\"fence_seen\":4,\"max_tasks\":4,\"tags\":[\"gpu\"],\"held\":["
	  "{\"task\":3,\"fence\":3,\"attempt\":1,\"state\":\"running\"}],\"reports\":["
	  "{\"task\":1,\"fence\":1,\"attempt\":1,\"kind\":\"ended\",\"cause\":\"exit\",\"exit_code\":7,"
	  "\"detail\":\"warn=left_files; no result; last words: no such table\"},"
	  "{\"task\":2,\"fence\":2,\"attempt\":1,\"kind\":\"ended\",\"cause\":\"signal\",\"signal\":9},"
	  "{\"task\":4,\"fence\":4,\"attempt\":1,\"kind\":\"ended\",\"cause\":\"start_failed\",\"err\":2,"
	  "\"detail\":\"no such file\"}]}",
	  200 },
	{ "GET", TASKS "/1", NULL, 200 },
	{ "GET", TASKS "/2", NULL, 200 },
	{ "GET", TASKS "/4", NULL, 200 },
	{ "GET", "/api/v2/failures?since=1h", NULL, 200 },
	{ "GET", "/api/v2/errors?since=1h&limit=9", NULL, 200 },
	{ "GET",
	  "/api/v2/errors?state=failed&cause=rule&queue=q&name=n&label=l&worker=w&owner=o&group=g&search=s&key=k", NULL,
	  200 },
	{ "GET", "/api/v2/errors?depends_on=1&warnings=yes&error=e&arg=a&fingerprint=0123456789ab&until=1h", NULL,
	  200 },
	{ "GET", "/api/v2/errors?ids=1&parent=1&ancestor=1&array=1&retried=no&indices=no", NULL, 200 },
	{ "POST", "/api/v2/what-if",
	  "{\"since\":\"1h\",\"until\":\"2099-01-02T03:04:05Z\",\"add_workers\":1,\"like\":\"w\",\"without\":[\"w\"],"
	  "\"weights\":{\"default\":2},\"policy\":\"pack\"}",
	  200 },
	{ "GET", GROUPS "/x/graph", NULL, 200 },
	{ "GET", TASKS "/1/input", NULL, 200 },
	{ "GET", TASKS "/1/tail?attempt=1&stream=stdout&bytes=3&after=1&before=4", NULL, 200 },
	{ "GET", TASKS "/1/steps", NULL, 200 },
	{ "GET", TASKS "/1/values?cursor=0:0", NULL, 200 },
	{ "GET", TASKS "/1/values?cursor=end", NULL, 204 },
	{ "POST", TASKS "/4/remove", "", 200 },
	{ "GET", TASKS "/4", NULL, 404 },
	{ "GET", TASKS "/99", NULL, 404 },
	{ "POST", TASKS "/1/retry", "", 201 },
	{ "POST", TASKS "/1/retry", "", 200 },
	{ "GET", TASKS "/1", NULL, 200 },
	{ "GET", TASKS "/1/eta", NULL, 200 },
	{ "GET", TASKS "/1/wait-check?waiter=1&fence=1", NULL, 200 },
	{ "GET", TASKS "/1/explain", NULL, 200 },
	{ "GET", TASKS "?state=failed&retried=no", NULL, 200 },
	{ "POST", POLL "0", "{\"name\":\"w\",\"incarnation\":1,\"number\":1}", 409 },
	/* tasks 6 to 10 */
	{ "POST", TASKS, ALL, 201 },
	{ "POST", TASKS, "{\"argv\":[\"a\"],\"key\":\"k2\"}", 201 },
	{ "POST", TASKS, "{\"argv\":[\"a\"],\"key\":\"k2\"}", 200 },
	{ "POST", TASKS, "{\"argv\":[\"a\"],\"hold\":true,\"after\":[\"any:7\"],\"name\":\"s\",\"singleton\":true}",
	  201 },
	{ "POST", TASKS, "{\"argv\":[\"a\"],\"tags\":[\"gpuu\"]}", 201 },
	{ "POST", TASKS, "{\"argv\":[\"a\"],\"not_before\":\"2099-01-02T03:04:05Z\"}", 201 },
	{ "POST", TASKS, "{\"argv\":[\"a\"],\"priority\":\"high\"}", 400 },
	{ "POST", TASKS, "{\"argv\":[\"a\"],\"tags\":[\"no\"],\"input\":5}", 201 },
	{ "POST", TASKS "/11/input?offset=0&end=1", "typed", 200 },
	{ "POST", TASKS "/11/input?compare=1", "typed", 200 },
	{ "POST", TASKS "/11/input?offset=99&end=0", "a gap", 409 },
	{ "POST", TASKS, "{\"argv\":[\"a\"],\"after\":[2]}", 201 },
	{ "GET", TASKS "/12", NULL, 200 },
	{ "GET", TASKS "/12/explain", NULL, 200 },
	{ "GET", TASKS "?state=delayed&queue=q&name=n&label=l&group=g&after=1&limit=9", NULL, 200 },
	{ "GET", TASKS "?cause=exit&worker=w&owner=o&parent=1&ancestor=1&since=2h&until=1h&order=newest", NULL, 200 },
	{ "GET", TASKS "?search=s&key=k&depends_on=7&ids=8,9&warnings=yes&error=e&arg=a&fingerprint=0123456789ab", NULL,
	  200 },
	{ "GET", TASKS "/9/explain", NULL, 200 },
	{ "GET", TASKS "/9/explain?at=99999", NULL, 400 },
	{ "POST", TASKS "/8/release", "", 200 },
	{ "GET", TASKS "/8/explain", NULL, 200 },
	{ "POST", TASKS "/8/priority", "{\"priority\":-3}", 200 },
	{ "POST", TASKS "/8/timeout", "{\"timeout_ms\":60000}", 200 },
	{ "POST", TASKS "/8/timeout", "{\"timeout_ms\":0}", 400 },
	{ "POST", TASKS "/8/hold", "", 200 },
	/* many tasks at once */
	{ "POST", TASKS "/hold?state=ready" MANY, "", 200 },
	{ "POST", TASKS "/release?state=held" MANY, "", 200 },
	{ "POST", TASKS "/cancel?state=ready" MANY, "", 200 },
	{ "POST", TASKS "/promote?state=delayed" MANY, "", 200 },
	{ "POST", TASKS "/promote?ids=99&dry_run=yes", "", 200 },
	{ "POST", TASKS "/priority?priority=-1&state=ready" MANY, "", 200 },
	{ "POST", TASKS "/priority?priority=1&ids=99&dry_run=yes", "", 200 },
	{ "POST", TASKS "/priority?ids=99", "", 400 },
	{ "POST", TASKS "/cancel", "", 400 },
	{ "POST", TASKS "/retry?state=failed&since=2h&until=1h&retried=yes" MANY, "", 200 },
	{ "POST", TASKS "/remove?state=failed&since=2h&until=1h&retried=no" MANY, "", 200 },
	{ "POST", TASKS "/hold?ids=99&dry_run=yes", "", 200 },
	{ "POST", TASKS "/release?ids=99&dry_run=yes", "", 200 },
	{ "POST", TASKS "/cancel?ids=99&dry_run=yes", "", 200 },
	{ "POST", TASKS "/retry?ids=99&dry_run=yes", "", 200 },
	{ "POST", TASKS "/remove?ids=99&dry_run=yes", "", 200 },
	/* workers and numbers */
	{ "GET", WORKERS, NULL, 200 },
	{ "POST", WORKERS "/w/drain", "", 200 },
	{ "POST", WORKERS "/w/cordon", "", 200 },
	{ "POST", WORKERS "/w/cordon", "{\"reason\":\"new disk\"}", 200 },
	{ "GET", WORKERS, NULL, 200 },
	{ "POST", WORKERS "/w/uncordon", "", 200 },
	{ "POST", WORKERS "/w/forget", "", 409 },
	{ "POST", WORKERS "/gone/poll", "{\"name\":\"gone\",\"incarnation\":1,\"stopping\":true}", 200 },
	{ "POST", WORKERS "/gone/forget", "", 200 },
	/* what task 13 leaves, task 14 finds */
	{ "POST", TASKS, "{\"argv\":[\"a\"],\"tags\":[\"r\"]}", 201 },
	{ "POST", TASKS, "{\"argv\":[\"a\"],\"tags\":[\"r\"],\"after\":[13]}", 201 },
	{ "GET", TASKS "/13/result?first=1&wait_ms=0", NULL, 409 },
	{ "POST", WORKERS "/r/poll?wait_ms=3000", AGENT_R "\"number\":1,\"fence_seen\":0}", 200 },
	{ "POST", WORKERS "/r/log?task=13&fence=7&stream=result", "42", 200 },
	{ "POST", WORKERS "/r/poll?wait_ms=3000",
	  AGENT_R "\"number\":2,\"fence_seen\":7,\"reports\":["
		  "{\"task\":13,\"fence\":7,\"attempt\":1,\"kind\":\"ended\",\"cause\":\"exit\",\"exit_code\":0}]}",
	  200 },
	{ "GET", TASKS "/13/result", NULL, 200 },
	{ "POST", WORKERS "/r/poll?wait_ms=3000", AGENT_R "\"number\":3,\"fence_seen\":7}", 200 },
	{ "POST", WORKERS "/r/result?task=14&fence=8&page=0&skip=0&of=13", "", 200 },
	{ "POST", WORKERS "/r/result?task=14&fence=8&page=0&of=12", "", 409 },
	{ "POST", WORKERS "/r/steps?task=14&fence=8", "", 200 },
	{ "POST", WORKERS "/r/steps?task=14&fence=7", "", 409 },
	/* Task 14 reports progress, and then snoozes for a day. */
	{ "POST", WORKERS "/r/log?task=14&fence=8&stream=progress", "1 2 rows", 200 },
	{ "POST", WORKERS "/r/log?task=14&fence=8&stream=progress", "3 2 rows", 400 },
	{ "GET", TASKS "/14", NULL, 200 },
	{ "POST", WORKERS "/r/poll?wait_ms=0",
	  AGENT_R
	  "\"number\":4,\"fence_seen\":8,\"reports\":["
	  "{\"task\":14,\"fence\":8,\"attempt\":1,\"kind\":\"ended\",\"cause\":\"released\",\"err\":1160141824}]}",
	  200 },
	{ "GET", TASKS "/14", NULL, 200 },
	/* schedules */
	{ "POST", SCHEDULES "?new=1",
	  "{\"name\":\"s\",\"cron\":\"30 2 * * *\",\"tz\":\"Asia/Tokyo\",\"except\":\"2026-12-24\","
	  "\"dst_gap\":\"skip\",\"dst_fold\":\"both\",\"missed\":\"run_all\",\"missed_max\":3,\"missed_ms\":60000,"
	  "\"overlap\":\"allow\",\"splay_ms\":5,\"expect_ms\":180000000,\"dynamic\":true,"
	  "\"begin\":\"2026-01-01T00:00:00Z\",\"end\":\"2099-01-01T00:00:00Z\","
	  "\"task\":{\"argv\":[\"a\"]}}",
	  200 },
	{ "POST", SCHEDULES, "{\"name\":\"t\",\"cron\":\"@daily\",\"task\":{\"argv\":[\"a\"]}}", 200 },
	{ "POST", SCHEDULES, "{\"name\":\"t\",\"cron\":\"@daily\",\"each\":\"web\",\"task\":{\"argv\":[\"a\"]}}", 200 },
	{ "POST", SCHEDULES, "{\"name\":\"t\",\"task\":{\"argv\":[\"a\"]}}", 400 },
	{ "POST", SCHEDULES, "{\"name\":\"t\",\"cron\":\"@never\",\"task\":{\"argv\":[\"a\"]}}", 400 },
	{ "POST", SCHEDULES "?new=1", "{\"name\":\"t\",\"cron\":\"@daily\",\"task\":{\"argv\":[\"a\"]}}", 409 },
	{ "POST", SCHEDULES "/s/fire?slot=2026-01-02T17:30:00Z", "", 200 },
	{ "POST", SCHEDULES "/s/fire?force=1&slot=2026-01-02T17:30:00Z", "", 409 },
	{ "POST", SCHEDULES "/s/file?created=2026-01-02T17:30:00Z", "/in/a", 404 },
	{ "POST", SCHEDULES "/s/file", "/in/a", 409 },
	{ "POST", SCHEDULES "/s/pause", "", 200 },
	{ "POST", SCHEDULES "/s/resume", "", 200 },
	{ "GET", SCHEDULES "/s", NULL, 200 },
	{ "GET", SCHEDULES "/s/zone", NULL, 200 },
	{ "GET", SCHEDULES "/nobody/zone", NULL, 404 },
	{ "GET", SCHEDULES "/s/times?from=2026-12-23T00:00:00Z&to=2026-12-30T00:00:00Z&limit=2&periods=1", NULL, 200 },
	{ "GET", SCHEDULES "/s/times?to=2020-01-01T00:00:00Z", NULL, 400 },
	{ "GET", SCHEDULES "/nobody/times", NULL, 404 },
	{ "GET", SCHEDULES "/nobody", NULL, 404 },
	{ "GET", SCHEDULES "?after=a&limit=1", NULL, 200 },
	{ "POST", SCHEDULES "/t/remove", "", 200 },
	{ "POST", SCHEDULES, "{\"name\":\"v\",\"signal\":\"go\",\"task\":{\"argv\":[\"a\"]}}", 200 },
	{ "GET", SCHEDULES "?signal=g", NULL, 200 },
	{ "POST", SCHEDULES,
	  "{\"name\":\"f\",\"signal\":\"file:w:/in/*\",\"overlap\":\"allow\",\"task\":{\"argv\":[\"a\"]}}", 200 },
	{ "POST", SCHEDULES "/f/file", "/in/a", 200 },
	{ "POST", "/api/v2/signals/go", "now", 200 },
	{ "POST", SCHEDULES, "{\"name\":\"u\",\"cron\":\"@every 1s\",\"task\":{\"argv\":[\"a\"],\"tags\":[\"no\"]}}",
	  200 },
	/* groups */
	{ "POST", TASKS, "{\"argv\":[\"a\"],\"labels\":{\"group\":\"y\"}}", 201 },
	{ "GET", GROUPS "?limit=1", NULL, 200 },
	{ "GET", GROUPS "?after=x&limit=9", NULL, 200 },
	{ "GET", GROUPS "/x", NULL, 200 },
	{ "GET", GROUPS "/z", NULL, 404 },
	{ "POST", GROUPS "/y/close", "", 200 },
	{ "POST", GROUPS "/z/close", "", 404 },
	{ "GET", GROUPS "?order=newest", NULL, 200 },
	{ "GET", "/api/v2/stats", NULL, 200 },
	{ "GET", "/api/v2/stats/series?range=day", NULL, 200 },
	{ "GET", "/api/v2/queues?after=a&limit=1", NULL, 200 },
	{ "GET", "/api/v2/cluster", NULL, 200 },
	{ "POST", "/api/v2/cluster/resume", "", 200 },
	{ "GET", "/api/v2/events?after=0&limit=1000", NULL, 200 },
	{ "GET", "/api/v2/events?names=1", NULL, 200 },
	{ "GET", "/api/v2/events?cursor=0:0", NULL, 200 },
	{ "GET", "/api/v2/events?task=1&group=g&queue=q&schedule=s&worker=w&coalesce=0", NULL, 200 },
	{ "GET", "/api/v2/audit?since=1h&actor=127.0.0.1&after=0&limit=1", NULL, 200 },
	{ "GET", "/api/v2/audit?action=task&object=1&cursor=start", NULL, 200 },
	{ "GET", "/api/v2/audit", NULL, 200 },
	{ "GET", "/api/v2/usage?by=day,owner,queue&since=7d&until=2100-01-01", NULL, 200 },
	{ "GET", "/api/v2/usage?owner=ann&queue=q", NULL, 200 },
	{ "GET", "/api/v2/openapi.json", NULL, 200 },
	{ "GET", "/metrics", NULL, 200 },
	{ "GET", "/healthz", NULL, 200 },
	{ "GET", "/readyz", NULL, 200 },
	{ "POST", TASKS, "{\"argv\":[\"a\"],\"array\":\"0-1\",\"max_active\":1,\"max_failed\":1}", 201 },
	{ "POST", TASKS, "{\"argv\":[\"a\"],\"hold\":true}\n{\"argv\":7}\n", 200 },
	{ "GET", TASKS "?order=newest&cursor=start", NULL, 200 },
	{ "GET", TASKS "?array=1&indices=no", NULL, 200 },
	{ "GET", TASKS "?fields=id,state,created_at,failed_count,lost_count,attempts,queue,retry,reason,reason_text",
	  NULL, 200 },
	{ "POST", TASKS "/hold?array=1&dry_run=yes", "", 200 },
	{ "POST", TASKS "/release?array=1&dry_run=yes", "", 200 },
	{ "POST", TASKS "/promote?array=1&dry_run=yes", "", 200 },
	{ "POST", TASKS "/priority?array=1&priority=0&dry_run=yes", "", 200 },
	{ "POST", TASKS "/cancel?array=1&dry_run=yes", "", 200 },
	{ "POST", TASKS "/retry?array=1&indices=no&dry_run=yes", "", 200 },
	{ "POST", TASKS "/remove?array=1&indices=no&dry_run=yes", "", 200 },
	{ "POST", TASKS "/10/promote", "", 200 },
	/* a scheduled workflow */
	{ "POST", SCHEDULES "?dry_run=1",
	  "{\"name\":\"w\",\"cron\":\"@yearly\",\"tasks\":[{\"name\":\"a\",\"argv\":[\"a\"]}]}", 200 },
	{ "POST", SCHEDULES,
	  "{\"name\":\"w\",\"cron\":\"@yearly\",\"max_active_runs\":2,\"renamed_from\":\"w0\","
	  "\"tasks\":[{\"name\":\"a\",\"argv\":[\"a\"]}]}",
	  200 },
	{ "POST", SCHEDULES "/w/fire", "", 200 },
	{ "GET", SCHEDULES "/w/runs?limit=1", NULL, 200 },
	/* a worker that serves one queue */
	{ "POST", WORKERS "/q/poll?wait_ms=0", "{\"name\":\"q\",\"incarnation\":1,\"tags\":[\"dtss:queue:q\"]}", 200 },
	{ "GET", WORKERS, NULL, 200 },
	/* containers */
	{ "POST", TASKS, "{\"image\":\"a\",\"pull\":\"never\",\"network\":\"none\",\"volumes\":[\"/a:/a\"]}", 201 },
	{ "POST", TASKS, "{\"image\":\"a\",\"entrypoint\":\"tini\"}", 201 },
	{ "POST", WORKERS "/c/poll?wait_ms=0",
	  "{\"name\":\"c\",\"incarnation\":1,\"tags\":[\"dtss:containers\",\"dtss:enforce\"]}", 200 },
	{ "GET", WORKERS, NULL, 200 },
	{ "GET", "/api/v2/cells", NULL, 200 },
	{ "GET", "/api/v2/queues/default/cells", NULL, 200 },
	{ "POST", "/api/v2/cells/1/remove", "{\"force\":true}", 409 },
	/* queues and limits */
	{ "POST", TASKS,
	  "{\"argv\":[\"a\"],\"queue\":\"s\",\"concurrency\":{\"db\":1},\"rate\":{\"db\":\"1/h\"},\"debounce\":\"d\","
	  "\"debounce_ms\":9000,\"debounce_max_ms\":9000,\"fair_key\":\"f\",\"prefer_tags\":[\"p\"],\"avoid_tags\":[\"v\"],\"headers\":{\"h\":\"\"}}",
	  201 },
	{ "POST", "/api/v2/queues/s/set",
	  "{\"paused\":false,\"concurrency\":1,\"rate\":\"1/s\",\"max_waiting\":9,\"weight\":2}", 200 },
	{ "POST", "/api/v2/queues/capped/set",
	  "{\"default_cpu\":1,\"max_cpu\":2,\"default_memory\":3,\"max_memory\":4,\"default_gpu\":5,\"max_gpu\":6,"
	  "\"default_timeout_ms\":7,\"max_timeout_ms\":8,\"default_priority\":-1,\"max_priority\":0,\"fair_by\":\"owner\","
	  "\"default_retries\":2}",
	  200 },
	{ "GET", "/api/v2/queues", NULL, 200 },
	{ "POST", "/api/v2/queues/s/set", "{}", 400 },
	{ "POST", "/api/v2/queues/s/pause", "", 200 },
	{ "POST", "/api/v2/queues/s/resume", "", 200 },
	{ "GET", "/api/v2/queues", NULL, 200 },
	{ "POST", "/api/v2/limits/db/set", "{\"owner\":\"a\",\"concurrency\":2,\"rate\":\"2/s\"}", 200 },
	{ "POST", "/api/v2/limits/db/set", "{\"owner\":\"b\",\"concurrency\":2}", 200 },
	{ "POST", "/api/v2/limits/all/set", "{\"shared\":true}", 200 },
	{ "POST", "/api/v2/limits/db/set", "{\"rate\":\"fast\"}", 400 },
	{ "GET", "/api/v2/limits?key=db&limit=2", NULL, 200 },
	{ "GET", "/api/v2/limits?owner=b&after=db&after_owner=a", NULL, 200 },
};

/* What is described but cannot occur here. */
static const char *const but[] = {
	"GET /readyz 503",
	"GET /api/v2/link 101",                   /* no HTTP any more */
	"POST /api/v2/workers/{name}/input 204",  /* see story/cli_input */
	"POST /api/v2/workers/{name}/result 204", /* see story/results */
	"SkippedTimes.signal",                    /* see story/cli_skipped */
	"SkippedTimes.partial",                   /* see unit/node_schedule_each */
	"GET /api/v2/cluster/peer 101",           /* these thirteen: see tests/backends/raft */
	"POST /api/v2/cluster/members 200",
	"POST /api/v2/cluster/members/{name}/remove 200",
	"Cluster.raft_members",
	"RaftJoin.id",
	"RaftJoin.url",
	"RaftTicket.ticket",
	"RaftMember.id",
	"RaftMember.url",
	"RaftMember.role",
	"RaftMember.online",
	"RaftMember.behind",
	"RaftMember.problem",
	"POST /api/v2/cells 200", /* these need a second cell; see story/cell_admin */
	"POST /api/v2/cells/{name}/remove 200",
	"POST /api/v2/queues/{name}/cells 200",
	"Task.parent", /* these three: see story/cli_tree and story/cell_tree */
	"Task.descendants_partial",
	"ManyDone.descendants_partial",
	"Error.cell",
	"NewCell.url",
	"NewCell.token",
	"NewCell.own_url",
	"NewCell.force",
	"CellRemoval.force",
	"QueuePlacement.cells",
	"Cell.url",
	"Cell.problem",
	"Cell.version",
	"Readiness.error",
	"Readiness.code",
	"Readiness.reason",
	"TaskPage.cursor", /* these five need a cell map; see story/cell_lists */
	"AuditPage.cursor",
	"AuditEntry.cell",
	"Worker.cell",
	"Series.cell",
	"Worker.pauses", /* these three need a paused worker; see story/agent_failing */
	"Worker.failed_task",
	"Worker.trial_at",
	"Worker.host", /* these three: see web/test_worker_process.py */
	"Worker.pid",
	"Worker.started_at",
	"QueuePage.warnings", /* these two need differing cells; see story/cell_admin */
	"LimitPage.warnings",
	"ManyDone.warnings", /* see story/repair_rule */
	"AuditEntry.task",   /* these three: see story/audit */
	"AuditGap.log",
	"AuditGap.until",
	"WaitVerdict.conflict",       /* see story/cli_deadlock */
	"UnreadMessage.value_base64", /* Only a link can send such a value. */
	"LeaseVerdict.value_base64",  /* likewise */
	"AddressedMessage.ref",       /* see story/cli_send */
	"Failure.indices",            /* these eight: see story/http_summary */
	"GraphNode.after",
	"GraphNode.after_when",
	"GraphNode.after_group",
	"GraphNode.on_failure",
	"GraphNode.retry_of",
	"GraphNode.indices",
	"GraphNode.started_ms",
	"GraphNode.allow_failure", /* these five: see web/test_flow.py */
	"WorkflowRun.allowed",
	"GraphNode.check_every_ms",
	"GraphNode.after_run",
	"GraphNode.for_each",
	"GraphNode.warning_codes", /* these two: see story/cell_warnings */
	"WorkflowRun.warnings",
	"GraphNode.dropped", /* these three: see story/http_runs */
	"Usage.owner",       /* see story/cli_usage */
	"WorkflowRun.owner",
	"WorkflowRun.removed",
	"WorkflowRun.incomplete", /* needs a store of release 0.3 */
	"Attempt.image_digest",   /* see story/image_fields */
	"Limit.next_ms",          /* see story/cli_limits */
	"Attempt.peak_memory",    /* these two: see story/agent_enforce */
	"Attempt.cpu_ms",
	"Answer.away_ms",
	"Assignment.spec_bytes",
	"Assignment.token", /* these two need stored tokens */
	"Lease.token",
	"LeaseStatus.extended_lease_ms", /* see story/grpc_scheduler */
	"Heartbeat.stop_ms",             /* these five need an extended lease, a stop or a changed timeout */
	"Answer.terms",
	"Terms.fence",
	"Terms.lease_ms",
	"Terms.timeout_ms",
	"Answer.watched",
	"Answer.members", /* these four: see story/cluster_member */
	"Answer.members_version",
	"Answer.grace_ms",
	"Heartbeat.members_version",
	"POST /api/v2/outboxes 200", /* see story/outbox */
	"GET /api/v2/outboxes 200",
	"POST /api/v2/outboxes/remove 200",
	"POST /api/v2/outboxes/accept 200",
	"POST /api/v2/outboxes/drop 200",
	"GET /api/v2/outboxes/rows/{name} 200",
	"Outbox.sql",
	"Outbox.read_only_sql",
	"Outbox.prune_sql",
	"Outbox.after_refs",
	"Outbox.sends",
	"Outbox.held_rows",
	"OutboxList.outboxes",
	"OutboxStatus.held_rows",
	"OutboxStatus.path",
	"OutboxStatus.problem",
	"OutboxStatus.processed_ref",
	"OutboxRow.task_id",
	"OutboxRow.rejected",
	"OutboxRow.pending", /* these two need PostgreSQL; see tests/clients/sql */
	"OutboxRow.missing",
	"POST /api/v2/join 201", /* these four need a bearer token; see story/tokens */
	"JoinRequest.name",
	"Principal.actor",
	"Principal.queues",
	"Principal.run_as",
	"Queue.failing",    /* needs 20 failed attempts; see story/cell_lists */
	"SessionCode.code", /* these two need a bearer token; see story/session */
	"SignInRequest.code",
	"ErrorGroup.allow_failure", /* see unit/failure */
	"Spec.handler",             /* these four are in story/grpc_scheduler */
	"Spec.args",
	"Spec.args_base64",
	"Spec.python",
	"Spec.array_of",       /* of an index, which begins at a worker */
	"PlannedTask.indices", /* likewise; see story/repair_rule */
	NULL
};

static void submit_control_flow(struct described *d, struct http_reply *reply, struct dtssd_run *run)
{
	char text[128];

	described_call(d, reply, run, "POST", SCHEDULES,
		       "{\"name\":\"fx\",\"cron\":\"0 0 29 2 *\",\"tasks\":[{\"name\":\"a\",\"argv\":[\"a\"]}]}");
	described_call(
		d, reply, run, "POST", TASKS,
		"{\"argv\":[\"a\"],\"run_if\":\"a\",\"allow_failure\":true,\"check_every_ms\":1,\"give_up_ms\":900000,"
		"\"after_run\":\"fx\",\"after_run_same_time\":true,\"after_run_offset_ms\":-1,"
		"\"env\":{\"DTSS_SLOT_LOCAL\":\"2096-02-29T00:00:00+00:00\"}}");
	ck_assert_msg(reply->status == 201, "%s", reply->body);
	snprintf(text, sizeof text, TASKS "/%d/mark", (int)http_int(reply, "id"));
	described_call(d, reply, run, "POST", text, "{\"state\":\"succeeded\"}");
	snprintf(text, sizeof text, "{\"argv\":[\"a\"],\"run_unless\":\"a\",\"after\":[\"else:%d\"]}",
		 (int)http_int(reply, "id"));
	described_call(d, reply, run, "POST", TASKS, text);
	ck_assert_msg(strstr(reply->body, "\"left_out\":true"), "%s", reply->body);
	described_call(d, reply, run, "POST", TASKS,
		       "{\"argv\":[\"a\"],\"array\":\"0\",\"items\":\"a\",\"hold\":true,"
		       "\"shared_env\":{\"A\":\"1\"},\"no_requeue\":true,\"owner_rights\":true}");
	described_call(d, reply, run, "POST", TASKS,
		       "{\"argv\":[\"sh\",\"-c\",\"a\"],\"checked_shell\":true,\"hold\":true}");
}

/* The tasks are held, so they need no worker. $ in a path stands for the ID of the run's first task. */
static void call_run_routes(struct described *d, struct http_reply *reply, const struct dtssd_run *run)
{
	static const char *const calls[][3] = {
		{ "POST", TASKS "/$/cancel", "" },
		{ "POST", TASKS "/$/mark", "{\"state\":\"succeeded\",\"reason\":\"r\"}" },
		{ "GET", "/api/v2/runs/x@$", NULL },
		{ "GET", SCHEDULES "/x/workflow", NULL },
		{ "GET", "/api/v2/runs?schedule=x&tasks=1", NULL },
		{ "POST", "/api/v2/runs/x@$/rerun",
		  "{\"task\":\"a\",\"latest\":true,\"dry_run\":false,\"set\":{\"A\":\"3\"}}" },
		{ "POST", TASKS "/cancel?group=x@$", "" },
		{ "POST", "/api/v2/runs/x@$/rerun",
		  "{\"failed\":true,\"strict\":true,\"allow\":[\"old_definition\"]}" },
		{ "POST", TASKS "/cancel?group=x@$", "" },
		{ "POST", SCHEDULES "/x/rerun",
		  "{" PERIOD
		  ",\"task\":\"a\",\"latest\":true,\"dry_run\":false,\"set\":{},\"strict\":true,\"allow\":[]}" },
		{ "POST", TASKS "/cancel?group=x@$", "" },
		{ "POST", SCHEDULES "/x/rerun", "{" PERIOD ",\"failed\":true,\"state\":[\"cancelled\"]}" },
		{ "POST", SCHEDULES "/x/backfill/cancel", "" },
		{ "POST", "/api/v2/runs",
		  "{\"workflow\":\"w\",\"parameters\":[],\"tasks\":[{\"argv\":[\"a\"],\"hold\":true,\"labels\":{\"group\":\"run\"}}]}" },
		{ "GET", "/api/v2/runs?limit=1", NULL },
		{ "GET", "/api/v2/runs?from=2020-01-01T00:00:00Z&to=2021-01-01T00:00:00Z&state=failed&after=1.1",
		  NULL },
	};
	char path[128];
	int id;

	described_call(
		d, reply, run, "POST", SCHEDULES,
		"{\"description\":\"d\",\"project\":\"p\",\"commit\":\"abc\","
		"\"name\":\"x\",\"cron\":\"@yearly\",\"source\":\"s\",\"parameters\":[{\"name\":\"A\",\"value\":\"1\"},"
		"{\"name\":\"B\",\"value\":\"\",\"fixed\":true}],\"tasks\":[{\"name\":\"a\",\"argv\":[\"a\"],\"hold\":true}]}");
	described_call(d, reply, run, "POST", SCHEDULES "/x/fire?slot=2020-01-01T00:00:00Z", "{\"set\":{\"A\":\"2\"}}");
	id = (int)http_int(reply, "last_task");
	for (size_t i = 0; i < sizeof calls / sizeof calls[0]; i++) {
		const char *target = calls[i][1], *mark = strchr(target, '$');

		if (mark)
			snprintf(path, sizeof path, "%.*s%d%s", (int)(mark - target), target, id, mark + 1);
		described_call(d, reply, run, calls[i][0], mark ? path : target, calls[i][2]);
		ck_assert_msg(reply->status / 100 == 2, "%s: %s", target, reply->body);
	}
	described_call(
		d, reply, run, "POST", SCHEDULES,
		"{\"name\":\"z\",\"cron\":\"@yearly\",\"tasks\":[{\"name\":\"a\",\"argv\":[\"a\"],\"hold\":true}]}");
	for (int i = 0; i < 3; i++)
		described_call(d, reply, run, "POST", i < 2 ? SCHEDULES "/z/fire" : SCHEDULES "/z/pause", "");
	described_call(d, reply, run, "GET", "/api/v2/runs?state=queued", NULL);
}

/* The mark of the first task is newer than the cancellation of the second. */
static void call_stale_routes(struct described *d, struct http_reply *reply, const struct dtssd_run *run)
{
	char path[128];
	int id;

	described_call(
		d, reply, run, "POST", SCHEDULES,
		"{\"name\":\"y\",\"cron\":\"@yearly\",\"tasks\":[{\"name\":\"a\",\"argv\":[\"a\"],\"hold\":true},"
		"{\"name\":\"b\",\"argv\":[\"b\"],\"hold\":true,\"after\":[\"any:a\"]},"
		"{\"name\":\"c\",\"argv\":[\"c\"],\"hold\":true,\"after\":[\"b\"]}]}");
	described_call(d, reply, run, "POST", SCHEDULES "/y/fire?slot=2020-01-01T00:00:00Z", "");
	id = (int)http_int(reply, "last_task");
	for (int i = 0; i < 3; i++) {
		snprintf(path, sizeof path, TASKS "/%d/%s", id + i % 2, i < 2 ? "cancel" : "mark");
		described_call(d, reply, run, "POST", path, i < 2 ? "" : "{\"state\":\"succeeded\"}");
	}
	do
		described_call(d, reply, run, "GET", "/api/v2/runs?stale=1", NULL);
	while (strstr(reply->body, "\"state\":\"running\""));
	ck_assert_msg(strstr(reply->body, "stale because of a"), "%s", reply->body);
	snprintf(path, sizeof path, "/api/v2/runs/y@%d/rerun", id);
	described_call(d, reply, run, "POST", path, "{\"stale\":true,\"dry_run\":true}");
	described_call(d, reply, run, "POST", SCHEDULES "/y/rerun", "{" PERIOD ",\"stale\":true,\"dry_run\":true}");
	ck_assert_msg(strstr(reply->body, "downstream of b"), "%s", reply->body);
	described_call(d, reply, run, "POST", path, "{\"stale\":true,\"upstream\":true,\"dry_run\":true}");
	described_call(d, reply, run, "POST", SCHEDULES "/y/rerun",
		       "{" PERIOD ",\"stale\":true,\"upstream\":true,\"dry_run\":true}");
	described_call(d, reply, run, "POST", SCHEDULES,
		       "{\"name\":\"y\",\"cron\":\"@yearly\",\"tasks\":[{\"name\":\"a\",\"argv\":[\"new\"]},"
		       "{\"name\":\"b\",\"argv\":[\"b\"]}]}");
	described_call(d, reply, run, "POST", path, "{\"task\":\"b\",\"latest\":true,\"dry_run\":true}");
}

#define BLOCK "982d9e3eb996f559e633f4d194def3761d909f5a3b647d1a851fead67c32c9d1" /* the SHA-256 of "text" */
#define AGENT_F                                                                                                        \
	"{\"name\":\"f\",\"incarnation\":1,\"max_tasks\":1,\"tags\":[\"dtss:4\",\"dtss:files\",\"dtss:queue:f\"]}"

static void call_file_routes(struct described *d, struct http_reply *reply, const struct dtssd_run *run)
{
	static const char manifest[] = "dtss-files 1\0f 4 a\0l 0 b\0a\0b 4 " BLOCK;
	/* The paths follow /tasks/ID, or the query of the agent's route if they do not start with a slash. */
	static const struct step calls[] = {
		{ "GET", "/files", NULL, 204 },
		{ "GET", "&block=1", NULL, 200 },
		{ "GET", "&times=1&modes=1", NULL, 200 },
		{ "GET", "&with_block=1", NULL, 200 },
		{ "GET", "&of=13&index=0&indices=1", NULL, 204 },
		{ "POST", "", manifest, 200 },
		{ "POST", "&previous=2", manifest, 200 },
		{ "GET", "/artifacts?attempt=1", NULL, 200 },
		{ "GET", "/files?attempt=1&block=1", NULL, 200 },
		{ "GET", "/files?attempt=1&times=1&modes=1", NULL, 200 },
		{ "GET", "/files?path=a", NULL, 200 },
	};
	char text[256], task[64], agent[64];

	described_call(d, reply, run, "GET", "/api/v2/files?bytes=4&upload=1", NULL);
	described_call(d, reply, run, "GET", "/api/v2/files?bytes=4&undeclared=1", NULL);
	described_call(d, reply, run, "POST", "/api/v2/files/blocks/" BLOCK, "text");
	described_call(d, reply, run, "GET", "/api/v2/files/blocks/" BLOCK, NULL);
	described_send(d, reply, run, "POST", "/api/v2/files/uploads", manifest, sizeof manifest);
	snprintf(text, sizeof text,
		 "{\"argv\":[\"a\"],\"queue\":\"f\",\"after\":[13],\"uploads\":\"%s\",\"artifacts\":[\"*\"]}",
		 http_text(reply, "id"));
	described_call(d, reply, run, "POST", TASKS, text);
	ck_assert_msg(reply->status == 201, "%s", reply->body);
	snprintf(task, sizeof task, TASKS "/%d", (int)http_int(reply, "id"));
	described_call(d, reply, run, "POST", WORKERS "/f/poll?wait_ms=3000", AGENT_F);
	snprintf(agent, sizeof agent, WORKERS "/f/files?task=%d&fence=%d", (int)http_int(reply, "assign.0.task"),
		 (int)http_int(reply, "assign.0.fence"));
	for (const struct step *c = calls; c < calls + sizeof calls / sizeof calls[0]; c++) {
		snprintf(text, sizeof text, "%s%s", c->path[0] == '/' ? task : agent, c->path);
		described_send(d, reply, run, c->method, text, c->body, c->body ? sizeof manifest : 0);
		ck_assert_msg(reply->status == c->status, "%s: %ld %s", text, reply->status, reply->body);
	}
	ck_assert_str_eq(reply->body, "text");
	described_call(d, reply, run, "POST", "/api/v2/files/gc?age_ms=60000&take_over=1", "");
}

#define LEASES "/api/v2/leases"
#define PROCESS "\"host\":\"h\",\"pid\":1,\"started_at\":\"2026-01-31T08:00:00Z\","
#define LAST_LOG "\"log\":\"a\",\"log_offset\":0,"
#define JOB "{\"handler\":\"h\",\"queue\":\"l\""

static void call_change_routes(struct described *d, struct http_reply *reply, const struct dtssd_run *run)
{
	static const char *const changes[] = { "{\"args\":{\"a\":2},\"steps\":\"repeat\",\"attempts_max\":2}",
					       "{\"set\":{\"a\":\"3\"},\"timeout_ms\":5,\"resources\":{\"cpu\":1}}" };
	char path[64];

	http_post(reply, run, TASKS, JOB ",\"args\":{\"a\":1}}");
	for (size_t i = 0; i < sizeof changes / sizeof changes[0]; i++) {
		snprintf(path, sizeof path, TASKS "/%d/retry-with", (int)http_int(reply, "id"));
		http_post(reply, run, TASKS "/cancel?queue=l", "");
		described_call(d, reply, run, "POST", path, changes[i]);
		ck_assert_msg(reply->status == 201, "%s", reply->body);
	}
	snprintf(path, sizeof path, TASKS "/%d/args", (int)http_int(reply, "id"));
	described_call(d, reply, run, "GET", path, NULL);
}

#define PREFETCHING "{\"worker\":\"p\",\"handlers\":[\"h\"],\"queues\":[\"l\"],\"max\":2,\"slots\":1,\"prefetch\":1"

/* The worker completes jobs until it gets one in advance. The cancellation of that job then recalls it. */
static void call_prefetching(struct described *d, struct http_reply *reply, const struct dtssd_run *run)
{
	char body[512], path[64], complete[256] = "";

	for (;;) {
		http_post(reply, run, TASKS, "[" JOB "}," JOB "}]");
		snprintf(body, sizeof body, PREFETCHING ",\"complete\":[%s]}", complete);
		described_call(d, reply, run, "POST", LEASES, body);
		if (strstr(reply->body, "\"prefetched\":true"))
			break;
		snprintf(complete, sizeof complete, "{\"lease\":\"%s\",\"duration_ms\":1}",
			 http_text(reply, "leases.0.lease"));
	}
	snprintf(body, sizeof body, "{\"max\":0,\"started\":[\"%s\"],\"returned\":[\"%s\"]}",
		 http_text(reply, "leases.0.lease"), http_text(reply, "leases.1.lease"));
	snprintf(path, sizeof path, TASKS "/%d/cancel", (int)http_int(reply, "leases.1.id"));
	http_post(reply, run, path, "");
	described_call(d, reply, run, "POST", LEASES, PREFETCHING "}");
	described_call(d, reply, run, "POST", LEASES, body);
	http_post(reply, run, TASKS "/cancel?queue=l", "");
}

/* The second lease includes the records of the first, and then gets more than one page of them. */
static void call_lease_steps(struct described *d, struct http_reply *reply, const struct dtssd_run *run)
{
	static const char asking[] = "{\"worker\":\"l\",\"handlers\":[\"h\"],\"queues\":[\"l\"],\"release\":10,"
				     "\"steps\":true,\"wait_ms\":9000}";
	static const char *const calls[][3] = {
		{ "POST", "steps",
		  "{\"steps\":[{\"name\":\"a\",\"value\":1},{\"name\":\"b\",\"value_base64\":\"/w==\"},"
		  "{\"name\":\"c\",\"kind\":\"error\",\"error\":\"e\",\"error_type\":\"E\"},"
		  "{\"name\":\"d\",\"kind\":\"send\",\"message_name\":\"m\",\"jobs\":[1]}]}" },
		{ "POST", "wait", "{\"step\":\"e\",\"message_name\":\"m\",\"jobs\":[],\"timeout_ms\":0}" },
		{ "POST", "wait", "{\"step\":\"sent\",\"message_name\":\"sent\",\"peek\":true}" },
		{ "POST", "wait", "{\"step\":\"sent\",\"message_name\":\"sent\"}" },
		{ "POST", "wait", "{\"step\":\"f\",\"timeout_ms\":1}" },
		{ "GET", "steps?from=0", NULL },
		{ "POST", "log", "{\"log\":\"a\",\"offset\":0}" },
		{ "POST", "log", "{\"values\":[1],\"offset\":0}" },
		{ "POST", "suspend", "{" LAST_LOG "\"report_retry\":true}" },
	};
	static char large[DTSS_LOG_CHUNK_MAX + 64];
	char path[256];

	http_post(reply, run, TASKS, JOB "}");
	snprintf(path, sizeof path, TASKS "/%d/messages", (int)http_int(reply, "id"));
	http_post(reply, run, path, "{\"name\":\"sent\",\"value\":1}");
	described_call(d, reply, run, "POST", LEASES, asking);
	for (size_t i = 0, len = (size_t)snprintf(path, sizeof path, LEASES "/%s/", http_text(reply, "leases.0.lease"));
	     i < sizeof calls / sizeof calls[0]; i++) {
		snprintf(path + len, sizeof path - len, "%s", calls[i][1]);
		described_call(d, reply, run, calls[i][0], path, calls[i][2]);
		ck_assert_msg(reply->status == 200, "%s: %s", path, reply->body);
	}
	described_call(d, reply, run, "POST", LEASES, asking);
	snprintf(path, sizeof path, LEASES "/%s/steps", http_text(reply, "leases.0.lease"));
	http_post(reply, run, TASKS "/cancel?queue=l", "");
	snprintf(large, sizeof large, "{\"steps\":[{\"name\":\"g\",\"value\":\"%0*d\"}]}", DTSS_LOG_CHUNK_MAX, 0);
	described_call(d, reply, run, "POST", path, large);
	described_call(d, reply, run, "GET", path, NULL);
	memcpy(strrchr(path, '/'), "/fail", sizeof "/fail");
	http_post(reply, run, path, "");
}

/* A job records steps of several kinds, gets messages, and waits for a message and for another job. */
static void call_message_routes(struct described *d, struct http_reply *reply, const struct dtssd_run *run)
{
	static const char asking[] = "{\"worker\":\"l\",\"handlers\":[\"h\"],\"queues\":[\"l\"],\"release\":10,"
				     "\"steps\":true,\"wait_ms\":9000}";
	static const char *const calls[][3] = {
		{ "POST", "messages", "{\"name\":\"a\",\"value\":1,\"key\":\"k\"}" },
		{ "POST", "messages", "{\"name\":\"a\"}" },
		{ "GET", "messages?limit=1&values=yes", NULL },
		{ "GET", "steps?after=0&limit=3", NULL },
		{ "GET", "steps?last=1", NULL },
	};
	char task[64], lease[160], path[256], body[128];
	int awaited;

	http_post(reply, run, TASKS, JOB ",\"hold\":true}");
	awaited = (int)http_int(reply, "id");
	http_post(reply, run, TASKS, JOB ",\"key\":\"doc\"}");
	snprintf(task, sizeof task, TASKS "/%d", (int)http_int(reply, "id"));
	http_post(reply, run, LEASES, asking);
	snprintf(lease, sizeof lease, LEASES "/%s", http_text(reply, "leases.0.lease"));
	snprintf(path, sizeof path, "%s/steps", lease);
	http_post(reply, run, path,
		  "{\"steps\":[{\"name\":\"a\",\"value\":1},{\"name\":\"b\",\"kind\":\"error\",\"error\":\"e\","
		  "\"error_type\":\"E\"},{\"name\":\"c\",\"kind\":\"send\",\"message_name\":\"m\",\"jobs\":[1]}]}");
	snprintf(path, sizeof path, "%s/wait", lease);
	http_post(reply, run, path, "{\"step\":\"d\",\"timeout_ms\":0}");
	http_post(reply, run, path, "{\"step\":\"e\",\"message_name\":\"m\",\"timeout_ms\":600000}");
	snprintf(body, sizeof body, "{\"step\":\"f\",\"jobs\":[%d]}", awaited);
	http_post(reply, run, path, body);
	described_call(d, reply, run, "POST", "/api/v2/messages",
		       "{\"task_key\":\"doc\",\"queue\":\"l\",\"name\":\"b\",\"value\":2,\"key\":\"l\"}");
	described_call(d, reply, run, "POST", "/api/v2/messages",
		       "{\"task_key\":\"doc\",\"queue\":\"l\",\"name\":\"b\"}");
	for (size_t i = 0; i < sizeof calls / sizeof calls[0]; i++) {
		snprintf(path, sizeof path, "%s/%s", task, calls[i][1]);
		described_call(d, reply, run, calls[i][0], path, calls[i][2]);
		ck_assert_msg(reply->status == 200, "%s: %s", path, reply->body);
	}
	snprintf(path, sizeof path, "%s/suspend", lease);
	http_post(reply, run, path, "");
	snprintf(path, sizeof path, "%s/messages", task);
	http_post(reply, run, path, "{\"name\":\"m\"}");
	http_post(reply, run, LEASES, asking); /* This attempt continues the first. */
	snprintf(path, sizeof path, LEASES "/%s/complete", http_text(reply, "leases.0.lease"));
	http_post(reply, run, path, "");
	described_call(d, reply, run, "GET", task, NULL);
	http_post(reply, run, TASKS "/cancel?queue=l", "");
}

/* Each step submits a job, which depends on the previous one if that has a result, and then takes it and ends it. */
static void call_lease_routes(struct described *d, struct http_reply *reply, const struct dtssd_run *run)
{
	static const char *const calls[][3] = {
		{ ",\"args_base64\":\"/w==\"", "complete", "{\"result_base64\":\"/w==\",\"duration_ms\":1}" },
		{ ",\"timeout_ms\":600000,\"env\":{\"A\":\"b\"}", "complete",
		  "{" LAST_LOG "\"result\":1,\"unreplayed_step\":\"s\"}" },
		{ ",\"headers\":{\"traceparent\":\"t\"}", "release",
		  "{" LAST_LOG "\"delay_ms\":600000,\"report_retry\":true}" },
		{ ",\"array\":\"0\"", "fail",
		  "{" LAST_LOG "\"error\":\"e\",\"retry\":true,\"retry_after_ms\":600000,\"report_retry\":true}" },
		{ "", "extend", "{" PROCESS "\"progress\":{\"done\":1,\"total\":2,\"message\":\"m\"}}" },
	};
	char text[256], after[32] = "";

	for (size_t i = 0; i < sizeof calls / sizeof calls[0]; i++) {
		snprintf(text, sizeof text, JOB "%s%s}", calls[i][0], i < 3 ? after : "");
		http_post(reply, run, TASKS, text);
		snprintf(after, sizeof after, ",\"after\":[%d]", (int)http_int(reply, "id"));
		described_call(
			d, reply, run, "POST", LEASES,
			"{\"worker\":\"l\",\"handlers\":[\"h\"],\"queues\":[\"l\"],\"tags\":[],\"max\":1," PROCESS
			"\"wait_ms\":9000,\"extended_leases\":true,\"release\":10,"
			"\"complete\":[{" LAST_LOG
			"\"lease\":\"a\",\"result\":1},{\"lease\":\"b\",\"result_base64\":\"\",\"unreplayed_step\":\"s\"}]}");
		snprintf(text, sizeof text, LEASES "/%s/%s", http_text(reply, "leases.0.lease"), calls[i][1]);
		if (strcmp(calls[i][1], "extend") == 0)
			http_post(reply, run, TASKS "/cancel?queue=l", "");
		described_call(d, reply, run, "POST", text, calls[i][2]);
		ck_assert_msg(reply->status == 200, "%s: %s", text, reply->body);
	}
	call_change_routes(d, reply, run);
	http_post(reply, run, TASKS "/cancel?queue=l", "");
	call_lease_steps(d, reply, run);
	call_message_routes(d, reply, run);
	call_prefetching(d, reply, run);
}

/* These come last, because the first token gives all later tasks an owner. */
static void call_token_routes(struct described *d, struct http_reply *reply, const struct dtssd_run *run)
{
	static const char *const calls[][3] = {
		{ "POST", "/api/v2/tokens", "{\"name\":\"t\",\"role\":\"reader\"}" },
		{ "POST", "/api/v2/tokens/t/rotate", "{\"overlap_ms\":60000,\"expires_ms\":90000}" },
		{ "POST", "/api/v2/tokens/t/revoke", "" },
		{ "POST", "/api/v2/tokens",
		  "{\"name\":\"t\",\"role\":\"submitter\",\"queues\":[\"q\"],\"run_as\":[\"u\"],\"user\":\"u\",\"expires_ms\":60000}" },
		{ "POST", "/api/v2/tokens", "{\"name\":\"mate\",\"role\":\"reader\",\"owner\":\"t\"}" },
		{ "POST", "/api/v2/invitations", "{\"name\":\"w\",\"queues\":[\"q\"],\"expires_ms\":60000}" },
		{ "GET", "/api/v2/tokens", NULL },
		{ "GET", "/api/v2/whoami", NULL },
		{ "GET", "/api/v2/session", NULL },
		{ "POST", "/api/v2/session/code", "" },
		{ "POST", "/api/v2/signout", "" },
	};
	char body[128];

	for (size_t i = 0; i < sizeof calls / sizeof calls[0]; i++) {
		described_call(d, reply, run, calls[i][0], calls[i][1], calls[i][2]);
		ck_assert_msg(reply->status / 100 == 2, "%s: %s", calls[i][1], reply->body);
	}
	http_post(reply, run, "/api/v2/tokens", "{\"name\":\"browser\",\"role\":\"reader\"}");
	snprintf(body, sizeof body, "{\"token\":\"%s\"}", http_text(reply, "token"));
	described_call(d, reply, run, "POST", "/api/v2/session", body);
	ck_assert_int_eq(reply->status, 200);
}

START_TEST(what_is_described_is_what_comes)
{
	/* a full disk is needed: see story/dtssd; a scheduler that goes: see story/absence; or a file with a strange
	 * name: see story/cli_files */
	static const char *const of_arrays[] = { "array", "array_of", "max_active", "max_failed" };
	struct http_reply reply = { 0 };
	struct dtssd_run run;
	struct described d;
	static const char *const of_flow[] = {
		"run_if",    "run_unless",          "allow_failure",       "check_every_ms", "give_up_ms",
		"after_run", "after_run_same_time", "after_run_offset_ms", "uploads",        "artifacts",
		"items",     "shared_env",          "no_requeue",          "owner_rights",   "checked_shell"
	};
	json_t *sample = sample_of(&json_task);
	char path[64], *all;

	/* the others have ids that are known here, so arrays come last */
	for (size_t i = 0; i < sizeof of_arrays / sizeof of_arrays[0]; i++)
		json_object_del(sample, of_arrays[i]);
	json_object_del(sample, "on_failure");                              /* It excludes most other conditions. */
	json_object_set_new(sample, "secrets", json_pack("[s]", "SECRET")); /* The sample has the names of env. */
	/* No agent here takes a container task; a later step has these fields. */
	json_object_del(sample, "image");
	json_task_drop_container_options(sample);
	/* These conflict with the sample's array and tags; a later step has them too. */
	json_object_del(sample, "debounce");
	json_object_del(sample, "debounce_ms");
	json_object_del(sample, "debounce_max_ms");
	json_object_del(sample, "avoid_tags");
	/* These would keep the sample from running; submit_control_flow() and call_file_routes() have them. */
	for (size_t i = 0; i < sizeof of_flow / sizeof of_flow[0]; i++)
		json_object_del(sample, of_flow[i]);
	all = json_dumps(sample, JSON_COMPACT);
	dtssd_start(&run, NULL);
	described_open(&d, &run);
	for (size_t i = 0; i < sizeof steps / sizeof steps[0]; i++) {
		const char *body = steps[i].body;

		described_call(&d, &reply, &run, steps[i].method, steps[i].path,
			       body && strcmp(body, ALL) == 0 ? all : body);
		ck_assert_msg(reply.status == steps[i].status, "%s %s: %ld %s", steps[i].method, steps[i].path,
			      reply.status, reply.body);
	}
	described_call(&d, &reply, &run, "POST", TASKS, "{\"argv\":[\"a\"],\"array\":\"0-1\"}");
	snprintf(path, sizeof path, TASKS "/%d/explain", (int)http_int(&reply, "id"));
	described_call(&d, &reply, &run, "GET", path, NULL);
	http_get(&reply, &run, "/api/v2/stats");
	snprintf(path, sizeof path, TASKS "/9/explain?at=%d", (int)http_int(&reply, "seq"));
	described_call(&d, &reply, &run, "GET", path, NULL);
	ck_assert_msg(reply.status == 200, "%s", reply.body);
	described_call(&d, &reply, &run, "POST", TASKS,
		       "{\"argv\":[\"a\"],\"labels\":{\"group\":\"h\"},\"after_group\":\"h\",\"on_failure\":true}");
	ck_assert_msg(reply.status == 201, "%s", reply.body);
	do /* its second task comes while the first has not ended */
		described_call(&d, &reply, &run, "GET", SCHEDULES "/u", NULL);
	while (!strstr(reply.body, "\"skipped_for\":\"running\""));
	call_run_routes(&d, &reply, &run);
	call_stale_routes(&d, &reply, &run);
	submit_control_flow(&d, &reply, &run);
	call_lease_routes(&d, &reply, &run);
	if (tls_available()) { /* Without GnuTLS these routes are described, but cannot succeed. */
		call_file_routes(&d, &reply, &run);
		call_token_routes(&d, &reply, &run);
		described_whole(&d, but);
	}
	described_close(&d);
	http_free(&reply);
	dtssd_clean(&run);
	json_decref(sample);
	free(all);
}
END_TEST

Suite *suite_story_openapi(void);
Suite *suite_story_openapi(void)
{
	Suite *suite = suite_create("story/openapi");
	TCase *tc = tcase_create("openapi");

	tcase_add_test(tc, what_is_described_is_what_comes);
	suite_add_tcase(suite, tc);
	return suite;
}
