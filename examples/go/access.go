// SPDX-License-Identifier: MIT

package dtss

import (
	"context"
	"encoding/json"
	"errors"
	"io"
	"net/http"
	"sync"
	"time"
)

const (
	tokenRejected = "the scheduler rejected the token; it is wrong, expired or revoked"
	tokenRequired = "the scheduler requires a token; specify one, for example in DTSS_TOKEN"

	deniedWait    = 2 * time.Second // A shorter rejection may come from a member that has not seen a new token yet.
	errorBytesMax = 4096
)

// refused turns a response other than 101 into an error. where names the scheduler.
func refused(where, token string, response *http.Response) *Error {
	reason := response.Proto + " " + response.Status
	var body struct{ Error, Reason string }
	if json.NewDecoder(io.LimitReader(response.Body, errorBytesMax)).Decode(&body) == nil && body.Error != "" {
		reason = body.Error
	}
	code := ErrIO.Code
	switch status := response.StatusCode; {
	case status == 401 && token == "":
		code, reason, body.Reason = ErrDenied.Code, tokenRequired, "invalid_token"
	case status == 401 && body.Reason != "invalid_owner":
		code, reason, body.Reason = ErrDenied.Code, tokenRejected, "invalid_token"
	case status == 401 || status == 403:
		code = ErrDenied.Code
	case status >= 502 && status <= 504:
		code = ErrNotLeader.Code
	}
	return fail(code, "%s: %s", where, reason).because(body.Reason)
}

// deny handles a rejected token while the link has been down for so long. Calls fail soon. A worker and its results wait
// longer, so that a mistake that is fixed quickly loses no work. The caller holds the lock.
func (j *Jobs) deny(err error, down time.Duration) {
	var denied *Error
	if down < deniedWait || !errors.As(err, &denied) || denied.Code != ErrDenied.Code {
		return
	}
	if down >= patience && j.worker != nil {
		j.worker.lose(err)
		j.worker = nil
	}
	var kept []*call
	for _, c := range j.unsent {
		switch {
		case c.kind == askLogAppend && down < patience:
			kept = append(kept, c)
		case c.sent && changesState(c.kind):
			c.failed <- fail(ErrUnknown.Code, "%s", denied.About)
		default:
			c.failed <- err
		}
	}
	j.unsent = kept
}

// An ownerLink is the connection with which an attempt acts for its task's owner. Most attempts never open it.
type ownerLink struct {
	token string // "" if the scheduler does not use tokens
	mu    sync.Mutex
	jobs  *Jobs
	ended bool
}

// acting returns the connection for a call with this context: inside a handler of j, the one with the attempt's token.
func (j *Jobs) acting(ctx context.Context) (*Jobs, error) {
	if j == nil {
		return nil, fail(ErrUnsupported.Code, "this call needs a scheduler, but the *dtss.Jobs is nil")
	}
	a := Current(ctx)
	if a == nil || a.jobs != j || a.link.token == "" {
		return j, nil
	}
	a.link.mu.Lock()
	defer a.link.mu.Unlock()
	if a.link.ended {
		return nil, fail(ErrDenied.Code, "the attempt of task %d has ended, so its token is no longer valid", a.Task)
	}
	var err error
	if o := j.options; a.link.jobs == nil {
		o.Token, o.Worker, o.AllowOffline = a.link.token, "", false
		a.link.jobs, err = o.Open(ctx, j.path)
	}
	if err != nil && !errors.Is(err, ErrDenied) { // Open reports a refused connection as ErrNotFound.
		err = outage{err}
	}
	return a.link.jobs, err
}

func (l *ownerLink) close() {
	l.mu.Lock()
	defer l.mu.Unlock()
	if l.ended = true; l.jobs != nil {
		l.jobs.Close()
	}
}
