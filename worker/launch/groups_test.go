package launch

import (
	"os"
	"path/filepath"
	"strings"
	"testing"

	"github.com/firesteel/firesteel/internal/storage"
	"github.com/firesteel/firesteel/worker/sandbox/account"
)

func TestUserIsToldOfMissingGroups(t *testing.T) {
	t.Parallel()
	local := func(dir string) Config { return Config{LocalStorage: func() (string, error) { return dir, nil }} }
	unused, used := t.TempDir(), t.TempDir()
	for _, dir := range []string{unused, used} { // a worker creates the directory of every group
		if err := os.MkdirAll(filepath.Join(dir, storage.GroupDir("team")), 0o755); err != nil {
			t.Fatal(err)
		}
	}
	if err := os.WriteFile(filepath.Join(used, storage.GroupDir("team"), "saved"), nil, 0o644); err != nil {
		t.Fatal(err)
	}
	for want, c := range map[string]struct {
		cfg   Config
		runAs *account.Account
	}{
		"":                             {local(unused), &account.Account{}},
		"no shared storage":            {local(used), &account.Account{}},
		"no Unix account of their own": {Config{StorageDir: used}, nil},
		"storage directory not found":  {Config{StorageDir: used + "/missing"}, &account.Account{}},
	} {
		p := preparationOf(t, DriverSpec{OwnerGroups: []string{"team"}, SeveralHosts: true},
			DriversConfig{Config: c.cfg}, t.TempDir())
		p.runAs = c.runAs
		err := joinGroups(p)
		told := p.command.Environment[storage.NoticeVariable]
		if err != nil || (told == "") != (want == "") || !strings.Contains(told, want) ||
			!strings.Contains(p.notice, told) || p.runAs != c.runAs {
			t.Errorf("got the notice %q, %v; want %q, and no groups", told, err, want)
		}
	}
}
