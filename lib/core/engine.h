/* SPDX-License-Identifier: MIT */
#ifndef DTSS_CORE_ENGINE_H
#define DTSS_CORE_ENGINE_H

#include "core/driver.h"
#include "core/objects.h"

/* What the files of the engine offer to each other. */

/* Returns 1 unless the engine replays a trace of an earlier release than that; see rules.h. */
static inline int sched_since(const struct dtss_sched *s, enum sched_rules rules)
{
	return s->rules >= rules;
}

/* --- sched.c: memory --- */
void *sched_alloc(struct dtss_sched *s, size_t size);
int sched_grow_more(struct dtss_sched *s, void **array, size_t *cap, size_t want, size_t element);
/* Room for at least want elements: grows by doubling. DTSS_E_NOMEM: unchanged. */
static inline int sched_grow(struct dtss_sched *s, void **array, size_t *cap, size_t want, size_t element)
{
	return want <= *cap ? 0 : sched_grow_more(s, array, cap, want, element);
}
int sched_problem(struct dtss_sched *s, int error, const char *field, const char *expected, size_t index);
/* Like sched_problem() with the index 0, for an error that has a specific reason. */
int sched_refuse(struct dtss_sched *s, int error, uint32_t reason, const char *field, const char *expected);
void *sched_view_room(struct dtss_sched *s, size_t size); /* NULL: no memory */

/* --- batch.c: the open batch --- */
/* Room for so many transitions, and for so many bytes of records that they write, so that they cannot fail. */
int batch_reserve(struct dtss_sched *s, size_t transitions, size_t bytes);
#define BATCH_TASK_BYTES 256
#define BATCH_ATTEMPT_BYTES 896
#define BATCH_KEY_BYTES 1792
#define BATCH_ABSENCE_BYTES 128
#define BATCH_BYTES (BATCH_TASK_BYTES + BATCH_ATTEMPT_BYTES + BATCH_KEY_BYTES) /* of one transition of a task */
void batch_will_write(struct dtss_sched *s, size_t bytes);                     /* one more record, of at most so many */
void batch_mark_task(struct dtss_sched *s, struct task *t, unsigned marks);
/* Marks the task and its attempts from that index on. Reserve one transition for each. */
void batch_mark_attempts(struct dtss_sched *s, struct task *t, uint32_t index);
void batch_mark_worker(struct dtss_sched *s, struct worker *w);
void batch_mark_key(struct dtss_sched *s, struct key *k);
void batch_mark_absence(struct dtss_sched *s);
void batch_mark_removal(struct dtss_sched *s, struct removal *m); /* the last */
void batch_mark_once(struct dtss_sched *s, struct once *o);
void batch_mark_value(struct dtss_sched *s, struct value *v);
void batch_event(struct dtss_sched *s, struct dtss_time now, struct dtss_event *e); /* numbers it; queues the action */
size_t worker_record_bound(const struct worker *w);
uint64_t batch_hash(const struct dtss_batch *b);

/* --- amend.c --- */
int amended_read(const void *record, size_t len, struct amended *ret); /* DTSS_E_CORRUPT, DTSS_E_VERSION */
int batch_reserve_amended(struct dtss_sched *s); /* room for one; that for its record is reserved as above */
void batch_amend(struct dtss_sched *s, const struct amended *a);
void batch_amend_blame(struct dtss_sched *s, const struct amended *a); /* it may be amended again in the same batch */

/* --- action.c --- */
int ring_reserve(struct dtss_sched *s, size_t extra);
void action_assign(struct dtss_sched *s, struct task *t, uint64_t lease_ms); /* so long it has from now */
void action_stop(struct dtss_sched *s, struct worker *w, uint64_t task, uint64_t fence, uint32_t cause);

/* --- task_fsm.c, task.c --- */
void task_move(struct dtss_sched *s, struct dtss_time now, struct task *t, uint32_t to, uint32_t cause);
void task_enter(struct dtss_sched *s, struct task *t, uint64_t now_ns); /* was loaded, and is counted from here on */
void task_free(struct dtss_sched *s, struct task *t);
void task_put_parts(struct dtss_sched *s, struct lane *l, struct policy *p, struct queue *q); /* or NULL */
void task_arm(struct dtss_sched *s, struct dtss_time now, struct task *t);
void task_due(struct dtss_sched *s, struct dtss_time now, struct task *t); /* its timer fired */
void task_ready_or_delayed(struct dtss_sched *s, struct dtss_time now, struct task *t, uint32_t cause);
const uint8_t *task_spec(const struct task *t);
void task_retire(struct dtss_sched *s, struct dtss_time now, struct task *t); /* if it may leave */
void task_unlink_live(struct task *t);
/* Finishes a new or waiting task as succeeded or skipped, although it has not run. Reserve two transitions. */
void task_finish_unrun(struct dtss_sched *s, struct dtss_time now, struct task *t, uint32_t state);

