package trusted

import (
	"errors"
	"io/fs"
	"os"
	"testing"
)

const other = 70123

func TestPlantedEntries(t *testing.T) {
	if os.Geteuid() != 0 {
		t.Skip("only root can create files for other accounts")
	}
	t.Chdir(t.TempDir())
	if err := errors.Join(os.Mkdir("tmp", 0o755), os.Chmod("tmp", 0o777|fs.ModeSticky),
		os.Mkdir("open", 0o755), os.Chmod("open", 0o777), os.Mkdir("open/ours", 0o755),
		os.Mkdir("given", 0o755), os.Chown("given", other, other),
		os.Mkdir("tmp/ours", 0o755), os.Mkdir("tmp/theirs", 0o755), os.Chown("tmp/theirs", other, other),
		os.Symlink("ours", "tmp/their-link"), os.Lchown("tmp/their-link", other, other),
		os.Symlink("ours", "tmp/our-link"), os.Symlink("../tmp/theirs", "given/through"), os.Symlink("loop", "loop"),
		os.WriteFile("file", nil, 0o600), os.Link("file", "tmp/hard")); err != nil {
		t.Fatal(err)
	}
	for path, planted := range map[string]bool{
		"tmp": false, "tmp/ours/a": false, "tmp/missing/a": false, "tmp/our-link": false, "given/a": false,
		"open/ours": false, "loop": false, "file": false,
		"tmp/theirs": true, "tmp/theirs/a/b": true, "tmp/their-link": true, "given/through/a": true, "tmp/hard": true,
		"tmp/our-link/../theirs": true,
	} {
		if err := Check(path); errors.Is(err, ErrUntrusted) != planted || !planted && err != nil {
			t.Errorf("%s: %v", path, err)
		}
	}
	for name, err := range map[string]error{
		"MkdirAll": MkdirAll("tmp/their-link/new", 0o755), "CheckEntries": CheckEntries("tmp"),
		"CheckStable": CheckStable("open/ours"), "CheckPrivate": CheckPrivate("tmp"),
	} {
		if !errors.Is(err, ErrUntrusted) {
			t.Errorf("%s: %v", name, err)
		}
	}
	if _, err := os.Stat("tmp/ours/new"); err == nil {
		t.Error("a directory was created through a planted link")
	}
	if err := errors.Join(MkdirAll("tmp/new/a", 0o755), CheckEntries("open"), CheckPrivate("tmp/ours")); err != nil {
		t.Error(err)
	}
}

func TestAcceptCoversOnlyTheConfiguredDirectory(t *testing.T) {
	if os.Geteuid() != 0 {
		t.Skip("only root can create files for other accounts")
	}
	t.Chdir(t.TempDir())
	if err := errors.Join(os.Chmod(".", 0o777|fs.ModeSticky), os.Mkdir("spark", 0o755), os.Chown("spark", other, other),
		os.Mkdir("next", 0o755), os.Chown("next", other, other),
		os.Symlink(".", "link"), os.Lchown("link", other, other)); err != nil {
		t.Fatal(err)
	}
	if got := Accept("spark/work", []int{other}); len(got) != 1 || MkdirAll("spark/work", 0o755) != nil {
		t.Errorf("accepted %q: %v", got, Check("spark/work"))
	}
	for path, uid := range map[string]int{"next": other + 1, "link": other} {
		if got := Accept(path, []int{uid}); len(got) > 0 || !errors.Is(Check(path), ErrUntrusted) {
			t.Errorf("%s is trusted", path)
		}
	}
}

// The volumes of a pod are world-writable, and its account cannot change that.
func TestPrivateVolumes(t *testing.T) {
	t.Chdir(t.TempDir())
	if err := errors.Join(os.MkdirAll("volume/a", 0o755), os.Chmod("volume", 0o777)); err != nil {
		t.Fatal(err)
	}
	for _, c := range []struct {
		value    string
		uid      int
		accepted bool
	}{{"true", other, true}, {"", other, false}, {"false", other, false}, {"true", 0, false}} {
		t.Setenv(PrivateVolumesVariable, c.value)
		geteuid = func() int { return c.uid }
		for _, err := range []error{CheckStable("volume/a"), CheckPrivate("volume")} {
			if (err == nil) != c.accepted {
				t.Errorf("%+v: %v", c, err)
			}
		}
	}
	geteuid = os.Geteuid
}
