package logstore

import (
	"errors"
	"fmt"
	"io/fs"
	"log/slog"
	"os"
	"path/filepath"
	"strings"
	"testing"
	"time"
)

func open(t *testing.T, dir string, change ...func(*Config)) *Store {
	t.Helper()
	cfg := Config{Dir: dir, Log: slog.New(slog.DiscardHandler), MaxBytes: 1 << 30}
	for _, f := range change {
		f(&cfg)
	}
	s, err := Open(cfg)
	if err != nil {
		t.Fatal(err)
	}
	return s
}

func must(t *testing.T, err error) {
	t.Helper()
	if err != nil {
		t.Fatal(err)
	}
}

func holds(t *testing.T, s *Store, log string, start int64, text string) {
	t.Helper()
	k, err := s.Read(log)
	if err != nil || k.Start != start || string(k.Text) != text || time.Since(k.At) > time.Minute {
		t.Errorf("%q: %d bytes from %d, %v; want %d from %d", log, len(k.Text), k.Start, err, len(text), start)
	}
}

// A file that cannot be read now still takes space.
func TestUnreadableFile(t *testing.T) {
	t.Parallel()
	dir := t.TempDir()
	must(t, open(t, dir).Replace("a", "w1", 0, []byte("text")))
	s := open(t, dir)
	path := s.path("a")
	must(t, os.Rename(path, path+".away"))
	must(t, os.Mkdir(path, 0o700)) // reading a folder fails, and not because it is missing
	if _, err := s.Read("a"); err == nil || errors.Is(err, fs.ErrNotExist) || len(s.files) != 1 || s.bytes == 0 {
		t.Errorf("got %v, and %d files of %d bytes are known", err, len(s.files), s.bytes)
	}
	must(t, errors.Join(os.Remove(path), os.Rename(path+".away", path)))
	holds(t, s, "a", 0, "text")
}

// The end of a log grows, is shortened when it has become long, and is there after a restart.
func TestEndOfALog(t *testing.T) {
	t.Parallel()
	dir := t.TempDir()
	s := open(t, dir)
	if err := s.Append("a", "w1", 0, []byte("x")); !errors.Is(err, ErrNotContinued) {
		t.Errorf("text is added to nothing: %v", err)
	}
	must(t, s.Replace("a", "w1", 100, []byte("one ")))
	must(t, s.Append("a", "w1", 104, []byte("two ")))
	for _, wrong := range []int64{0, 104, 109} {
		if err := s.Append("a", "w1", wrong, []byte("x")); !errors.Is(err, ErrNotContinued) {
			t.Errorf("text from %d is added at 108: %v", wrong, err)
		}
	}
	if err := s.Append("a", "w2", 108, []byte("x")); !errors.Is(err, ErrNotContinued) {
		t.Errorf("text of another worker is added: %v", err)
	}
	s = open(t, dir)
	holds(t, s, "a", 100, "one two ")
	must(t, s.Append("a", "w1", 108, []byte("three")))
	holds(t, s, "a", 100, "one two three")

	all := "one two three"
	for i := range 20 {
		more := strings.Repeat(string(rune('a'+i)), End/5)
		must(t, s.Append("a", "w1", 100+int64(len(all)), []byte(more)))
		all += more
		k, err := s.Read("a")
		if err != nil || !strings.HasSuffix(all, string(k.Text)) || k.Start+int64(len(k.Text)) != 100+int64(len(all)) ||
			len(k.Text) > 2*End || len(k.Text) < min(End, len(all)) {
			t.Fatalf("after %d bytes there are %d from %d, %v", len(all), len(k.Text), k.Start, err)
		}
	}
	must(t, s.Replace("b", "w1", 0, []byte(all+all)))
	holds(t, s, "b", int64(2*len(all)-End), (all + all)[2*len(all)-End:])
}