/* --- stopping.c --- */
void stopping_begin(struct dtss_sched *s, struct task *t); /* The task has just finished, or was loaded and joined. */
void stopping_end(struct dtss_sched *s, struct task *t);   /* Does nothing while its work goes on. */
void stopping_attempt_ended(struct dtss_sched *s, struct task *t);
void stopping_join(struct dtss_sched *s, struct task *t, const struct dtss_task_spec *spec); /* The task was loaded. */
/* Returns the stopping task that t replaces, or NULL. With or_stopped, one that is still loaded after it stopped will do. */
struct task *stopping_predecessor(const struct dtss_sched *s, const struct task *t, int or_stopped);
/* Returns 1 if a dependency of that kind on the task cannot be met yet, because it or an earlier try is stopping. */
int stopping_defers(const struct task *t, uint32_t when);

/* --- attempt.c, backoff.c --- */
void progress_free(struct dtss_sched *s, struct task *t);                  /* progress.c; it has progress */
int attempt_reserve(struct dtss_sched *s, struct task *t, uint32_t count); /* room for so many */
void attempt_link(struct dtss_sched *s, struct task *t, struct worker *w); /* the last attempt is on that worker */
void attempt_unlink(struct dtss_sched *s, struct task *t, struct worker *w);
void attempt_capacity(struct worker *w); /* its resources changed: what is taken of them, added up anew */
uint64_t attempt_lease_left_ms(const struct dtss_sched *s, struct dtss_time now, const struct task *t);
void attempt_grant(struct dtss_sched *s, struct dtss_time now, struct task *t, struct worker *w);
/* Returns the attempt's outcome. text is as for dtss_outcome_unpack(). */
struct dtss_typed_outcome attempt_outcome(const struct attempt *a, char *text);
/* detail is a copy that the task takes over, or NULL. */
void attempt_end(struct dtss_sched *s, struct dtss_time now, struct task *t, const struct dtss_typed_outcome *o,
		 char *detail);
uint64_t backoff_ns(uint64_t seed, uint64_t task, uint32_t attempt, const struct dtss_retry *r, uint32_t failures);
uint64_t backoff_free_ns(uint32_t ends);
uint32_t retry_decide(const struct dtss_retry *r, const struct dtss_typed_outcome *o); /* enum dtss_retry_action */

/* --- queue_stats.c --- */
/* Room for the numbers of a queue of that name: those of the one before it, if there was one. NULL: no memory. */
struct tally *tally_get(struct dtss_sched *s, const struct intern *name);
void tally_free_all(struct dtss_sched *s);
void tally_loaded(struct task *t, uint64_t now_ns); /* it was not submitted, but is there */
void tally_move(struct dtss_time now, struct task *t, uint32_t from, uint32_t to);
void tally_started(struct dtss_sched *s, struct dtss_time now, const struct task *t);
void tally_attempt(struct dtss_sched *s, const struct dtss_outcome *o); /* one has ended */

/* --- wall.c --- */
uint64_t wall_offset_at(const struct dtss_sched *s, struct dtss_time now); /* as wall_follow() would set it */
void wall_follow(struct dtss_sched *s, struct dtss_time now);              /* looks whether the wall clock was set */
/* An instant of a task is about to be noted: the earlier ones move by what the wall clock jumped since. */
void wall_note(struct dtss_sched *s, struct dtss_time now, struct task *t);
void wall_lead(const struct dtss_sched *s, struct dtss_time now, struct task *t); /* they were loaded */
void wall_view(const struct dtss_sched *s, const struct task *t, struct dtss_task_view *v,
	       struct dtss_attempt_view *attempts); /* of what runs, as they stand by the clock of today */

