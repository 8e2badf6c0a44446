package cliflags

import (
	"flag"

	"github.com/urfave/cli/v2"
)

// sharedFlag is a flag that several apps of one process may use at the same time.
type sharedFlag struct{ *cli.BoolFlag }

// Apply works on a copy, because cli.BoolFlag.Apply writes to its receiver.
func (f *sharedFlag) Apply(set *flag.FlagSet) error {
	own := *f.BoolFlag
	return own.Apply(set)
}

// HelpFlag returns the value for cli.HelpFlag, which all apps of a process share. Set it once, in
// an init function.
func HelpFlag(aliases ...string) cli.Flag {
	return &sharedFlag{&cli.BoolFlag{Name: "help", Aliases: aliases, Usage: "show help", DisableDefaultText: true}}
}

// VersionFlag returns the value for cli.VersionFlag, likewise.
func VersionFlag() cli.Flag {
	return &sharedFlag{&cli.BoolFlag{Name: "version", Usage: "print the version", DisableDefaultText: true}}
}
