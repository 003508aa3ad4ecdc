// SPDX-License-Identifier: MIT

package dtss

import (
	"context"
	"errors"
	"time"
)

// scheduleSeveral has the extension bits of a schedule for each worker and of a workflow; see dtss_link(7).
const scheduleSeveral = 1<<0 | 1<<1

// A Schedule submits a task periodically; see the man page dtss_schedule(7). The scheduler stores it, so each run happens
// once, however many programs register it. A run is skipped while the previous one is unfinished.
type Schedule struct {
	Name string // the default is the task's name
	When string // a cron expression, such as "0 3 * * *" or "@hourly"
	Zone string // the time zone of the expression, such as "Europe/Berlin"; the default is UTC
	Task Task
}

// A scheduleDefinition is a Schedule in a form that can be compared.
type scheduleDefinition struct{ when, zone, spec string }

// Schedule creates the schedule, or replaces the one of that name. You can call it at every start of your program.
// A schedule without a Name does not replace a different one that this Jobs has created; the error is ErrConflict.
func (j *Jobs) Schedule(ctx context.Context, s Schedule) error {
	isNamed := s.Name != ""
	if !isNamed {
		s.Name = s.Task.Name
	}
	s.Task.Strict = s.Task.Strict || (j != nil && j.options.Strict)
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
	definition := scheduleDefinition{s.When, s.Zone, string(spec)}
	isFirst := false
	if !isNamed {
		earlier, exists := j.schedules.LoadOrStore(s.Name, definition)
		if earlier != definition {
			return refuse(ErrConflict.Code, "Schedule: a second schedule of the task %q would replace the first; give it its own "+
				"Name, or set Name to %q to replace the first", s.Name, s.Name)
		}
		isFirst = !exists
	}
	r, err := j.askSchedule(ctx, schedulePut, s.Name, thing(kindSchedule, 2, func(w *writer) {
		w.text(s.Name)
		for _, text := range []string{s.When, "", s.Zone, ""} { // when, signal, zone, except
			w.given(text)
		}
		w.b = append(w.b, make([]byte, 3+4+4*8)...) // the defaults of the other options
		w.u32(uint32(len(spec)))
		w.b = append(w.b, spec...)
	}))
	if err != nil {
		if isFirst {
			j.schedules.Delete(s.Name)
		}
		return err
	}
	if s.Name == s.Task.Name {
		j.schedules.Store(s.Name, definition)
	}
	decodeSchedules(r)
	j.reportWarnings(ctx, r, warnings...)
	return nil
}

// Unschedule removes a schedule. Tasks that it has submitted are not affected.
func (j *Jobs) Unschedule(ctx context.Context, name string) error {
	j.schedules.Delete(name)
	_, err := j.askSchedule(ctx, scheduleRemove, name, nil)
	return err
}

// ScheduleInfo describes a stored schedule.
type ScheduleInfo struct {
	Name     string
	When     string // empty if only a signal triggers the schedule
	Zone     string
	Task     *Task // nil if the schedule runs a workflow, or a task for each worker
	Paused   bool
	Next     time.Time // the next scheduled time; zero if there is none
	Last     time.Time // the last scheduled time that ran; zero if there is none
	LastTask uint64    // the task that the schedule submitted last, or 0
}

// Schedules returns the schedules that the token may read, sorted by name.
func (j *Jobs) Schedules(ctx context.Context) ([]ScheduleInfo, error) {
	var found []ScheduleInfo
	for after := ""; ; after = found[len(found)-1].Name {
		r, err := j.askSchedule(ctx, scheduleList, after, nil)
		if err != nil {
			return nil, err
		}
		page, more := decodeSchedules(r)
		if r.bad {
			return nil, fail(ErrCorrupt.Code, "Schedules: the scheduler's response is truncated")
		}
		if found = append(found, page...); !more || len(page) == 0 {
			return found, nil
		}
	}
}

// ScheduleInfo returns one schedule, or ErrNotFound.
func (j *Jobs) ScheduleInfo(ctx context.Context, name string) (ScheduleInfo, error) {
	return j.oneSchedule(ctx, scheduleGet, name)
}

// PauseSchedule skips the times of a schedule until ResumeSchedule. Tasks that it has submitted are not affected.
func (j *Jobs) PauseSchedule(ctx context.Context, name string) error {
	_, err := j.askSchedule(ctx, schedulePause, name, nil)
	return explainMissing(err, name)
}

