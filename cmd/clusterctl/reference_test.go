package main

import (
	"testing"

	"github.com/firesteel/firesteel/test/testutil/reference"
)

// TestReference checks docs/reference/clusterctl.md.
func TestReference(t *testing.T) {
	t.Parallel()
	reference.Check(t, "../../docs/reference/clusterctl.md", reference.Note+"# clusterctl\n\n"+
		"Flags may come before or after arguments. See [clusterctl](../user-guide/clusterctl.md) for examples\n"+
		"and the keys of `-o json`.\n\n"+
		reference.Commands(newApp())+"\n## Exit codes\n\n"+reference.ExitCodes(t, "internal/exit/exit.go"))
}
