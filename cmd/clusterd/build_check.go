package main

import (
	"cmp"
	"log/slog"
	"runtime/debug"
	"slices"
	"strings"
)

// warnOfMissingFixes reports a daemon that was built without go.work, as by go install of a version.
func warnOfMissingFixes() {
	info, ok := debug.ReadBuildInfo()
	if ok && slices.ContainsFunc(info.Deps, isOldMemberlist) {
		slog.Warn("built without the security fixes of memberlist 0.7",
			"risk", "a holder of the gossip key can crash this daemon",
			"hint", "install a package, or build clusterd in a clone")
	}
}

func isOldMemberlist(m *debug.Module) bool {
	return m.Path == "github.com/hashicorp/memberlist" && strings.HasPrefix(cmp.Or(m.Replace, m).Version, "v0.6.")
}
