// SPDX-License-Identifier: MIT

package dtss

import (
	"bytes"
	"context"
	"crypto/sha256"
	"fmt"
	"regexp"
	"runtime"
	"strings"
	"sync"
)

// A scope tracks the steps of one attempt: which are running, and which names have been used.
type scope struct {
	mu       sync.Mutex
	running  map[string]string   // the innermost running step of each goroutine
	used     map[string]bool     // the steps that are running or have succeeded
	inner    map[string][]string // the steps that each step has called
	failures map[string]int      // for each step, the calls that have ended with StepFailed
	refusal  error               // It fails the attempt, even if the handler ignores it.
	txs      sync.Map            // the rowQuery of each running step's last SubmitTx
}

type stepKey struct{}

// goroutine identifies the calling goroutine. The function that Step runs receives no context, so nothing else tells a
// nested step from a concurrent one.
func goroutine() string {
	header := make([]byte, 32) // "goroutine 17 [running]:"
	header = header[:runtime.Stack(header, false)]
	id, _, _ := bytes.Cut(header, []byte("["))
	return string(id)
}

// enter makes a step the innermost one of the goroutine id until leave is called. It returns the step's full name.
func (s *scope) enter(ctx context.Context, id, name string) (full string, leave func()) {
	s.mu.Lock()
	defer s.mu.Unlock()
	if s.running == nil {
		s.running, s.used, s.inner = map[string]string{}, map[string]bool{}, map[string][]string{}
	}
	outer := s.running[id]
	parent := outer
	if parent == "" {
		parent, _ = ctx.Value(stepKey{}).(string)
	}
	full = nested(parent, name)
	s.running[id] = full
	if parent != "" {
		s.inner[parent] = append(s.inner[parent], full)
	}
	return full, func() {
		s.mu.Lock()
		defer s.mu.Unlock()
		if s.running[id] = outer; outer == "" {
			delete(s.running, id)
		}
	}
}

// isInStep reports whether a call with this context from the goroutine id is part of a step.
func (s *scope) isInStep(ctx context.Context, id string) bool {
	s.mu.Lock()
	defer s.mu.Unlock()
	return s.running[id] != "" || ctx.Value(stepKey{}) != nil
}

// countFailure notes that a step has ended with StepFailed. Its error has the record, so another call needs a new one.
func (s *scope) countFailure(name string) {
	s.mu.Lock()
	defer s.mu.Unlock()
	if s.failures == nil {
		s.failures = map[string]int{}
	}
	s.failures[name]++
}

// recordName returns the name of the record for the next call of a step.
func (s *scope) recordName(name string) string {
	s.mu.Lock()
	defer s.mu.Unlock()
	if s.failures[name] == 0 {
		return name
	}
	return shortName(fmt.Sprintf("%s#%d", name, s.failures[name]+1), stepNameMax)
}

// noteTx remembers a transaction in which the attempt's running step, if any, has submitted a task.
func (s *scope) noteTx(tx rowQuery) {
	s.mu.Lock()
	defer s.mu.Unlock()
	if step := s.running[goroutine()]; step != "" && len(s.running) == 1 { // Concurrent steps may share tx.
		s.txs.Store(step, tx)
	}
}

// claim marks a name as used. It returns false if the name is in use already.
func (s *scope) claim(name string) bool {
	s.mu.Lock()
	defer s.mu.Unlock()
	isFree := !s.used[name]
	s.used[name] = true
	return isFree
}

// release lets the handler call a failed step again, and with it the steps that it has called.
func (s *scope) release(name string) {
	s.releaseNested(name)
	s.mu.Lock()
	defer s.mu.Unlock()
	delete(s.used, name)
}

// releaseNested lets the next try of a step call the same steps again.
func (s *scope) releaseNested(name string) {
	s.mu.Lock()
	defer s.mu.Unlock()
	for names := s.inner[name]; len(names) > 0; names = names[1:] {
		names = append(names, s.inner[names[0]]...)
		delete(s.used, names[0])
		delete(s.inner, names[0])
		delete(s.failures, names[0])
	}
	delete(s.inner, name)
}

// refuse makes err the outcome of the attempt, and returns it.
func (s *scope) refuse(err error) error {
	s.mu.Lock()
	defer s.mu.Unlock()
	s.refusal = err
	return err
}

// refused returns the error that was passed to refuse, or nil.
func (s *scope) refused() error {
	s.mu.Lock()
	defer s.mu.Unlock()
	return s.refusal
}

// nested joins two step names. A name that would be too long ends in a checksum.
func nested(parent, name string) string {
	if parent == "" {
		return name
	}
	return shortName(parent+"/"+name, stepNameMax)
}

// shortName returns a name of at most limit bytes. It replaces the end of a longer one with a checksum.
func shortName(name string, limit int) string {
	if len(name) <= limit {
		return name
	}
	sum := sha256.Sum256([]byte(name))
	return fmt.Sprintf("%s~%x", strings.ToValidUTF8(name[:limit-33], ""), sum[:16])
}

// isShortened matches a name that ends with such a checksum.
var isShortened = regexp.MustCompile(`~[0-9a-f]{32}$`).MatchString
