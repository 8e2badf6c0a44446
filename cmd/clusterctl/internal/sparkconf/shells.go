package sparkconf

import (
	"fmt"
	"maps"
	"slices"
	"strings"

	"github.com/firesteel/firesteel/lib/shell"
)

// Syntax is how a shell sets and unsets environment variables.
type Syntax struct {
	set, unset string // formats
	quote      func(string) string
	// Fail is a command that fails.
	Fail string
}

// Commands end with a semicolon, since eval $(...) without quotes joins the lines.
var posix = Syntax{set: "export %s=%s;\n", unset: "unset %s;\n", quote: shell.Quote, Fail: "false"}

// Each command is one line, since Invoke-Expression evaluates the lines of a pipe separately.
var powerShell = Syntax{set: "$env:%s = %s;\n", unset: "$env:%s = $null;\n", quote: shell.QuotePowerShell,
	Fail: "throw 'clusterctl env failed'"}

// Shells has the syntax of each supported shell.
var Shells = map[string]Syntax{
	"sh": posix, "bash": posix, "zsh": posix, "powershell": powerShell, "pwsh": powerShell,
	"fish": {set: "set -gx %s %s;\n", unset: "set -e %s;\n", quote: shell.QuoteFish, Fail: "false"},
}

// Script returns the commands that set the variables. The last one succeeds: in fish, erasing an unset
// variable does not.
func (s Syntax) Script(v Variables) string {
	var unset, set strings.Builder
	for _, name := range slices.Sorted(maps.Keys(v)) {
		if v[name] == "" {
			fmt.Fprintf(&unset, s.unset, name)
		} else {
			fmt.Fprintf(&set, s.set, name, s.quote(v[name]))
		}
	}
	return unset.String() + set.String()
}
