// SPDX-License-Identifier: MIT

package dtss

import (
	"context"
	"errors"
	"reflect"
	"sort"
	"time"
)

// These bits announce extension fields in an encoded task specification; see dtss_link(7).
const (
	newsDelay   = 1 << 21
	newsOwner   = 1 << 22
	newsSecrets = 1 << 23
	newsImage   = 1 << 24
	newsPull    = 1 << 25
	newsNetwork = 1 << 26
	newsVolumes = 1 << 27

	newsEntrypoint = 1 << 28

	newsConcurrency  = 1 << 32
	newsRates        = 1 << 33
	newsDebounce     = 1 << 34
	newsDebounceWait = 1 << 35
	newsDebounceMax  = 1 << 36
	newsFairKey      = 1 << 37
	newsPreferTags   = 1 << 38
	newsAvoidTags    = 1 << 39
	newsHeaders      = 1 << 40
	newsChecks       = 1<<41 | 1<<42 | 1<<44 // run_if, run_unless and check_every_ms
	newsStrict       = 1 << 51
	newsAllow        = 1 << 52
	newsZeros        = 1 << 57
	newsAncestors    = 1 << 62
)

const (
	zeroRetries  = 1      // DTSS_ZERO_RETRIES
	flagUnique   = 2      // DTSS_SPEC_UNIQUE
	scheduledMax = 262144 // DTSS_SPEC_SMALL_MAX
)

func (t *Task) flags() uint32 {
	if t.Unique {
		return flagUnique
	}
	return 0
}

// sendsDelay reports whether the scheduler receives the Delay itself instead of a start time.
func (t *Task) sendsDelay() bool {
	return t.Delay > 0 && t.Start.IsZero()
}

// extensions returns the mask of the task's extension fields, and their encoding.
func (t *Task) extensions() (mask uint64, encoded []byte) {
	w := &writer{}
	number := func(bit uint64, n uint64) {
		if n > 0 {
			mask |= bit
			w.u64(n)
		}
	}
	set := func(bit uint64, texts []string) {
		if len(texts) > 0 {
			mask |= bit
			texts = append([]string{}, texts...)
			sort.Strings(texts)
			w.u32(uint32(len(texts)))
			w.texts(texts)
		}
	}
	text := func(bit uint64, s string) {
		if s != "" {
			mask |= bit
			w.text(s)
		}
	}
	if t.sendsDelay() {
		number(newsDelay, ms(t.Delay))
	}
	set(newsSecrets, t.Secrets)
	text(newsImage, t.Image)
	number(newsPull, uint64(wordNumber(pulls, t.Pull)))
	number(newsNetwork, uint64(wordNumber(networks, t.Network)))
	set(newsVolumes, t.Volumes)
	if t.Entrypoint != nil {
		mask |= newsEntrypoint
		w.text(*t.Entrypoint)
	}
	mask |= encodeMap(w, newsConcurrency, t.Concurrency, func(key string, n int) {
		w.u64(uint64(n))
		w.text(key)
	})
	mask |= encodeMap(w, newsRates, t.Rates, func(key string, rate Rate) {
		w.u64(uint64(rate.Count))
		w.u64(ms(rate.Period))
		if rate.Burst == 0 {
			rate.Burst = 1
		}
		w.u64(uint64(rate.Burst))
		w.text(key)
	})
	text(newsDebounce, t.Debounce.Key)
	number(newsDebounceWait, ms(t.Debounce.Wait))
	number(newsDebounceMax, ms(t.Debounce.MaxWait))
	text(newsFairKey, t.FairKey)
	set(newsPreferTags, t.PreferTags)
	set(newsAvoidTags, t.AvoidTags)
	mask |= encodeMap(w, newsHeaders, t.Headers, func(name, value string) {
		w.text(name)
		w.text(value)
	})
	if t.Strict {
		number(newsStrict, 1)
	}
	number(newsAllow, warningBits(t.Allow...))
	if t.Attempts == 1 {
		number(newsZeros, zeroRetries)
	}
	return mask, w.b
}

// encodeMap writes a map in the order of its keys and returns bit, or returns 0 for an empty map.
func encodeMap[V any](w *writer, bit uint64, m map[string]V, element func(string, V)) uint64 {
	if len(m) == 0 {
		return 0
	}
	w.u32(uint32(len(m)))
	for _, key := range names(m) {
		element(key, m[key])
	}
	return bit
}

// spec returns the encoded task specification.
func (t *Task) spec() []byte {
	w := &writer{}
	t.appendSpec(w)
	return w.b
}

func (t *Task) appendSpec(w *writer) {
	start, format := len(w.b), uint8(2)
	w.b = append(w.b, make([]byte, headerLen)...)
	t.encode(w)
	mask, extensions := t.extensions()
	switch {
	case mask == 0:
		format = 1
	case mask>>32 == 0:
		w.u32(uint32(mask))
	default:
		w.u64(mask | newsMore)
	}
	w.b = append(w.b, extensions...)
	(&writer{b: w.b[start:]}).seal(kindSpec, format)
}

// explainConflict returns the error of a Submit. If a key is taken, it names the stored task and the field that differs.
func (j *Jobs) explainConflict(ctx context.Context, tasks []Task, err error) error {
	var conflict *Error
	if !errors.As(err, &conflict) || conflict.Code != ErrConflict.Code || conflict.index >= uint64(len(tasks)) ||
		conflict.subject == 0 {
		return err
	}
	t := &tasks[conflict.index]
	stored, err := j.view(ctx, conflict.subject)
	if err != nil {
		return fail(conflict.Code, "key %q belongs to task %d", t.Key, conflict.subject)
	}
	if t.sendsDelay() {
		t.Start = stored.Created.Add(time.Duration(ms(t.Delay)) * time.Millisecond) // only to name the field
	}
	return fail(conflict.Code, "key %q belongs to task %d, which differs in %s", t.Key, conflict.subject, differing(t, stored.Task))
}

// differing returns the first field in which t differs from a stored task.
func differing(t *Task, stored Task) string {
	given := reflect.ValueOf(withDefaults(decodeTask(&reader{b: t.spec()[headerLen:]})))
	known := reflect.ValueOf(withDefaults(stored))
	for i := 0; i < given.NumField(); i++ {
		if name := given.Type().Field(i).Name; !reflect.DeepEqual(given.Field(i).Interface(), known.Field(i).Interface()) {
			if name == "Start" && t.Delay > 0 {
				return "Delay"
			}
			return name
		}
	}
	return "a setting that dtss.Task does not have"
}

// withDefaults returns t in the form in which the scheduler stores it.
func withDefaults(t Task) Task {
	if t.Queue == "" {
		t.Queue = "default"
	}
	if t.Attempts == 0 {
		t.Attempts = 1
	}
	if t.Backoff, t.MaxBackoff = t.backoff(), t.maxBackoff(); t.MaxBackoff == 0 {
		t.MaxBackoff = backoffMaxDefault * time.Millisecond
	}
	t.Headers, t.Strict, t.Allow = nil, false, nil // A key does not compare them.
	tags := map[string]bool{}
	for _, tag := range t.Tags {
		tags[tag] = true
	}
	t.Tags = names(tags)
	sort.Slice(t.After, func(x, y int) bool { return t.After[x] < t.After[y] })
	return t
}
