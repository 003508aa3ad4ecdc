// SPDX-License-Identifier: MIT

package dtss

import (
	"bytes"
	"crypto/sha256"
	"encoding/json"
	"fmt"
	"strings"
)

// Python returns a Kind that calls the Python task named t.Name. In is a struct or a map whose JSON members are the
// function's keyword arguments, in any order. The options of the task's decorator do not apply; set them in t.
func Python[In, Out any](t Task) Kind[In, Out] {
	return Kind[In, Out]{task: &t, handle: Names{}.Handle, isPython: true, receiver: foreignType}
}

// tagCall adds the tag that routes a call to the Python workers that accept its arguments; see dtss_sql(7).
func (t *Task) tagCall() error {
	if string(t.Payload) == "null" {
		t.Payload = []byte("{}")
	}
	decoder := json.NewDecoder(bytes.NewReader(t.Payload))
	if first, _ := decoder.Token(); first != json.Delim('{') || t.Name == "" || anyJob.Match(t.Payload) {
		return fail(ErrInvalid.Code, "a Python task needs a Name, and a struct or a map of named arguments")
	}
	var parameters []string
	for decoder.More() {
		token, _ := decoder.Token()
		name, _ := token.(string)
		if name == "" || strings.ContainsAny(name, "(),*") || decoder.Decode(&json.RawMessage{}) != nil {
			return fail(ErrInvalid.Code, "%s: %q is not the name of a parameter", t.Name, name)
		}
		parameters = append(parameters, name)
	}
	tag := t.Name + "(" + strings.Join(parameters, ",") + ")"
	if len(tag) > tagMax {
		digest := fmt.Sprintf("~%.5x", sha256.Sum256([]byte(tag)))
		tag = strings.ToValidUTF8(tag[:tagMax-len(digest)], "") + digest
	}
	t.Headers = clone(t.Headers)
	t.Headers["dtss-nil"] = "empty" // The worker reads null as an empty list or dict if the annotation asks for one.
	t.Tags = append([]string{tag}, t.Tags...)
	return nil
}

// addDefaults adds the defaults of a Python declaration to the arguments of its call. Both are JSON objects.
func addDefaults(payload []byte, defaults string) []byte {
	if defaults == "" || !bytes.HasPrefix(payload, []byte("{")) {
		return payload
	}
	if bytes.HasPrefix(payload, []byte("{}")) {
		return []byte(defaults)
	}
	return append([]byte(strings.TrimSuffix(defaults, "}")+","), payload[1:]...)
}
