// SPDX-License-Identifier: MIT

package dtss

import (
	"bytes"
	"context"
	"errors"
	"log"
	"net"
	"os"
	"sort"
	"strings"
	"sync"
	"time"
)

const (
	againMin = 5 * time.Millisecond
	againMax = time.Second
	patience = time.Minute // of Open
	stopWait = 5 * time.Second

	stayWait  = 5 * time.Second // A submitter tries this long to get back to its cell through a load balancer.
	stayAgain = 50 * time.Millisecond
)

// Jobs is a connection to a scheduler. It is safe for concurrent use by multiple goroutines. If the connection breaks,
// Jobs reconnects and resends the pending requests; the scheduler executes each request only once.
type Jobs struct {
	//	ask ── unsent ── put ──► asked, out ── write ══► ══ read ── answer ──► ask returns
	//	         ▲                 │
	//	         └── it breaks ────┘ and is asked again: each is done once
	path      string
	cluster   *cluster // nil unless the path has a scheme
	options   Options
	queueTags []string
	done      chan struct{} // it was closed
	gone      chan struct{} // nothing of it runs any more
	cells     sync.Map      // for SubmitTx: the queueCells by the name of a queue
	schedules sync.Map      // the scheduleDefinition of each schedule that has the name of its task
	writing   sync.Mutex    // keeps the bytes in order; it is taken before mu

	mu       sync.Mutex
	conn     net.Conn // nil: nobody is there
	why      error    // of that
	failed   bool     // The failure of the scheduler's store has been logged.
	out      []byte   // to be written
	corked   bool     // The frames being added go out with a pending heartbeat, to share its commit.
	more     chan struct{}
	token    uint64
	unsent   []*call
	asked    map[uint64]*call
	client   string // who it is
	name     string // its worker's
	greeting greeting
	shared   bool              // the store is on PostgreSQL
	identity []byte            // of the store; nil before the first welcome, or if it is in memory
	ended    error             // why done was closed
	vigils   map[uint64]*vigil // tasks whose end somebody waits for
	watching bool
	usesTx   bool    // SubmitTx ties the program to the cell that reads its outbox
	worker   *worker // nil: it has none yet

	submitted bool      // It has submitted tasks, on which later ones may depend.
	elsewhere time.Time // since when the address has led to another cell; only the goroutine that connects uses it

	replacement replacement // of an older automatic scheduler

	checkMissed time.Time // when the scheduler last failed to validate a task in time
}

type greeting struct {
	release     uint32
	incarnation uint64
	heartbeat   time.Duration
	grace       time.Duration // between a stop and its being too late
	session     uint64        // The number of welcomes so far, including this one.
	provisional bool          // A success may be reported before its result is stored; see dtss_link(7).
}

type call struct {
	token  uint64
	frame  []byte
	answer chan *reader
	failed chan error
	kind   uint32 // of a request; 0 for a watch
	sent   bool
	resent bool
	gone   bool // nobody waits for it

	hasSubmitter bool // The frame ends with that field.
}

// Open is like the function Open, but uses these options.
func (o Options) Open(ctx context.Context, path string) (*Jobs, error) {
	if o.StopWait < 0 {
		return nil, fail(-2, "StopWait is %v, but must not be negative", o.StopWait)
	}
	if o.SoftStop < 0 {
		return nil, fail(-2, "SoftStop is %v, but must not be negative", o.SoftStop)
	}
	if o.Prefetch < -1 || o.Prefetch > prefetchMax {
		return nil, fail(-2, "Prefetch is %d, but must be -1 (off) to %d", o.Prefetch, prefetchMax)
	}
	if o.StopWait == 0 {
		o.StopWait = stopWait
	}
	if o.Token == "" {
		o.Token = strings.TrimSpace(os.Getenv("DTSS_TOKEN"))
	}
	if strings.ContainsAny(o.Token, "\r\n") {
		return nil, fail(-2, "the token must not contain a line break")
	}
	if err := o.checkWorker(); err != nil {
		return nil, err
	}
	path, err := storeOf(path)
	if err != nil {
		return nil, err
	}
	tags, err := queueTags(o.Queues)
	if err == nil {
		err = o.resolveTLS(path)
	}
	if err != nil {
		return nil, err
	}
	j := &Jobs{path: anchored(path), options: o, queueTags: tags, done: make(chan struct{}), gone: make(chan struct{}),
		asked: map[uint64]*call{}, vigils: map[uint64]*vigil{}}
	if schemeOf(path) != "" {
		if j.cluster, err = newCluster(path, o.Token); err != nil {
			return nil, err
		}
		if j.cluster.tls != nil {
			*j.cluster.tls = tlsFiles{o.CA, o.ClientCert, o.ClientKey}
		}
	}
	start := j.start
	if o.AllowOffline && j.cluster != nil {
		start = j.startOffline
	}
	w, err := start(ctx)
	if err != nil {
		return nil, err
	}
	go j.keep(w)
	return j, nil
}

