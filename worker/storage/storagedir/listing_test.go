package storagedir

import (
	"fmt"
	"os"
	"path/filepath"
	"testing"

	"github.com/firesteel/firesteel/rpc/clusterpb"
	"github.com/firesteel/firesteel/test/testutil/testtool/scope"
)

// A file that is created after the first page shows whether the directory is read again.
func TestListingReadsItsDirectoryOnce(t *testing.T) {
	t.Parallel()
	dir := t.TempDir()
	for i := range pageSize + 1 {
		scope.Must(t, os.WriteFile(filepath.Join(dir, fmt.Sprintf("%04d", i)), nil, 0o600))
	}
	first, err := Read(dir, ".", &clusterpb.StorageRead{List: true})
	scope.Must(t, err)
	scope.Must(t, os.WriteFile(filepath.Join(dir, "new"), nil, 0o600))
	second := &clusterpb.StorageRead{List: true, Page: first.GetNextPage()}
	for _, want := range []int{1, 2} { // the repetition finds no listing, as on another worker
		reply, err := Read(dir, ".", second)
		scope.Must(t, err)
		if entries := reply.GetEntries(); len(entries) != want || entries[0].GetPath() != fmt.Sprint(pageSize) {
			t.Errorf("second page = %v, want %d entries from %d on", entries, want, pageSize)
		}
	}

	first, err = Read(dir, ".", &clusterpb.StorageRead{List: true})
	scope.Must(t, err)
	other := t.TempDir()
	scope.Must(t, os.WriteFile(filepath.Join(other, "own"), nil, 0o600))
	reply, err := Read(other, ".", &clusterpb.StorageRead{List: true, Page: first.GetNextPage()})
	if entries := reply.GetEntries(); len(entries) != 1 || entries[0].GetPath() != "own" {
		t.Errorf("page of another directory = %v, %v, want its own file", entries, err)
	}
}
