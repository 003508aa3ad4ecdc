// SPDX-License-Identifier: MIT

package dtss

import "strings"

// Schedulers before release 0.5 send no reasons. Only this file may recognise their messages, which can no longer change.

// legacyErrorReason returns the specific reason for a failed response, or "".
func legacyErrorReason(e *Error) string {
	if e.cell && (e.Is(ErrNotLeader) || e.Is(ErrUnknown)) && strings.HasPrefix(e.About, "cell ") {
		return "cell_unavailable"
	}
	return ""
}

// legacyDialReason returns the specific reason for a rejected request for a link, or "".
func legacyDialReason(message string) string {
	if strings.HasPrefix(message, "this task cannot use the scheduler") {
		return "invalid_owner"
	}
	return ""
}