/* --- kin.c --- */
static inline const struct kin *task_kin(const struct task *t)
{
	static const struct kin none; /* all 0 */

	return t->kin ? t->kin : &none;
}
struct kin *kin_get(struct dtss_sched *s, struct task *t); /* made if there is none; NULL: no memory */
void kin_free(struct dtss_sched *s, struct task *t);       /* NULL afterwards */
int kin_reserve(struct dtss_sched *s);                     /* room for one kin_enter(); DTSS_E_NOMEM */
void kin_enter(struct dtss_sched *s, struct task *t);
uint64_t kin_unfinished_retry(const struct dtss_sched *s, uint64_t first); /* of the task with that first try, or 0 */
void kin_follow(struct dtss_sched *s, struct kin *k);                      /* it waits for what follows it */
void kin_followed(struct dtss_sched *s, struct kin *k);                    /* removes it from those */
uint64_t kin_successor(const struct dtss_sched *s, uint64_t id); /* Returns the task's retry, or 0 if none is known. */
uint64_t kin_newest(const struct dtss_sched *s, uint64_t id); /* at the end of its retries, as far as is known here */
/* Who takes the place of one of which something can no longer hold, for those that wait for that: the first that succeeded
 * or of which it may hold, or the last as far as is known here. */
uint64_t kin_stands(const struct dtss_sched *s, uint64_t id, uint32_t when);
int kin_followed_by(const struct dtss_sched *s,
		    uint64_t culprit); /* 1: others are to be submitted again that it skipped */
void kin_blame(struct dtss_sched *s, struct task *t, uint64_t culprit); /* it is skipped because of that one */
uint64_t kin_root(uint64_t id, uint32_t state, uint64_t culprit);       /* for which its children are skipped */
/* From its record. DTSS_E_NOMEM, DTSS_E_CORRUPT. */
int kin_load(struct dtss_sched *s, struct task *t, uint64_t retry_of, const struct record_links *links);

/* --- array.c --- */
/* That it is; NULL: it is none. */
static inline struct array *array_own(const struct task *t)
{
	struct array *a = t->kin ? t->kin->array : NULL;

	return a && a->task == t ? a : NULL;
}

uint64_t array_span(const struct task *t); /* ids that it reserves behind its own */
int array_prepare(struct dtss_sched *s, const struct dtss_task_spec *spec,
		  struct task *t);                                                         /* if it is one, or of one */
void array_admit(struct dtss_sched *s, const struct dtss_task_spec *spec, struct task *t); /* it joins its array */
int array_lead(struct dtss_sched *s, const struct dtss_task_spec *spec, struct task *t);   /* it was loaded */
int array_stays(const struct task *t); /* it has ended, and is still needed */
void array_free(struct dtss_sched *s, struct task *t);
void array_moved(struct dtss_sched *s, struct task *t, uint32_t from); /* it has kin->array */
struct array *array_of(const struct dtss_sched *s, uint64_t id);       /* NULL: it takes no index any more */
void array_again(struct dtss_sched *s, struct array *a, uint32_t old); /* an index, in place of one that had ended so */
void array_changed(struct dtss_sched *s, struct array *a);             /* One of its indices has moved or stopped. */
int array_more(const struct array *a);                                 /* 1: it has indices left to create. */
/* Creates the next of them. DTSS_E_STATE: it must wait for an array that it follows. DTSS_E_FULL, DTSS_E_NOMEM. */
int array_create_next(struct dtss_sched *s, struct dtss_time now, struct array *a);
void array_arm(struct dtss_sched *s, const struct array *a);
void array_begin(struct dtss_sched *s, struct dtss_time now, struct task *t);
int array_step(struct dtss_sched *s, struct dtss_time now, struct task *t); /* its timer fired; DTSS_E_NOMEM */

/* --- array_gate.c --- */
enum array_gate array_gate(const struct dtss_sched *s, const struct task *t); /* May that ready task be assigned? */
void array_gate_divert(struct dtss_sched *s, struct task *t); /* Takes an index whose gate is closed out of dispatch. */
void array_gate_update(struct dtss_sched *s, struct array *a);         /* A gate may have opened. */
int array_gives_up(const struct dtss_sched *s, const struct array *a); /* 1: max_failed stops all remaining indices. */

/* --- array_follow.c --- */
int array_followed(const struct array *a); /* somebody still needs it */
int array_keeps(const struct task *t);     /* ... or this index of it, which has ended */
int array_keeps_too_many(const struct array *a);
int array_can_lead(const struct array *a);        /* it knows of each index that did not succeed */
void array_keep(struct array *a, struct task *t); /* it did not succeed */
void array_unkeep(struct task *t);                /* if it was kept */
int follow_competes(const struct array *a);       /* 1: it follows a running array of its own priority */
int follow_prepare(struct dtss_sched *s, const struct dtss_task_spec *spec, struct array *a);
void follow_link(struct dtss_sched *s, const struct dtss_task_spec *spec, struct array *a);
void follow_free(struct dtss_sched *s, struct array *a);
void follow_tell(struct dtss_sched *s, const struct array *a); /* it got on: those who follow it, and whom it follows */
/* 1: that index may begin. Unless after is NULL, counterparts that it must wait for take the places of their arrays there. */
int follow_may(const struct dtss_sched *s, const struct array *a, uint64_t index, struct dtss_after *after,
	       uint8_t *when);

