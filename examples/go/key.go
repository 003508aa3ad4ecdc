// SPDX-License-Identifier: MIT

package dtss

import (
	"context"
	"errors"
	"reflect"
	"sort"
	"time"
)

// delayTolerance applies with a scheduler of release 0.2. It allows for clock skew and for the time that a submission takes.
const delayTolerance = time.Minute

// These bits announce extension fields in an encoded task specification; see dtss_link(7).
const (
	newsDelay   = 1 << 21
	newsOwner   = 1 << 22
	newsSecrets = 1 << 23
	newsImage   = 1 << 24
	newsPull    = 1 << 25
	newsNetwork = 1 << 26
	newsVolumes = 1 << 27

	newsEntrypoint = 1 << 28
)

// sendsDelay reports whether the scheduler receives the Delay itself instead of a start time.
func (t *Task) sendsDelay() bool {
	return t.Delay > 0 && t.Start.IsZero()
}

// extensions returns the mask of the task's extension fields, and their encoding.
func (t *Task) extensions() (mask uint32, encoded []byte) {
	w := &writer{}
	number := func(bit uint32, n uint64) {
		if n > 0 {
			mask |= bit
			w.u64(n)
		}
	}
	set := func(bit uint32, texts []string) {
		if len(texts) > 0 {
			mask |= bit
			texts = append([]string{}, texts...)
			sort.Strings(texts)
			w.u32(uint32(len(texts)))
			w.texts(texts)
		}
	}
	if t.sendsDelay() {
		number(newsDelay, ms(t.Delay))
	}
	set(newsSecrets, t.Secrets)
	if t.Image != "" {
		mask |= newsImage
		w.text(t.Image)
	}
	number(newsPull, uint64(wordNumber(pulls, t.Pull)))
	number(newsNetwork, uint64(wordNumber(networks, t.Network)))
	set(newsVolumes, t.Volumes)
	if t.Entrypoint != nil {
		mask |= newsEntrypoint
		w.text(*t.Entrypoint)
	}
	return mask, w.b
}

// spec returns the encoded task specification.
func (t *Task) spec() []byte {
	mask, extensions := t.extensions()
	if mask == 0 {
		return thing(kindSpec, 1, t.encode)
	}
	w := &writer{b: make([]byte, headerLen, 256)}
	t.encode(w)
	w.u32(mask)
	w.b = append(w.b, extensions...)
	return w.seal(kindSpec, 2)
}

// useStartTimes replaces delays with start times, which a scheduler of release 0.2 understands, and reports whether there were
// any. Only a key needs the delay itself, so a task that has one is changed only if withKeys is set.
func useStartTimes(tasks []Task, withKeys bool) (changed bool) {
	now := time.Now()
	for i := range tasks {
		if t := &tasks[i]; t.sendsDelay() && (withKeys || t.Key == "") {
			t.Start, changed = now.Add(t.Delay), true
		}
	}
	return changed
}

// resolveConflict handles a Submit that failed because a key is taken. With a scheduler of release 0.2, a Delay gives a new
// start time on every call, so if the stored task has the same delay, its start time is copied into tasks and the result is
// nil: submit again. Otherwise the result is an error that names the stored task and the field that differs.
func (j *Jobs) resolveConflict(ctx context.Context, tasks []Task, err error) error {
	var conflict *Error
	if !errors.As(err, &conflict) || conflict.Code != ErrConflict.Code || conflict.index >= uint64(len(tasks)) ||
		conflict.subject == 0 {
		return err
	}
	t := &tasks[conflict.index]
	stored, err := j.view(ctx, conflict.subject)
	if err != nil {
		return fail(conflict.Code, "key %q belongs to task %d", t.Key, conflict.subject)
	}
	spec := decodeTask(&stored.spec)
	if t.sendsDelay() {
		t.Start = stored.created.Add(time.Duration(ms(t.Delay)) * time.Millisecond) // only to name the field
	} else if t.Delay > 0 && !spec.Start.IsZero() && !spec.Start.Equal(t.Start) {
		if off := spec.Start.Sub(stored.created) - t.Delay; -delayTolerance <= off && off <= delayTolerance {
			t.Start = spec.Start
			return nil
		}
	}
	return fail(conflict.Code, "key %q belongs to task %d, which differs in %s", t.Key, conflict.subject, differing(t, spec))
}

// differing returns the first field in which t differs from a stored task.
func differing(t *Task, stored Task) string {
	given := reflect.ValueOf(withDefaults(decodeTask(&reader{b: t.spec()[headerLen:]})))
	known := reflect.ValueOf(withDefaults(stored))
	for i := 0; i < given.NumField(); i++ {
		if name := given.Type().Field(i).Name; !reflect.DeepEqual(given.Field(i).Interface(), known.Field(i).Interface()) {
			if name == "Start" && t.Delay > 0 {
				return "Delay"
			}
			return name
		}
	}
	return "a setting that dtss.Task does not have"
}

// withDefaults returns t in the form in which the scheduler stores it.
func withDefaults(t Task) Task {
	if t.Queue == "" {
		t.Queue = "default"
	}
	if t.Attempts == 0 {
		t.Attempts = 1
	}
	if t.Backoff == 0 {
		t.Backoff = backoffDefault * time.Millisecond
	}
	tags := map[string]bool{}
	for _, tag := range t.Tags {
		tags[tag] = true
	}
	t.Tags = names(tags)
	sort.Slice(t.After, func(x, y int) bool { return t.After[x] < t.After[y] })
	return t
}
