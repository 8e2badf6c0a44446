// Package starterror classifies the errors of a launch. An error is transient if it shows that a source is
// unavailable: a server, a name server, a package index or a mount. It then says nothing about the submission.
//
// The code that talks to a source marks its errors, because only it knows the protocol. Errors of the operating system
// need no mark.
package starterror

import (
	"errors"
	"io/fs"
	"net"
	"net/http"
	"slices"
	"syscall"
)

type markedError struct{ error }

func (e markedError) Unwrap() error { return e.error }

// Mark returns an error with the same text for which [Is] reports true. It returns nil for nil.
func Mark(err error) error {
	if err == nil {
		return nil
	}
	return markedError{err}
}

// systemErrors are those with which the kernel reports an unreachable peer, a lost mount or a busy file.
var systemErrors = []syscall.Errno{
	syscall.ECONNREFUSED, syscall.ECONNRESET, syscall.ECONNABORTED, syscall.EPIPE, syscall.ETIMEDOUT,
	syscall.EHOSTUNREACH, syscall.EHOSTDOWN, syscall.ENETUNREACH, syscall.ENETDOWN, syscall.EADDRNOTAVAIL,
	syscall.ESTALE, syscall.ENOTCONN, syscall.ETXTBSY,
}

// Is reports whether an error is transient.
func Is(err error) bool {
	if _, marked := errors.AsType[markedError](err); marked {
		return true
	}
	if dns, ok := errors.AsType[*net.DNSError](err); ok {
		return !dns.IsNotFound
	}
	return slices.ContainsFunc(systemErrors, func(errno syscall.Errno) bool { return errors.Is(err, errno) })
}

// ErrUnknownHost is a host name that another program could not resolve, for a reason that it does not tell.
var ErrUnknownHost = errors.New("unknown host")

// IsNotFound reports whether a file or a host name does not exist. A misspelled name gives the same error as a
// mount or a DNS record that is late.
func IsNotFound(err error) bool {
	dns, isDNS := errors.AsType[*net.DNSError](err)
	return isDNS && dns.IsNotFound || errors.Is(err, ErrUnknownHost) || errors.Is(err, fs.ErrNotExist)
}

// IsStatus reports whether an HTTP status says that the same request may succeed later.
func IsStatus(code int) bool {
	unsupported := code == http.StatusNotImplemented || code == http.StatusHTTPVersionNotSupported
	return code >= 500 && !unsupported || code == http.StatusRequestTimeout || code == http.StatusTooManyRequests
}

// JavaExceptions are the simple names of the classes with which Java, HDFS and S3A report an unavailable source.
var JavaExceptions = []string{
	"ConnectException", "ConnectTimeoutException", "SocketTimeoutException", "NoRouteToHostException",
	"SocketException", "EOFException", "NoHttpResponseException", "ConnectionClosedException",
	"TruncatedChunkException",
	"StandbyException", "SafeModeException", "RetriableException", "BlockMissingException",
	"AWSStatus500Exception", "AWSServiceThrottledException", "AWSNoResponseException", "HttpChannelEOFException",
	"AWSApiCallTimeoutException",
}