// ResumeSchedule undoes PauseSchedule. The skipped times do not run.
func (j *Jobs) ResumeSchedule(ctx context.Context, name string) error {
	_, err := j.askSchedule(ctx, scheduleResume, name, nil)
	return explainMissing(err, name)
}

// RunSchedule submits the task of a schedule now, and returns its ID. It does so even if the schedule is paused. The
// task waits for unfinished runs, unless they may overlap. If the request is resent after an outage, it runs once, but the ID
// is that of the newest run.
func (j *Jobs) RunSchedule(ctx context.Context, name string) (uint64, error) {
	if err := checkNotReplayed(ctx, "RunSchedule"); err != nil {
		return 0, err
	}
	before, err := j.ScheduleInfo(ctx, name)
	if err != nil {
		return 0, err
	}
	after, err := j.oneSchedule(ctx, scheduleFire, name)
	if err == nil && after.Task == nil && after.LastTask == before.LastTask { // A schedule for each worker can submit nothing.
		return 0, fail(ErrState.Code, "schedule %q has submitted no task, because each of its workers is offline", name)
	}
	return after.LastTask, err
}

func (j *Jobs) oneSchedule(ctx context.Context, what uint32, name string) (ScheduleInfo, error) {
	r, err := j.askSchedule(ctx, what, name, nil)
	if err != nil {
		return ScheduleInfo{}, explainMissing(err, name)
	}
	page, _ := decodeSchedules(r)
	if r.bad {
		return ScheduleInfo{}, fail(ErrCorrupt.Code, "schedule %q: the scheduler's response is truncated", name)
	}
	if len(page) == 0 { // The response to a resent request describes the schedule as it is now.
		return ScheduleInfo{}, fail(ErrNotFound.Code, "schedule %q was removed after the request had taken effect", name)
	}
	return page[0], nil
}

// explainMissing adds the schedule's name to ErrNotFound.
func explainMissing(err error, name string) error {
	if errors.Is(err, ErrNotFound) && !isOutage(err) {
		return fail(ErrNotFound.Code, "schedule %q does not exist, or belongs to another owner", name)
	}
	return err
}

// askSchedule sends one operation on schedules. Only schedulePut has a definition.
func (j *Jobs) askSchedule(ctx context.Context, what uint32, name string, definition []byte) (*reader, error) {
	if err := checkNUL("the name of a schedule", name); err != nil {
		return nil, err
	}
	j, err := j.acting(ctx)
	if err != nil {
		return nil, err
	}
	limit, ask := uint32(0), j.ask
	if what == scheduleList {
		limit = listMax
	}
	if what == scheduleList || what == scheduleGet {
		ask = j.query
	}
	return ask(ctx, askSchedule, func(w *writer) {
		w.u32(what)
		w.u32(limit)
		w.u64(0) // slot_ns
		w.given(name)
		w.given("") // payload
		w.given("") // signal
		if definition == nil {
			w.u8(0)
			return
		}
		w.u8(1)
		w.b = append(w.b, definition...)
	})
}

func decodeSchedules(r *reader) (page []ScheduleInfo, more bool) {
	r.u32() // count
	for n := r.u32(); n > 0 && !r.bad; n-- {
		s := ScheduleInfo{Paused: r.u8() != 0}
		r.take(1 + 8) // skipped_for, created_ns
		s.Next, s.Last, s.LastTask = r.time(), r.time(), r.u64()
		r.take(3 * 8) // skipped_ns, runs, skips
		s.decodeDefinition(r.inner())
		page = append(page, s)
	}
	return page, r.u32() != 0
}

func (s *ScheduleInfo) decodeDefinition(r *reader) {
	s.Name, s.When = r.text(), r.text()
	r.text() // signal
	if s.Zone = r.text(); s.Zone == "" {
		s.Zone = "UTC"
	}
	r.text()            // except
	r.take(3 + 4 + 4*8) // the other options
	specs := &reader{b: r.take(uint64(r.u32()))}
	if r.u32()&scheduleSeveral != 0 || len(specs.b) == 0 {
		return
	}
	t := decodeTask(specs.inner())
	if t.Name == "" {
		t.Name = s.Name
	}
	s.Task = &t
}