// checkWorker rejects a name that the scheduler could not decode, and would report as data of a newer version.
func (o Options) checkWorker() error {
	if len(o.Worker) > nameMax {
		return fail(ErrInvalid.Code, "Worker has %d bytes, but a name can have at most %d", len(o.Worker), nameMax)
	}
	return checkNUL("Worker", o.Worker)
}

func later(again time.Duration) time.Duration {
	if again*2 > againMax {
		return againMax
	}
	return again * 2
}

// Close closes the connection and ends all calls in progress. Tasks that this program was running become available to
// other workers immediately.
func (j *Jobs) Close() error {
	if conn := j.end(ErrClosed); conn != nil {
		conn.SetWriteDeadline(time.Now().Add(againMax))
		j.flush(conn)
		conn.Close()
	}
	<-j.gone
	return nil
}

// end has all calls return; once, it gives the connection that there is.
func (j *Jobs) end(why error) net.Conn {
	j.mu.Lock()
	defer j.mu.Unlock()
	select {
	case <-j.done:
		return nil
	default:
		j.ended = why
		if j.worker != nil {
			j.worker.lastWord()
		}
		j.send(thing(kindBye, 2, func(*writer) {}))
		close(j.done)
		return j.conn
	}
}

// interrupt ends what waits on the connection when ctx does, until it is called off.
func interrupt(ctx context.Context, conn net.Conn) (off func()) {
	over := make(chan struct{})
	go func() {
		select {
		case <-ctx.Done():
			conn.SetDeadline(time.Unix(1, 0))
			<-over
		case <-over:
		}
	}()
	return func() { over <- struct{}{} } // It waits for the goroutine, so that a later end of ctx spares the connection.
}

// join begins a link: hello, and welcome.
func (j *Jobs) join(ctx context.Context) (w *wire, err error) {
	if j.cluster != nil {
		w, err = j.cluster.dial(ctx)
	} else {
		w, err = dialWithToken(ctx, j.path, j.options.Token)
	}
	if err != nil {
		return nil, err
	}
	if j.cluster.canFailOver() {
		w.SetReadDeadline(time.Now().Add(memberWait))
	}
	defer interrupt(ctx, w)()
	if err := j.greet(w, false); err != nil {
		w.Close()
		return nil, err
	}
	if j.cluster != nil {
		w.jobs, w.canFailOver = j, j.cluster.canFailOver()
	}
	return w, nil
}

// mayMove reports whether the program can continue in another cell. A worker belongs to its cell, and only that cell
// knows whether it has executed a submit or a send that got no response.
func (j *Jobs) mayMove() bool {
	j.mu.Lock()
	defer j.mu.Unlock()
	for _, c := range j.unsent {
		if c.sent && !c.gone && (c.kind == askSubmit || c.kind == askSend) {
			return false
		}
	}
	return j.worker == nil && !j.usesTx
}

// prefersToStay reports whether the program should try again to reach its cell. A task can depend only on tasks of one
// cell, so a submitter moves only if its cell stays out of reach.
func (j *Jobs) prefersToStay() bool {
	j.mu.Lock()
	defer j.mu.Unlock()
	return j.submitted && time.Since(j.elsewhere) < stayWait
}

// otherCell handles the refusal of another cell. own is the identity that the cell map has for the program's cell, or
// zeros if that cell was removed. If it was restored, that cell itself must report it.
func (j *Jobs) otherCell(c *wire, own []byte) error {
	removed := bytes.Equal(own, make([]byte, len(own)))
	if j.elsewhere.IsZero() {
		j.elsewhere = time.Now()
	}
	if j.mayMove() && (removed || !j.prefersToStay() && (j.identity == nil || bytes.Equal(own, j.identity))) {
		return j.greet(c, true)
	}
	if removed {
		return ErrReplaced
	}
	return fail(ErrNotLeader.Code, "%s leads to another cell; a worker, a user of SubmitTx, or a client whose submit "+
		"got no response keeps dialling until it reaches its own cell", j.path)
}

