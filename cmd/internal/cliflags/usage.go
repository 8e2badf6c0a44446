// Package cliflags holds what the command lines of all programs share: errors that name the command's
// help, the flags --help and --version, and where a flag was given.
package cliflags

import (
	"errors"
	"flag"
	"fmt"
	"regexp"
	"strings"

	"github.com/urfave/cli/v2"
)

// Err marks an error in the command line. The program ends with exit code 2 then.
var Err = errors.New("invalid usage")

type usageError struct{ text, command string }

func (e *usageError) Error() string { return e.text + " (see " + e.command + " --help)" }
func (e *usageError) Unwrap() error { return Err }

// Errorf returns an error with cause Err that names the command's help.
func Errorf(c *cli.Context, format string, args ...any) error {
	name := c.App.Name
	if c.Command != nil && c.Command.HelpName != "" {
		name = c.Command.HelpName
	}
	return &usageError{text: fmt.Sprintf(format, args...), command: name}
}

// oneDash matches flags in messages of the flag package, which always writes them with one dash.
var oneDash = regexp.MustCompile(`(^|\s)-([a-z][a-z-]+)`)

// idleDefault matches the default that cli adds to a text that explains it already, and to each
// switch.
var idleDefault = regexp.MustCompile(`(\bdefault\b.*) \(default: [^()]*\)| \(default: false\)`)

func init() {
	describe := cli.FlagStringer
	cli.FlagStringer = func(f cli.Flag) string { return idleDefault.ReplaceAllString(describe(f), "$1") }
}

// BadFlag is a cli.OnUsageErrorFunc. Commands do not inherit it from their application.
func BadFlag(c *cli.Context, err error, _ bool) error {
	if errors.Is(err, flag.ErrHelp) { // -h, where it is not the short form of another flag
		return cli.ShowSubcommandHelp(c)
	}
	return Errorf(c, "%s%s", explainParseError(c, oneDash.ReplaceAllString(err.Error(), "$1--$2")),
		suggestFlags(c, err))
}

// explainParseError replaces the flag package's "parse error" for a duration with the expected form.
func explainParseError(c *cli.Context, text string) string {
	rest, ok := strings.CutSuffix(text, ": parse error")
	if !ok || c.Command == nil {
		return text
	}
	for _, f := range c.Command.Flags {
		if d, ok := f.(*cli.DurationFlag); ok && strings.HasSuffix(rest, " --"+d.Name) {
			return rest + ": use a number with the unit ms, s, m or h, such as 30s or 720h"
		}
	}
	return text
}

// GivenIn returns the context of a flag that may stand before or after a command's name: the one in
// which it was given, the command's first, or c if it was not given.
func GivenIn(c *cli.Context, name string) *cli.Context {
	for _, at := range c.Lineage() {
		if at.Command != nil && at.IsSet(name) {
			return at
		}
	}
	return c
}
