// SPDX-License-Identifier: MIT

// Package offline lets dtsstest run handlers and record submissions without a scheduler.
package offline

import "context"

// A Store replaces the scheduler for one attempt.
type Store interface {
	Steps() []byte                          // the encoded steps that are complete
	Record(name string, steps []byte) error // steps includes the new one
	Failures() int
	UniqueKey() string // "" unless the task is unique
	IsCancelled() bool
	Allow() []string
	Warn(code string)
	Log(text string)
	Progress(done, total uint64, message string)
}

// RecorderKey is the context key of a func(dtss.Task) (id uint64, duplicate bool), which receives submitted tasks.
// A function that knows no duplicates may return only the ID.
type RecorderKey struct{}

// Decode reads a result as package dtss does.
var Decode func(text []byte, into any) error

// Run calls a dtss.Handler for a *dtss.Attempt. Package dtss sets it, because this package cannot import those types.
var Run func(ctx context.Context, store Store, attempt, handler any) ([]byte, error)
