// SPDX-License-Identifier: MIT

package dtss

import (
	"context"

	"dtss/internal/offline"
)

// This file connects the package to dtsstest.

func init() {
	offline.Decode = decodeResult
	offline.Run = func(ctx context.Context, store offline.Store, attempt, handler any) (result []byte, err error) {
		a := attempt.(*Attempt)
		a.offline, a.book.steps, a.book.known = store, store.Steps(), true
		a.allow = store.Allow()
		a.uniqueKey = store.UniqueKey()
		done := make(chan struct{})
		go a.call(context.WithValue(ctx, attemptKey{}, a), handler.(Handler), func(r []byte, f *failure) {
			if result = r; f != nil {
				result, err = nil, f.err
			}
			close(done)
		})
		<-done
		return result, err
	}
}

// recorder returns the function that receives submissions instead of a scheduler, or nil.
func recorder(ctx context.Context) func(Task) (id uint64, duplicate bool) {
	switch record := ctx.Value(offline.RecorderKey{}).(type) {
	case func(Task) (uint64, bool):
		return record
	case func(Task) uint64:
		return func(t Task) (uint64, bool) { return record(t), false }
	}
	return nil
}
