// SPDX-License-Identifier: MIT

// Package offline lets dtsstest run handlers and record submissions without a scheduler.
package offline

import (
	"context"
	"time"
)

// A Store replaces the scheduler for one attempt.
type Store interface {
	Steps() []byte                                   // the encoded steps that are complete
	Append(records []byte, completed []string) error // completed names the handler's own steps among the records
	MarkDurable()
	Wait(w Wait) (Verdict, error)
	Finish(id uint64) (outcome any, result []byte, ok bool) // runs a submitted task; outcome is a dtss.TaskError
	HasInputs() bool                                        // The payload refers to the results of such tasks.
	Failures() int
	UniqueKey() string // "" unless the task is unique
	IsCancelled() bool
	Allow() []string
	Warn(code string)
	IsResumed() bool // The last run was suspended.
	Log(lines string)
	Emit(line string)
	Progress(done, total uint64, message string)

	// Has reports whether the task is the tested job or one that it has started. The other methods need such a task.
	Has(id uint64) bool
	Cancel(id uint64) error
	Output(id uint64, stream uint32) ([]byte, error)
	ReadValues(id uint64, attempt uint32, offset uint64) (Page, error)
}

// A Page is a struct dtss_values_page.
type Page struct {
	Attempt      uint32
	Offset       uint64
	HasRestarted bool
	HasEnded     bool
	State        uint8
	Data         []byte
}

// RecorderKey is the context key of a func(dtss.Task) (id uint64, duplicate bool), which receives submitted tasks.
// A function that knows no duplicates may return only the ID.
type RecorderKey struct{}

// SenderKey is the context key of a func(Envelope) (recipient uint64, err error), which receives sent messages.
type SenderKey struct{}

// An Envelope is a dtss.Message with an encoded value, and its dtss.Recipient.
type Envelope struct {
	ID                  uint64
	TaskKey, Queue, Ref string
	Name, Key           string
	Value               []byte
}

// A Wait is a struct dtss_wait of the attempt. Without a message name and jobs, it is a sleep.
type Wait struct {
	Step        string
	MessageName string
	LastMessage uint64
	Jobs        []uint64
	HasTimeout  bool
	Timeout     time.Duration
}

// A Verdict is a struct dtss_wait_result.
type Verdict struct {
	Kind          uint8
	MessageNumber uint64
	Value         []byte
}

// The kinds of Verdict, as in enum dtss_verdict.
const (
	Message = iota + 1
	JobsEnded
	TimedOut
	Suspend
)

// InputsTag marks a task whose payload refers to results.
const InputsTag = "dtss:inputs"

// MailboxMax is the limit for the bytes of a job's unread messages.
var MailboxMax int

// Encode checks and encodes a dtss.Message.
var Encode func(message any) (Envelope, error)

// Refuse returns a *dtss.Error with the code of kind. An empty reason stands for the general one.
var Refuse func(kind error, reason, text string) error

// Decision returns the *dtss.Decision that applies to a handler's error. The pointer is nil if there is none.
var Decision func(err error) any

// Deliver calls a func(dtss.StreamEvent) error for each event of the page.
var Deliver func(page Page, each any)

// Decode reads a result as package dtss does.
var Decode func(text []byte, into any) error

// Run calls a dtss.Handler for a *dtss.Attempt. Package dtss sets it, because this package cannot import those types.
var Run func(ctx context.Context, store Store, attempt, handler any) ([]byte, error)
