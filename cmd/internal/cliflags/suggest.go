package cliflags

import (
	"cmp"
	"slices"
	"strings"

	"github.com/urfave/cli/v2"
	"github.com/xrash/smetrics"
)

const maxSuggestions = 3

// suggestCommands returns the end of the error for an unknown subcommand: similar names beside it, or else the commands
// that have its name elsewhere, such as logs for worker logs.
func suggestCommands(c *cli.Context, parent *cli.Command, typed string) string {
	names := map[string]string{}
	for _, command := range parent.VisibleCommands() {
		for _, name := range command.Names() {
			names[name] = command.Name
		}
	}
	if c.App.Command(typed) != nil {
		return didYouMean([]string{c.App.Name + " " + typed})
	}
	var below []string
	for _, command := range parent.VisibleCommands() {
		if command.Command(typed) != nil {
			below = append(below, command.Name+" "+typed)
		}
	}
	return cmp.Or(didYouMean(closest(typed, names)), didYouMean(below))
}

// suggestFlags returns the end of an error of package flag, if that is about an unknown flag.
func suggestFlags(c *cli.Context, err error) string {
	typed, isUnknown := strings.CutPrefix(err.Error(), "flag provided but not defined: -")
	if !isUnknown || c.Command == nil {
		return ""
	}
	names := map[string]string{}
	for _, f := range c.Command.VisibleFlags() {
		for _, name := range f.Names() {
			names[name] = "--" + f.Names()[0]
		}
	}
	return didYouMean(closest(typed, names))
}

// closest returns the values of the names that are most like a typed one. A third of its letters may be wrong, or the
// name's end may be missing.
func closest(typed string, names map[string]string) (found []string) {
	typed = strings.ToLower(typed)
	best := len(typed) / 3
	for name, value := range names {
		distance := smetrics.WagnerFischer(typed, name, 1, 1, 1)
		if strings.HasPrefix(name, typed) || sortedLetters(name) == sortedLetters(typed) {
			distance = min(distance, 1)
		}
		if distance < best {
			best, found = distance, nil
		}
		if distance == best {
			found = append(found, value)
		}
	}
	return slices.Compact(slices.Sorted(slices.Values(found)))
}

func sortedLetters(word string) string { return string(slices.Sorted(slices.Values([]rune(word)))) }

func didYouMean(names []string) string {
	if len(names) == 0 {
		return ""
	}
	return "; did you mean " + strings.Join(names[:min(len(names), maxSuggestions)], " or ") + "?"
}
