package main

import (
	"strings"

	"github.com/firesteel/firesteel/cmd/internal/cliflags"
	"github.com/firesteel/firesteel/fsm"
	"github.com/urfave/cli/v2"
)

// usualVerbs has the other names of a subcommand. Those that stop work, such as kill, have none.
var usualVerbs = map[string][]string{
	"add":    {"create"},
	"create": {"add"},
	"set":    {"add", "create"},
	"remove": {"rm", "delete"},
	"revoke": {"remove", "rm", "delete"},
	"list":   {"ls"},
}

// addUsualVerbs gives the subcommands of a noun their other names. The arguments of a noun with its own action, such as
// the program of clusterctl run, keep their meaning.
func addUsualVerbs(noun *cli.Command) {
	if noun.Action != nil {
		return
	}
	for _, verb := range noun.Subcommands {
		for _, name := range usualVerbs[verb.Name] {
			if noun.Command(name) == nil {
				verb.Aliases = append(verb.Aliases, name)
			}
		}
	}
}

// logsAlias is clusterctl logs as a subcommand of a noun.
func logsAlias() *cli.Command {
	alias := logsCommand()
	alias.Hidden = true
	return alias
}

// roleFlag returns the value of --role, as the masters spell it.
func roleFlag(c *cli.Context) string {
	role := strings.ToLower(c.String("role"))
	if role == "admin" {
		return fsm.RoleAdministrator.String()
	}
	return role
}

// jsonFlag is another spelling of --output json.
func jsonFlag() cli.Flag {
	return &cli.BoolFlag{Name: "json", Usage: "the same as --output json", Action: func(c *cli.Context, on bool) error {
		if !on {
			return nil
		}
		if c.IsSet("output") && c.String("output") != "json" {
			return cliflags.Errorf(c, "--json cannot be combined with --output %s", c.String("output"))
		}
		return c.Set("output", "json")
	}}
}
