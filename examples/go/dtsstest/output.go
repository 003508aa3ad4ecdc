// SPDX-License-Identifier: MIT

package dtsstest

import (
	"encoding/json"
	"fmt"

	"dtss"
	"dtss/internal/offline"
)

// This file stands in for the scheduler's logs and streams of values.

// A stream holds the output of an attempt, and of the runs that continue it after a snooze or a suspension.
type stream struct {
	log    []byte
	values []byte // one on each line
	isOpen bool   // The next run continues it.
}

// Log returns the job's log as dtss.Jobs.Output would: the lines of the last attempt, including those before a snooze or a
// suspension.
func (j *Job) Log() string {
	j.family.mu.Lock()
	defer j.family.mu.Unlock()
	if len(j.streams) == 0 {
		return ""
	}
	return string(j.streams[len(j.streams)-1].log)
}

// Events returns what dtss.Jobs.Stream would have delivered for the attempts that have ended.
func (j *Job) Events() (events []dtss.StreamEvent) {
	collect := func(e dtss.StreamEvent) error {
		events = append(events, e)
		return nil
	}
	for page := j.page(0, 0); ; page = j.page(page.Attempt, page.Offset+uint64(len(page.Data))) {
		if offline.Deliver(page, collect); page.HasEnded {
			return events
		}
	}
}

// addOutput keeps the output of a run. The caller holds the family's lock.
func (j *Job) addOutput(r Result) {
	if len(j.streams) == 0 || !j.streams[len(j.streams)-1].isOpen {
		j.streams = append(j.streams, stream{})
	}
	last := &j.streams[len(j.streams)-1]
	last.log, last.isOpen = append(last.log, r.Stderr...), r.Snoozed || r.Suspended
	for _, value := range r.Emitted {
		last.values = append(append(last.values, value...), '\n')
	}
}

// page returns the values after a cursor, in which an attempt is the number of a stream. HasEnded means that no page follows yet.
func (j *Job) page(attempt uint32, offset uint64) offline.Page {
	j.family.mu.Lock()
	defer j.family.mu.Unlock()
	page := offline.Page{Attempt: attempt, Offset: offset, State: uint8(j.state)}
	if attempt > 0 && int(attempt) <= len(j.streams) && offset < uint64(len(j.streams[attempt-1].values)) {
		page.Data = j.streams[attempt-1].values[offset:]
	} else if int(attempt) < len(j.streams) {
		page.Attempt, page.Offset, page.HasRestarted = attempt+1, 0, offset > 0
	} else {
		page.HasEnded = true
	}
	return page
}

// ReadValues first runs the task to its end.
func (s *store) ReadValues(id uint64, attempt uint32, offset uint64) (offline.Page, error) {
	j := s.job.family.finish(s.testCtx, id)
	if j == nil {
		text := fmt.Sprintf("dtsstest: the stream of task %d would never end; to run submitted tasks, call RunChildren", id)
		return offline.Page{}, offline.Refuse(dtss.ErrState, "", text)
	}
	return j.page(attempt, offset), nil
}

func (s *store) Output(id uint64, stream uint32) ([]byte, error) {
	if stream != dtss.Stderr {
		return nil, nil
	}
	return []byte(s.job.family.job(id).Log()), nil
}

func (s *store) IsResumed() bool {
	n := len(s.job.Results)
	return n > 0 && s.job.Results[n-1].Suspended
}

func (s *store) Log(lines string) {
	s.mu.Lock()
	defer s.mu.Unlock()
	if !s.over {
		s.log.WriteString(lines)
	}
}

func (s *store) Emit(line string) {
	s.mu.Lock()
	defer s.mu.Unlock()
	if !s.over {
		s.result.Emitted = append(s.result.Emitted, json.RawMessage(line[:len(line)-1]))
	}
}
