// SPDX-License-Identifier: MIT

package main

import (
	"context"
	"fmt"
	"net/http"
	"net/http/httptest"
	"path/filepath"
	"sync/atomic"
	"testing"
	"time"

	"dtss"
	"dtss/dtsstest"
)

// newTestShop has a payment provider that rejects the first two requests.
func newTestShop(t *testing.T) *Shop {
	var requests int32
	api := httptest.NewServer(http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) {
		if atomic.AddInt32(&requests, 1) <= 2 {
			w.Header().Set("Retry-After", "0")
			w.WriteHeader(http.StatusTooManyRequests)
		}
		fmt.Fprint(w, 1050)
	}))
	t.Cleanup(api.Close)
	return NewShop(api.URL, t.TempDir())
}

func TestHandlersWithoutAScheduler(t *testing.T) {
	ctx, s := context.Background(), newTestShop(t)
	if cents, err := dtsstest.Call(ctx, s.Revenue, "north"); cents != 1050 {
		t.Error(cents, err)
	}
	if _, err := dtsstest.Call(ctx, s.Receipt, Order{ID: 1, Email: "a@example.com"}); err != nil {
		t.Error(err)
	}
	if removed, err := dtsstest.Call(ctx, s.Cleanup, -time.Hour); removed != 1 {
		t.Error(removed, err)
	}
}

func TestWithAScheduler(t *testing.T) {
	ctx, cancel := context.WithTimeout(context.Background(), time.Minute)
	defer cancel()
	s := newTestShop(t)
	jobs, err := dtss.Open(ctx, filepath.Join(t.TempDir(), "shop.db"))
	if err != nil {
		t.Fatal(err)
	}
	defer jobs.Close()
	// An earlier version of the program queued this task with a field that Order no longer has.
	old, err := jobs.Submit(ctx, dtss.Task{Name: "receipt", Payload: []byte(`{"ID":7,"Email":"a@example.com","Fax":1}`)})
	if err != nil {
		t.Fatal(err)
	}
	go s.run(ctx, jobs, []string{"work"})
	if name, err := (dtss.Job[string]{ID: old[0]}).Result(ctx, jobs); name != "receipt-7.eml" {
		t.Error(name, err)
	}
	if text, err := s.run(ctx, jobs, []string{"report", "north", "south", "east"}); text != "revenue: 3 regions, 31.50 in total" {
		t.Error(text, err)
	}
}
