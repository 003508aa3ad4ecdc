// SPDX-License-Identifier: MIT

package dtss

import (
	"bufio"
	"bytes"
	"context"
	"errors"
	"fmt"
	"io"
	"log"
	"net"
	"strings"
	"testing"
	"time"
)

func upgradeMessage(scheduler int, subject string) string {
	return fmt.Sprintf("runs release 0.%d, which is too old for this %s; upgrade the scheduler first", scheduler, subject)
}

// pretendLastRelease makes the scheduler look older until the next connection.
func pretendLastRelease(j *Jobs) {
	j.mu.Lock()
	defer j.mu.Unlock()
	j.greeting.release = lastRelease
	if j.worker != nil {
		j.worker.change()
	}
}

func greetRelease(scheduler uint32) error {
	near, far := net.Pipe()
	defer near.Close()
	go io.Copy(io.Discard, far)
	go far.Write(thing(kindWelcome, 2, func(w *writer) {
		w.u32(0) // result
		w.u32(scheduler)
		w.b = append(w.b, make([]byte, 1+16+4*8)...) // durability, identity, epoch, incarnation and two durations
		w.texts([]string{"client", "worker", "sqlite"})
	}))
	return (&Jobs{}).greet(&wire{Conn: near, in: bufio.NewReader(near)}, false)
}

func TestAClientRefusesASchedulerBeforeTheLastRelease(t *testing.T) {
	err := greetRelease(lastRelease - 1)
	if !errors.Is(err, ErrVersion) || !strings.HasSuffix(err.Error(), upgradeMessage(lastRelease-1, "client")) {
		t.Error(err)
	}
	for scheduler := uint32(lastRelease); scheduler <= release+1; scheduler++ {
		must(t, greetRelease(scheduler))
	}
}

func TestOnlyAnOlderSchedulerIsBlamedForAnUnknownRequest(t *testing.T) {
	const unknownType = 9999
	ctx, j := working(t, Options{}, nil)
	if _, err := j.ask(ctx, unknownType, func(*writer) {}); !errors.Is(err, ErrVersion) || strings.Contains(err.Error(), "upgrade") {
		t.Error(err)
	}
	pretendLastRelease(j)
	_, err := j.ask(ctx, unknownType, func(*writer) {})
	if !errors.Is(err, ErrVersion) || !strings.HasSuffix(err.Error(), upgradeMessage(lastRelease, "request")) {
		t.Error(err)
	}
	if _, err := j.Get(ctx, 99); !errors.Is(err, ErrNotFound) || strings.Contains(err.Error(), "upgrade") {
		t.Error(err)
	}
}

func TestAWorkerOfAnOlderSchedulerOnlyFinishesItsTasks(t *testing.T) {
	var logged bytes.Buffer
	output := log.Writer()
	defer log.SetOutput(output)
	log.SetOutput(&logged)
	started, finish := make(chan struct{}, 2), make(chan struct{})
	ctx, j := working(t, Options{}, func(context.Context, *Attempt) ([]byte, error) {
		started <- struct{}{}
		<-finish
		return nil, nil
	})
	running := submit(ctx, t, j, Task{})
	<-started
	pretendLastRelease(j)
	for hasSlots := true; hasSlots; time.Sleep(5 * time.Millisecond) {
		workers, err := j.Workers(ctx)
		must(t, err)
		hasSlots = workers[0].Slots > 0
	}
	waiting := submit(ctx, t, j, Task{})
	close(finish)
	if o, err := j.Wait(ctx, running); err != nil || o.State != Succeeded || o.Attempts != 1 {
		t.Error(o, err)
	}
	if o, err := j.Get(ctx, waiting); err != nil || o.State != Ready || o.Attempts != 0 {
		t.Error(o, err)
	}

	j.mu.Lock()
	j.conn.Close() // The next welcome has the true release.
	j.mu.Unlock()
	if o, err := j.Wait(ctx, waiting); err != nil || o.State != Succeeded || o.Attempts != 1 {
		t.Error(o, err)
	}
	log.SetOutput(output)
	if strings.Count(logged.String(), upgradeMessage(lastRelease, "worker")) != 1 {
		t.Errorf("the log is %q", &logged)
	}
}

func TestAWorkerGivesBackTheAssignmentOfAnOlderScheduler(t *testing.T) {
	w := newWorker(&Jobs{greeting: greeting{release: lastRelease}})
	w.slots, w.handle = 1, func(context.Context, *Attempt) ([]byte, error) { panic("the task has started") }
	var assignment writer
	for _, number := range []uint64{1, 1, 0, 0, 30000} { // task, fence, epoch, incarnation and lease
		assignment.u64(number)
	}
	spec := (&Task{Name: "a"}).spec()
	assignment.u32(1) // attempt
	assignment.u32(uint32(len(spec)))
	w.assigned(&reader{b: append(assignment.b, spec...)}, time.Now())
	if a := w.held[1]; a == nil || a.state != ended || a.cause != causeReleased || len(w.active) > 0 {
		t.Errorf("the worker holds %+v", a)
	}
}

func TestAWorkerHasTheTagOfEachRelease(t *testing.T) {
	var tags []string
	for r := 2; r <= release; r++ {
		tags = append(tags, fmt.Sprint("dtss:", r))
	}
	ctx, j := working(t, Options{}, func(context.Context, *Attempt) ([]byte, error) { return nil, nil })
	if o, err := j.Wait(ctx, submit(ctx, t, j, Task{Tags: tags})); err != nil || o.State != Succeeded {
		t.Error(o, err)
	}
}
