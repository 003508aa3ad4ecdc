// SPDX-License-Identifier: MIT

package dtss

import (
	"bytes"
	"context"
	"fmt"
	"time"
)

const (
	cellShift = 40               // The higher bits of a task ID are its cell.
	cellList  = 1                // DTSS_CELL_LIST
	cellsWait = time.Second      // how long a transaction waits for the cells of a queue
	cellsKept = 10 * time.Second // how long they count
)

type queueCells struct {
	expiry time.Time
	own    uint64 // the cell of the scheduler
	cells  []byte // nil: they are unknown, or there is no cell map
}

// labelGroup moves Group into the labels.
func (t *Task) labelGroup() error {
	if t.Group == "" {
		return nil
	}
	if label := t.Labels["group"]; label != "" && label != t.Group {
		return fail(ErrInvalid.Code, "Group is %q, but the label \"group\" is %q", t.Group, label)
	}
	t.Labels = clone(t.Labels)
	t.Labels["group"] = t.Group
	return nil
}

// obstacle returns why the scheduler's own cell may be unable to create the task, or "".
func (q queueCells) obstacle(t *Task) string {
	if q.cells == nil {
		return ""
	}
	if bytes.IndexByte(q.cells, byte(q.own)) < 0 {
		return fmt.Sprintf("the task's queue is in the cells %v; connect to one of them", q.cells)
	}
	for _, id := range t.After {
		if id>>cellShift != q.own {
			return fmt.Sprintf("the task depends on task %d, which is in cell %d", id, id>>cellShift)
		}
	}
	if len(q.cells) > 1 && (t.Labels["group"] != "" || t.Debounce.Key != "" || (t.Key != "" && len(t.After)+len(t.AfterRefs) == 0)) {
		return fmt.Sprintf("the task's queue is in the cells %v, and a Key, Group or Debounce can choose any of them; "+
			"use a queue that is only in cell %d", q.cells, q.own)
	}
	return ""
}

// checkCell finds a task that the outbox would reject after the commit, because it creates tasks only in its own cell.
func (j *Jobs) checkCell(ctx context.Context, t *Task) error {
	if j.neverConnected() {
		return nil
	}
	stored, _ := j.cells.Load(t.Queue)
	known, _ := stored.(queueCells)
	if time.Now().After(known.expiry) || known.obstacle(t) != "" {
		if found, ok := j.askCells(ctx, t.Queue); ok { // A transaction also works while no scheduler responds.
			known = found
		}
		known.expiry = time.Now().Add(cellsKept)
		j.cells.Store(t.Queue, known)
	}
	if obstacle := known.obstacle(t); obstacle != "" {
		return fail(ErrInvalid.Code, "SubmitTx can create tasks only in cell %d, but %s", known.own, obstacle)
	}
	return nil
}

func (j *Jobs) askCells(ctx context.Context, queue string) (found queueCells, ok bool) {
	if queue == "" {
		queue = "default"
	}
	ctx, cancel := context.WithTimeout(ctx, cellsWait)
	defer cancel()
	r, err := j.ask(ctx, askCells, func(w *writer) {
		w.u32(cellList)
		w.u32(0)    // flags
		w.given("") // url
		w.given("") // token
		w.given("") // own_url
		w.u64(0)    // cell
		w.text(queue)
		w.u32(0) // secret
		w.u32(0) // cells
		w.u32(0) // copy
	})
	if err != nil {
		return found, false
	}
	version := r.u64()
	found.own = r.u64()
	ok = r.u32() == 0 && r.u32() == 1 // no cells, and one queue
	r.text()
	if cells := r.take(uint64(r.u32())); version != 0 {
		found.cells = cells
	}
	return found, ok && !r.bad
}
