// SPDX-License-Identifier: MIT

package dtss

import (
	"strings"
	"unicode/utf8"
)

// checkNUL rejects strings that the scheduler cannot store.
func checkNUL(field string, texts ...string) error {
	for _, text := range texts {
		if strings.IndexByte(text, 0) >= 0 {
			return fail(ErrInvalid.Code, "%s must not contain a NUL byte", field)
		}
	}
	return nil
}

// checkUTF8 rejects strings that the JSON encoder would change silently.
func checkUTF8(field string, texts ...string) error {
	for _, text := range texts {
		if !utf8.ValidString(text) {
			return fail(ErrInvalid.Code, "SubmitTx: %s: %q is not valid UTF-8", field, text)
		}
	}
	return nil
}

// eachText checks all strings of the task, and returns the first error.
func (t *Task) eachText(check func(field string, texts ...string) error) (err error) {
	list := func(field string, texts []string) {
		if err == nil && len(texts) > 0 {
			err = check(field, texts...)
		}
	}
	one := func(field, text string) {
		if text != "" {
			list(field, []string{text})
		}
	}
	pairs := func(field string, m map[string]string) {
		for name, value := range m {
			list(field, []string{name, value})
		}
	}
	one("Name", t.Name)
	one("Queue", t.Queue)
	one("Key", t.Key)
	one("Dir", t.Dir)
	one("Image", t.Image)
	one("Debounce.Key", t.Debounce.Key)
	one("FairKey", t.FairKey)
	if t.Entrypoint != nil {
		one("Entrypoint", *t.Entrypoint)
	}
	list("Argv", t.Argv)
	list("Tags", t.Tags)
	list("Secrets", t.Secrets)
	list("Volumes", t.Volumes)
	list("PreferTags", t.PreferTags)
	list("AvoidTags", t.AvoidTags)
	list("Needs", names(t.Needs))
	list("Concurrency", names(t.Concurrency))
	list("Rates", names(t.Rates))
	pairs("Env", t.Env)
	pairs("Labels", t.Labels)
	pairs("Headers", t.Headers)
	return err
}
