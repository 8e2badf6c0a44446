package hoststorage

import (
	"errors"
	"os"
	"path/filepath"
	"strings"
	"testing"
)

func TestBareMountPointIsNoStorage(t *testing.T) {
	t.Parallel()
	const table, entry = "proc/self/mounts", "/dev/a / ext4 rw 0 0\nfiles:/a ROOT/mnt nfs4 rw 0 0\n"
	type files map[string]string
	for name, c := range map[string]struct {
		earlier, now files
		export       string
		usable       bool
	}{
		"local directory":      {now: files{"etc/fstab": "#a ROOT/mnt nfs\nb ROOT/mn nfs\n"}, usable: true},
		"mounted":              {now: files{"etc/fstab": entry, table: entry}, export: "files:/a", usable: true},
		"local locks":          {now: files{table: "files:/a ROOT/mnt nfs rw,nolock 0 0\n"}},
		"only in fstab":        {now: files{"etc/fstab": entry, table: "/dev/b ROOT ext4\n"}},
		"only in a unit":       {now: files{"etc/systemd/system/a.mount": "[Mount]\r\nWhere = ROOT/mnt/\r\n"}},
		"export never mounted": {export: "files:/a"},
		"earlier export": {export: "new:/a",
			now: files{table: entry, "etc/systemd/system/mnt-firesteel.mount": "[Mount]\nWhat=files:/a\n"}},
		"mounted before a boot": {earlier: files{table: entry}, now: files{table: ""}},
		"moved to the local disk": {earlier: files{table: entry}, now: files{table: "", "mnt/data/users/a": ""},
			usable: true},
	} {
		root := t.TempDir()
		check := func(content files) error {
			for name, text := range content {
				path, text := filepath.Join(root, name), strings.ReplaceAll(text, "ROOT", root)
				err := errors.Join(os.MkdirAll(filepath.Dir(path), 0o755), os.WriteFile(path, []byte(text), 0o644))
				if err != nil {
					t.Fatal(err)
				}
			}
			return mounts{root: root, link: filepath.Join(root, mountLink)}.check(root+"/mnt/data", c.export)
		}
		if err := os.MkdirAll(root+"/mnt/data", 0o755); err != nil {
			t.Fatal(err)
		}
		_ = check(c.earlier) // the worker remembers a mount
		if err := check(c.now); (err == nil) != c.usable {
			t.Errorf("%s: error = %v, want usable = %t", name, err, c.usable)
		}
	}
}
