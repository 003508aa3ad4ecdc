// SPDX-License-Identifier: MIT

package dtsstest

import (
	"fmt"
	"time"

	"dtss"
	"dtss/internal/offline"
)

// This file stands in for the scheduler's mailboxes and waits. The family's lock guards all of it.

type mailbox struct {
	unread []message
	count  uint64 // of all messages so far
	keys   map[string]bool
}

type message struct {
	offline.Envelope
	number uint64
	sent   time.Duration // on the family's clock
}

// A pendingWait is a wait for which a job was suspended.
type pendingWait struct {
	offline.Wait
	deadline time.Duration // on the family's clock, if the wait has a timeout
}

// Send delivers a message to the job, with the rules and errors of dtss.Jobs.Send. Call it before or between attempts.
func (j *Job) Send(m dtss.Message) error {
	e, err := offline.Encode(m)
	if err != nil {
		return err
	}
	j.family.mu.Lock()
	defer j.family.mu.Unlock()
	return j.deliver(e)
}

func (j *Job) deliver(e offline.Envelope) error {
	box := &j.mailbox
	if box.keys[e.Key] {
		return nil
	}
	if j.state >= dtss.Succeeded {
		return j.finishedError()
	}
	size := weight(e)
	for _, m := range box.unread {
		size += weight(m.Envelope)
	}
	if size > offline.MailboxMax {
		return offline.Refuse(dtss.ErrFull, "mailbox_full", fmt.Sprintf("task %d has too many unread messages", j.id))
	}
	if e.Key != "" {
		box.keys[e.Key] = true
	}
	box.count++
	box.unread = append(box.unread, message{e, box.count, j.family.now})
	return nil
}

// weight returns the bytes that a message takes in a mailbox.
func weight(e offline.Envelope) int {
	const least = 128
	if len(e.Value) < least {
		return least
	}
	return len(e.Value)
}

// drop removes the messages that the job has recorded.
func (box *mailbox) drop(name string, last uint64) {
	var kept []message
	for _, m := range box.unread {
		if m.Name != name || m.number > last {
			kept = append(kept, m)
		}
	}
	box.unread = kept
}

func (s *store) Wait(w offline.Wait) (offline.Verdict, error) {
	j := s.job
	j.family.mu.Lock()
	defer j.family.mu.Unlock()
	for _, id := range w.Jobs {
		if j.family.jobs[id] == nil {
			text := fmt.Sprintf("dtsstest: task %d was not submitted by this durable job", id)
			return offline.Verdict{}, offline.Refuse(dtss.ErrNotFound, "", text)
		}
	}
	if j.waits[w.Step] == nil {
		j.waits[w.Step] = &pendingWait{w, j.family.now + w.Timeout}
	}
	j.mailbox.drop(w.MessageName, w.LastMessage)
	verdict := j.verdict(j.waits[w.Step])
	if verdict.Kind == offline.Suspend {
		s.suspendedFor = j.waits[w.Step]
	}
	return verdict, nil
}

func (j *Job) verdict(w *pendingWait) offline.Verdict {
	for _, m := range j.mailbox.unread {
		if m.Name == w.MessageName && (!w.HasTimeout || m.sent <= w.deadline) {
			return offline.Verdict{Kind: offline.Message, MessageNumber: m.number, Value: m.Value}
		}
	}
	switch {
	case len(w.Jobs) > 0 && j.family.haveFinished(w.Jobs):
		return offline.Verdict{Kind: offline.JobsEnded}
	case w.HasTimeout && w.deadline <= j.family.now:
		return offline.Verdict{Kind: offline.TimedOut}
	}
	return offline.Verdict{Kind: offline.Suspend}
}

// isWaiting reports whether the job is suspended, and its wait has not ended.
func (j *Job) isWaiting() bool {
	return j.suspendedFor != nil && j.verdict(j.suspendedFor).Kind == offline.Suspend
}
