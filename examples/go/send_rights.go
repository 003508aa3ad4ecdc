// SPDX-License-Identifier: MIT

package dtss

import (
	"bufio"
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"io"
	"net/http"
	"time"
)

// If the scheduler uses tokens, a row is sent as the owner dtss:outbox, no matter who wrote it. A key then names that owner's
// job, and any other owner's job is refused only after the commit.
const (
	outboxOwner = "dtss:outbox"
	sendFix     = "use Send; or submit the job with SubmitTx and address it by its Ref; or use the token " + outboxOwner +
		" for both the submit and the send"

	rightsWait = 2 * time.Second // A transaction waits this long for each response of the scheduler.
)

// A route says how the last link has reached the scheduler.
type route struct{ address, to string }

// checkSendRights refuses a row that would reach another job than Send, or none. A ref always names a job of the outbox.
func (j *Jobs) checkSendRights(ctx context.Context, to Recipient) error {
	if to.Ref != "" || !j.cluster.hasCredentials() {
		return nil
	}
	sender, isKnown := j.sender(ctx)
	switch {
	case to.Key != "" && !isKnown:
		return fail(ErrNotLeader.Code, "SendTx: a key belongs to an owner, and %s does not respond with that of this token; "+
			"a send to an ID or a Ref needs no scheduler", j.path)
	case sender == "":
		return nil
	case to.Key == "":
		return j.checkRecipientOwner(ctx, to.ID, sender)
	case sender != outboxOwner:
		return fail(ErrDenied.Code, "SendTx: in a transaction, the key %q would name a job of the owner %s, and not one of %s; %s",
			to.Key, outboxOwner, sender, sendFix)
	}
	return nil
}

// checkRecipientOwner accepts the ID if the scheduler does not respond, because an ID cannot reach another job.
func (j *Jobs) checkRecipientOwner(ctx context.Context, id uint64, sender string) error {
	if a := Current(ctx); a != nil && a.jobs == j && a.link.token == "" {
		return nil // The worker's own token cannot see the job.
	}
	ctx, cancel := context.WithTimeout(ctx, rightsWait)
	defer cancel()
	acting, err := j.acting(ctx)
	if err != nil {
		return nil
	}
	var problem string
	switch v, err := acting.view(ctx, id); {
	case errors.Is(err, ErrNotFound):
		problem = "does not exist or is not visible to " + sender
	case err == nil && v.Owner != outboxOwner:
		problem = fmt.Sprintf("has the owner %q", v.Owner)
	default:
		return nil
	}
	return fail(ErrDenied.Code, "SendTx: a transaction can send only to the jobs of the owner %s, but job %d %s; %s",
		outboxOwner, id, problem, sendFix)
}

// sender returns the owner as whom Send would act, or "" if the scheduler does not use tokens.
func (j *Jobs) sender(ctx context.Context) (name string, isKnown bool) {
	if a := Current(ctx); a != nil && a.jobs == j && a.Owner != "" && (a.link.token != "" || a.Owner == outboxOwner) {
		return a.Owner, true
	}
	if name, isKnown = j.cluster.caller.Load().(string); isKnown {
		return name, true
	}
	if name, isKnown = j.cluster.askCaller(ctx); name != "" {
		j.cluster.caller.Store(name)
	}
	return name, isKnown
}

// hasCredentials reports whether the client could use a scheduler that has tokens.
func (c *cluster) hasCredentials() bool {
	return c.token != "" || (c.tls != nil && c.tls.cert != "")
}

// askCaller asks the scheduler of the last link for the name of the client's token.
func (c *cluster) askCaller(ctx context.Context) (name string, ok bool) {
	last, ok := c.linked.Load().(route)
	if !ok {
		return "", false
	}
	ctx, cancel := context.WithTimeout(ctx, rightsWait)
	defer cancel()
	conn, err := tcp.DialContext(ctx, "tcp", last.to)
	if err != nil {
		return "", false
	}
	conn, err = c.tls.secure(ctx, conn, last.address, rightsWait)
	defer conn.Close()
	if err != nil {
		return "", false
	}
	var caller struct{ Name string }
	w := &wire{Conn: conn, in: bufio.NewReader(io.LimitReader(conn, listBytesMax))}
	response, err := get(ctx, w, last.address, c.token, "GET /api/v2/whoami HTTP/1.1", rightsWait)
	if err != nil || response.StatusCode != http.StatusOK || json.NewDecoder(response.Body).Decode(&caller) != nil {
		return "", false
	}
	return caller.Name, true
}
