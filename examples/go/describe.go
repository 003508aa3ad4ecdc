// SPDX-License-Identifier: MIT

package dtss

import "os"

// describe reports the worker's host, process ID and start time, once for each connection and leader, because the scheduler
// keeps them in memory only. The scheduler has just accepted a heartbeat, so it knows the worker. The caller holds the lock.
//
// Nothing waits for the response: a worker whose description is refused works just as well.
func (w *worker) describe() {
	j := w.j
	if w.described {
		return
	}
	w.described = true
	host, err := os.Hostname()
	if err != nil {
		return
	}
	c := j.newCall(askDescribeWorker, func(token uint64) []byte {
		return j.request(token, askDescribeWorker, func(o *writer) {
			o.text(j.name)
			o.u64(w.incarnation)
			o.text(host)
			o.u64(uint64(os.Getpid()))
			o.u64(uint64(w.started.UnixNano()))
		})
	})
	j.unsent = append(j.unsent, c)
	j.put()
}
