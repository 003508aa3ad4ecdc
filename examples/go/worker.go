// SPDX-License-Identifier: MIT

package dtss

import (
	"bytes"
	"context"
	"log"
	"sync"
	"time"
)

const (
	gather      = 100 * time.Millisecond
	briefTask   = 2 * time.Millisecond // A heartbeat waits this long for attempts that have just been assigned.
	tellAgain   = time.Second          // a report that was not acknowledged
	timeoutSkew = time.Second          // The scheduler may notice a timeout this much earlier than the worker.

	// A worker receives the tasks that need a protocol release only if it has the tag of that release.
	knowsRelease = "dtss:2"
	knowsMembers = "dtss:3" // It also receives the member list.
	takesLarge   = "dtss:4" // larger payloads
	takesStrict  = "dtss:5" // strict tasks
)

// A worker is this program at work. It speaks as an agent does: man pages dtss_link(7) and dtss_failure_model(7). Its lock is
// that of its Jobs.
type worker struct {
	j       *Jobs
	handle  Handler // nil: Work has returned
	slots   int
	leaving bool      // it takes nothing new
	left    uint64    // the first heartbeat that said so; 0: none did
	leaveBy time.Time // it need not be answered after that
	stopBy  time.Time // the stop deadline, when Work cancels the remaining handlers; zero until it shuts down
	err     error     // it can be given nothing any more
	wait    sync.WaitGroup
	changed chan struct{}

	handling int             // handlers that have not returned
	storing  context.Context // ends when Work no longer waits for results to be stored
	working  context.Context // the context of Work

	prefetched []*Attempt // These wait for a slot, in the order of their fencing tokens.
	receiving  bool       // More messages have arrived, and are about to be read.
	offered    bool       // A heartbeat has offered to prefetch.

	held      map[uint64]*Attempt // by fence
	active    map[uint64]*Attempt // by task: the newest attempt, while it occupies a slot
	unlisted  int                 // attempts that have not ended and that no heartbeat has listed yet
	orphans   int                 // that still run
	news      bool                // the scheduler should know at once
	newsAt    time.Time           // since then
	announced bool                // A submission is being prepared.
	beaten    time.Time
	number    uint64 // of the last heartbeat
	heard     uint64 // the last that was answered
	heardAt   time.Time
	sent      [sentMax]time.Time
	orphan    time.Duration // so long work goes on while connections are refused
	members   memberList

	started   time.Time
	described bool // The description of its process was sent to this leader on this connection.

	reportedSession uint64 // the last session for which it has logged that the scheduler is too old

	incarnation uint64
	identity    []byte
	epoch       uint64
	fence       uint64 // the highest seen
	every       time.Duration
	grace       time.Duration
	lease       time.Duration
	diskFull    bool // The last response reported that the scheduler's disk is full.

	declines declineLog
}

func newWorker(j *Jobs) *worker {
	return &worker{j: j, changed: make(chan struct{}, 1), held: map[uint64]*Attempt{}, active: map[uint64]*Attempt{},
		identity: make([]byte, 16), started: time.Now(),
		incarnation: j.greeting.incarnation, every: j.greeting.heartbeat, grace: j.greeting.grace}
}

func (w *worker) change() {
	if !w.news {
		w.news, w.newsAt = true, time.Now()
	}
	w.wake()
}

// advance is change for the steps of an attempt. Brief attempts that were assigned together often end together, so the
// heartbeat waits for them for a moment. That saves the scheduler a commit for each start.
func (w *worker) advance() {
	if !w.news || !w.gathers() {
		w.change()
	}
}

// isStopping reports whether Work's context has ended, even if Work has not noticed that yet.
func (w *worker) isStopping() bool {
	return w.leaving || (w.working != nil && w.working.Err() != nil)
}

// gathers reports whether a heartbeat should wait for more reports, because work has just arrived or plenty is at hand.
func (w *worker) gathers() bool {
	return w.unlisted > 0 || w.receiving || len(w.prefetched) > w.j.prefetchLimit()/2
}

// announce lets a pending heartbeat wait briefly for a submission, so that the scheduler stores both in one commit.
func (j *Jobs) announce() {
	if j == nil {
		return
	}
	j.mu.Lock()
	defer j.mu.Unlock()
	if j.worker != nil {
		j.worker.announced = true
	}
}

