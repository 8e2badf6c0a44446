package jobdir

import (
	"os"
	"path/filepath"
	"testing"
)

func TestCleanupRetainsTheTargetsOfLinks(t *testing.T) {
	project := files{"job.py": "code", "data/ref.csv": "ref", "data/other.csv": "other", "models/v1/weights": "w",
		"absolute.csv": "absolute", "chained.csv": "chained"}
	for name, cleanUp := range map[string]func(Dir) (bool, error){"Prune": Dir.Prune, "Suspend": Dir.Suspend} {
		t.Run(name, func(t *testing.T) {
			root := t.TempDir()
			write(t, root, project)
			must(t, os.Symlink("../../chained.csv", filepath.Join(root, "models/v1/labels")))
			must(t, os.Symlink("job.py", filepath.Join(root, "alias.py")))
			d := Dir{Path: filepath.Join(t.TempDir(), "job")}
			Release(enter(t, d, root).Lock)
			for link, target := range map[string]string{"latest.csv": "data/ref.csv", "model": "models/v1",
				"by-path.csv": d.file("absolute.csv"), "loop": "loop", "broken": "missing", "outside": "/"} {
				must(t, os.Symlink(target, d.file(link)))
			}

			if hasOutput, err := cleanUp(d); err != nil || !hasOutput {
				t.Fatalf("has output = %t, error = %v, want output", hasOutput, err)
			}
			for path, want := range (files{"latest.csv": "ref", "model/weights": "w", "model/labels": "chained",
				"by-path.csv": "absolute"}) {
				if got, err := os.ReadFile(d.file(path)); string(got) != want {
					t.Errorf("%s = %q, %v, want %q", path, got, err, want)
				}
			}
			for _, path := range []string{"job.py", "alias.py", "data/other.csv"} {
				if _, err := os.Lstat(d.file(path)); err == nil {
					t.Errorf("%s is retained, although no link of the job needs it", path)
				}
			}
		})
	}
}
