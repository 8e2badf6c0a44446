package main

import (
	"testing"

	"github.com/firesteel/firesteel/test/testutil/reference"
)

// TestReference checks docs/reference/clusterd.md.
func TestReference(t *testing.T) {
	t.Parallel()
	reference.Check(t, "../../docs/reference/clusterd.md", reference.Note+"# clusterd\n\n"+
		reference.Commands(newApp())+"\n## Exit codes\n\n"+
		reference.ExitCodes(t, "main.go", "../../master/quorum/membership.go"))
}
