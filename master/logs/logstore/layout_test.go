package logstore

import (
	"log/slog"
	"path/filepath"
	"testing"

	"github.com/firesteel/firesteel/test/testutil/layouttest"
)

func TestFileLayout(t *testing.T) {
	const released = `{"log":"a log","worker":"w1","start":5}` + "\nits text\n"
	dir := t.TempDir()
	path := filepath.Join(dir, "5775e775a009a883570f8738b2efba72ebd889bebd792398088abf4b78a55133.log")
	layouttest.Write(t, path, released)
	s, err := Open(Config{Dir: dir, Log: slog.New(slog.DiscardHandler), MaxBytes: 1 << 20})
	if err != nil {
		t.Fatal(err)
	}
	kept, err := s.Read("a log")
	if err != nil || kept.Worker != "w1" || kept.Start != 5 || string(kept.Text) != "its text\n" {
		t.Fatalf("got %+v, %v", kept, err)
	}
	if err := s.Replace("a log", "w1", 5, kept.Text); err != nil {
		t.Fatal(err)
	}
	if got := layouttest.Read(t, path); got != released {
		t.Errorf("written as %q", got)
	}
}
