package workertest

import (
	"archive/zip"
	"bytes"
	"maps"
	"os"
	"slices"
	"testing"
)

// WriteZip writes a zip file, such as a jar or a wheel, with the given contents by name.
func WriteZip(t *testing.T, path string, files map[string]string) {
	t.Helper()
	var out bytes.Buffer
	z := zip.NewWriter(&out)
	for _, name := range slices.Sorted(maps.Keys(files)) {
		w, err := z.Create(name)
		if err == nil {
			_, err = w.Write([]byte(files[name]))
		}
		if err != nil {
			t.Fatal(err)
		}
	}
	if err := z.Close(); err != nil {
		t.Fatal(err)
	}
	WriteFile(t, path, out.String(), 0o644)
}

// Wheels writes a wheel for each name into a new directory that all accounts can read. Its module has
// VALUE = 42. It returns the lines of a requirements file that install from that directory only.
func Wheels(t *testing.T, names ...string) string {
	t.Helper()
	dir := PublicDir(t)
	for _, name := range names {
		info := name + "-1.0.dist-info/"
		WriteZip(t, dir+"/"+name+"-1.0-py3-none-any.whl", map[string]string{
			name + ".py": "VALUE = 42\n", info + "RECORD": "",
			info + "METADATA": "Metadata-Version: 2.1\nName: " + name + "\nVersion: 1.0\n",
			info + "WHEEL":    "Wheel-Version: 1.0\nRoot-Is-Purelib: true\nTag: py3-none-any\n",
		})
	}
	return "--no-index\n--find-links " + dir + "\n"
}

// PublicDir returns a temporary directory that all accounts can read.
func PublicDir(t *testing.T) string {
	t.Helper()
	dir, err := os.MkdirTemp("", "public-")
	if err == nil {
		t.Cleanup(func() { os.RemoveAll(dir) })
		err = os.Chmod(dir, 0o755)
	}
	if err != nil {
		t.Fatal(err)
	}
	return dir
}
