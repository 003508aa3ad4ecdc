// SPDX-License-Identifier: MIT

package dtss

import (
	"context"
	"errors"
	"sort"
	"time"
)

// Info describes a task in full.
type Info struct {
	ID   uint64
	Task Task // as the scheduler stores it, with defaults filled in
	Outcome

	Created, Started, Finished time.Time // zero until then
	Due                        time.Time // when a delayed task becomes ready
	Failures                   int       // attempts that counted against Task.Attempts
	Snoozes                    int
	Progress                   *Progress // nil unless the running attempt has reported any
	RetriedBy                  uint64    // the task that replaced this one after Retry, or 0
	Warnings                   []Warning // the stored ones
}

// Info is like Get, but describes the task in full.
func (j *Jobs) Info(ctx context.Context, id uint64) (Info, error) {
	j, err := j.acting(ctx)
	if err != nil {
		return Info{}, err
	}
	v, err := j.latest(ctx, id)
	return v.Info, err
}

// A TimeRange is an estimated time. All three values are equal for a time in the past, and zero for an unknown time.
type TimeRange struct{ Earliest, Likely, Latest time.Time }

// An Estimate predicts when a task starts and finishes.
type Estimate struct {
	Status        string // such as "estimated" or "no_history"; see the man page dtss_planning(7)
	Start, Finish TimeRange
	Note          string // the basis of the estimate, or the reason why a time is unknown
}

// ETA estimates when the task starts and finishes, like "dtss eta". An unknown time is not an error.
func (j *Jobs) ETA(ctx context.Context, id uint64) (Estimate, error) {
	j, err := j.acting(ctx)
	if err != nil {
		return Estimate{}, err
	}
	v, err := j.latest(ctx, id)
	if err != nil {
		return Estimate{}, err
	}
	r, err := j.ask(ctx, askETA, func(w *writer) { w.u64(v.ID) })
	if err != nil {
		return Estimate{}, err
	}
	r.u64() // task
	e := Estimate{Status: etaStatusNames[r.u8()]}
	r.take(1 + 8 + 8) // state, samples, now_ns
	e.Start = TimeRange{r.time(), r.time(), r.time()}
	e.Finish = TimeRange{r.time(), r.time(), r.time()}
	if e.Note = r.text(); r.bad {
		return Estimate{}, fail(ErrCorrupt.Code, "ETA: the scheduler's response is truncated")
	}
	return e, nil
}

// A Filter selects tasks for List. The zero value of each field matches all tasks.
type Filter struct {
	States     []State
	Queue      string
	Name       string
	Label      string // a label that the task must have
	LabelValue string // the value of that label
	Before     uint64 // only tasks older than this one; for the next page, pass the last ID of the previous one
	Limit      int    // the default is 100
	Cell       *uint8 // only this cell; see the man page dtss_cells(7)
}

// An IncompleteError means that the list returned with it lacks the tasks or workers of unreachable cells.
type IncompleteError struct {
	MissingCells []int // in ascending order
	cause        *Error
}

func (e *IncompleteError) Error() string { return e.cause.Error() }

func (e *IncompleteError) Unwrap() error { return e.cause }

// List returns the tasks that match the filter, newest first. If cells are unreachable, it returns the tasks of the other
// cells together with an *IncompleteError.
func (j *Jobs) List(ctx context.Context, f Filter) ([]Info, error) {
	return j.find(ctx, f, "")
}

// Find returns the newest task that has this Task.Key and matches the filter, or ErrNotFound. If cells are unreachable,
// it returns the match of the other cells, if any, together with an *IncompleteError.
//
// The scheduler searches its tasks from the newest on, so keep the ID of a task that you look up often.
func (j *Jobs) Find(ctx context.Context, key string, f Filter) (Info, error) {
	if key == "" {
		return Info{}, fail(ErrInvalid.Code, "Find: the key must not be empty")
	}
	if err := checkNUL("Find: the key", key); err != nil {
		return Info{}, err
	}
	if f.Limit >= 0 { // A negative limit is rejected, as in List.
		f.Limit = 1
	}
	found, err := j.find(ctx, f, key)
	switch {
	case len(found) > 0:
		return found[0], err
	case err == nil:
		return Info{}, fail(ErrNotFound.Code, "Find: task with the key %q", key)
	}
	return Info{}, err
}

// find is List for the tasks with this key. An empty key matches all tasks.
func (j *Jobs) find(ctx context.Context, f Filter, key string) ([]Info, error) {
	j, err := j.acting(ctx)
	if err != nil {
		return nil, err
	}
	states, err := f.check()
	if err != nil {
		return nil, err
	}
	read := func(missing map[int]bool) ([]Info, error) { return j.list(ctx, &f, key, states, missing) }
	if f.Cell != nil {
		return read(nil)
	}
	return fromAllCells(read)
}

// fromAllCells returns a list, with an *IncompleteError if it lacks cells. If missing is not nil, read must accept unreachable
// cells and add them to it.
func fromAllCells[T any](read func(missing map[int]bool) ([]T, error)) ([]T, error) {
	// Only a request that needs all cells reports why one is missing.
	found, err := read(nil)
	cause, _ := err.(*Error)
	if cause == nil || !cause.cell {
		return found, err
	}
	missing := map[int]bool{}
	if found, err = read(missing); err != nil || len(missing) == 0 {
		return found, err
	}
	incomplete := &IncompleteError{cause: cause}
	for cell := range missing {
		incomplete.MissingCells = append(incomplete.MissingCells, cell)
	}
	sort.Ints(incomplete.MissingCells)
	return found, incomplete
}