/* --- array_reopen.c --- */
struct array *array_find(const struct dtss_sched *s, uint64_t id); /* also one that has ended; NULL: it has left */
int reopen_prepare(struct dtss_sched *s, const struct array *a);   /* checks a new continuation */
/* If that retry is a continuation, it takes over those counts. */
void reopen_admit(struct dtss_sched *s, struct dtss_time now, struct task *t, const struct record_array *far);
void reopen_index_ended(struct dtss_sched *s, const struct array *a, struct task *t);

/* --- array_sample.c --- */
/* The smallest index that is not below from, of which there is one, and its specification: until the next call. */
int array_sample(struct dtss_sched *s, struct array *a, uint64_t from, const struct dtss_task_spec **ret_spec,
		 uint64_t *ret_index);
/* Returns the priority that an index gets now. */
int32_t array_index_priority(const struct dtss_sched *s, const struct array *a);
void array_sample_free(struct dtss_sched *s, struct array *a);

/* --- signal.c: snapshot.h has the rest --- */
void signal_await(struct dtss_sched *s, struct task *t, const struct dtss_task_spec *spec); /* if it says so */
void signal_forget(struct dtss_sched *s, struct task *t);
int signal_name(const struct dtss_sched *s, const struct task *t, char name[DTSS_NAME_LEN_MAX + 1]); /* DTSS_E_NOMEM */

/* --- cascade.c: cascade.h has the rest --- */
int cascade_is_value_name(const char *name);
int cascade_check(const struct dtss_value_record *r); /* 0 or DTSS_E_CORRUPT */
void cascade_link(struct dtss_sched *s, struct value *v);
void cascade_unlink(struct dtss_sched *s, struct value *v);
int cascade_is_needed(const struct task *t); /* Returns 1 if the task's cancellation must begin a cascade. */
/*
 * Returns 1 if the task was cancelled where nothing could be allocated, as by debouncing, and its cascade has yet to begin. The task
 * stays in the engine until a tick has seen to that.
 */
int cascade_is_owed(const struct dtss_sched *s, const struct task *t);
int cascade_begin_for(struct dtss_sched *s, struct dtss_time now, const struct task *t); /* DTSS_E_NOMEM */
/* Cancels covered tasks. If any may be left, it has used up the budget, or fails with DTSS_E_NOMEM. */
int cascade_sweep(struct dtss_sched *s, struct dtss_time now, size_t *budget);

/* --- find.c: what a task is found by --- */
void find_add(struct dtss_sched *s, struct task *t, const void *spec, size_t len);    /* with that specification */
void find_add_worker(struct dtss_sched *s, uint64_t id, const struct intern *worker); /* it was given to him */

/* --- absence.c --- */
void absence_lead(struct dtss_sched *s, struct dtss_time now); /* what was promised before; all is linked */
/* A worker tells the newest epoch that it was answered with: it may have heard from this leader. */
void absence_heard(struct dtss_sched *s, struct dtss_time now, struct worker *w, uint64_t epoch);
void absence_over(struct dtss_sched *s, struct worker *w); /* nothing that it had is waited for any more */
/* The end of its section in a snapshot; it has so many attempts. DTSS_E_CORRUPT. */
int absence_restore(struct dtss_sched *s, struct worker *w, size_t count, int away);
int absence_tick(struct dtss_sched *s, struct dtss_time now); /* DTSS_E_NOMEM */
int absence_told(const struct dtss_absence_record *r);        /* there is one to be stored */

/* --- key.c --- */
uint64_t key_spec_hash(const void *spec, size_t len);
struct key *key_of(const struct dtss_sched *s, const struct dtss_task_spec *spec); /* NULL: it has none, or a new one */
int key_is_used(const struct dtss_sched *s, const struct dtss_task_spec *spec);    /* as a unique or an ordinary key */
uint64_t key_name_hash(const struct dtss_task_spec *spec);
struct key *key_new_of(struct dtss_sched *s, struct queue *q, const struct dtss_task_spec *spec); /* as key_new() */
struct key *key_find(const struct dtss_sched *s, const char *queue, const char *text);
struct key *key_new(struct dtss_sched *s, struct queue *q,
		    const char *text); /* not yet in the table; NULL: no memory */
