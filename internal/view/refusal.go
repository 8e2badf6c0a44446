package view

import (
	"fmt"
	"regexp"

	"github.com/firesteel/firesteel/rpc/token"
)

// refusalTexts maps format strings of fsm/testdata/released-texts.txt to the errors that users see. The
// state machine retains its results, so it cannot reword them without a new state format. Every argument
// arrives as a string.
var refusalTexts = []struct{ frozen, shown string }{
	{"there is no token %s: clusterctl tokens list has all", "token %s not found: see clusterctl tokens list --all"},
	{"the cluster has no such token", token.ErrUnknown.Error()},
	{"the token was used as often as it may be", "the token has reached its use limit"},
	{"there are %d valid tokens: revoke some first", "too many tokens: %s are valid; revoke some first"},
	{"a person's token needs the name of the user", "user name missing: a user token requires one"},
	{"a token for machines has no user", "user name not allowed in a join token"},
	{"the texts of a token have %d bytes, of which at most %d are taken",
		"token too large: its text fields have %s bytes, and the limit is %s"},
	{"a token is used at most %d times, and its times are not negative",
		"invalid token limits: use 0 to %s uses, and a lifetime that is not negative"},
	{"%d certificates are revoked: replace the cluster's authority instead",
		"too many revoked certificates (%s): run clusterctl certs rotate instead"},
	{"%d voters: a quorum has 1, 3, 5, 7 or 9", "invalid number of voters %s: use 1, 3, 5, 7 or 9"},
	{"worker %s is Spark's own Worker, which takes no work after it was decommissioned: restart it",
		"cannot undrain worker %s: a stock Spark Worker accepts no work after it is decommissioned; restart it"},
	{"worker %q describes itself with more than %d bytes, or its id is longer than %d",
		"worker registration too large: %s exceeds %s bytes, or its ID exceeds %s"},
	{"application %s is not live", "application %s not found, or it has completed"},
	{"a driver with %d cores and %d MiB: both must be positive",
		"invalid driver resources (%s cores, %s MiB): both must be positive"},
	{"an idempotency key of %d bytes, of which at most %d are taken",
		"idempotency key too long: it has %s bytes, and the limit is %s"},
	{"%s describes itself with %d bytes beside its description, of which at most %d are taken",
		"submission too large: the metadata of %s has %s bytes, and the limit is %s"},
	{"a command of %d bytes, of which at most %d are taken", "request too large: it has %s bytes, and the limit is %s"},
	{"a snapshot of more than %d bytes", "snapshot too large: the limit is %s bytes"},
	{"the snapshot is damaged: clusterctl snapshot inspect says how",
		"snapshot is corrupt: run clusterctl snapshot inspect for details"},
	{"the snapshot is in format %d, and format %d is in force: upgrade every master, then run " +
		"clusterctl masters finish-upgrade",
		"snapshot requires state format %s, but the cluster uses format %s: upgrade every master, then run " +
			"clusterctl masters finish-upgrade"},
}

// formatVerb matches the verbs in refusalTexts.
var formatVerb = regexp.MustCompile(`%[dqs]`)

// refusalPatterns has the pattern for each row of refusalTexts, with a group for each argument.
var refusalPatterns = func() (patterns []*regexp.Regexp) {
	groups := map[string]string{"%d": `(-?\d+)`, "%q": `(".*")`, "%s": `(.*)`}
	for _, row := range refusalTexts {
		pattern := formatVerb.ReplaceAllStringFunc(regexp.QuoteMeta(row.frozen),
			func(verb string) string { return groups[verb] })
		patterns = append(patterns, regexp.MustCompile("^"+pattern+"$"))
	}
	return patterns
}()

// RefusalText returns the error that users see for a frozen text of package fsm. It returns reason codes
// and other texts unchanged.
func RefusalText(text string) string {
	for i, pattern := range refusalPatterns {
		if match := pattern.FindStringSubmatch(text); match != nil {
			var args []any
			for _, arg := range match[1:] {
				args = append(args, arg)
			}
			return fmt.Sprintf(refusalTexts[i].shown, args...)
		}
	}
	return text
}
