//go:build realspark

package jarbuild

import (
	"archive/zip"
	"crypto/sha256"
	"fmt"
	"io/fs"
	"path/filepath"
	"strings"
	"testing"

	"github.com/firesteel/firesteel/internal/jvm/jars"
)

// The compilers of JDKs other than 17 generate other bytecode.
func TestCommittedJarsEqualRecompiledOnes(t *testing.T) {
	t.Chdir("../../..")
	for _, jar := range jars.All {
		recompiled := filepath.Join(t.TempDir(), jar.File)
		if err := build(t.Context(), jar, recompiled); err != nil {
			t.Fatal(err)
		}
		if got, want := listing(t, filepath.Join(dir, jar.File)), listing(t, recompiled); got != want {
			t.Errorf("%s differs from its sources; run \"go run ./test/tools/genjars %[1]s\" with JDK 17\n"+
				"committed:\n%srecompiled:\n%s", jar.File, got, want)
		}
	}
}

// listing returns the checksum and the name of each entry. The compressed bytes depend on Go's version.
func listing(t *testing.T, file string) string {
	t.Helper()
	jar, err := zip.OpenReader(file)
	if err != nil {
		t.Fatal(err)
	}
	defer jar.Close()
	var lines strings.Builder
	for _, entry := range jar.File {
		content, err := fs.ReadFile(jar, entry.Name)
		if err != nil {
			t.Fatal(err)
		}
		fmt.Fprintf(&lines, "%x %s\n", sha256.Sum256(content), entry.Name)
	}
	return lines.String()
}
