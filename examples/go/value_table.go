// SPDX-License-Identifier: MIT

package dtss

// This file is the table in "Strict values" in dtss_failure_model(7). The vectors in
// testdata/values.txt keep it equal to the one in Python.

const (
	codeUnknownField = "ignored_field"
	codeValueChanged = "value_changed"
)

// A findingKind is a way in which a value does not arrive intact. The first kind that stops an attempt decides its outcome.
type findingKind int

const (
	renamedField findingKind = iota // The value has an unknown field and lacks a known one.
	changedValue                    // A part of the value is lost or replaced.
	addedField                      // The value has an unknown field.
	skippedNull                     // The value has null for a string or a struct.
	findingKinds
)

// code returns the code of the finding's warning.
func (k findingKind) code() string {
	if k == renamedField || k == addedField {
		return codeUnknownField
	}
	return codeValueChanged
}

// isSkipped reports whether the finding only means that the type has no place for some of the data.
func (k findingKind) isSkipped() bool { return k == addedField || k == skippedNull }

type action int

const (
	actionRun action = iota
	actionRunAndWarn
	actionDecline
	actionFail
)

// actionFor decides what an attempt does about a finding. An ordinary task that allows the warning always runs.
func actionFor(found findingKind, strict, allowed, hasAlternative bool) action {
	switch {
	case strict && found == changedValue:
		return actionFail
	case strict:
		return actionDecline
	case allowed:
		return actionRun
	case found == renamedField && hasAlternative:
		return actionDecline
	}
	return actionRunAndWarn
}
