// SPDX-License-Identifier: MIT

package dtss

import (
	"context"
	"errors"
	"time"
)

const (
	followPoll = 10 * time.Millisecond
	followWait = time.Second // A skipped task is retried within this time after its failed dependency, or not at all.
)

// A view is a task as the scheduler reports it.
type view struct {
	Outcome
	id        uint64
	created   time.Time
	spec      reader
	retriedBy uint64 // the task that replaced it, or 0
	culprit   uint64 // for a skipped task, the failed dependency
}

func (j *Jobs) view(ctx context.Context, id uint64) (view, error) {
	v := view{id: id}
	r, err := j.ask(ctx, askGet, func(w *writer) { w.u64(id) })
	if err != nil {
		return v, err
	}
	r.take(16) // id, retry_of
	v.State = State(r.u8())
	r.take(2 + 2*4)
	v.created = time.Unix(0, int64(r.u64()))
	r.take(3 * 8)
	v.spec = *r.inner()
	spec := v.spec
	_, v.Owner = decodeOwnedTask(&spec)
	v.Attempts = int(r.u32())
	for i := 0; i < v.Attempts && !r.bad; i++ {
		r.take(4 + 1 + 5*8)
		r.text() // worker
		r.u8()   // cause
		v.ExitCode = r.i32()
		r.take(4 + 4)
		v.ImageDigest, v.Detail = splitDetail(r.text())
	}
	if r.u32() > 0 {
		v.retriedBy, v.culprit = r.u64(), r.u64()
	}
	if r.bad {
		return v, fail(-13, "task %d: the scheduler's response is truncated", id)
	}
	return v, nil
}

// latest follows a task that did not succeed to the newest retry of it.
func (j *Jobs) latest(ctx context.Context, id uint64) (view, error) {
	var replaced view
	for until := time.Now().Add(followWait); ; {
		v, err := j.view(ctx, id)
		switch {
		case replaced.id != 0 && errors.Is(err, ErrNotFound): // The retry has been removed.
			return replaced, nil
		case err != nil || v.State <= Succeeded:
			return v, err
		case v.retriedBy != 0:
			replaced, id = v, v.retriedBy
		case v.State == Skipped && time.Now().Before(until) && j.wasRetried(ctx, v.culprit):
			time.Sleep(followPoll) // The scheduler retries skipped tasks only after it has responded to the retry.
		default:
			return v, nil
		}
	}
}

func (j *Jobs) wasRetried(ctx context.Context, id uint64) bool {
	v, err := j.view(ctx, id)
	return err == nil && v.retriedBy != 0
}

// decodeTask reads those fields of a task specification that Task has.
func decodeTask(r *reader) Task {
	t, _ := decodeOwnedTask(r)
	return t
}

// decodeExtensions reads the extension fields of a specification. Of these, Task has the secrets and the container.
func decodeExtensions(r *reader, t *Task) (owner string) {
	if len(r.b) == 0 {
		return ""
	}
	mask := uint64(r.u32())
	if mask&newsMore != 0 {
		mask |= uint64(r.u32()) << 32
	}
	for bit, kind := range specFields {
		switch {
		case mask&(1<<bit) == 0:
		case 1<<bit == newsOwner:
			owner = r.text()
		case 1<<bit == newsSecrets:
			t.Secrets = r.texts(r.u32())
		case 1<<bit == newsImage:
			t.Image = r.text()
		case 1<<bit == newsPull:
			t.Pull = numberWord(pulls, r.u64())
		case 1<<bit == newsNetwork:
			t.Network = numberWord(networks, r.u64())
		case 1<<bit == newsVolumes:
			t.Volumes = r.texts(r.u32())
		case 1<<bit == newsEntrypoint:
			entrypoint := r.text()
			t.Entrypoint = &entrypoint
		case kind == 'N':
			r.u64()
		case kind == 'T':
			r.text()
		case kind == 'W':
			r.take(uint64(len(t.After)))
		case kind == 'S':
			r.texts(r.u32())
		case kind == 'P':
			r.texts(2 * r.u32())
		case kind == 'A' || kind == 'R':
			for n := r.u32(); n > 0 && len(r.b) > 0; n-- {
				r.take(map[byte]uint64{'A': 8, 'R': 24}[kind])
				r.text()
			}
		}
	}
	return owner
}

func decodeOwnedTask(r *reader) (Task, string) {
	t := Task{Needs: map[string]uint64{}, Labels: map[string]string{}, Env: map[string]string{}}
	r.u32() // flags
	t.Priority = r.i32()
	if start := r.u64(); start != 0 {
		t.Start = time.Unix(0, int64(start))
	}
	r.u64() // start_deadline_ms
	t.Timeout = time.Duration(r.u64()) * time.Millisecond
	t.Attempts = int(r.u32())
	r.u32() // lost_max
	t.Backoff = time.Duration(r.u64()) * time.Millisecond
	r.take(8 + 4 + 1) // backoff_ms_max, multiplier_milli, jitter
	var n [8]uint32
	for i := range n {
		n[i] = r.u32()
	}
	t.Name, t.Queue, t.Key, t.Dir = r.text(), r.text(), r.text(), r.text()
	t.Tags = r.texts(n[0])
	for ; n[1] > 0 && !r.bad; n[1]-- {
		amount := r.u64()
		t.Needs[r.text()] = amount
	}
	for i, pairs := range []map[string]string{t.Labels, t.Env} {
		for left := n[2+i]; left > 0 && !r.bad; left-- {
			name := r.text()
			pairs[name] = r.text()
		}
	}
	t.Argv = r.texts(n[4])
	for ; n[5] > 0 && !r.bad; n[5]-- {
		t.After = append(t.After, r.u64())
	}
	r.take((4 + 1 + 4 + 4) * uint64(n[6])) // rules
	t.Payload = append([]byte{}, r.take(uint64(n[7]))...)
	owner := decodeExtensions(r, &t)
	return t, owner
}