void key_free(struct dtss_sched *s, struct key *k);
void key_finish(struct dtss_sched *s, struct dtss_time now, struct key *k);
void key_drop(struct dtss_sched *s, struct key *k);                 /* of a finished one: out of list and table */
void key_move(struct dtss_sched *s, struct key *k, struct task *t); /* from a finished one to its successor */
void key_forget(struct dtss_sched *s, struct dtss_time now, struct key *k);
void key_append(struct dtss_sched *s, struct key *k);
size_t key_row_bytes(size_t name_len, size_t more); /* about what the record of a key takes in a store */
void key_arm(struct dtss_sched *s);

/* --- remove.c --- */
int removal_is_pending(const struct dtss_sched *s, uint64_t id); /* the store may still have it */
void removals_stored(struct dtss_sched *s, uint64_t seq);
void removals_drop(struct dtss_sched *s);

/* --- notice.c --- */
void notice_asked(struct dtss_sched *s, const struct dtss_task_spec *spec);

/* --- group.c --- */
const char *group_name(const struct group *g);
struct group *group_find(const struct dtss_sched *s, const char *name); /* NULL: there is none */
/* Records that any transition may write. Each is written once a batch at most. One that is made may take the place of
 * another, whose record then goes. */
static inline size_t group_room(const struct dtss_sched *s)
{
	return s->group_count - s->group_idle + s->group_fresh;
}
struct group *group_new(struct dtss_sched *s, struct value *v); /* NULL: no memory */
void group_free(struct dtss_sched *s, struct group *g);
/* A group that group_make() returns must be established or discarded within the same call. NULL: no memory. */
struct group *group_make(struct dtss_sched *s, const char *name);
void group_establish(struct dtss_sched *s, struct group *g);
void group_discard(struct dtss_sched *s, struct group *g);
size_t group_encode(const struct group *g, uint8_t *buf, size_t cap);
int group_decode(struct group *g, const uint8_t *data, size_t len); /* DTSS_E_CORRUPT, DTSS_E_VERSION */
int group_has_label(const struct task *t, const char *group);       /* group_unmet.c */
int group_put(struct dtss_sched *s, struct dtss_time now, const char *name, const void *data,
	      size_t len);                              /* group_put.c */
void group_mark(struct dtss_sched *s, struct group *g); /* what is stored of it changed */
void group_rest(struct dtss_sched *s, struct group *g); /* does anything still need it? */
int group_prepare(struct dtss_sched *s, const struct dtss_task_spec *spec, struct task *t, int again);
void group_unprepare(struct dtss_sched *s, struct task *t);
void group_admit(struct dtss_sched *s, const struct dtss_task_spec *spec, struct task *t);
void group_moved(struct dtss_sched *s, struct task *t, uint32_t from, uint32_t to); /* it is in one */
void group_replaced(struct dtss_sched *s, const struct task *successor, const struct amended *old);

/* --- group_cycle.c --- */
/* Refuses prepared tasks that would wait for themselves through the end of a group: DTSS_E_INVALID, DTSS_E_NOMEM. */
struct submit;
int group_cycles(struct dtss_sched *s, const struct submit *in, const uint8_t *known, size_t made);
int group_cycles_retry(struct dtss_sched *s, const struct dtss_task_spec *spec, struct task *t);

/* --- group_lead.c --- */
int groups_lead(struct dtss_sched *s); /* DTSS_E_NOMEM, DTSS_E_CORRUPT */
int group_join(struct dtss_sched *s, struct task *t, const struct dtss_task_spec *spec); /* after that: DTSS_E_NOMEM */
void groups_drop(struct dtss_sched *s);

/* --- group_wait.c --- */
/* The task is entered in the tables. Does nothing if the group that spec names is unknown. */
void group_await(struct dtss_sched *s, struct task *t, const struct dtss_task_spec *spec);
uint64_t group_ahead(const struct task *t); /* how many tasks of the awaited group must finish first */
void group_forget(struct dtss_sched *s, struct task *t);
void group_wait_moved(struct dtss_sched *s, struct task *t, uint32_t to);    /* it waits for one, or may again */
void group_settle(struct dtss_sched *s, struct group *g);                    /* may those go on that wait for it? */
void groups_settle(struct dtss_sched *s);                                    /* likewise, of each group */
int groups_tell(struct dtss_sched *s, struct dtss_time now, size_t *budget); /* DTSS_E_NOMEM: not all yet */