// accompany sends the heartbeat that has waited for the announced submission.
func (w *worker) accompany() {
	w.announced = false
	if w.news && !w.gathers() && w.handle != nil && w.err == nil && w.number-w.heard < unheardMax {
		w.beat(time.Now())
	}
}

// wake has Work look at what there is to do.
func (w *worker) wake() {
	select {
	case w.changed <- struct{}{}:
	default:
	}
}

// again is for a new connection: what was said over the old one may be lost.
func (w *worker) again() {
	w.members.mustEcho, w.described = false, false
	for _, a := range w.held {
		a.startTold, a.endTold = time.Time{}, time.Time{}
	}
	w.change()
}

func (w *worker) halt(a *Attempt, cause uint8) {
	if a.stop != 0 || a.state == ended {
		return
	}
	a.stop = cause
	if !a.returnAt.IsZero() {
		w.dequeue(a)
		w.end(a, nil)
		a.outcome = returned
	} else if a.cancel != nil {
		// If the context is about to expire anyway, let it, so that its error is DeadlineExceeded.
		if cause != causeTimeout || a.deadline.IsZero() || time.Until(a.deadline) > timeoutSkew {
			a.cancel()
		}
		a.state = stopping
	}
}

func (w *worker) stop(a *Attempt, cause uint8) {
	w.j.mu.Lock()
	defer w.j.mu.Unlock()
	w.halt(a, cause)
}

// leave takes no new tasks, and gives back those that have not started. With interrupt, it also stops running handlers.
func (w *worker) leave(interrupt bool) {
	w.j.mu.Lock()
	defer w.j.mu.Unlock()
	w.leaving, w.left, w.leaveBy = true, 0, time.Now().Add(w.j.options.StopWait)
	if w.stopBy.IsZero() {
		w.stopBy = time.Now().Add(w.j.options.SoftStop)
	}
	w.recall()
	for _, a := range w.held {
		if interrupt || a.cancel == nil {
			w.halt(a, causeReleased)
		}
	}
	w.change()
}

func (w *worker) lost(err error) {
	w.j.mu.Lock()
	defer w.j.mu.Unlock()
	w.lose(err)
}

// lose stops everything: its ends are nobody's business any more. The caller holds the lock.
func (w *worker) lose(err error) {
	if w.err == nil {
		w.err = err
	}
	w.disown()
	w.change()
}

func (w *worker) disown() {
	for fence, a := range w.held {
		w.halt(a, causeLost)
		if a.state != ended {
			a.orphan = true
			w.orphans++
		}
		delete(w.held, fence)
		delete(w.active, a.Task)
	}
	w.unlisted = 0
}

// alone renews the leases, as far as nobody else can have the tasks: whoever leads after that time begins with whole ones.
func (w *worker) alone(since time.Time) {
	if until := w.heardAt.Add(w.orphan); since.After(until) {
		since = until
	}
	for _, a := range w.held {
		w.renewLeaderless(a, since)
	}
}

// parted says whether a worker that leaves is done: the server has confirmed every end and gives it nothing more, or has had its
// time to do so.
func (w *worker) parted(now time.Time) bool {
	confirmed := len(w.held) == 0 && w.left != 0 && w.heard >= w.left
	return w.leaving && w.handling == 0 && (confirmed || !now.Before(w.leaveBy))
}

// round does what is due: how long there is nothing to do then, and whether Work is over.
func (w *worker) round() (time.Duration, bool) {
	w.j.mu.Lock()
	defer w.j.mu.Unlock()
	now := time.Now()
	if w.err != nil || w.parted(now) {
		return 0, true
	}
	w.fill(now)
	every := w.every
	if len(w.prefetched) > 0 && prefetchPoll < every {
		every = prefetchPoll
	}
	next := w.beaten.Add(every)
	if w.news {
		next = now
		if w.number-w.heard >= unheardMax {
			next = w.beaten.Add(gather)
		} else if w.gathers() || w.announced {
			next = w.newsAt.Add(briefTask)
		}
	}
	if !next.After(now) {
		w.beat(now)
		next = now.Add(every)
	}
	for _, a := range w.held {
		if term := w.term(a); !term.After(now) {
			w.halt(a, causeLost)
		} else if term.Before(next) {
			next = term
		}
		next = a.sendProgress(now, next)
	}
	if w.leaving && w.handling == 0 && w.leaveBy.Before(next) {
		next = w.leaveBy
	}
	return next.Sub(now), false
}

