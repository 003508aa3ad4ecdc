// SPDX-License-Identifier: MIT

package dtss

import (
	"context"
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

// An IncompleteError means that the list returned with it lacks the tasks of unreachable cells.
type IncompleteError struct {
	MissingCells []int // in ascending order
	cause        *Error
}

func (e *IncompleteError) Error() string { return e.cause.Error() }

func (e *IncompleteError) Unwrap() error { return e.cause }

// List returns the tasks that match the filter, newest first. If cells are unreachable, it returns the tasks of the other
// cells together with an *IncompleteError.
func (j *Jobs) List(ctx context.Context, f Filter) ([]Info, error) {
	j, err := j.acting(ctx)
	if err != nil {
		return nil, err
	}
	states, err := f.check()
	if err != nil {
		return nil, err
	}
	// A scheduler of release 0.2 would reject a request that accepts missing cells.
	found, err := j.list(ctx, &f, states, nil)
	cause, _ := err.(*Error)
	if cause == nil || !cause.cell || f.Cell != nil {
		return found, err
	}
	missing := map[int]bool{}
	if found, err = j.list(ctx, &f, states, missing); err != nil || len(missing) == 0 {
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
func (j *Jobs) list(ctx context.Context, f *Filter, states uint32, missing map[int]bool) ([]Info, error) {
	var found []Info
	for cursor, cursorTime := f.Before, uint64(0); ; {
		r, err := j.ask(ctx, askFind, func(w *writer) {
			f.encode(w, states, f.Limit-len(found), cursor, cursorTime)
			if f.Cell != nil {
				encodeCells(w, cellsOne, *f.Cell)
			} else if missing != nil {
				encodeCells(w, cellsPartial, 0)
			}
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

func encodeCells(w *writer, flags, cell uint8) {
	w.hasNews = true
	w.u32(noNews | requestCells)
	w.u8(flags)
	w.u8(cell)
	w.given("") // cursor
}

// Retry submits a finished task again, and returns the ID of the new task. Dependents that were skipped because of the old
// task are submitted again too.
func (j *Jobs) Retry(ctx context.Context, id uint64) (uint64, error) {
	j, err := j.acting(ctx)
	if err != nil {
		return 0, err
	}
	v, err := j.latest(ctx, id)
	if err != nil {
		return 0, err
	}
	r, err := j.ask(ctx, askRetry, func(w *writer) { w.u64(v.ID) })
	if err != nil {
		return 0, err
	}
	return r.u64(), nil
}

// Promote ends the delay or backoff of a task, which keeps its ID and its remaining retries. It returns ErrState if the task
// is not delayed. It needs a scheduler of release 0.6 or later.
func (j *Jobs) Promote(ctx context.Context, id uint64) error {
	j, err := j.acting(ctx)
	if err != nil {
		return err
	}
	v, err := j.latest(ctx, id)
	if err == nil {
		_, err = j.ask(ctx, askPromote, func(w *writer) { w.u64(v.ID) })
	}
	return err
}

// A Schedule submits a task periodically; see the man page dtss_schedule(7). The scheduler stores it, so each run happens
// once, however many programs register it. A run is skipped while the previous one is unfinished.
type Schedule struct {
	Name string // the default is the task's name
	When string // a cron expression, such as "0 3 * * *" or "@hourly"
	Zone string // the time zone of the expression, such as "Europe/Berlin"; the default is UTC
	Task Task
}

// Schedule creates the schedule, or replaces the one of that name. You can call it at every start of your program.
func (j *Jobs) Schedule(ctx context.Context, s Schedule) error {
	if s.Name == "" {
		s.Name = s.Task.Name
		call := [...]string{s.When, s.Zone, s.Task.Queue, string(s.Task.Payload)}
		if first, _ := j.unnamed.LoadOrStore(s.Name, call); first != call {
			warnOnce("a second schedule of the task %q replaces the first; to keep both, give each a Name", s.Name)
		}
	}
	s.Task.Strict = s.Task.Strict || (j != nil && j.options.Strict)
	if err := j.checkPayload(&s.Task); err != nil {
		return err
	}
	if err := s.Task.labelGroup(); err != nil {
		return err
	}
	if err := s.Task.linkInputs(); err != nil {
		return err
	}
	if len(s.Task.AfterRefs) > 0 {
		return errRefs
	}
	if err := s.Task.check(); err != nil {
		return err
	}
	if err := checkNUL("When and Zone", s.When, s.Zone); err != nil {
		return err
	}
	spec := s.Task.spec()
	if len(spec) > scheduledMax {
		return fail(ErrTooBig.Code, "the Task has %d bytes, but a scheduled task can have at most %d", len(spec), scheduledMax)
	}
	warnings := s.zoneWarnings(time.Now())
	if len(warnings) > 0 && s.Task.Strict {
		return fail(ErrInvalid.Code, "strict: %s", warnings[0].Message).because(warnings[0].Code)
	}
	return j.changeSchedule(ctx, schedulePut, s.Name, thing(kindSchedule, 2, func(w *writer) {
		w.text(s.Name)
		for _, text := range []string{s.When, "", s.Zone, ""} { // when, signal, zone, except
			w.given(text)
		}
		w.b = append(w.b, make([]byte, 3+4+4*8)...) // the defaults of the other options
		w.u32(uint32(len(spec)))
		w.b = append(w.b, spec...)
	}), warnings...)
}

// Unschedule removes a schedule. Tasks that it has submitted are not affected.
func (j *Jobs) Unschedule(ctx context.Context, name string) error {
	j.unnamed.Delete(name)
	return j.changeSchedule(ctx, scheduleRemove, name, nil)
}

func (j *Jobs) changeSchedule(ctx context.Context, what uint32, name string, schedule []byte, warnings ...Warning) error {
	if err := checkNUL("the name of a schedule", name); err != nil {
		return err
	}
	j, err := j.acting(ctx)
	if err != nil {
		return err
	}
	r, err := j.ask(ctx, askSchedule, func(w *writer) {
		w.u32(what)
		w.u32(0) // limit
		w.u64(0) // slot_ns
		w.given(name)
		w.given("") // payload
		w.given("") // signal
		if schedule == nil {
			w.u8(0)
			return
		}
		w.u8(1)
		w.b = append(w.b, schedule...)
	})
	if err == nil && schedule != nil {
		r.take(4 + 4 + 2 + 7*8) // the counts, and the state of the one schedule
		r.inner()               // its definition
		r.u32()                 // more
		j.reportWarnings(ctx, r, warnings...)
	}
	return err
}
