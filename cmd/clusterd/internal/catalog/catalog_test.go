package catalog

import (
	"archive/zip"
	"bytes"
	"encoding/xml"
	"errors"
	"io/fs"
	"os"
	"path/filepath"
	"strings"
	"testing"
)

// The tests with PostgreSQL and Spark are in test/e2e/recipes_catalog_test.go.

func must(t *testing.T, err error) {
	t.Helper()
	if err != nil {
		t.Fatal(err)
	}
}

func writeJar(t *testing.T, entry string) string {
	var content bytes.Buffer
	jar, path := zip.NewWriter(&content), filepath.Join(t.TempDir(), "driver.jar")
	_, err := jar.Create(entry)
	must(t, errors.Join(err, jar.Close(), os.WriteFile(path, content.Bytes(), 0o600)))
	return path
}

// existing returns a catalog that is complete except for its JDBC driver, and the content of its siteFile.
func existing(t *testing.T) (Spec, []byte) {
	s := Spec{Name: "sales", Database: "127.0.0.1:1", StorageDir: t.TempDir(),
		JDBCDriver: writeJar(t, "org/postgresql/Driver.class")}
	must(t, os.MkdirAll(filepath.Join(s.StorageDir, "groups/sales"), 0o770))
	dir, err := s.lockDir()
	must(t, err)
	text, err := xml.Marshal(s.site("password"))
	must(t, errors.Join(err, dir.Close(), os.WriteFile(filepath.Join(s.Dir(), siteFile), text, 0o640)))
	return s, text
}

func TestValidate(t *testing.T) {
	for name, valid := range map[string]bool{"sales": true, "Sales-2_b": true, strings.Repeat("a", 63): true,
		strings.Repeat("a", 64): false, "": false, "../x": false, "a'; DROP": false, "-a": false, "a\n": false} {
		if err := (Spec{Name: name, Database: "db:5432"}).Validate(); (err == nil) != valid {
			t.Errorf("name %q: got %v", name, err)
		}
	}
	for address, valid := range map[string]bool{"db.example:5432": true, "[::1]:5432": true, "db": true, "db:": false,
		"db:5432/x?password=secret": false, "user:secret@db:5432": false, `a"<:1`: false} {
		err := Spec{Name: "sales", Database: address}.Validate()
		if (err == nil) != valid || err != nil && strings.Contains(err.Error(), "secret") {
			t.Errorf("database %q: got %v", address, err)
		}
	}
}

func TestCatalogsOfOneGroupHaveSeparateWarehouses(t *testing.T) {
	for want, s := range map[string]Spec{
		"groups/sales/warehouse":                    {Name: "sales"},
		"groups/sales/warehouse-staging":            {Name: "staging", Group: "sales"},
		"groups/~2Feng~3C~22~24~7B/warehouse-sales": {Name: "sales", Group: `/eng<"${`},
	} {
		if got := s.site("").get("firesteel.catalog.warehouse"); got != want {
			t.Errorf("%+v: got %q, want %q", s, got, want)
		}
	}
}

func TestExistingCatalogOnlyGetsTheDriver(t *testing.T) {
	s, before := existing(t)
	if created, err := Create(t.Context(), s); created || err != nil {
		t.Fatalf("got %t, %v", created, err)
	}
	if after, _ := os.ReadFile(filepath.Join(s.Dir(), siteFile)); !bytes.Equal(after, before) {
		t.Errorf("the settings have become %s", after)
	}
	for name, want := range map[string]fs.FileMode{"..": fs.ModeDir | 0o755, ".": fs.ModeDir | fs.ModeSetgid | 0o750,
		driverFile: 0o640} {
		if info, err := os.Stat(filepath.Join(s.Dir(), name)); err != nil || info.Mode() != want {
			t.Errorf("%s: got %v, %v; want mode %v", name, info, err, want)
		}
	}
}

func TestCreateRejects(t *testing.T) {
	for want, change := range map[string]func(*Spec){
		"exists with the database":     func(s *Spec) { s.Database = "127.0.0.1:2" },
		"groups/other not found":       func(s *Spec) { s.Group = "other" },
		"invalid JDBC driver":          func(s *Spec) { s.JDBCDriver = writeJar(t, "other/Driver.class") },
		"does not have mode 2750":      func(s *Spec) { must(t, os.Chmod(s.Dir(), 0o755|fs.ModeSetgid)) },
		"only this account can change": func(s *Spec) { must(t, os.Chmod(filepath.Dir(s.Dir()), 0o777)) },
		"another process is creating it": func(s *Spec) {
			dir, err := s.lockDir()
			must(t, err)
			t.Cleanup(func() { dir.Close() })
		},
	} {
		s, _ := existing(t)
		change(&s)
		if _, err := Create(t.Context(), s); err == nil || !strings.Contains(err.Error(), want) {
			t.Errorf("got %v, want %q", err, want)
		}
		if files, _ := os.ReadDir(s.Dir()); len(files) != 1 {
			t.Errorf("%s: the directory has %v", want, files)
		}
	}
}