// take is what came for the worker.
func (w *worker) take(kind uint8, r *reader) {
	switch kind {
	case kindAcknowledged:
		w.acknowledged(r)
	case kindAssignment:
		w.assigned(r, time.Now())
	case kindRenewed:
		if n := r.u64(); n <= w.number && w.number-n < sentMax {
			w.assigned(r, w.sent[n%sentMax])
		}
	case kindStop:
		w.stopped(r)
	}
}

// follow takes note of who leads. The caller has seen that it is nobody older.
func (w *worker) follow(epoch uint64) {
	if epoch > w.epoch {
		w.members.void()
		w.described = false
		for _, a := range w.held { // the one before may have left it work for longer
			if now := time.Now(); a.from.After(now) {
				a.from = now
			}
		}
	}
	w.epoch = epoch
}

func (w *worker) acknowledged(r *reader) {
	identity, number, incarnation, epoch := r.take(16), r.u64(), r.u64(), r.u64()
	result, lease, every := r.i32(), r.u64(), r.u64()
	if r.bad || incarnation != w.incarnation || number > w.number {
		return
	}
	if number == 0 { // The scheduler leaves, and its next answer will say for how long.
		w.change()
		return
	}
	if !bytes.Equal(identity, w.identity) && !bytes.Equal(identity, make([]byte, 16)) {
		if !bytes.Equal(w.identity, make([]byte, 16)) {
			w.disown()
			w.epoch, w.fence, w.members = 0, 0, memberList{}
		}
		w.identity = append([]byte{}, identity...)
	}
	if epoch < w.epoch {
		return
	}
	w.follow(epoch)
	if number > w.heard {
		w.heard = number
		if w.leaving || w.news {
			w.wake()
		}
	}
	if result == ErrStale.Code { // the next connection brings another name
		w.lose(ErrStale)
		w.j.worker = nil
		if w.j.conn != nil {
			w.j.conn.Close()
		}
		return
	}
	if result == ErrDenied.Code {
		w.lose(fail(result, "this token has another role or other queues; "+
			"create a worker token with `dtss token create NAME --role worker`"))
		return
	}
	if result == 0 {
		w.lease, w.every = time.Duration(lease)*time.Millisecond, time.Duration(every)*time.Millisecond
		w.describe()
	}
	wasFull := w.diskFull
	w.diskFull = false
	for n := r.u32(); n > 0 && !r.bad; n-- {
		w.acked(r)
	}
	if w.diskFull && !wasFull {
		log.Printf("dtss: the scheduler's disk is full; no job starts or finishes until it has space")
	}
	if result == 0 && w.number-number < sentMax {
		w.renew(r, number)
	}
}

// acked takes one report that need not be sent again.
func (w *worker) acked(r *reader) {
	r.u64() // task
	fence, kind, result := r.u64(), r.u8(), r.i32()
	a := w.held[fence]
	switch {
	case fence == 0 && result == ErrNoSpace.Code:
		w.diskFull = true
	case a == nil:
	case kind == 2 && a.state == ended:
		delete(w.held, fence)
		if w.leaving {
			w.wake()
		}
	case kind == 1:
		a.startAcked = true
		if result < 0 {
			w.halt(a, causeLost)
		}
	}
}

// renew counts leases from when that heartbeat was sent: the scheduler cannot have counted from earlier.
func (w *worker) renew(r *reader, number uint64) {
	var away, orphan uint64
	news := uint32(0)
	if len(r.b) > 0 {
		news = r.u32()
	}
	if news&1 != 0 {
		r.u32() // release
	}
	if news&2 != 0 {
		away = r.u64()
	}
	if news&4 != 0 {
		orphan = r.u64()
	}
	if news&8 != 0 {
		r.u64() // watched
	}
	sent := w.sent[number%sentMax]
	if sent.After(w.heardAt) {
		w.heardAt, w.orphan = sent, time.Duration(orphan)*time.Millisecond
	}
	if news&16 != 0 && w.members.learn(r, sent) {
		w.change()
	}
	if news&32 != 0 {
		w.learnTerms(r, sent)
	}
	from := sent.Add(time.Duration(away) * time.Millisecond)
	for _, a := range w.held {
		if a.listed == 0 || a.listed > number {
			continue
		}
		a.covered = a.covered || news&16 != 0
		if from.After(a.from) {
			a.from, a.lease = from, w.lease
		}
	}
}

