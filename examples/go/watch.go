// SPDX-License-Identifier: MIT

package dtss

import "context"

const fromNow = ^uint64(0)

// A vigil is for the end of a task.
type vigil struct {
	news    chan struct{} // closed when it may have ended
	waiting int
}

// listen returns what is closed when the task may have ended. Who looks at the task afterwards misses nothing, and calls leave
// in the end.
func (j *Jobs) listen(id uint64) <-chan struct{} {
	j.mu.Lock()
	defer j.mu.Unlock()
	v := j.vigils[id]
	if v == nil {
		v = &vigil{news: make(chan struct{})}
		j.vigils[id] = v
	}
	v.waiting++
	if !j.watching {
		j.watching = true
		go j.watch()
	}
	return v.news
}

func (j *Jobs) leave(id uint64) {
	j.mu.Lock()
	defer j.mu.Unlock()
	if v := j.vigils[id]; v.waiting > 1 {
		v.waiting--
	} else {
		delete(j.vigils, id)
	}
}

// heard tells who waits for that task. The caller holds the lock.
func (j *Jobs) heard(id uint64) {
	if v := j.vigils[id]; v != nil {
		close(v.news)
		v.news = make(chan struct{})
	}
}

func watchFrame(token, after uint64) []byte {
	return thing(kindWatch, 2, func(w *writer) {
		w.u64(token)
		w.u64(after)
	})
}

// ownWatchFrame asks only for the completions of the tasks that are read.
func ownWatchFrame(token, after uint64) []byte {
	w := writer{b: watchFrame(token, after)}
	w.b[6] = watchOwn // the flags of the header
	return w.seal(kindWatch, 2)
}

// watch hears of events while somebody waits for one.
func (j *Jobs) watch() {
	for after := fromNow; ; {
		r, err := j.exchange(context.Background(), 0, func(token uint64) []byte { return ownWatchFrame(token, after) })
		if err == ErrClosed || err == ErrReplaced {
			return
		}
		j.mu.Lock()
		if err != nil || after == fromNow { // what was before is not known
			for id := range j.vigils {
				j.heard(id)
			}
		}
		if err != nil {
			after = fromNow
		} else {
			after = j.events(r, after)
		}
		if len(j.vigils) == 0 {
			j.watching = false
			j.mu.Unlock()
			return
		}
		j.mu.Unlock()
	}
}

// events returns the last of them. The caller holds the lock.
func (j *Jobs) events(r *reader, after uint64) uint64 {
	r.texts(r.u32()) // actors
	count := r.u32()
	for i := uint32(0); i < count && !r.bad; i++ {
		after = r.u64()
		task := r.u64()
		r.take(3*8 + 8 + 4) // fence, worker, incarnation, wall_ns, attempt
		kind := r.u8()
		r.u8() // from
		to := State(r.u8())
		r.take(1 + 4) // cause, actor
		if kind == eventTask && to >= Succeeded {
			j.heard(task)
		}
	}
	if last := r.u64(); after == fromNow {
		return last
	}
	return after
}
