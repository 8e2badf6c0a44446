package docs_test

import (
	"archive/zip"
	"encoding/binary"
	"errors"
	"io"
	"path/filepath"
	"regexp"
	"slices"
	"strings"
	"testing"

	"github.com/firesteel/firesteel/test/harness/spark"
)

// TestStandalonePage holds docs/reference/spark-compatibility.md against installed Spark releases: all of their
// scripts, and all settings of their Master and Worker are there.
func TestStandalonePage(t *testing.T) {
	t.Parallel()
	page := read(t, "docs/reference/spark-compatibility.md")
	for _, version := range slices.Backward(spark.DefaultVersions) { // scripts/test installs only the newest
		r, err := spark.Find(version)
		if errors.Is(err, spark.ErrNoRelease) {
			t.Skip(err)
		}
		if err != nil {
			t.Fatal(err)
		}
		scripts, err := filepath.Glob(filepath.Join(r.Home, "sbin", "*.sh"))
		if err != nil || len(scripts) == 0 {
			t.Fatalf("no scripts in %s: %v", r.Home, err)
		}
		for _, s := range scripts {
			if name := filepath.Base(s); !strings.Contains(page, "`"+name+"`") {
				t.Errorf("Spark %s has the script %s, which is not on the page", version, name)
			}
		}
		settings := standaloneSettings(t, r.Home)
		if len(settings) < 30 {
			t.Errorf("only %d settings found in Spark %s", len(settings), version)
		}
		for _, name := range settings {
			if !strings.Contains(page, "| `"+name+"` |") {
				t.Errorf("Spark %s has the setting %s, which is not on the page", version, name)
			}
		}
	}
}

var standalone = regexp.MustCompile(`^spark\.(deploy|master|worker|dead\.worker|shuffle\.service)\.[\w.]+$`)

// standaloneSettings returns the names in the classes where Spark declares its settings.
func standaloneSettings(t *testing.T, home string) (names []string) {
	t.Helper()
	jars, err := filepath.Glob(filepath.Join(home, "jars", "spark-core_*.jar"))
	if err != nil || len(jars) != 1 {
		t.Fatalf("%d spark-core jars in %s: %v", len(jars), home, err)
	}
	jar, err := zip.OpenReader(jars[0])
	if err != nil {
		t.Fatal(err)
	}
	defer jar.Close()
	for _, f := range jar.File {
		if !strings.HasPrefix(f.Name, "org/apache/spark/internal/config/") || !strings.HasSuffix(f.Name, "$.class") {
			continue
		}
		r, err := f.Open()
		if err != nil {
			t.Fatal(err)
		}
		class, err := io.ReadAll(r)
		r.Close()
		if err != nil {
			t.Fatal(err)
		}
		for _, text := range constants(class) {
			switch {
			case text == "spark.shuffle.service.name": // of YARN
			case text == "spark.deploy.spreadOut": // the old name of spreadOutApps
			case standalone.MatchString(text):
				names = append(names, text)
			}
		}
	}
	return names
}

// constants returns the texts that begin with "spark." in the constant pool of a class: each follows the
// byte 1 and its length.
func constants(class []byte) (texts []string) {
	for _, at := range regexp.MustCompile(`spark\.`).FindAllIndex(class, -1) {
		if i := at[0]; i >= 3 && class[i-3] == 1 {
			if end := i + int(binary.BigEndian.Uint16(class[i-2:])); end <= len(class) {
				texts = append(texts, string(class[i:end]))
			}
		}
	}
	return texts
}