/* --- value.c --- */
struct value *value_find(const struct dtss_sched *s, const char *name);
struct value *value_new(struct dtss_sched *s, const char *name);   /* not yet in the table; NULL: no memory */
int value_room(struct dtss_sched *s, struct value *v, size_t len); /* for so many bytes. DTSS_E_NOMEM */
int value_is_archive(const char *name);                            /* see RECORD_VALUE_ARCHIVE */
void value_link(struct dtss_sched *s, struct value *v);
void value_unlink(struct dtss_sched *s, struct value *v);
/* As value_put(), or value_attach() if now is NULL, but for any valid name, and without a limit on the number of values. */
int value_write(struct dtss_sched *s, const struct dtss_time *now, const char *name, const void *data, size_t len);
#define VALUE_BYTES 1024 /* of a record without data, and its name beside it */
void value_free(struct dtss_sched *s, struct value *v);
int value_load(struct dtss_sched *s, const struct dtss_value_record *r);
void values_drop(struct dtss_sched *s);                  /* at its end */
void value_drop(struct dtss_sched *s, const char *name); /* if it is there */

/* --- shared.c: queues, policies and requirements, interned with counts --- */
struct queue *queue_get(struct dtss_sched *s, const char *name); /* +1; NULL: see *error */
struct queue *queue_share(struct queue *q);                      /* +1 */
struct queue *queue_find(const struct dtss_sched *s, const char *name);
void queue_put(struct dtss_sched *s, struct queue *q);
struct policy *policy_get(struct dtss_sched *s, const struct dtss_retry *r);
void policy_put(struct dtss_sched *s, struct policy *p);
/* t, if the encoded specification is its own but for the payload, as mostly within one submit; else NULL. */
const struct task *shared_twin(const struct task *t, const uint8_t *spec, size_t len);
/* Gives t its policy and its lane: those of its twin, if it has one. DTSS_E_NOMEM. */
int shared_get(struct dtss_sched *s, const struct dtss_task_spec *spec, const struct task *twin, struct task *t);
/* Returns a new reference to the requirement of the task with this ID, or NULL if there is no memory. */
struct requirement *requirement_get(struct dtss_sched *s, const struct dtss_task_spec *spec, const char *release,
				    uint64_t id);

/* Returns 1 if the task is older than the cluster. It may then require more than a newer task with the same specification. */
static inline int sched_is_local_id(const struct dtss_sched *s, uint64_t id)
{
	return id <= s->cfg.local_id_max;
}
void requirement_put(struct dtss_sched *s, struct requirement *n);
/* Returns 1 if both have the same required tags and resources, whatever their queues and preferences. */
int requirement_same_needs(const struct pool_requirement *a, const struct pool_requirement *b);

/* --- roster.c: the workers by name, from s->first_worker on --- */
void roster_insert(struct dtss_sched *s, struct worker *w);
void roster_remove(struct dtss_sched *s, struct worker *w);
struct worker *roster_above(const struct dtss_sched *s, const char *after); /* NULL: none */

/* --- worker.c --- */
struct worker *worker_find(const struct dtss_sched *s, const char *name);
int worker_has_tag(const struct worker *w, uint32_t number);
int worker_shape_make(struct dtss_sched *s, struct worker_shape *ret, const char *name, const char *address,
		      const char *const *tags, size_t tag_count, const struct dtss_resource *resources,
		      size_t resource_count);
void worker_shape_free(struct dtss_sched *s, struct worker_shape *shape);
int worker_shape_equal(const struct worker_shape *a, const struct worker_shape *b);
/* Its words in place of those that said the same in another order, or with repetitions. */
void worker_shape_resay(struct worker_shape *shape, struct worker_shape *equal);
/* shape receives the old one. */
void worker_shape_swap(struct dtss_sched *s, struct worker *w, struct worker_shape *shape);
void worker_say(struct worker *w); /* its shape says something new: a copy side by side */
void worker_status(struct dtss_sched *s, struct worker *w, uint32_t status); /* sets it, without an event */
void worker_deafen(struct worker *w, uint64_t task, uint64_t fence);         /* 0: it hears again */
void worker_seen(struct dtss_sched *s, struct dtss_time now, struct worker *w);
struct worker *worker_new(struct dtss_sched *s, const char *name, struct worker_shape *shape); /* takes it over */
void worker_free(struct dtss_sched *s, struct worker *w);
void worker_insert(struct dtss_sched *s, struct worker *w);
void worker_extract(struct dtss_sched *s, struct worker *w);
/* Slots, resources, status or switches changed: tells the pool, and who waits for it to improve. */
void worker_refresh(struct dtss_sched *s, struct worker *w);
void worker_event(struct dtss_sched *s, struct dtss_time now, struct worker *w, uint32_t from);
void worker_due(struct dtss_sched *s, struct dtss_time now, struct worker *w); /* its timer fired */
void worker_lease_lost(struct dtss_sched *s, struct dtss_time now, struct worker *w);
void worker_arm(struct dtss_sched *s, struct worker *w);
uint32_t worker_used(const struct worker *w);