// list accepts unreachable cells if missing is not nil, and adds them to it.
func (j *Jobs) list(ctx context.Context, f *Filter, key string, states uint32, missing map[int]bool) ([]Info, error) {
	var found []Info
	for cursor, cursorTime := f.Before, uint64(0); ; {
		r, err := j.ask(ctx, askFind, func(w *writer) {
			f.encode(w, states, f.Limit-len(found), cursor, cursorTime)
			encodeSelection(w, f.Cell, missing != nil, key)
		})
		if err != nil {
			return nil, err
		}
		var page []view
		for n := r.u32(); n > 0 && !r.bad; n-- {
			page = append(page, decodeView(r))
		}
		cursor, cursorTime = r.u64(), r.u64()
		cells, _ := decodeLinks(r, page)
		if r.bad || (missing == nil && len(cells) > 0) {
			return nil, fail(ErrCorrupt.Code, "List: the scheduler's response is truncated")
		}
		for _, cell := range cells {
			missing[int(cell)] = true
		}
		for _, v := range page {
			found = append(found, v.Info)
		}
		if cursor == 0 || len(found) >= f.Limit {
			return found, nil
		}
	}
}

// check fills in the default limit, and returns the mask of the states.
func (f *Filter) check() (states uint32, err error) {
	if f.Limit < 0 || (f.LabelValue != "" && f.Label == "") {
		return 0, fail(ErrInvalid.Code, "List: Limit must not be negative, and LabelValue needs a Label")
	}
	if f.Limit == 0 {
		f.Limit = 100
	}
	for _, state := range f.States {
		if state < Blocked || state > Quarantined {
			return 0, fail(ErrInvalid.Code, "List: %d is not a task state", state)
		}
		states |= 1 << state
	}
	return states, checkNUL("List: the filter", f.Queue, f.Name, f.Label, f.LabelValue)
}

func (f *Filter) encode(w *writer, states uint32, limit int, cursor, cursorTime uint64) {
	if limit > listMax {
		limit = listMax
	}
	w.u32(states)
	w.u32(uint32(limit))
	w.u32(orderNewest)
	w.u32(0) // flags
	w.u64(0) // causes
	w.u64(cursor)
	w.u64(cursorTime)
	w.u64(0) // since_ns
	w.u64(0) // until_ns
	for _, text := range []string{f.Queue, f.Name, f.Label, f.LabelValue, "", ""} {
		w.given(text)
	}
}

// encodeSelection writes the extension fields that select one cell, accept missing cells, or select a key.
func encodeSelection(w *writer, cell *uint8, isPartial bool, key string) {
	mask, fields := uint32(noNews), &writer{}
	if cell != nil || isPartial {
		flags, number := uint8(cellsPartial), uint8(0)
		if cell != nil {
			flags, number = cellsOne, *cell
		}
		mask |= requestCells
		fields.u8(flags)
		fields.u8(number)
		fields.given("") // cursor
	}
	if key != "" {
		mask |= requestKey
		fields.text(key)
	}
	w.hasNews = true
	w.u32(mask)
	w.b = append(w.b, fields.b...)
}

// Retry submits a finished task again, and returns the ID of the new task. Dependents that were skipped because of the old
// task are submitted again too. If an earlier retry has repaired the task, the error is ErrState with the Reason "task_succeeded".
func (j *Jobs) Retry(ctx context.Context, id uint64) (uint64, error) {
	if err := checkNotReplayed(ctx, "Retry"); err != nil {
		return 0, err
	}
	j, err := j.acting(ctx)
	if err != nil {
		return 0, err
	}
	v, err := j.latest(ctx, id)
	if err != nil {
		return 0, err
	}
	if v.ID != id && v.State == Succeeded && v.RetriedBy == 0 {
		return 0, refuse(ErrState.Code, "task %d has already been retried, and has succeeded as task %d; to run it once more, "+
			"retry task %d", id, v.ID, v.ID).because("task_succeeded")
	}
	r, err := j.ask(ctx, askRetry, func(w *writer) { w.u64(v.ID) })
	if err != nil {
		return 0, err
	}
	return r.u64(), nil
}

// Promote ends the delay or backoff of a task, which keeps its ID and its remaining retries. It returns ErrState if the task
// is not delayed.
func (j *Jobs) Promote(ctx context.Context, id uint64) error {
	j, err := j.acting(ctx)
	if err != nil {
		return err
	}
	v, err := j.latest(ctx, id)
	if err == nil {
		_, err = j.ask(ctx, askPromote, func(w *writer) { w.u64(v.ID) })
	}
	return explainFinished(err, v.Info, "promoted")
}

// explainFinished replaces the error about a finished task. The scheduler reports ErrNotFound once the task has left its memory.
func explainFinished(err error, task Info, action string) error {
	var refusal *Error
	if !errors.As(err, &refusal) || (refusal.Code != ErrNotFound.Code && refusal.Code != ErrState.Code) {
		return err
	}
	if task.State < Succeeded && refusal.Reason != "task_finished" {
		return err
	}
	return refuse(ErrState.Code, "task %d has already finished, so it cannot be %s", task.ID, action).because("task_finished")
}

// Remove deletes a finished task with its result and output, like "dtss rm". Its retries stay, and its Key stays in use.
// The error is ErrState if the task is unfinished, and ErrConflict if a dependent still needs it.
func (j *Jobs) Remove(ctx context.Context, id uint64) error {
	j, err := j.acting(ctx)
	if err != nil {
		return err
	}
	v, err := j.view(ctx, id)
	if err != nil {
		return err
	}
	if v.State < Succeeded {
		return fail(ErrState.Code, "task %d is %s; only a finished task can be removed, so cancel it first", id,
			v.State).because("task_unfinished")
	}
	_, err = j.ask(ctx, askRemove, func(w *writer) { w.u64(id) })
	return err
}
