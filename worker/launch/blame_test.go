package launch

import (
	"fmt"
	"syscall"
	"testing"

	"github.com/firesteel/firesteel/spark/auth"
	"github.com/firesteel/firesteel/worker/account"
)

func TestBlame(t *testing.T) {
	t.Parallel()
	other := &account.Account{UID: alice}
	for _, c := range []struct {
		err          error
		runAs        *account.Account
		worker, user bool
	}{
		{auth.ErrNoSecret, nil, false, true},
		{account.ErrNoAccount, nil, false, true},
		{syscall.EDQUOT, other, false, true},
		{syscall.EAGAIN, other, false, true},
		{syscall.EDQUOT, nil, true, false},
		{syscall.ENOSPC, other, true, false},
		{syscall.ENOENT, other, false, false},
	} {
		if worker, user := blame(fmt.Errorf("start: %w", c.err), c.runAs); worker != c.worker || user != c.user {
			t.Errorf("%v as %s: the worker's fault: %v, the user's: %v", c.err, c.runAs, worker, user)
		}
	}
}
