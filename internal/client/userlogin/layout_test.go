package userlogin

import (
	"path/filepath"
	"slices"
	"testing"

	"github.com/firesteel/firesteel/test/testutil/layouttest"
)

func TestLoginLayout(t *testing.T) {
	const released = `{"masters": ["a:7078", "b:7078"], "token": "a token"}`
	dir := t.TempDir()
	t.Setenv("XDG_CONFIG_HOME", dir)
	var l Login
	layouttest.RoundTrip(t, filepath.Join(dir, "firesteel", "login.json"), released,
		func() (err error) { l, err = Read(); return err },
		func() error { _, err := Write(l); return err })
	if l.Token != "a token" || !slices.Equal(l.Masters, []string{"a:7078", "b:7078"}) {
		t.Errorf("got %+v", l)
	}
}
