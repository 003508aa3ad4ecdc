// SPDX-License-Identifier: MIT

package main

import (
	"context"
	"encoding/json"
	"fmt"
	"net/http"
	"os"
	"path/filepath"
	"strconv"
	"time"

	"dtss"
)

// A Shop holds the dependencies of the handlers, and one Kind for each of them.
type Shop struct {
	API string // URL of the payment provider
	Dir string // for mail and reports

	Receipt dtss.Kind[Order, string]
	Revenue dtss.Kind[string, int]
	Report  dtss.Kind[Report, string]
	Cleanup dtss.Kind[time.Duration, int]
}

// An Order is the argument of a receipt. It ignores unknown fields, so queued tasks keep working if a later version removes one.
type Order struct {
	dtss.IgnoreUnknownFields
	ID    int
	Email string
}

// A Report combines the revenue of several regions.
type Report struct {
	Name    string
	Regions []dtss.Job[int]
}

// NewShop defines the shop's tasks.
func NewShop(api, dir string) *Shop {
	s := &Shop{API: api, Dir: dir}
	s.Receipt = dtss.Define(dtss.Task{Name: "receipt", Queue: "mail", Attempts: 5}, s.receipt).
		With(func(o Order, t *dtss.Task) { t.Key = fmt.Sprint("receipt-", o.ID) })
	s.Revenue = dtss.Define(dtss.Task{Name: "revenue", Attempts: 3, Timeout: time.Minute,
		Rates: map[string]dtss.Rate{"payments": {Count: 20, Period: time.Second}}}, s.revenue)
	s.Report = dtss.Define(dtss.Task{Name: "report"}, s.report)
	s.Cleanup = dtss.Define(dtss.Task{Name: "cleanup"}, s.cleanup)
	return s
}

// Handler runs all of the shop's tasks.
func (s *Shop) Handler() dtss.Handler {
	return dtss.Handlers(s.Receipt, s.Revenue, s.Report, s.Cleanup)
}

// receipt stands in for sending mail.
func (s *Shop) receipt(_ context.Context, o Order) (string, error) {
	if o.Email == "" {
		return "", dtss.Fatal(fmt.Errorf("order %d has no email address", o.ID))
	}
	name := fmt.Sprintf("receipt-%d.eml", o.ID)
	return name, os.WriteFile(filepath.Join(s.Dir, name), []byte("To: "+o.Email+"\n\nThank you.\n"), 0o600)
}

// revenue asks the payment provider, and snoozes for as long as the provider's rate limit requires.
func (s *Shop) revenue(ctx context.Context, region string) (cents int, err error) {
	request, err := http.NewRequestWithContext(ctx, "GET", s.API+"/revenue/"+region, nil)
	if err != nil {
		return 0, dtss.Fatal(err)
	}
	response, err := http.DefaultClient.Do(request)
	if err != nil {
		return 0, err
	}
	defer response.Body.Close()
	switch response.StatusCode {
	case http.StatusOK:
		err = json.NewDecoder(response.Body).Decode(&cents)
		return cents, err
	case http.StatusTooManyRequests:
		seconds, err := strconv.Atoi(response.Header.Get("Retry-After"))
		if err != nil {
			seconds = 30
		}
		return 0, dtss.Snooze(time.Duration(seconds) * time.Second)
	case http.StatusNotFound:
		return 0, dtss.Fatal(fmt.Errorf("unknown region %q", region))
	}
	return 0, fmt.Errorf("the payment provider returned %s", response.Status)
}

// report runs when the revenue of every region is known.
func (s *Shop) report(_ context.Context, r Report) (string, error) {
	cents := 0
	for _, region := range r.Regions {
		cents += region.Value
	}
	text := fmt.Sprintf("%s: %d regions, %d.%02d in total", r.Name, len(r.Regions), cents/100, cents%100)
	return text, os.WriteFile(filepath.Join(s.Dir, r.Name+".txt"), []byte(text+"\n"), 0o600)
}

// cleanup removes old mail.
func (s *Shop) cleanup(ctx context.Context, age time.Duration) (removed int, err error) {
	paths, err := filepath.Glob(filepath.Join(s.Dir, "*.eml"))
	for i, path := range paths {
		if info, err := os.Stat(path); err == nil && time.Since(info.ModTime()) > age && os.Remove(path) == nil {
			removed++
		}
		dtss.Current(ctx).Progress(i+1, len(paths), filepath.Base(path))
	}
	return removed, err
}
