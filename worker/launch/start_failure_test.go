package launch

import (
	"errors"
	"fmt"
	"net"
	"syscall"
	"testing"

	"github.com/firesteel/firesteel/internal/storage"
	"github.com/firesteel/firesteel/spark/auth"
	"github.com/firesteel/firesteel/worker/sandbox/account"
)

func TestClassify(t *testing.T) {
	t.Parallel()
	other := &account.Account{UID: alice}
	for _, c := range []struct {
		err   error
		runAs *account.Account
		want  startFailure
	}{
		{err: auth.ErrNoSecret, want: startFailure{user: true}},
		{err: account.ErrNoAccount, want: startFailure{user: true}},
		{err: syscall.EDQUOT, runAs: other, want: startFailure{user: true, transient: true}},
		{err: syscall.EAGAIN, runAs: other, want: startFailure{user: true, transient: true}},
		{err: syscall.EDQUOT, want: startFailure{worker: true}},
		{err: syscall.ENOSPC, runAs: other, want: startFailure{worker: true}},
		{err: storage.ErrMissing, want: startFailure{worker: true, transient: true}},
		{err: syscall.ESTALE, want: startFailure{transient: true}},
		{err: &net.DNSError{IsTimeout: true}, want: startFailure{transient: true}},
		{err: &net.DNSError{IsNotFound: true}, want: startFailure{notFound: true}},
		{err: syscall.ENOENT, runAs: other, want: startFailure{notFound: true}},
		{err: syscall.EACCES},
		{err: errors.New("not a gzip file")},
	} {
		if got := classify(fmt.Errorf("start: %w", c.err), c.runAs); got != c.want {
			t.Errorf("classify(%v, %s) = %+v, want %+v", c.err, c.runAs, got, c.want)
		}
	}
}
