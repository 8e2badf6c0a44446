package cliflags

import (
	"slices"
	"strings"

	"github.com/urfave/cli/v2"
)

// Name returns the name of the running command without that of the program, such as "driver submit".
func Name(c *cli.Context) string {
	return strings.TrimPrefix(c.Command.HelpName, c.App.Name+" ")
}

// NoCommand is the action of a program or a command that has only subcommands. It shows the help for
// "help [COMMAND...]" and for a program without arguments, and otherwise returns a usage error.
func NoCommand(c *cli.Context) error {
	switch {
	case c.Args().First() == "help":
		return showHelp(c, c.Args().Tail())
	case c.NArg() > 0:
		return Errorf(c, "unknown command %q%s", c.Args().First(), suggestCommands(c, c.Command, c.Args().First()))
	case c.Command.Name != c.App.Name:
		var names []string
		for _, command := range c.Command.VisibleCommands() {
			names = append(names, command.Name)
		}
		return Errorf(c, "%s requires a subcommand: %s", Name(c), strings.Join(names, ", "))
	}
	return cli.ShowAppHelp(c)
}

// showHelp prints the help of a subcommand of the running command, as its --help does.
func showHelp(c *cli.Context, names []string) error {
	names = slices.DeleteFunc(names, func(name string) bool { return name == "help" || strings.HasPrefix(name, "-") })
	command := c.Command
	for i, name := range names {
		if command.Command(name) == nil {
			return Errorf(c, "unknown command %q%s", strings.Join(names[:i+1], " "), suggestCommands(c, command, name))
		}
		command = command.Command(name)
	}
	return c.App.RunContext(c.Context, slices.Concat(strings.Fields(c.Command.HelpName), names, []string{"--help"}))
}
