#!/bin/sh
# trace.sh: the node changes its engine in engine*.c alone, where it is recorded; whatever there is to call is either recorded
# and replayed, or listed here with the reason why not.
set -u
code=0
complain() { echo "trace: $*"; code=1; }
verbs=$(sed -n 's/.*DTSS_API [^(]*\(dtss_sched_[a-z_]*\)(struct dtss_sched \*s.*/\1/p' include/dtss/sched.h | sort -u)
# const ones are queries; these too, but for a cache or their answer's memory; and what begins, ends or copies an engine
queries='dtss_sched_task_get dtss_sched_task_next dtss_sched_worker_get dtss_sched_worker_next dtss_sched_explain'
around='dtss_sched_create dtss_sched_destroy dtss_sched_load dtss_sched_apply dtss_sched_snapshot dtss_sched_restore'
# It changes the engine only through the node's callbacks, which are recorded.
around="$around dtss_sched_answer"

# what the node calls instead, and what only it can call
inner='dtss_sched_submit_many=retry_submit dtss_sched_retry=retry_task retry_blame retry_followed value_put sched_lead_took prefetch_recall'

# lib/node/forecast/engine.c is exempt by its name: it drives a private engine, whose calls are not recorded.
for v in $verbs $inner; do
	case " $queries $around " in *" $v "*) continue ;; esac
	case " $inner " in *" $v="*) continue ;; esac
	v=${v#*=}
	called=$v
	[ "$v" != dtss_sched_lead ] || called=sched_lead_slice # The replay does all slices at once.
	grep -q "[^a-z_]$called(" lib/node/kernel/engine*.c lib/node/ops/*/engine.c || complain "$v is not called, and so not recorded, in an engine*.c of lib/node"
	grep -qw "$v" lib/node/trace/replay*.c || complain "$v is not carried out by lib/node/trace/replay*.c"
	grep -rl --include="*.c" -e "[^a-z_]$v(" -e "[^a-z_]$called(" lib/node | grep -vE '/(engine|replay)[a-z_]*\.c$' | sed "s/^/trace: $v is called in /" | grep . && code=1
done
exit $code
