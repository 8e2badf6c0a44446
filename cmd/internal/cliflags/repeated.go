package cliflags

import (
	"slices"
	"strings"

	"github.com/urfave/cli/v2"
)

// Repeated returns a warning for each flag that takes one value and is given several different ones.
// Only one of them is used, as in Spark's scripts, so that a wrapper can override a default. args has the
// program's name first, and each command's flags before its arguments. A warning shows no value.
func Repeated(app *cli.App, args []string) (warnings []string) {
	flags, commands := app.Flags, app.Commands
	values := map[string]string{}
	for i := 1; i < len(args) && args[i] != "--"; i++ {
		if len(args[i]) < 2 || args[i][0] != '-' {
			at := slices.IndexFunc(commands, func(c *cli.Command) bool { return c.HasName(args[i]) })
			if at < 0 {
				break
			}
			flags, commands = commands[at].Flags, commands[at].Subcommands
			continue
		}
		name, value, joined := strings.Cut(strings.TrimLeft(args[i], "-"), "=")
		f := flagWithValue(flags, name)
		if f == nil {
			continue
		}
		if !joined && i+1 < len(args) {
			i++
			value = args[i]
		}
		if list, ok := f.(cli.DocGenerationSliceFlag); ok && list.IsSliceFlag() {
			continue
		}
		name = f.Names()[0]
		if earlier, given := values[name]; given && earlier != value && !slices.Contains(warnings, overridden(f)) {
			warnings = append(warnings, overridden(f))
		}
		values[name] = value
	}
	return warnings
}

func flagWithValue(flags []cli.Flag, name string) cli.DocGenerationFlag {
	for _, f := range flags {
		if d, ok := f.(cli.DocGenerationFlag); ok && d.TakesValue() && slices.Contains(f.Names(), name) {
			return d
		}
	}
	return nil
}

func overridden(f cli.DocGenerationFlag) string {
	text := "--" + f.Names()[0] + " is given more than once, and only the last value is used"
	if help := f.GetUsage(); strings.Contains(help, "comma-separated") || strings.Contains(help, "`LABELS`") {
		text += "; to use several, separate them with commas"
	}
	return text
}
