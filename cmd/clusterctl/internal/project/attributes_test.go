package project

import (
	"crypto/sha256"
	"fmt"
	"os"
	"path/filepath"
	"testing"
	"time"

	"github.com/firesteel/firesteel/internal/job/fileattrs"
)

func TestAttributesChangeOnlyWithTheUsersFiles(t *testing.T) {
	f := newFixture(t, tree{"a.py": "1", "v1/rates": "1"})
	f.link(map[string]string{"current": "v1"})
	upload, savedAt := filepath.Join(t.TempDir(), "extra.txt"), time.Unix(1700000000, 500)
	must(t, os.WriteFile(upload, []byte("2"), 0o600))
	must(t, os.Chtimes(upload, savedAt, savedAt))
	pack := func() (string, fileattrs.Record) {
		files := f.list()
		p := &project{Options: Options{To: t.TempDir(), Uploads: []string{upload}}, root: files.root, hasFiles: true,
			scratch: t.TempDir()}
		built, err := p.writeInput("built.py", "")
		must(t, err)
		must(t, files.addInstalled(p.scratch, built))
		archive, err := p.writeAttributes("name", files)
		must(t, err)
		if found, _ := filepath.Glob(filepath.Join(p.To, "*.tar.gz")); len(found) > 0 {
			t.Errorf("%q would be taken for the project's archive", found)
		}
		record, err := p.readAttributes(files)
		must(t, err)
		return filepath.Base(archive), record
	}
	first, _ := pack()
	again, _ := pack()
	equal(t, "attributes of an unchanged project", again, first)

	must(t, os.Chtimes(f.at("v1/rates"), savedAt, savedAt))
	touched, record := pack()
	if touched == first {
		t.Error("a touch has not changed the attributes")
	}
	equal(t, "time of a copy", record.Files["current/rates"].Modified, savedAt.UnixNano())
	equal(t, "links", fmt.Sprint(record.Links), "[current]")
	key := fileattrs.UploadKey("extra.txt", fmt.Sprintf("%x", sha256.Sum256([]byte("2"))))
	equal(t, "time of an upload", record.Uploads[key].Modified, savedAt.UnixNano())
}
