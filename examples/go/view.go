// SPDX-License-Identifier: MIT

package dtss

import (
	"context"
	"errors"
	"fmt"
	"time"
)

const (
	followPoll = 10 * time.Millisecond
	followWait = time.Second // A skipped task is retried within this time after its failed dependency, or not at all.
)

// A view is a task as the scheduler reports it.
type view struct {
	Info
	retryOf  uint64
	culprit  uint64 // for a skipped task, the failed dependency
	declines int    // attempts that were declined

	session uint64 // for a wait, the client's session just before the view was requested
}

func (j *Jobs) view(ctx context.Context, id uint64) (view, error) {
	r, err := j.ask(ctx, askGet, func(w *writer) { w.u64(id) })
	if errors.Is(err, ErrNotFound) {
		err = fail(ErrNotFound.Code, "task %d does not exist, or belongs to another owner (tasks from SubmitTx belong to "+
			"the token dtss:outbox)", id)
	}
	if err != nil {
		return view{Info: Info{ID: id}}, err
	}
	one := []view{decodeView(r)}
	if decodeLinks(r, one); r.bad {
		return one[0], fail(-13, "task %d: the scheduler's response is truncated", id)
	}
	return one[0], nil
}

func decodeView(r *reader) (v view) {
	v.ID = r.u64()
	v.retryOf = r.u64()
	v.State = State(r.u8())
	cause := r.u8()
	r.u8() // stopping
	v.Failures = int(r.u32())
	r.u32() // lost_count
	v.Created, v.Started, v.Finished, v.Due = r.time(), r.time(), r.time(), r.time()
	v.Task, v.Owner, _ = decodeOwnedTask(r.inner())
	v.Attempts = int(r.u32())
	for i := 0; i < v.Attempts && !r.bad; i++ {
		r.take(4 + 1 + 5*8)
		r.text() // worker
		r.u8()   // cause
		v.ExitCode = r.i32()
		r.u32() // signal
		if circumstance(r.i32()) == circumstanceDeclined {
			v.declines++
		}
		v.ImageDigest, v.Detail = splitDetail(r.text())
	}
	v.ReasonCode = inferReason(v.Outcome, cause)
	v.Reason = reasonOf(v.Outcome, cause)
	return v
}

// inferReason returns the general code for a state and a cause. The scheduler's code replaces it, if this package knows that.
func inferReason(o Outcome, cause uint8) string {
	switch state := o.State; {
	case state == Delayed && o.Attempts > 0:
		return "waiting_for_retry"
	case state <= Succeeded:
		return [...]string{"", "waiting_for_dependency", "held", "waiting_for_time", "waiting_for_slot", "starting", "running",
			"succeeded"}[state]
	case state == Skipped && cause == causeLeftOut:
		return "left_out"
	case state == Skipped && cause == 0:
		return "not_needed"
	case state == Failed && cause == causeDependency:
		return "indices_failed"
	case state == Cancelled && cause == causeDependency:
		return "max_failed"
	}
	return causeNames[cause]
}

// wording returns the standard wording of a reason.
func wording(code string) string {
	for _, reason := range taskReasons {
		if reason.code == code {
			return reason.text
		}
	}
	return ""
}

// reasonOf returns the value of Outcome.Reason. o.ReasonCode must come from inferReason.
func reasonOf(o Outcome, cause uint8) string {
	switch {
	case o.State <= Succeeded || cause == 0 || cause == causeCancel || (cause == causeExit && o.Detail != ""):
		return ""
	case cause == causeExit:
		return fmt.Sprintf("exit %d", o.ExitCode)
	case o.ReasonCode != causeNames[cause]:
		return wording(o.ReasonCode)
	}
	return o.ReasonCode
}

// decodeLinks reads what follows the body of a response. It returns the warnings about the request itself.
func decodeLinks(r *reader, views []view) (missingCells []uint8, warnings []Warning) {
	at := func(i uint32) *view {
		if r.bad = r.bad || uint64(i) >= uint64(len(views)); r.bad {
			return &view{}
		}
		return &views[i]
	}
	for i, n := uint32(0), r.u32(); i < n && !r.bad; i++ {
		v := at(i)
		v.RetriedBy, v.culprit, _ = r.u64(), r.u64(), r.u8()
	}
	mask := r.u32()
	if mask&linksArrays != 0 {
		r.take(uint64(r.u32()) * (4 + 6*8))
	}
	n := uint32(0)
	if mask&linksProgress != 0 {
		n = r.u32()
	}
	for ; n > 0 && !r.bad; n-- {
		v := at(r.u32())
		v.Snoozes = int(r.u64())
		progress := Progress{Done: r.u64(), Total: r.u64()}
		if peek := *r; peek.u32() != noText {
			v.Progress = &progress
		}
		progress.Message = r.text()
	}
	if mask&linksCells != 0 {
		missingCells = decodeMissingCells(r)
	}
	if mask&linksReasons != 0 {
		for i, n := uint32(0), r.u32(); i < n && !r.bad; i++ {
			if reason, ok := taskReasons[r.u32()]; ok {
				at(i).ReasonCode = reason.code
			}
		}
	}
	if mask&linksWarnings != 0 {
		for n := r.u32(); n > 0 && !r.bad; n-- {
			if w := decodeWarning(r); w.Subject == "submission" {
				warnings = append(warnings, w)
			} else {
				v := at(uint32(w.Index))
				w.Index = 0
				v.Warnings = append(v.Warnings, w)
			}
		}
	}
	return missingCells, warnings
}