// greet sends the hello; if the program is moving to another cell, that of a new client.
func (j *Jobs) greet(c *wire, moving bool) error {
	j.mu.Lock()
	again, name := uint8(0), j.options.Worker
	if j.worker != nil {
		again, name = 1, j.name
	}
	hello := thing(kindHello, 2, func(w *writer) {
		w.u32(release)
		w.u8(again)
		if moving {
			w.text("")
		} else {
			w.text(j.client)
		}
		w.text(name)
	})
	j.mu.Unlock()
	if _, err := c.Write(hello); err != nil {
		return fail(-21, "%s: %v", j.path, err)
	}
	kind, r, err := receive(c.in)
	if err != nil {
		return fail(-21, "%s: %v", j.path, err)
	}
	if kind != kindWelcome {
		return fail(-13, "%s: the scheduler did not send a welcome message", j.path)
	}
	result := r.i32()
	if result == ErrReplaced.Code { // That scheduler is about to exit.
		result = ErrClosed.Code
	}
	if result == ErrDenied.Code {
		return fail(result, "%s: %s", j.path, tokenRequired)
	}
	g := greeting{release: r.u32()}
	durable := r.u8() != 0
	identity := append([]byte{}, r.take(16)...)
	r.u64() // epoch
	g.incarnation = r.u64()
	g.heartbeat = time.Duration(r.u64()) * time.Millisecond
	g.grace = time.Duration(r.u64()) * time.Millisecond
	client, name := r.text(), r.text()
	if result == ErrNotLeader.Code { // A standby may not know the identity of its store yet.
		if !moving && r.text() == "other cell" { // text-match: a constant of the protocol
			return j.otherCell(c, identity)
		}
		return fail(result, "%s", j.path)
	}
	if result != ErrClosed.Code && !r.bad && !moving && j.identity != nil && !bytes.Equal(identity, j.identity) {
		return ErrReplaced
	}
	if result == ErrIO.Code || result == ErrCorrupt.Code {
		j.reportFailedStore()
	}
	if result < 0 {
		return fail(result, "%s", j.path)
	}
	if err := j.checkRelease(g); err != nil && !r.bad {
		return err
	}
	g.provisional = r.text() == "sqlite"
	if r.bad {
		return fail(-13, "%s: the scheduler's welcome message is truncated", j.path)
	}
	j.mu.Lock()
	defer j.mu.Unlock()
	if moving && j.worker != nil { // It has started a worker meanwhile, which has the old cell's name.
		return fail(ErrNotLeader.Code, "%s", j.path)
	}
	g.session = j.greeting.session + 1
	j.client, j.name, j.greeting, j.failed = client, name, g, false
	j.shared = j.cluster != nil && j.cluster.shared
	if durable { // An in-memory store is new after every restart, and programs outlive that.
		j.identity = identity
	}
	return nil
}

// session returns a number that changes with each new connection.
func (j *Jobs) session() uint64 {
	j.mu.Lock()
	defer j.mu.Unlock()
	return j.greeting.session
}

// reportFailedStore logs once per failure, because a worker has no call that would return the error.
func (j *Jobs) reportFailedStore() {
	j.mu.Lock()
	isNew := j.worker != nil && !j.failed
	j.failed = j.failed || isNew
	j.mu.Unlock()
	if isNew {
		log.Printf("dtss: cannot connect: the scheduler's store has failed (see the scheduler's log); retrying")
	}
}

// keep serves one connection after the other.
func (j *Jobs) keep(w *wire) {
	defer close(j.gone)
	ctx, cancel := context.WithCancel(context.Background())
	defer cancel()
	go func() {
		<-j.done
		cancel()
	}()
	direct, broke := "", time.Now()
	for again := time.Duration(0); ; {
		if w != nil {
			j.serve(w)
			again, direct, broke, j.elsewhere = 0, w.direct, time.Now(), time.Time{}
		}
		if j.path == "" { // what was in memory is gone with its scheduler
			j.end(ErrClosed)
			return
		}
		j.replaceIfDue(ctx)
		j.shareMembers()
		select {
		case <-j.done:
			return
		case <-time.After(again):
		}
		since := time.Now()
		var err error
		w, err = j.join(ctx)
		if err == ErrReplaced { // The program's task IDs and attempts mean nothing in another store.
			j.end(err)
			return
		}
		again = later(again + againMin/2)
		if often := j.greeting.heartbeat; again > often { // that nobody is there renews short leases
			again = often
		}
		if again > stayAgain && j.prefersToStay() {
			again = stayAgain
		}
		j.absent(err, since, time.Since(broke), errors.Is(err, ErrNotFound) && direct != "" && !j.cluster.shared && refuses(ctx, direct))
	}
}