func (w *worker) assigned(r *reader, from time.Time) {
	a := &Attempt{Task: r.u64(), Fence: r.u64(), jobs: w.j, worker: w, state: leased, ended: make(chan struct{}), from: from}
	epoch, incarnation := r.u64(), r.u64()
	a.lease = time.Duration(r.u64()) * time.Millisecond
	a.Number = int(r.u32())
	r.u32() // the length of what follows
	a.specified(r.inner())
	if len(r.b) > 0 {
		news := r.u32()
		if news&assignToken != 0 {
			a.link.token = r.text()
		}
		if news&assignNoSteps != 0 {
			a.book.history = historyNone
		} else if news&assignContinued != 0 {
			a.book.history = historyContinued
		}
		a.output.isReplaying = news&assignResumed != 0
	}
	if r.bad || w.handle == nil || w.err != nil || w.orphans > 0 || incarnation != w.incarnation || epoch < w.epoch ||
		a.Fence <= w.fence || !time.Now().Before(w.term(a)) {
		return // late, or twice, or not for this worker
	}
	w.follow(epoch)
	w.fence, a.covered = a.Fence, w.members.covers(w.lease)
	for _, older := range w.prefetched {
		if older.Task == a.Task {
			w.halt(older, causeLost)
			break
		}
	}
	isFull, mayWait := w.active[a.Task] == nil && len(w.active) >= w.slots, w.offered && a.Number == 1
	// An older leader can resend an assignment that its predecessor has made.
	givesBack := w.isStopping() || w.awaitsUpgrade()
	w.held[a.Fence] = a
	switch {
	case mayWait && (givesBack || (isFull && len(w.prefetched) >= w.j.prefetchLimit())):
		a.state, a.outcome = ended, returned
	case givesBack:
		a.state, a.cause = ended, causeReleased
	case isFull && mayWait:
		a.returnAt = time.Now().Add(prefetchWait * time.Millisecond)
		w.prefetched = append(w.prefetched, a)
		w.unlisted++
	case isFull:
		a.state, a.cause, a.message = ended, causeRejected, "the worker has no free slot"
	default:
		w.unlisted++
		w.launch(a)
	}
	w.advance()
}

// specified takes what a handler needs to know of a specification.
func (a *Attempt) specified(r *reader) {
	t, owner, mask := decodeOwnedTask(r)
	a.isCheck, a.isAttached = mask&newsChecks != 0, mask&newsAncestors != 0
	a.Owner, a.MaxAttempts, a.timeout, a.after = owner, t.Attempts, t.Timeout, t.After
	a.allow = t.Allow
	if t.Unique {
		a.uniqueKey = t.Key
	}
	for _, tag := range t.Tags {
		a.hasInputs = a.hasInputs || tag == inputsTag
	}
	a.Name, a.Argv, a.Payload, a.Queue, a.Labels, a.Headers = t.Name, t.Argv, t.Payload, t.Queue, t.Labels, t.Headers
	if a.MaxAttempts == 0 {
		a.MaxAttempts = 1
	}
	if a.Queue == "" {
		a.Queue = "default"
	}
}

func (w *worker) stopped(r *reader) {
	r.u64() // task
	fence, epoch, incarnation, cause := r.u64(), r.u64(), r.u64(), r.u8()
	if r.bad || incarnation != w.incarnation || epoch < w.epoch {
		return
	}
	w.follow(epoch)
	if cause == causeReleased { // The scheduler waits to hear which attempts have started, and those continue.
		w.recall()
		w.beat(time.Now())
	} else if a := w.held[fence]; a != nil {
		w.halt(a, cause)
	} else if fence > w.fence {
		w.fence = fence // it has overtaken the assignment
		w.change()
	}
}
