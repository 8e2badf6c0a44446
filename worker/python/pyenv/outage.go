package pyenv

import (
	"bufio"
	"errors"
	"io"
	"os"
	"regexp"
	"strings"
	"syscall"

	"github.com/firesteel/firesteel/lib/redact"
	"github.com/firesteel/firesteel/worker/process/helper"
	"github.com/firesteel/firesteel/worker/starterror"
)

// Installers exit with the same code for a wrong requirement and for an index that is down. Only their output tells
// the two apart, so this file turns it into a typed error.

// outageStatus matches the HTTP statuses for which starterror.IsStatus holds.
const outageStatus = `(50[02346-9]|5[1-9]\d|408|429)`

// sourceUnavailable matches how pip, uv, git, micromamba and read.py report such a status, or a failed connection.
var sourceUnavailable = regexp.MustCompile(strings.Join([]string{
	`(HTTP status (server|client) error \(|HTTP [Ee]rror |returned error: |status: |too many )` + outageStatus + `\b`,
	`\b` + outageStatus + ` (Server|Client) Error`,
	`(Tunnel connection failed:|CONNECT tunnel failed, response|Received HTTP code) ` + outageStatus + `\b`,
	`tunnel error: unsuccessful`, // uv omits the status of a proxy
	`Connection (refused|reset|timed out|aborted|broken)|Network is unreachable|No route to host`,
	`Temporary failure in name resolution|Remote end closed connection|IncompleteRead|Read timed out`,
	`<urlopen error timed out>|ConnectTimeoutError|incomplete-download`,
	`connection closed before message completed|error reading a body from connection|operation timed out`,
	`due to network timeout`,
	`Failed to connect to|Empty reply from server|Download error \((7|18|28|52|55|56)\)`,
	// The peer has closed a TLS connection, in the words of rustls, Python, OpenSSL and GnuTLS.
	`tls handshake eof|without sending TLS close_notify`,
	`EOF occurred in violation of protocol|TLS/SSL connection has been closed`,
	`unexpected eof while reading|SSL_ERROR_SYSCALL`,
	`TLS connection was non-properly terminated|Error in the pull function`,
	// A transfer of uv or git was cut off.
	`end of file before message length reached|transfer closed with|bytes missing|fatal: early EOF`,
}, "|"))

// unknownHost matches a name that does not exist. Programs that use curl report a silent name server in the same way.
var unknownHost = regexp.MustCompile(`Name or service not known|Could(n't| not) resolve host|No address associated`)

// unknownHostError has the text of its cause, and also matches starterror.ErrUnknownHost.
type unknownHostError struct{ error }

func (e unknownHostError) Unwrap() []error { return []error{e.error, starterror.ErrUnknownHost} }

// classify returns the error of an installer, with the type that its output shows.
func classify(err error) error {
	exit, ok := errors.AsType[*helper.ExitError](err)
	switch {
	case !ok:
		return err
	case sourceUnavailable.MatchString(withoutRetryWarnings(exit.Tail)):
		return starterror.Mark(err)
	case unknownHost.MatchString(exit.Tail):
		return unknownHostError{err}
	}
	return err
}

// retryWarning is what pip prints before it repeats a request, which may then succeed.
var retryWarning = regexp.MustCompile(`(?m)^\s*WARNING: Retrying .*$`)

func withoutRetryWarnings(output string) string { return retryWarning.ReplaceAllString(output, "") }

const (
	// pipLogFile is pip's verbose log. Only there does pip say that it has skipped an index that failed; it then
	// reports that no version of the package exists.
	pipLogFile     = "pip.log"
	maxPipLogBytes = 64 << 20
)

// addSkippedIndex appends the first index that pip could not reach to the output of a failed installation.
func (r *runner) addSkippedIndex(exit *helper.ExitError) {
	if !strings.Contains(exit.Tail, "No matching distribution found") {
		return
	}
	_ = r.request.Account.Do(func() error { // without the log, the output stands as it is
		const flags = os.O_RDONLY | syscall.O_NOFOLLOW | syscall.O_NONBLOCK // the account owns the path
		log, err := os.OpenFile(r.entry.path("tmp", pipLogFile), flags, 0)
		if err != nil {
			return err
		}
		defer log.Close()
		lines := bufio.NewScanner(io.LimitReader(log, maxPipLogBytes))
		for lines.Buffer(nil, 1<<20); lines.Scan(); {
			_, skipped, found := strings.Cut(lines.Text(), " Could not fetch URL ")
			if found && (sourceUnavailable.MatchString(skipped) || unknownHost.MatchString(skipped)) {
				exit.Tail += "\nERROR: Could not fetch URL " + redact.URLs(skipped)
				break
			}
		}
		return lines.Err()
	})
}