// Whatever a log is called, it is one file in the folder.
func TestHostileNames(t *testing.T) {
	t.Parallel()
	dir := t.TempDir()
	s := open(t, filepath.Join(dir, "logs"))
	names := []string{
		"../../etc/passwd",
		"/etc/passwd",
		"",
		".",
		"..",
		"a\x00b",
		"a\nb",
		`{"log":`,
		strings.Repeat("x", 1<<16),
	}
	for _, name := range names {
		must(t, s.Replace(name, "../w", 0, []byte(name)))
	}
	for _, s := range []*Store{s, open(t, filepath.Join(dir, "logs"))} {
		for _, name := range names {
			holds(t, s, name, 0, name)
		}
	}
	files := 0
	must(t, filepath.WalkDir(dir, func(path string, d fs.DirEntry, err error) error {
		if err == nil && !d.IsDir() {
			files++
			if filepath.Dir(path) != filepath.Join(dir, "logs") {
				t.Errorf("there is %s", path)
			}
		}
		return err
	}))
	if files != len(names) {
		t.Errorf("%d files", files)
	}
}

// The oldest are removed when the folder or the disk is full. What the disk has no room for at all is
// refused.
func TestBounds(t *testing.T) {
	t.Parallel()
	dir := t.TempDir()
	free := int64(1 << 40)
	s := open(t, dir, func(c *Config) {
		c.MaxBytes, c.MinFree = 100*block, 1<<20
		c.freeSpace = func(string) (int64, error) { return free, nil }
	})
	for i := range 300 {
		must(t, s.Replace(fmt.Sprint("log ", i), "w", 0, []byte("text")))
	}
	entries, err := os.ReadDir(dir)
	if err != nil || len(entries) > 100 || len(entries) < 89 || len(entries) != len(s.files) ||
		s.bytes != int64(len(entries))*block {
		t.Errorf("%d files, %d known with %d bytes, %v", len(entries), len(s.files), s.bytes, err)
	}
	holds(t, s, "log 299", 0, "text")
	if _, err := s.Read("log 0"); !errors.Is(err, fs.ErrNotExist) {
		t.Errorf("the first one is still there: %v", err)
	}

	before := len(s.files)
	free = 1<<20 - 10*block // ten files must go, and one for the new text
	must(t, s.Replace("new", "w", 0, []byte("text")))
	if removed := before + 1 - len(s.files); removed != 11 {
		t.Errorf("%d files were removed for space on the disk", removed)
	}
	free = 0
	if err := s.Append("new", "w", 4, []byte("text")); !errors.Is(err, ErrNoSpace) || len(s.files) != 0 {
		t.Errorf("on a full disk: %v, %d files left", err, len(s.files))
	}
	free = 1 << 40
	must(t, s.Replace("new", "w", 0, []byte("text")))
}

// A file that is no log of this store, or is cut, does no harm.
func TestDamagedFiles(t *testing.T) {
	t.Parallel()
	dir := t.TempDir()
	s := open(t, dir)
	damaged := []string{"", "no head", "{}\n", `{"log":"other"}` + "\n", `{"log":"log 4","start":-5}` + "\n"}
	for i, text := range damaged {
		name := fmt.Sprint("log ", i)
		must(t, os.WriteFile(s.path(name), []byte(text), 0o600))
		again := open(t, dir)
		if _, err := again.Read(name); !errors.Is(err, fs.ErrNotExist) {
			t.Errorf("%q: %v", text, err)
		}
		must(t, again.Replace(name, "w", 0, []byte("text")))
		holds(t, again, name, 0, "text")
	}
	must(t, os.WriteFile(s.path("part")+".new", nil, 0o600))
	must(t, os.Mkdir(filepath.Join(dir, "x.log"), 0o700))
	if s := open(t, dir); len(s.files) != 5 {
		t.Errorf("%d files", len(s.files))
	}
	if _, err := os.Stat(s.path("part") + ".new"); !errors.Is(err, fs.ErrNotExist) {
		t.Errorf("the rest of a write is still there: %v", err)
	}
}
