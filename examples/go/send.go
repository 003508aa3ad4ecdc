// SPDX-License-Identifier: MIT

package dtss

import (
	"context"
	"database/sql"
	"encoding/hex"
	"encoding/json"
	"fmt"
	"strconv"
	"strings"

	"dtss/internal/offline"
)

// A Message is a value for a job, whose Durable handler reads it with Receive.
type Message struct {
	Name  string // 1 to 128 bytes; messages with the same name keep their order
	Value any    // It is encoded like a result, and can have 64 KiB.
	Key   string // If the job has already got a message with this key, sending has no effect. It remembers 1,000 keys.
}

// A Recipient identifies the job that gets a message. Set exactly one of ID, Key and Ref.
type Recipient struct {
	ID    uint64 // After "dtss retry", it stands for the newest retry.
	Key   string // the job's Task.Key
	Queue string // the queue of Key; the default is "default"
	Ref   Ref    // from SubmitTx or SubmitPgx; only SendTx and SendPgx accept it
}

// An envelope is a checked message with its recipient and its encoded value.
type envelope = offline.Envelope

// Send returns once the message is stored. The job keeps it until its handler receives it, even if it has not started yet.
//
// The error is ErrNotFound for an unknown job, ErrState with the Reason "task_finished" for a finished one, and ErrFull with the
// Reason "mailbox_full" if the job has 1 MiB of unread messages. If ctx ends after the request was sent, the error also matches
// ErrUnknown; set Message.Key to repeat such a call safely.
//
// In a handler, outside a step, Send is recorded like a step, so later attempts and runs do not send the message again.
func (j *Jobs) Send(ctx context.Context, to Recipient, m Message) error {
	e, err := seal(to, m)
	if err != nil {
		return err
	}
	if to.Ref != "" {
		return fail(ErrInvalid.Code, "only SendTx and SendPgx accept a recipient by its Ref; get its ID from Accepted")
	}
	a := Current(ctx)
	if a == nil || a.scope.isInStep(ctx, goroutine()) {
		if err = a.halted(); err == nil {
			_, err = j.sendAs(ctx, "", e)
		}
		return err
	}
	c := &recordedCall{group: "#send/" + m.Name + "/", hasKey: m.Key != "", description: fmt.Sprintf("the message %.40q", m.Name)}
	if c.arguments.add(strconv.FormatUint(to.ID, 10), to.Queue, to.Key, m.Key); m.Key == "" {
		c.arguments.addJSON(e.Value)
	}
	c.perform = func(run context.Context, name string) ([]*record, error) {
		id, err := j.sendAs(run, name, e)
		sent := &record{name: name, kind: stepSend, messageName: m.Name}
		if id != 0 {
			sent.jobs = []uint64{id}
		}
		return []*record{sent}, err
	}
	_, err = a.once(ctx, c)
	return err
}

// Send sends a message to the job; see Jobs.Send.
func (job Job[T]) Send(ctx context.Context, j *Jobs, m Message) error {
	return j.Send(ctx, job.Recipient(), m)
}

// Recipient returns the job's ID, or its Ref if it has no ID.
func (job Job[T]) Recipient() Recipient {
	if job.ID != 0 {
		return Recipient{ID: job.ID}
	}
	return Recipient{Ref: job.Ref}
}

func checkMessageName(name string) error {
	if name == "" || len(name) > messageNameMax {
		return fail(ErrInvalid.Code, "message %.40q: expected a name of 1 to %d bytes", name, messageNameMax)
	}
	if strings.IndexFunc(name, func(c rune) bool { return c < ' ' || c == 0x7f }) >= 0 {
		return fail(ErrInvalid.Code, "message %q: expected a name without control characters", name)
	}
	return nil
}

func (to Recipient) check() error {
	given := 0
	for _, isSet := range []bool{to.ID != 0, to.Key != "", to.Ref != ""} {
		if isSet {
			given++
		}
	}
	if given != 1 || (to.Queue != "" && to.Key == "") {
		return fail(ErrInvalid.Code, "the recipient is %+v, but needs exactly one of ID, Key and Ref, and a Queue only with a Key", to)
	}
	return nil
}

