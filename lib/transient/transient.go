// Package transient identifies errors that may go away without a change to the configuration, so that a
// daemon that fails with one should be restarted.
package transient

import (
	"context"
	"errors"
	"net"
	"slices"
	"syscall"
)

type marked struct{ error }

func (m marked) Unwrap() error { return m.error }

// Mark returns an error with the same text and causes, for which [Is] reports true.
func Mark(err error) error { return marked{err} }

var causes = []error{
	context.Canceled, context.DeadlineExceeded,
	// The network is not up yet, or another process has not exited yet.
	syscall.EADDRINUSE, syscall.EADDRNOTAVAIL, syscall.ECONNREFUSED, syscall.ECONNRESET, syscall.EHOSTDOWN,
	syscall.EHOSTUNREACH, syscall.ENETDOWN, syscall.ENETUNREACH, syscall.ETIMEDOUT, syscall.EBUSY, syscall.ETXTBSY,
	// The host is out of a resource, or its storage fails.
	syscall.EAGAIN, syscall.EDQUOT, syscall.EINTR, syscall.EIO, syscall.EMFILE, syscall.ENFILE, syscall.ENOBUFS,
	syscall.ENOMEM, syscall.ENOSPC, syscall.ENOTCONN, syscall.ESTALE,
}

// Is reports whether an error was marked, or is caused by the network, name resolution or a lack of
// resources. An unknown hostname counts, because DNS records may appear after a host has started.
func Is(err error) bool {
	return errors.As(err, new(marked)) || errors.As(err, new(*net.DNSError)) ||
		slices.ContainsFunc(causes, func(cause error) bool { return errors.Is(err, cause) })
}