// absent takes note of why nobody is there.
func (j *Jobs) absent(err error, since time.Time, down time.Duration, nobodyLeads bool) {
	j.mu.Lock()
	defer j.mu.Unlock()
	j.why = err
	j.deny(err, down)
	if j.worker == nil {
		return
	}
	if errors.Is(err, ErrStale) { // the next greeting is that of a program without a worker
		j.worker.lose(ErrStale)
		j.worker = nil
	} else if nobodyLeads {
		j.worker.alone(since)
	}
}

// serve reads until the connection breaks.
func (j *Jobs) serve(c *wire) {
	more, over := make(chan struct{}, 1), make(chan struct{})
	defer close(over)
	defer c.Close()
	j.mu.Lock()
	select {
	case <-j.done:
		j.mu.Unlock()
		return
	default:
	}
	if j.declines() {
		j.mu.Unlock()
		return
	}
	j.conn, j.out, j.more = c, nil, more
	j.put()
	if j.worker != nil {
		j.worker.again()
	}
	j.mu.Unlock()
	go j.write(c, more, over)
	for {
		kind, r, err := receive(c.in)
		if err == nil {
			err = j.take(kind, r, c.canFailOver, c.in.Buffered() > 0)
		}
		if err != nil {
			if j.cluster != nil && !errors.Is(err, ErrNotLeader) { // A scheduler that closes a link is quick to respond.
				j.cluster.first = c.index
			}
			j.broken(err)
			return
		}
	}
}

// broken makes what was not answered unsent, in its order.
func (j *Jobs) broken(err error) {
	j.mu.Lock()
	defer j.mu.Unlock()
	j.conn, j.why = nil, err
	var again []*call
	for token, c := range j.asked {
		again = append(again, c)
		delete(j.asked, token)
	}
	sort.Slice(again, func(a, b int) bool { return again[a].token < again[b].token })
	j.unsent = append(again, j.unsent...)
}

func (j *Jobs) write(conn net.Conn, more, over chan struct{}) {
	for {
		select {
		case <-more:
			j.flush(conn)
		case <-over:
			return
		}
	}
}

func (j *Jobs) flush(conn net.Conn) {
	j.writing.Lock()
	defer j.writing.Unlock()
	j.mu.Lock()
	var out []byte
	if j.conn == conn {
		out, j.out = j.out, nil
	}
	j.mu.Unlock()
	if len(out) == 0 {
		return
	}
	if _, err := conn.Write(out); err != nil {
		conn.Close() // The reader notices.
	}
}

// send has the bytes written, when somebody is there. The caller holds the lock.
func (j *Jobs) send(frame []byte) {
	if j.conn == nil {
		return
	}
	if j.out = append(j.out, frame...); j.corked {
		return
	}
	select {
	case j.more <- struct{}{}:
	default:
	}
}

// put sends what may be on its way. The caller holds the lock.
func (j *Jobs) put() {
	for j.conn != nil && len(j.unsent) > 0 && len(j.asked) < askedMax {
		c := j.unsent[0]
		j.unsent = j.unsent[1:]
		if !c.gone {
			j.asked[c.token], c.sent, c.resent = c, true, c.sent
			if c.hasSubmitter && j.greeting.release < submitterRelease {
				c.dropSubmitter()
			}
			j.send(c.frame)
		}
	}
}

func (j *Jobs) take(kind uint8, r *reader, canFailOver, hasMore bool) error {
	j.mu.Lock()
	defer j.mu.Unlock()
	if w := j.worker; w != nil && w.receiving != hasMore {
		if w.receiving = hasMore; w.news {
			w.advance()
		}
	}
	if kind != kindAnswer {
		if j.worker != nil {
			j.worker.take(kind, r)
		}
		return nil
	}
	token := r.u64()
	if c := j.asked[token]; c != nil {
		if canFailOver && deposed(*r) {
			return ErrNotLeader
		}
		if c.resent && changesState(c.kind) {
			markUnknown(*r)
		}
		delete(j.asked, token)
		c.answer <- r
		j.put()
	}
	return nil
}
