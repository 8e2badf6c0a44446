package filestore

import (
	"fmt"
	"slices"
	"testing"
	"time"

	"github.com/firesteel/firesteel/internal/config"
)

func TestChangeLog(t *testing.T) {
	log, records := newChangeLog(), map[string]string{}
	change := func(folder string) {
		records[folder] = folder
		log.add(folder)
	}
	change("old")
	early := log.version()
	for i := range 2 * loggedChanges {
		change(fmt.Sprint(i % 10))
	}
	recent := log.version()
	change("new")
	change("new")
	if got := changedSince(&log, recent, records); !slices.Equal(got, []string{"new"}) {
		t.Errorf("recent changes = %v, want new", got)
	}
	other := newChangeLog()
	for _, version := range []string{"", early, other.version(), log.epoch + "99999", log.epoch + "-1"} {
		if got := changedSince(&log, version, records); len(got) != len(records) {
			t.Errorf("%d changes since %q, want all %d records", len(got), version, len(records))
		}
	}
}

func TestUploadDoesNotExamineTheStoredFiles(t *testing.T) {
	t.Parallel()
	c := withUploads(t, 5)
	s := c.servers[0]
	s.syncRecords(t.Context(), allMasters)
	version := s.mergedFiles.get("m1")
	_, err := c.upload("ana", 100)
	c.must(err)
	if records, _, err := s.recordsOf(t.Context(), "m1", version); err != nil || len(records) > 1 {
		t.Errorf("another master lists %d records, %v; want at most the new one", len(records), err)
	}
	p := retentionPolicy{limits: config.DefaultFiles, now: time.Now().Add(time.Hour), pinned: func() map[fileKey]bool {
		t.Error("the pinned uploads were listed, although all files fit")
		return nil
	}}
	c.must(s.files.reserve(fileRecord{Folder: string(upload) + "new", Owner: "ana", Size: 1}, p))
	if s.files.exceeds(config.DefaultFiles) || !s.files.exceeds(config.Files{UploadBytes: minCharge}) {
		t.Error("the files are not swept exactly if they exceed a limit")
	}
}