void worker_forget(struct dtss_sched *s, struct dtss_time now, struct worker *w,
		   uint32_t cause); /* It has no attempts. */

/* --- replaced.c --- */
/* Returns 1 if that incarnation of the worker is known to have no process left. */
int worker_outlived(const struct dtss_sched *s, const struct worker *w, uint64_t incarnation);
/* Returns 1 if an earlier incarnation, which may still be running, holds a lease under this worker's name. */
int worker_has_twin(const struct dtss_sched *s, const struct worker *w);

/* --- place.c --- */
uint64_t young_from_ns(const struct dtss_sched *s, const struct worker *w); /* where its oldest bucket begins */
void young_expire(struct dtss_sched *s, struct dtss_time now, struct worker *w);

/* --- dispatch.c --- */
void dispatch_queue(struct dtss_sched *s, struct task *t);          /* it became ready; room was reserved */
void dispatch_unqueue(struct dtss_sched *s, struct task *t);        /* it is ready no more */
void dispatch_changed(struct dtss_sched *s, struct requirement *n); /* One of its lines has moved. */
struct task *dispatch_head(const struct dtss_sched *s, const struct requirement *n); /* NULL: it has no task */
int dispatch_run(struct dtss_sched *s, struct dtss_time now, size_t *budget);        /* DTSS_E_NOMEM: not all yet */
/* Assigns the task and counts that against the budget. DTSS_E_NOMEM. */
int dispatch_grant(struct dtss_sched *s, struct dtss_time now, struct task *t, struct worker *w, size_t *budget);
int dispatch_pending(const struct dtss_sched *s);
void dispatch_park(struct dtss_sched *s, struct requirement *n); /* it is in the heap: no worker fits it now */
void dispatch_renumber(struct dtss_sched *s);
void dispatch_improved(struct dtss_sched *s, struct worker *w);
void dispatch_forget(struct dtss_sched *s, struct worker *w);

/* --- load_task.c: before it leads --- */
struct task *load_task_slot(struct dtss_sched *s, uint64_t id); /* made if there is none; NULL: no memory */
int load_task_undo(struct dtss_sched *s, struct task *t);       /* DTSS_E_NOMEM */
int load_task(struct dtss_sched *s, const struct dtss_task_record *r, const struct record_links *links,
	      uint32_t flags); /* enum dtss_record_flag */
struct load_spec {             /* a SPEC record, and the specification in it */
	uint64_t id;
	const void *record, *spec;
	size_t record_len, spec_len;
};
int load_spec(struct dtss_sched *s, const struct load_spec *in);

/* --- staged_key.c: keys of unfinished tasks, before it leads --- */
int staged_key_make(struct dtss_sched *s, struct queue *q, const struct dtss_task_spec *spec,
		    const struct load_spec *in, struct key **ret_key); /* DTSS_E_NOMEM */
void staged_key_add(struct dtss_sched *s, struct task *t, struct key *k);
void staged_key_drop(struct dtss_sched *s, struct task *t); /* Does nothing if t or its key is NULL. */
void staged_key_join(struct task *t);                       /* All records of the task are loaded. */
int staged_keys_merge(struct dtss_sched *s);                /* DTSS_E_NOMEM, DTSS_E_CORRUPT: nothing has changed. */

/* --- lead.c: of what was loaded --- */
uint64_t lead_left(int64_t since_ns, uint64_t wait_ns, int64_t wall_ns); /* of a wait that began then */
int lead_counted(const struct dtss_meta_record *meta);
int lead_whole(const struct dtss_sched *s, const struct task *t); /* all its records, of an id that was given out? */
/* Its specification, to be freed, or NULL; and its key, if it has one. DTSS_E_NOMEM, DTSS_E_CORRUPT. */
int lead_key(struct dtss_sched *s, struct task *t, struct dtss_task_spec **ret_spec);
int lead_sound(const struct dtss_sched *s, const struct task *t); /* do its attempts fit what it does? */
/* Its live attempt is on that worker, which it names. DTSS_E_CORRUPT: it cannot be. */
int lead_link(struct dtss_sched *s, struct task *t, struct worker *w);

