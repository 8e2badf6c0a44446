package main

import (
	"slices"
	"strings"

	"github.com/urfave/cli/v2"
)

// sparkArguments rewrites a command line for a master or worker from the syntax of Spark's daemons to
// that of package cli. Spark accepts flags after the master URL, and several names of one flag, of
// which the last counts: its start scripts append the user's flags to their own. setup has the same syntax.
func sparkArguments(app *cli.App, args []string) []string {
	at := 1
	for at < len(args) && isFlag(args[at]) {
		_, length := canonicalFlag(app.Flags, args[at])
		at += length
	}
	if at >= len(args) || !slices.Contains([]string{"master", "worker", "setup"}, args[at]) {
		return args
	}
	flags := app.Command(args[at]).Flags
	out := slices.Clone(args[:at+1])
	var positional []string
	for rest := args[at+1:]; len(rest) > 0; {
		if rest[0] == "--" {
			return slices.Concat(out, rest[:1], positional, rest[1:])
		}
		if !isFlag(rest[0]) {
			if rest[0] != "" { // the start scripts drop empty arguments, and Bitnami's passes one
				positional = append(positional, rest[0])
			}
			rest = rest[1:]
			continue
		}
		flag, length := canonicalFlag(flags, rest[0])
		if length > len(rest) {
			return append(out, flag) // package cli reports the missing value
		}
		out, rest = append(append(out, flag), rest[1:length]...), rest[length:]
	}
	return append(out, positional...)
}

func isFlag(arg string) bool { return len(arg) > 1 && arg[0] == '-' }

// canonicalFlag returns arg with the flag's main name, and the number of arguments that the flag
// occupies.
func canonicalFlag(flags []cli.Flag, arg string) (canonical string, length int) {
	name, value, joined := strings.Cut(strings.TrimPrefix(arg[1:], "-"), "=")
	for _, f := range flags {
		if !slices.Contains(f.Names(), name) {
			continue
		}
		canonical = "--" + f.Names()[0]
		if joined {
			return canonical + "=" + value, 1
		}
		if d, ok := f.(cli.DocGenerationFlag); ok && d.TakesValue() {
			return canonical, 2
		}
		return canonical, 1
	}
	return arg, 1
}
