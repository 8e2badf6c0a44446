package main

import (
	"testing"

	"github.com/firesteel/firesteel/internal/util/reference"
)

// TestReference checks docs/reference/clusterctl.md.
func TestReference(t *testing.T) {
	t.Parallel()
	reference.Check(t, "../../docs/reference/clusterctl.md", reference.Note+"# clusterctl\n\n"+
		"Flags may stand before and after arguments. [clusterctl](../user-guide/clusterctl.md) has examples, and the keys of\n"+
		"`-o json`.\n\n"+
		reference.Commands(newApp())+"\n## Exit codes\n\n"+reference.ExitCodes(t, "internal/exit/exit.go"))
}
