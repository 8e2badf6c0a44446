package interfaces

import (
	"regexp"
	"slices"
	"strings"
	"testing"
)

// compareCommands compares what the programs list in their help, which leaves out hidden commands
// and flags.
func compareCommands(t *testing.T) []string {
	old := recorded(t, "commands", func() set {
		docs := userDocs(t, previousSource(t))
		shown := words(docs)
		documented := set{}
		for _, e := range readPrograms(t, previousProgram) {
			// The docs must show a subcommand or its alias together with its command.
			shownInContext := e.phrase == "" || hasPhrase(docs, e.phrase)
			if shown[e.name] && shownInContext {
				documented[e.description] = true
			}
		}
		return documented
	})
	today := set{}
	for _, e := range readPrograms(t, program) {
		today[e.description] = true
	}
	return removed(t, old, today)
}

// hasPhrase reports whether a text has a phrase that ends with a whole word.
func hasPhrase(text, phrase string) bool {
	return regexp.MustCompile(regexp.QuoteMeta(phrase) + `[^\w-]`).MatchString(text)
}

// helpElement is a subcommand, an alias, a flag, a variable or a literal argument of a command.
type helpElement struct {
	description string
	name        string
	phrase      string // the whole command line of a subcommand or an alias
}

func readPrograms(t *testing.T, program func(*testing.T, string) string) (elements []helpElement) {
	t.Helper()
	for _, name := range []string{"clusterd", "clusterctl"} {
		elements = append(elements, readHelp(t, program(t, name), []string{name})...)
	}
	return elements
}

var (
	// helpEntry matches the first line of a command or flag: its names, then its description. A command
	// in a category is indented further.
	helpEntry = regexp.MustCompile(`^   (?:  )?(\S.*?)(  .*)?$`)
	flagName  = regexp.MustCompile(`(?:^|, )(--?[\w-]+)( [^\s\[]| \[\w)?`)
	variable  = regexp.MustCompile(`\[\$(\w+)\]`)
	// literalArgument matches an argument that is typed as the usage shows it, such as "on" in [on|off].
	literalArgument = regexp.MustCompile(`^[a-z]+$`)
	usageSyntax     = regexp.MustCompile(`\[(global |command )?(options|flags)\]|\[arguments\.\.\.\]|\bcommand\b|[][|]`)
)

// readHelp returns the elements of a command and of its subcommands. command begins with the name of
// the program at path.
func readHelp(t *testing.T, path string, command []string) (elements []helpElement) {
	t.Helper()
	commandLine := strings.Join(command, " ") + " "
	add := func(name, description string) {
		elements = append(elements, helpElement{name: name, description: "command " + commandLine + description})
	}
	section := ""
	for _, line := range lines(run(t, root, slices.Concat([]string{path}, command[1:], []string{"--help"}))) {
		if !strings.HasPrefix(line, " ") {
			section = line
		}
		for _, name := range variable.FindAllStringSubmatch(line, -1) {
			add(name[1], "$"+name[1])
		}
		switch entry := helpEntry.FindStringSubmatch(line); {
		case entry == nil:
		case section == "USAGE:":
			arguments := strings.TrimPrefix(entry[1]+" ", commandLine)
			for _, argument := range strings.Fields(usageSyntax.ReplaceAllString(arguments, " ")) {
				if literalArgument.MatchString(argument) {
					add(argument, "argument "+argument)
				}
			}
		case section == "COMMANDS:" && entry[2] != "":
			names := strings.Split(entry[1], ", ")
			for _, name := range names {
				phrase := commandLine + name
				elements = append(elements, helpElement{name: name, phrase: phrase, description: "command " + phrase})
			}
			if names[0] != "help" {
				elements = append(elements, readHelp(t, path, append(slices.Clone(command), names[0]))...)
			}
		case strings.HasSuffix(section, "OPTIONS:"):
			for _, flag := range flagName.FindAllStringSubmatch(entry[1], -1) {
				description := flag[1]
				if flag[2] != "" {
					description += " VALUE"
				}
				add(flag[1], description)
				if strings.HasSuffix(entry[1], " ]") {
					add(flag[1], description+" (repeatable)")
				}
			}
		}
	}
	return elements
}
