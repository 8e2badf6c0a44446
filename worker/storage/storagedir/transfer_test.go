package storagedir

import (
	"errors"
	"fmt"
	"os"
	"path/filepath"
	"testing"
	"time"

	"github.com/firesteel/firesteel/internal/storage"
	"github.com/firesteel/firesteel/rpc/clusterpb"
	"github.com/firesteel/firesteel/test/testutil/testtool/scope"
)

func TestUploadCanRepeatEveryChunk(t *testing.T) {
	t.Parallel()
	dir := t.TempDir()
	own := filepath.Join(dir, "users/ana")
	scope.Must(t, os.MkdirAll(own, 0o700))
	for _, name := range []string{"f", ".f.crc", storage.PartialPrefix + "abandoned"} {
		path := filepath.Join(own, name)
		scope.Must(t, errors.Join(os.WriteFile(path, []byte("old"), 0o600),
			os.Chtimes(path, time.Time{}, time.Unix(1, 0))))
	}
	write := func(w *clusterpb.StorageWrite) (*clusterpb.StorageFile, error) {
		return Write(dir, "users/ana/f", w, time.Now().Add(time.Minute))
	}
	var inode uint64
	for offset, want := range []string{"old", "old", "new"} {
		chunk := &clusterpb.StorageWrite{Offset: int64(offset), Data: []byte{"new"[offset]}, Last: offset == 2,
			Inode: inode}
		for range 2 {
			file, err := write(chunk)
			scope.Must(t, err)
			inode = file.GetInode()
		}
		if _, err := write(&clusterpb.StorageWrite{Offset: 9, Last: true, Inode: inode}); err == nil {
			t.Error("a chunk after a gap was accepted")
		}
		if got, _ := os.ReadFile(filepath.Join(own, "f")); string(got) != want {
			t.Errorf("after chunk %d: content = %q, want %q", offset, got, want)
		}
	}
	if entries, _ := os.ReadDir(own); len(entries) != 1 {
		t.Errorf("entries = %v, want only f", entries)
	}
}

func TestListingHasEveryEntryOnce(t *testing.T) {
	t.Parallel()
	dir, count := t.TempDir(), 0
	for i := range pageSize + 5 {
		scope.Must(t, os.WriteFile(filepath.Join(dir, fmt.Sprintf("%04d", i)), nil, 0o600))
	}
	for request, more := (&clusterpb.StorageRead{List: true}), true; more; {
		reply, err := Read(dir, ".", request)
		scope.Must(t, err)
		for _, e := range reply.GetEntries() {
			if e.GetPath() != fmt.Sprintf("%04d", count) {
				t.Fatalf("entry %d is %s", count, e.GetPath())
			}
			count++
		}
		request.Page, more = reply.GetNextPage(), len(reply.GetNextPage()) > 0
	}
	if count != pageSize+5 {
		t.Errorf("listed %d entries, want %d", count, pageSize+5)
	}
}

func TestReplacedFileStaysPrivate(t *testing.T) {
	t.Parallel()
	dir := t.TempDir()
	path := filepath.Join(dir, "groups/team/f")
	scope.Must(t, errors.Join(os.MkdirAll(filepath.Dir(path), 0o770), os.WriteFile(path, nil, 0o600)))
	_, err := Write(dir, "groups/team/f", &clusterpb.StorageWrite{Last: true, Executable: true},
		time.Now().Add(time.Minute))
	scope.Must(t, err)
	info, err := os.Stat(path)
	scope.Must(t, err)
	if info.Mode() != 0o700 {
		t.Errorf("mode = %o, want 700", info.Mode())
	}
}
