package storagecopy

import (
	"context"
	"fmt"
	"io"
	"os"
	"path/filepath"
	"sync/atomic"
	"testing"
	"testing/synctest"

	"github.com/firesteel/firesteel/internal/storage"
	"github.com/firesteel/firesteel/test/testutil/testtool/scope"
)

// heldSource counts its reads, which wait until release is closed.
type heldSource struct {
	Local
	reads   atomic.Int32
	release chan struct{}
}

func (s *heldSource) read(ctx context.Context, name string, offset int64) ([]byte, *file, error) {
	s.reads.Add(1)
	<-s.release
	return s.Local.read(ctx, name, offset)
}

func TestMoreSmallFilesThanLargeOnesAreInFlight(t *testing.T) {
	t.Parallel()
	for size, want := range map[int]int32{100: 16, storage.ChunkSize: 4} {
		dir := t.TempDir()
		for i := range 20 {
			scope.Must(t, os.WriteFile(filepath.Join(dir, fmt.Sprint(i)), make([]byte, size), 0o600))
		}
		synctest.Test(t, func(t *testing.T) {
			source := &heldSource{release: make(chan struct{})}
			go func() {
				synctest.Wait()
				if got := source.reads.Load(); got != want {
					t.Errorf("%d files of %d bytes are in flight, want %d", got, size, want)
				}
				close(source.release)
			}()
			copier := Copier{From: source, To: Local{}, Recursive: true, Progress: io.Discard}
			_, err := copier.Copy(t.Context(), []string{dir}, filepath.Join(t.TempDir(), "copy"))
			scope.Must(t, err)
		})
	}
}
