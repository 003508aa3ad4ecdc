// SPDX-License-Identifier: MIT

package dtss

import (
	"strings"
	"time"
)

// A memberList keeps attempts running while no scheduler of a shared store leads; see dtss_agent_member(3). A member that
// denies being the leader can only lead later, and then it starts every lease in full.
type memberList struct {
	urls     []string
	version  uint32 // 0 if the list is not from the current epoch
	grace    time.Duration
	sent     time.Time // of the newest heartbeat whose acknowledgement had a list
	mustEcho bool      // the scheduler on this connection has sent a list, so it understands the version
}

// learn reads the list in an acknowledgement. It reports whether there is a version that the leader has yet to hear of.
func (m *memberList) learn(r *reader, sent time.Time) bool {
	version, grace, urls := r.u32(), time.Duration(r.u64())*time.Millisecond, r.text()
	if r.bad {
		return false
	}
	if sent.After(m.sent) {
		m.sent = sent
	}
	isNew := version > m.version || !m.mustEcho
	if version > m.version {
		m.urls, m.version, m.grace = strings.Split(urls, ","), version, grace
	}
	m.mustEcho = true
	return isNew
}

// void is for a new leader, which may be missing from the list.
func (m *memberList) void() {
	m.version, m.sent = 0, time.Time{}
}

// covers reports whether the list is recent enough for an attempt that is assigned now.
func (m *memberList) covers(lease time.Duration) bool {
	return m.version != 0 && time.Since(m.sent) < lease*9/10
}

// leaderless renews the leases from a time at which no member was the leader.
func (w *worker) leaderless(since time.Time) {
	m := &w.members
	if m.version == 0 || !since.After(m.sent) {
		return
	}
	if until := m.sent.Add(m.grace); since.After(until) {
		since = until
	}
	for _, a := range w.held {
		if a.covered {
			w.renewLeaderless(a, since)
		}
	}
}

// shareMembers gives the worker's member list to the next round of dials, and the denials of the last round to the worker.
func (j *Jobs) shareMembers() {
	j.mu.Lock()
	defer j.mu.Unlock()
	if j.cluster == nil || j.worker == nil || len(j.worker.members.urls) == 0 {
		return
	}
	j.cluster.setMembers(j.worker.members.urls)
	j.worker.leaderless(j.cluster.leaderless(j.worker.members.urls))
}
