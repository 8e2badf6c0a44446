// Package cmdline rewrites a command line into the form that urfave/cli can parse.
package cmdline

import (
	"slices"
	"strings"

	"github.com/urfave/cli/v2"
)

// flagsEndAt has the commands whose flags end at an argument, with its position from 1. What follows it belongs
// to a program.
var flagsEndAt = map[string]int{"submit": 1, "driver submit": 1, "schedule create": 2, "schedule update": 2}

// FlagsFirst moves a command's flags before its arguments: users write them after, and package flag
// does not look there.
func FlagsFirst(app *cli.App, args []string) []string {
	if last := len(args) - 1; last > 0 && args[last] == completionFlag {
		return append(FlagsFirst(app, args[:last]), completionFlag)
	}
	flags, commands := app.Flags, app.Commands
	var path []string
	for i := 1; i < len(args); i++ {
		if name, isFlag := flagName(args[i]); isFlag {
			if takesValue(flags, name) && !strings.Contains(args[i], "=") {
				i++
			}
			continue
		}
		at := slices.IndexFunc(commands, func(c *cli.Command) bool { return c.HasName(args[i]) })
		if at < 0 {
			return args
		}
		cmd := commands[at]
		if path = append(path, cmd.Name); path[0] == "run" {
			return slices.Concat(args[:i+1], runArguments(cmd, args[i+1:]))
		}
		flags, commands = cmd.Flags, cmd.Subcommands
		if len(commands) == 0 {
			return slices.Concat(args[:i+1], permute(flags, args[i+1:], strings.Join(path, " ")))
		}
	}
	return args
}

// permute also replaces aliases by the flag's name: package flag refuses two forms of one flag,
// such as -c and --conf.
func permute(flags []cli.Flag, args []string, command string) []string {
	var front, back []string
	for i := 0; i < len(args); i++ {
		name, isFlag := flagName(args[i])
		switch {
		case args[i] == "--":
			if command == "schedule update" && len(back) == 1 { // the application stays, and only arguments follow
				back = append(back, "")
			}
			return append(append(front, "--"), append(back, args[i+1:]...)...)
		case args[i] == "--help" && len(back) > 0: // urfave/cli would take the argument for a help topic
			return []string{"--help"}
		case !isFlag && len(back)+1 == flagsEndAt[command]:
			return slices.Concat(front, back, args[i:])
		case !isFlag:
			back = append(back, args[i])
		default:
			_, value, has := strings.Cut(args[i], "=")
			f := args[i]
			if known := FindFlag(flags, name); known != nil {
				f = "--" + known.Names()[0]
				if has {
					f += "=" + value
				}
			}
			front = append(front, f)
			if takesValue(flags, name) && !has && i+1 < len(args) {
				i++
				front = append(front, args[i])
			}
		}
	}
	return append(front, back...)
}

func flagName(arg string) (string, bool) {
	if len(arg) < 2 || arg[0] != '-' || arg == "--" {
		return "", false
	}
	name, _, _ := strings.Cut(strings.TrimLeft(arg, "-"), "=")
	return name, true
}

func FindFlag(flags []cli.Flag, name string) cli.Flag {
	for _, f := range flags {
		if slices.Contains(f.Names(), name) {
			return f
		}
	}
	return nil
}

func takesValue(flags []cli.Flag, name string) bool {
	f := FindFlag(flags, name)
	_, isBool := f.(*cli.BoolFlag)
	return f != nil && !isBool
}

// CannotComplete reports whether args request a completion after "--". Such a command line must not
// reach urfave/cli, which would treat the request as an argument and run the command.
func CannotComplete(args []string) bool {
	return slices.Contains(args, "--") && args[len(args)-1] == completionFlag
}

// completionFlag is the last argument of a command line that is to be completed.
const completionFlag = "--generate-bash-completion"
