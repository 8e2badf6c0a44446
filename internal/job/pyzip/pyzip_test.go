package pyzip

import (
	"archive/zip"
	"bytes"
	"fmt"
	"os"
	"path/filepath"
	"strings"
	"testing"
	"testing/fstest"
	"time"
)

func TestWrite(t *testing.T) {
	root := t.TempDir()
	files := fstest.MapFS{}
	for _, name := range strings.Fields(`src/shop/__init__.py src/shop/sql/q.sql src/shop/__pycache__/a.pyc
		src/.env src/.git/HEAD src/env/pyvenv.cfg src/tool.py`) {
		files[name] = &fstest.MapFile{Data: []byte(name)}
	}
	if err := os.CopyFS(root, files); err != nil {
		t.Fatal(err)
	}
	pack := func(dir string) []byte {
		file := filepath.Join(t.TempDir(), "out.zip")
		if err := Write(file, filepath.Join(root, dir)); err != nil {
			t.Fatal(err)
		}
		data, _ := os.ReadFile(file)
		return data
	}
	if Write(filepath.Join(t.TempDir(), "out.zip"), root+"/src/shop/sql") == nil {
		t.Error("a directory without code is accepted")
	}
	const shop = "shop/ shop/__init__.py shop/sql/ shop/sql/q.sql"
	for dir, want := range map[string]string{"src": shop + " tool.py", "src/shop/": shop} {
		data := pack(dir)
		archive, err := zip.NewReader(bytes.NewReader(data), int64(len(data)))
		if err != nil {
			t.Fatal(err)
		}
		var names []string
		for _, f := range archive.File {
			names = append(names, f.Name)
		}
		if got := strings.Join(names, " "); got != want {
			t.Errorf("%s has %s, want %s", dir, got, want)
		}
		if os.Chtimes(root+"/src/shop/__init__.py", time.Time{}, time.Unix(1e9, 0)) != nil ||
			!bytes.Equal(pack(dir), data) {
			t.Errorf("the zip file of %s depends on the times of its files", dir)
		}
	}
}

func TestHiddenFileThatTheCodeNamesIsAnError(t *testing.T) {
	for code, isNeeded := range map[string]bool{
		`files(__package__) / ".rates"`: true, `get_data("shop", 'conf/.rates')`: true,
		`load_dotenv(".env")`: false, `exists(".git")`: false, `prices.rates`: false, `open(".other")`: false,
	} {
		root := t.TempDir()
		files := fstest.MapFS{"shop/__init__.py": {Data: []byte(code)}, "shop/.rates": {}, ".env": {}, ".git/HEAD": {}}
		if err := os.CopyFS(root, files); err != nil {
			t.Fatal(err)
		}
		err := Write(filepath.Join(t.TempDir(), "out.zip"), root)
		if strings.Contains(fmt.Sprint(err), "shop/.rates; rename it") != isNeeded || (err != nil) != isNeeded {
			t.Errorf("%s: error = %v, want one: %t", code, err, isNeeded)
		}
	}
}
