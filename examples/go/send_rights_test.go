// SPDX-License-Identifier: MIT

package dtss

import (
	"errors"
	"strings"
	"testing"
)

func TestATransactionRefusesTheRecipientsOfOtherOwners(t *testing.T) {
	t.Parallel()
	_, address := startServer(t, "")
	ctx, tokenless := join(t, "dtss://"+address)
	if err := tokenless.checkSendRights(ctx, Recipient{Key: "doc"}); err != nil {
		t.Errorf("without tokens: %v", err)
	}
	admin := newToken(t, address, "", "admin")
	submitter := joinWithToken(ctx, t, "dtss://"+address, newToken(t, address, admin, "submitter"))
	parent, _ := family(submitter)
	job, err := parent.Submit(ctx, submitter, 1)
	if err != nil {
		t.Fatal(err)
	}
	for _, to := range []Recipient{{Key: "doc"}, {ID: job.ID}, {ID: job.ID + 1}} {
		if err := submitter.checkSendRights(ctx, to); !errors.Is(err, ErrDenied) || !strings.Contains(err.Error(), sendFix) {
			t.Errorf("%+v: %v", to, err)
		}
	}
	if err := submitter.checkSendRights(ctx, Recipient{Ref: "1"}); err != nil {
		t.Errorf("by ref: %v", err)
	}
}
