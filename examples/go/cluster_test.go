// SPDX-License-Identifier: MIT

package dtss

import (
	"context"
	"errors"
	"io"
	"net/http"
	"net/http/httptest"
	"testing"
	"time"
)

func TestARequestThatADeposedLeaderFailsStaysPending(t *testing.T) {
	for _, result := range []*Error{ErrNotLeader, ErrUnknown} {
		var w writer
		w.u64(1)
		w.u32(askSubmit)
		w.i32(result.Code)
		j := &Jobs{asked: map[uint64]*call{1: {answer: make(chan *reader, 1)}}}
		if err := j.take(kindAnswer, &reader{b: w.b}, true, false); !errors.Is(err, ErrNotLeader) || len(j.asked) != 1 {
			t.Errorf("cluster, %v: %v, %d pending", result, err, len(j.asked))
		}
		if err := j.take(kindAnswer, &reader{b: w.b}, false, false); err != nil || len(j.asked) != 0 {
			t.Errorf("single scheduler, %v: %v, %d pending", result, err, len(j.asked))
		}
	}
}

func TestTheRefusalOfAResentRequestLeavesItsOutcomeUnknown(t *testing.T) {
	for _, test := range []struct {
		result, want *Error
		field        string
		sends        int
	}{{ErrNotLeader, ErrUnknown, "", 2}, {ErrNoSpace, ErrUnknown, "", 2}, {ErrNoMemory, ErrUnknown, "", 2},
		{ErrFull, ErrUnknown, "", 2}, {ErrFull, ErrFull, "queue", 2}, {ErrNoSpace, ErrNoSpace, "", 1}} {
		var w writer
		w.u64(1)
		w.u32(askSubmit)
		w.i32(test.result.Code)
		w.text(test.field)
		c := &call{answer: make(chan *reader, 1), kind: askSubmit, resent: test.sends > 1}
		j := &Jobs{asked: map[uint64]*call{1: c}}
		if err := j.take(kindAnswer, &reader{b: w.b}, false, false); err != nil {
			t.Fatal(err)
		}
		if _, err := answered(<-c.answer); !errors.Is(err, test.want) {
			t.Errorf("%v: %v", test, err)
		}
	}
}

func TestAnUnreachableCellFailsOnlyItsRequest(t *testing.T) {
	var w writer
	w.u64(1)
	w.u32(askSubmit)
	w.i32(ErrNotLeader.Code)
	w.text("cell")
	j := &Jobs{asked: map[uint64]*call{1: {answer: make(chan *reader, 1)}}}
	if err := j.take(kindAnswer, &reader{b: w.b}, true, false); err != nil || len(j.asked) != 0 {
		t.Errorf("%v, %d pending", err, len(j.asked))
	}
}

func TestAnErrorAboutACellStatesAnUnknownOutcomeOnce(t *testing.T) {
	for text, suffix := range map[string]string{"cell 2 is unreachable": "; " + ErrUnknown.Error(),
		"only part of the batch was accepted": ""} {
		var w writer
		w.u32(askSubmit)
		w.i32(ErrUnknown.Code)
		w.text("cell")
		w.text(text)
		if suffix != "" {
			w.b = append(w.b, make([]byte, 8+8)...) // index and subject
			w.u32(linksError)
			w.u32(218) // cell_unavailable
		}
		if _, err := answered(&reader{b: w.b}); err.Error() != text+suffix {
			t.Error(err)
		}
	}
}

func TestOnlyTheDenialsOfAllMembersRenewALease(t *testing.T) {
	c, err := newCluster("dtss://a:1,b:1", "")
	must(t, err)
	start := time.Now().Add(-10 * time.Second)
	a, uncovered := &Attempt{from: start, lease: time.Minute, covered: true}, &Attempt{from: start, lease: time.Minute}
	w := &worker{held: map[uint64]*Attempt{1: a, 2: uncovered},
		members: memberList{urls: []string{"http://a:1", "http://b:1"}, version: 1, grace: 5 * time.Second, sent: start}}
	deny := func(address string, at, want time.Duration) {
		t.Helper()
		c.denied[address] = start.Add(at * time.Second)
		w.leaderless(c.leaderless(w.members.urls))
		if a.from.Sub(start) != want*time.Second || uncovered.from != start {
			t.Errorf("leases start after %v and %v", a.from.Sub(start), uncovered.from.Sub(start))
		}
	}
	deny("a:1", 2, 0) // b is silent
	deny("b:1", 8, 2) // the older denial counts
	w.members.version = 0
	deny("a:1", 9, 2) // the list is from another epoch
	w.members.version = 1
	deny("a:1", 9, 5) // the grace period ends
}

func TestANamedLeaderMustDenyByAResponse(t *testing.T) {
	c, err := newCluster("dtss://a:1,b:1", "")
	must(t, err)
	start, urls := time.Now(), []string{"http://a:1", "http://b:1"}
	c.denied["a:1"] = start.Add(time.Minute) // a firewall refuses
	c.deny("b:1", "http://a:1", start.Add(time.Minute))
	if !c.leaderless(urls).IsZero() {
		t.Error("a refusal counts although b names a as the leader")
	}
	c.deny("a:1", "none", start)
	c.deny("b:1", "http://a:1", start.Add(time.Minute))
	if c.leaderless(urls) != start {
		t.Error("the leader's own response does not count")
	}
}

func TestASilentMemberIsNotLearned(t *testing.T) {
	standby := httptest.NewServer(http.HandlerFunc(func(w http.ResponseWriter, _ *http.Request) {
		_, _ = io.WriteString(w, `{"members":[{"url":"http://a:1","state":"leading"},{"url":"http://b:1","state":"silent"}]}`)
	}))
	defer standby.Close()
	c, err := newCluster("dtss://"+standby.Listener.Addr().String(), "")
	must(t, err)
	c.learn(context.Background(), c.addresses[0])
	if c.find("a:1") < 0 || c.find("b:1") >= 0 {
		t.Errorf("the addresses are %v", c.addresses)
	}
}