// seal checks a message and its recipient, and encodes the value.
func seal(to Recipient, m Message) (e envelope, err error) {
	err = firstError([]error{to.check(), checkMessageName(m.Name), checkNUL("Message.Key", m.Key),
		checkNUL("Recipient.Key", to.Key), checkNUL("Recipient.Queue", to.Queue)})
	if err != nil {
		return e, err
	}
	if len(m.Key) > nameMax {
		return e, fail(ErrInvalid.Code, "Message.Key has %d bytes, but the limit is %d", len(m.Key), nameMax)
	}
	value, err := encodeMessage(m.Value)
	if err != nil {
		return e, fail(ErrInvalid.Code, "message %q: %v", m.Name, err)
	}
	if len(value) > messageValueMax {
		return e, fail(ErrTooBig.Code, "message %q has %d bytes, but the limit is %d; store larger data elsewhere, and send its "+
			"address", m.Name, len(value), messageValueMax)
	}
	return envelope{ID: to.ID, TaskKey: to.Key, Queue: to.Queue, Ref: string(to.Ref), Name: m.Name, Key: m.Key, Value: value}, nil
}

// sendAs sends a message, and returns the recipient's ID. step is the name of the record for this send, or "".
func (j *Jobs) sendAs(ctx context.Context, step string, e envelope) (uint64, error) {
	if err := ctx.Err(); err != nil {
		return 0, err
	}
	if deliver := messageRecorder(ctx); deliver != nil {
		return deliver(e)
	}
	from := j.submitterFor(ctx, step)
	j, err := j.acting(ctx)
	if err != nil {
		return 0, err
	}
	r, err := j.askFrom(ctx, askSend, from, func(w *writer) {
		w.u64(e.ID)
		w.given(e.TaskKey)
		w.given(e.Queue)
		w.text(e.Name)
		w.given(e.Key)
		w.u64(0) // written_ns
		w.u32(uint32(len(e.Value)))
		w.b = append(w.b, e.Value...)
	})
	if err != nil {
		return 0, err
	}
	return r.u64(), nil
}

// SendTx sends a message as part of tx: the job gets it exactly once if tx commits, and never if tx rolls back. The recipient
// may have been submitted earlier in the same transaction. The requirements and errors are those of SubmitTx.
//
// If the scheduler refuses the message after the commit, for example because the job has finished, a failed task with the label
// dtss:refused shows the reason.
//
// If the scheduler uses tokens, the job must belong to the owner dtss:outbox, and only that token may address it by its Key.
// Otherwise the error is ErrDenied.
//
// For a transaction of pgx, use SendPgx.
func (j *Jobs) SendTx(ctx context.Context, tx *sql.Tx, to Recipient, m Message) error {
	return j.sendTx(ctx, sqlQuery(tx), to, m)
}

func (j *Jobs) sendTx(ctx context.Context, tx rowQuery, to Recipient, m Message) error {
	if err := checkNotReplayed(ctx, "a send in a transaction"); err != nil {
		return err
	}
	e, err := seal(to, m)
	if err != nil {
		return err
	}
	row, err := outboxRow(e)
	if err != nil {
		return err
	}
	if deliver := messageRecorder(ctx); deliver != nil {
		_, _ = deliver(e) // A refusal would come after the commit.
		return nil
	}
	if err := j.checkTx(ctx, tx, "SendTx", nil); err != nil {
		return err
	}
	if err := j.checkSendRights(ctx, to); err != nil {
		return err
	}
	if err := tx.inSavepoint(ctx, nil, j.rowStatement(), []any{row, hex.EncodeToString(e.Value)}, new(string)); err != nil {
		return fmt.Errorf("SendTx: %w", err)
	}
	if a := Current(ctx); a != nil {
		a.scope.noteTx(tx)
	}
	return nil
}

// outboxRow returns the message, without its value, in the form that dtss.submit() takes.
func outboxRow(e envelope) (string, error) {
	type send struct {
		Task    uint64 `json:"task,omitempty"`
		TaskKey string `json:"task_key,omitempty"`
		Queue   string `json:"queue,omitempty"`
		Ref     string `json:"ref,omitempty"`
		Name    string `json:"name"`
		Key     string `json:"key,omitempty"`
	}
	err := firstError([]error{checkUTF8("Message.Name", e.Name), checkUTF8("Message.Key", e.Key),
		checkUTF8("Recipient.Key", e.TaskKey), checkUTF8("Recipient.Queue", e.Queue)})
	if err != nil {
		return "", err
	}
	text, err := json.Marshal(map[string]send{"send": {e.ID, e.TaskKey, e.Queue, e.Ref, e.Name, e.Key}})
	return string(text), err
}
