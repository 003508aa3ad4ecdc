// SPDX-License-Identifier: MIT

package dtss

import (
	"math"
	"sort"
	"strconv"
	"time"
)

// beat sends a heartbeat. Here and below the caller holds the lock.
func (w *worker) beat(now time.Time) {
	w.news, w.announced, w.beaten = false, false, now
	if w.j.conn == nil {
		return
	}
	w.reportOldScheduler()
	w.number++
	w.unlisted = 0
	w.sent[w.number%sentMax] = now
	if w.leaving && w.left == 0 {
		w.left = w.number
	}
	held := make([]*Attempt, 0, len(w.held))
	used := 0
	for _, a := range w.held {
		held = append(held, a)
		if a.state != ended {
			used++
		}
		if a.listed == 0 {
			a.listed = w.number
		}
	}
	sort.Slice(held, func(x, y int) bool { return held[x].Fence < held[y].Fence })
	var reports writer
	reports.reserve(80 * len(held))
	count := uint32(0)
	for _, a := range held {
		count += w.report(&reports, a, now, count)
	}
	o := &writer{b: make([]byte, headerLen, 256+24*len(held)+len(reports.b))}
	w.encode(o, held, used, reports.b, count)
	format := w.encodeExtensions(o, now)
	w.j.send(o.seal(kindHeartbeat, format))
}

// encodeExtensions appends the extension fields, and returns the heartbeat's format.
func (w *worker) encodeExtensions(o *writer, now time.Time) uint8 {
	var fields writer
	mask := uint32(0)
	if w.members.mustEcho && w.members.version != 0 {
		mask |= 1
		fields.u32(w.members.version)
	}
	stopMs := latest(w.stopBy, now).Sub(now).Milliseconds() + 1
	if !w.stopBy.IsZero() && stopMs <= math.MaxUint32 {
		mask |= 2
		fields.u32(uint32(stopMs))
	}
	if mask == 0 {
		return 1
	}
	o.u32(mask)
	o.b = append(o.b, fields.b...)
	return 2
}

// lastWord reports every start and allows no other, since after a bye the scheduler takes back uncounted what was not started.
func (w *worker) lastWord() {
	w.recall()
	for now := time.Now(); w.news; {
		w.beat(now)
	}
	w.lose(w.j.ended)
}

// workerTags leaves commands to agents, unless the program says what it takes.
func workerTags(own []string) []string {
	tags := append(append([]string{}, own...), knowsRelease)
	chooses := false
	for _, tag := range own {
		chooses = chooses || tag == takesCommands || tag == takesPayloads || tag == takesTagged
	}
	if !chooses && len(tags) < tagsMax {
		tags = append(tags, takesPayloads)
	}
	for _, tag := range [...]string{knowsMembers, inputsTag, takesLarge, takesStrict} {
		if len(tags) < tagsMax {
			tags = append(tags, tag)
		}
	}
	return tags
}

func (w *worker) encode(o *writer, held []*Attempt, used int, reports []byte, count uint32) {
	tags := workerTags(append(append([]string{}, w.j.options.Tags...), w.j.queueTags...))
	if n := w.j.prefetchLimit(); n > 0 && len(tags) < tagsMax {
		tags, w.offered = append(tags, packPrefetch(n)), true
	}
	for r := 6; r <= release && len(tags) < tagsMax; r++ { // Few tasks need these tags, so they come last.
		tags = append(tags, "dtss:"+strconv.Itoa(r))
	}
	slots, flags := w.slots, uint8(0)
	if w.orphans > 0 {
		slots = 0 // another store may give the same fences
	}
	if w.awaitsUpgrade() {
		slots = 0
	}
	if w.isStopping() {
		slots, flags = 0, 1 // The scheduler stores the slots, so it still knows of the stop after a restart.
	}
	o.b = append(o.b, w.identity...)
	o.u64(w.incarnation)
	o.u64(w.number)
	o.u64(w.epoch)
	o.u64(w.fence)
	o.u64(uint64(time.Now().UnixNano()))
	o.u8(1) // an agent
	o.u8(flags)
	o.u32(uint32(slots))
	o.u32(uint32(used))
	o.u32(uint32(len(tags)))
	o.u32(0) // resources
	o.u32(uint32(len(held)))
	o.u32(count)
	o.text(w.j.name)
	o.u32(noText) // address
	o.texts(tags)
	for _, a := range held {
		o.u64(a.Task)
		o.u64(a.Fence)
		o.u32(uint32(a.Number))
		o.u8(a.state)
	}
	o.b = append(o.b, reports...)
}

// report says how many it has written: that it has begun, that it has ended.
func (w *worker) report(o *writer, a *Attempt, now time.Time, count uint32) uint32 {
	one := func(kind uint8) {
		o.u64(a.Task)
		o.u64(a.Fence)
		o.u32(uint32(a.Number))
		o.u8(kind)
		if kind == 1 {
			o.b = append(o.b, make([]byte, 1+4+4+4)...)
			o.u32(noText)
			return
		}
		err, detail := a.pack()
		o.u8(a.cause)
		o.i32(a.exitCode)
		o.u32(0) // signal
		o.i32(err)
		o.given(detail)
	}
	n := uint32(0)
	if count+2 > reportsMax {
		w.change()
		return 0
	}
	// A release without its start would tell the scheduler that the handler never ran.
	releases := a.state == ended && a.cause == causeReleased && now.Sub(a.endTold) >= tellAgain
	if a.cancel != nil && !a.startAcked && (releases || now.Sub(a.startTold) >= tellAgain) {
		one(1)
		a.startTold = now
		n++
	}
	if a.state == ended && now.Sub(a.endTold) >= tellAgain && (a.circumstance != circumstanceProvisional || w.j.greeting.provisional) {
		one(2)
		a.endTold = now
		n++
	}
	return n
}
