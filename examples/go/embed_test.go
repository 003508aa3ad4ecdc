// SPDX-License-Identifier: MIT

//go:build dtss_embed

package dtss

import (
	"context"
	"errors"
	"sync"
	"testing"
)

func TestInMemoryEachHasItsOwn(t *testing.T) {
	ctx, a := join(t, ":memory:")
	_, b := join(t, ":memory:")
	id := submit(ctx, t, a, Task{Name: "a"})
	if _, err := b.Get(ctx, id); !errors.Is(err, ErrNotFound) {
		t.Error(err)
	}
}

func TestInMemoryItWorks(t *testing.T) {
	ctx, j := join(t, ":memory:")
	go j.Work(ctx, 4, Func(func(ctx context.Context, n int) (int, error) { return n * n, nil }))
	var all sync.WaitGroup
	for n := 0; n < 200; n++ {
		all.Add(1)
		go func(n int) {
			defer all.Done()
			if square, err := Call[int](ctx, j, Task{Name: "square"}, n); square != n*n || err != nil {
				t.Errorf("%d: %d, %v", n, square, err)
			}
		}(n)
	}
	all.Wait()
}

// More than is sent at a time, in both directions.
func TestInMemoryMuchPasses(t *testing.T) {
	ctx, j := join(t, ":memory:")
	go j.Work(ctx, 4, func(ctx context.Context, a *Attempt) ([]byte, error) { return a.Payload[:60000], nil })
	tasks := make([]Task, 40)
	for i := range tasks {
		tasks[i].Payload = make([]byte, 100000)
	}
	ids, err := j.Submit(ctx, tasks...)
	if err != nil {
		t.Fatal(err)
	}
	for _, id := range ids {
		if result, err := j.Result(ctx, id); len(result) != 60000 {
			t.Fatal(len(result), err)
		}
	}
}