/* --- restored.c: of what was restored --- */
int restored_sound(const struct dtss_sched *s);

/* --- submit.c; specifications are resolved --- */
/* Of what a key compares in it; bytes are its encoding. s->scratch is used. DTSS_E_NOMEM. */
int submit_key_hash(struct dtss_sched *s, const struct dtss_task_spec *spec, const void *bytes, size_t len,
		    uint64_t *ret_hash);

struct submit {
	struct dtss_task_spec *specs;
	const uint64_t *hashes; /* of that for which their keys stand; 0, or NULL: themselves */
	size_t count;
	const uint32_t *order;   /* in which they get their ids; NULL: as they stand, and none waits for another */
	struct dtss_after *room; /* then: for what those wait for that do */
	int is_check;            /* 1: the tasks are checked as retries, and none is created. */
};
int submit_all(struct dtss_sched *s, struct dtss_time now, struct submit *in, struct task **tasks,
	       dtss_task_id *ret_ids, uint8_t *ret_known);
/* Resolves one that may be of another version. */
int submit_import(struct dtss_sched *s, const struct dtss_task_spec *specs, size_t index, struct dtss_task_spec *ret);
/* A retry. kin is taken over, also on failure; key (or NULL) is that of a finished task, and becomes its own. */
int submit_again(struct dtss_sched *s, struct dtss_time now, const struct dtss_task_spec *spec, struct kin *kin,
		 struct key *key, struct task **ret_task);
/* An index of an array, with an id that was reserved for it. */
int submit_index(struct dtss_sched *s, struct dtss_time now, const struct dtss_task_spec *spec, uint64_t id);

/* --- encode.c --- */
void task_record(const struct task *t, struct dtss_task_record *ret_record);
size_t encode_task(const struct task *t, void *buf, size_t cap);
void attempt_view(const struct task *t, uint32_t index, struct dtss_attempt_view *ret_view);
size_t encode_attempt(const struct task *t, uint32_t index, void *buf, size_t cap);
size_t encode_removal(const struct removal *m, void *buf, size_t cap);
size_t encode_key(const struct key *k, void *buf, size_t cap);
size_t encode_once(const struct once *o, void *buf, size_t cap);
size_t encode_value(const struct value *v, void *buf, size_t cap);
size_t encode_worker(const struct worker *w, void *buf, size_t cap);
size_t encode_meta(const struct dtss_sched *s, void *buf, size_t cap);
size_t encode_absence(const struct dtss_sched *s, void *buf, size_t cap);
#define RECORD_SMALL_MAX 1024 /* every record but SPEC and WORKER fits */

#include "core/deps/depend.h"

/* The result is all 0 for a task without attempts. */
static inline const struct tries *task_tries(const struct task *t)
{
	static const struct tries none = { 0 };

	return t->tries ? t->tries : &none;
}

/* Appends an action without a cause, which the caller fills in. Call ring_reserve() first. */
static inline struct pending *ring_push(struct dtss_sched *s, uint32_t type, uint64_t seq)
{
	struct ring *r = &s->ring;
	struct pending *p = &r->at[(r->head + r->count) & (r->cap - 1)];

	DTSS_ASSERT(r->count < r->cap);
	DTSS_ASSERT(r->released <= r->count);
	p->seq = seq;
	p->type = type;
	p->cause = 0;
	/* what rests on nothing new may go at once, unless something older waits */
	if (r->released == r->count && seq <= s->stored_seq)
		r->released++;
	r->count++;
	return p;
}

/* Returns the task, even if it is done and not yet stored, or NULL. */
static inline struct task *task_any(const struct dtss_sched *s, uint64_t id)
{
	return id <= DTSS_TASK_ID_MAX ? ids_get(&s->tasks, id) : NULL;
}

/* Returns the task if it is not done, or NULL. */
static inline struct task *task_find(const struct dtss_sched *s, uint64_t id)
{
	struct task *t = task_any(s, id);

	return t && !t->done ? t : NULL;
}

/* Returns the first value that does not belong to a mailbox, or NULL. No later one does. */
static inline struct value *values_after_mail(const struct dtss_sched *s)
{
	return s->mail.last ? s->mail.last->next : s->value_first;
}

/* The block may be NULL. */
static inline void sched_free(struct dtss_sched *s, void *block, size_t size)
{
	if (block)
		s->mem.release(s->mem.ctx, block, size);
}

/* Returns 1 for blocked, held, delayed and ready. */
static inline int task_waits(uint32_t state)
{
	return state >= DTSS_TASK_BLOCKED && state <= DTSS_TASK_READY;
}

#endif
