// SPDX-License-Identifier: MIT

package dtss

import (
	"context"
	"reflect"
	"testing"
)

func TestWithAddsToTheLimitsOfItsKind(t *testing.T) {
	type limits = map[string]int
	kind := Define(Task{Name: "book", Concurrency: limits{"ledger": 1}}, func(context.Context, string) (int, error) {
		return 0, nil
	})
	for _, c := range []struct {
		configure func(string, *Task)
		want      limits
	}{
		{func(user string, t *Task) { t.Concurrency = limits{user: 2} }, limits{"ledger": 1, "ann": 2}},
		{func(_ string, t *Task) { t.Concurrency = limits{"ledger": 3} }, limits{"ledger": 3}},
		{func(_ string, t *Task) { delete(t.Concurrency, "ledger") }, limits{}},
		{func(_ string, t *Task) { t.Concurrency = nil }, limits{}},
		{func(string, *Task) {}, limits{"ledger": 1}},
	} {
		task, err := kind.With(c.configure).Task("ann")
		must(t, err)
		if !reflect.DeepEqual(task.Concurrency, c.want) {
			t.Errorf("got %v, want %v", task.Concurrency, c.want)
		}
	}
}
