// SPDX-License-Identifier: MIT

package dtss

import (
	"bytes"
	"context"
	"crypto/sha256"
	"errors"
	"fmt"
	"strings"
	"time"
)

// This file makes a submit or a send happen once, however often its handler runs.

const (
	replayWait = time.Second // Other goroutines get this long to replay their calls before a new call counts as changed.
	replayPoll = 5 * time.Millisecond
)

// A digest identifies the arguments of a call, in every process.
type digest struct{ parts writer }

func (d *digest) add(parts ...string) {
	for _, part := range parts {
		d.parts.text(part)
	}
}

// addJSON adds a value, without the random member name of the jobs in it.
func (d *digest) addJSON(text []byte) {
	d.add(string(bytes.ReplaceAll(text, []byte(jobPrefix), []byte(`{"$job":`))))
}

func (d *digest) String() string {
	sum := sha256.Sum256(d.parts.b)
	return fmt.Sprintf("%x", sum[:8])
}

// A recordedCall is a submit or a send outside a step.
type recordedCall struct {
	group       string // the start of its record's name, which it shares with the calls for the same task or message name
	arguments   digest
	hasKey      bool
	description string // such as `the submit of "resize"`

	// perform makes the request, and returns the records to store. The last one is the call's own, and has this name.
	perform func(run context.Context, name string) ([]*record, error)
}

// once returns the record of the call, after making the call if no earlier run has made it.
func (a *Attempt) once(ctx context.Context, c *recordedCall) (*record, error) {
	run, end, err := a.begin(ctx, goroutine())
	if err != nil {
		return nil, err
	}
	defer end()
	name := a.flow.nextName(c.group + c.arguments.String())
	done, err := a.recall(run, name)
	switch {
	case err != nil:
		return nil, a.abandon(err)
	case done != nil && done.kind == stepError:
		return nil, refusalOf(done, nil)
	case done != nil:
		return done, nil
	}
	a.output.endReplay()
	var records []*record
	if err = ctx.Err(); err == nil {
		if err = a.checkUnchanged(run, c); err == nil {
			err = a.flush(run)
		}
		if err != nil {
			return nil, a.abandon(err)
		}
		records, err = c.perform(run, name)
	}
	if err != nil && isInterruption(run, err) {
		return nil, a.abandon(err)
	}
	if err != nil {
		refusal := refusalRecord(name, err)
		a.book.postpone(refusal)
		return nil, refusalOf(refusal, err)
	}
	return records[len(records)-1], a.abandon(a.record(run, records...))
}

// checkUnchanged fails if a new call of a durable handler is probably a recorded one with other arguments.
func (a *Attempt) checkUnchanged(run context.Context, c *recordedCall) error {
	if c.hasKey || !a.isDurable() {
		return nil
	}
	isSimilar := func(r *record) bool {
		return (r.kind == stepChild || r.kind == stepSend) && r.name[:strings.LastIndexByte(r.name, '/')+1] == c.group
	}
	for until := time.Now().Add(replayWait); a.book.firstUnreplayed(isSimilar) != ""; {
		if time.Now().After(until) {
			return Fatal(refuse(ErrConflict.Code, "%s has other arguments than in an earlier run of this job; compute the "+
				"arguments and their order in a step, or set a Key", c.description))
		}
		select {
		case <-time.After(replayPoll):
		case <-run.Done():
			return run.Err()
		}
	}
	return nil
}

// refusalRecord returns the record of a request's error. The type of an *Error is its code and its reason, such as
// "STATE/task_finished".
func refusalRecord(name string, err error) *record {
	r := errorRecord(name, stepError, err)
	var e *Error
	if errors.As(err, &e) && all[e.Code] != nil {
		r.errorType = all[e.Code].Reason + "/" + e.Reason
	}
	return r
}

// refusalOf returns the error of such a record. cause is nil in a replay.
func refusalOf(r *record, cause error) error {
	code, reason, _ := strings.Cut(r.errorType, "/")
	for _, e := range all {
		if e.Reason == code {
			return refuse(e.Code, "%s", r.value).because(reason)
		}
	}
	return &StepFailed{Step: r.name, Type: r.errorType, Message: string(r.value), cause: cause}
}