func decodeMissingCells(r *reader) []uint8 {
	missing := r.take(uint64(r.u32()))
	r.text()                // cursor
	r.take(uint64(r.u32())) // the cell of each item
	return missing
}

// latest follows a task that did not succeed to the newest retry of it.
func (j *Jobs) latest(ctx context.Context, id uint64) (view, error) {
	var replaced view
	for until := time.Now().Add(followWait); ; {
		v, err := j.view(ctx, id)
		switch {
		case replaced.ID != 0 && errors.Is(err, ErrNotFound): // The retry has been removed.
			return replaced, nil
		case err != nil || v.State <= Succeeded:
			return v, err
		case v.RetriedBy != 0:
			replaced, id = v, v.RetriedBy
		case v.State == Skipped && time.Now().Before(until) && j.wasRetried(ctx, v.culprit):
			time.Sleep(followPoll) // The scheduler retries skipped tasks only after it has responded to the retry.
		default:
			return v, nil
		}
	}
}

func (j *Jobs) wasRetried(ctx context.Context, id uint64) bool {
	v, err := j.view(ctx, id)
	return err == nil && v.RetriedBy != 0
}

// decodeTask reads those fields of a task specification that Task has.
func decodeTask(r *reader) Task {
	t, _, _ := decodeOwnedTask(r)
	return t
}

// decodeExtensions reads the extension fields of a specification, and skips those that Task does not have.
func decodeExtensions(r *reader, t *Task) (owner string, mask uint64) {
	if len(r.b) == 0 {
		return "", 0
	}
	mask = uint64(r.u32())
	if mask&newsMore != 0 {
		mask |= uint64(r.u32()) << 32
	}
	for bit, kind := range specFields {
		switch field := mask & (1 << bit); {
		case field == 0 || t.decodeField(r, field):
		case field == newsOwner:
			owner = r.text()
		case kind == 'N':
			r.u64()
		case kind == 'T':
			r.text()
		case kind == 'W':
			r.take(uint64(len(t.After)))
		case kind == 'S':
			r.texts(r.u32())
		}
	}
	return owner, mask
}

// decodeField reads one extension field, or returns false if Task does not have it.
func (t *Task) decodeField(r *reader, field uint64) bool {
	switch field {
	case newsSecrets:
		t.Secrets = r.texts(r.u32())
	case newsImage:
		t.Image = r.text()
	case newsPull:
		t.Pull = numberWord(pulls, r.u64())
	case newsNetwork:
		t.Network = numberWord(networks, r.u64())
	case newsVolumes:
		t.Volumes = r.texts(r.u32())
	case newsEntrypoint:
		entrypoint := r.text()
		t.Entrypoint = &entrypoint
	case newsConcurrency:
		t.Concurrency = decodeKeyed(r, r.u32(), func() int { return int(r.u64()) })
	case newsRates:
		t.Rates = decodeKeyed(r, r.u32(), func() Rate { return Rate{int(r.u64()), r.duration(), int(r.u64())} })
	case newsDebounce:
		t.Debounce.Key = r.text()
	case newsDebounceWait:
		t.Debounce.Wait = r.duration()
	case newsDebounceMax:
		t.Debounce.MaxWait = r.duration()
	case newsFairKey:
		t.FairKey = r.text()
	case newsPreferTags:
		t.PreferTags = r.texts(r.u32())
	case newsAvoidTags:
		t.AvoidTags = r.texts(r.u32())
	case newsHeaders:
		t.Headers = r.pairs(r.u32())
	case newsStrict:
		t.Strict = r.u64() != 0
	case newsAllow:
		t.Allow = codesOf(r.u64())
	default:
		return false
	}
	return true
}

// decodeKeyed reads n elements that consist of a value and then its key. It returns nil for none.
func decodeKeyed[V any](r *reader, n uint32, value func() V) (all map[string]V) {
	for ; n > 0 && !r.bad; n-- {
		if all == nil {
			all = map[string]V{}
		}
		v := value()
		all[r.text()] = v
	}
	return all
}

// decodeOwnedTask also returns the owner and the mask of the extension fields.
func decodeOwnedTask(r *reader) (Task, string, uint64) {
	var t Task
	t.Unique = r.u32()&flagUnique != 0
	t.Priority = r.i32()
	t.Start = r.time()
	r.u64() // start_deadline_ms
	t.Timeout = r.duration()
	t.Attempts = int(r.u32())
	r.u32() // lost_max
	t.Backoff = r.duration()
	t.MaxBackoff = r.duration()
	r.take(4 + 1) // multiplier_milli, jitter
	var n [8]uint32
	for i := range n {
		n[i] = r.u32()
	}
	t.Name, t.Queue, t.Key, t.Dir = r.text(), r.text(), r.text(), r.text()
	t.Tags = r.texts(n[0])
	t.Needs, t.Labels, t.Env = decodeKeyed(r, n[1], r.u64), r.pairs(n[2]), r.pairs(n[3])
	t.Argv = r.texts(n[4])
	for ; n[5] > 0 && !r.bad; n[5]-- {
		t.After = append(t.After, r.u64())
	}
	r.take((4 + 1 + 4 + 4) * uint64(n[6])) // rules
	t.Payload = append([]byte{}, r.take(uint64(n[7]))...)
	owner, mask := decodeExtensions(r, &t)
	return t, owner, mask
}
