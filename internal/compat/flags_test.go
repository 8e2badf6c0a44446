package compat

import (
	"regexp"
	"slices"
	"strings"
	"testing"
)

// TestCommandsAndFlags compares what the programs list in their help.
func TestCommandsAndFlags(t *testing.T) {
	begin(t)
	help := func(t *testing.T, program func(*testing.T, string) string) set {
		found := set{}
		for _, name := range []string{"clusterd", "clusterctl"} {
			readHelp(t, found, program(t, name), []string{name})
		}
		return found
	}
	today := help(t, program)
	eachRelease(t, func(t *testing.T, r release) {
		old := recorded(t, r, "flags", func() set { return help(t, r.program) })
		expectOnlyAccepted(t, "flags", r, removed(t, old, today))
	})
}

var (
	// helpEntry matches the first line of a command or flag: its names, then its description. A command
	// in a category is indented further.
	helpEntry = regexp.MustCompile(`^   (?:  )?(\S.*?)(  .*)?$`)
	flagName  = regexp.MustCompile(`(?:^|, )(--?[\w-]+)( [^\s\[]| \[\w)?`)
	variable  = regexp.MustCompile(`\[\$(\w+)\]`)
)

// readHelp adds a command's subcommands, aliases, flags and environment variables to a set. command
// begins with the name of the program at path.
func readHelp(t *testing.T, into set, path string, command []string) {
	t.Helper()
	prefix := strings.Join(command, " ") + " "
	section := ""
	for _, line := range lines(run(t, root, slices.Concat([]string{path}, command[1:], []string{"--help"}))) {
		if !strings.HasPrefix(line, " ") {
			section = line
		}
		for _, name := range variable.FindAllStringSubmatch(line, -1) {
			into[prefix+"$"+name[1]] = true
		}
		switch entry := helpEntry.FindStringSubmatch(line); {
		case entry == nil:
		case section == "COMMANDS:" && entry[2] != "":
			names := strings.Split(entry[1], ", ")
			for _, name := range names {
				into[prefix+name] = true
			}
			if names[0] != "help" {
				readHelp(t, into, path, append(slices.Clone(command), names[0]))
			}
		case strings.HasSuffix(section, "OPTIONS:"):
			for _, flag := range flagName.FindAllStringSubmatch(entry[1], -1) {
				name := prefix + flag[1]
				if flag[2] != "" {
					name += " VALUE"
				}
				into[name] = true
				if strings.HasSuffix(entry[1], " ]") {
					into[name+" (repeatable)"] = true
				}
			}
		}
	}
}
