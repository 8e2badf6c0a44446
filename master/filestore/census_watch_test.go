package filestore

import (
	"context"
	"os"
	"slices"
	"testing"

	"github.com/firesteel/firesteel/internal/backup/storedfiles"
	"github.com/firesteel/firesteel/internal/config"
	"github.com/firesteel/firesteel/rpc/clusterpb"
	"google.golang.org/grpc"
	"google.golang.org/grpc/codes"
	"google.golang.org/grpc/status"
)

// observeChecks implements the fields checked and hung for one master.
func (c *trio) observeChecks(n int) grpc.UnaryServerInterceptor {
	return func(ctx context.Context, request any, _ *grpc.UnaryServerInfo, handle grpc.UnaryHandler) (any, error) {
		if check, ok := request.(*clusterpb.CheckFilesRequest); ok {
			if c.hung[n].Load() {
				return nil, status.Error(codes.DeadlineExceeded, "too slow")
			}
			c.checked.Add(int64(len(check.GetFiles())))
		}
		return handle(ctx, request)
	}
}

// withUploads returns masters that all have the uploads of a driver.
func withUploads(t *testing.T, count int) *trio {
	c := newTrio(t, config.DefaultFiles)
	var digests []string
	for size := range count {
		digest, err := c.upload("ana", size+1)
		c.must(err)
		digests = append(digests, digest)
	}
	c.submit("ana", digests...)
	for _, s := range c.servers {
		c.must(s.FetchAll(t.Context(), c.State()))
	}
	return c
}

// settled repeats a census until all masters have responded to it in time.
func (c *trio) settled(next func(context.Context) *storedfiles.Census) *storedfiles.Census {
	for {
		if census := next(c.Context()); len(census.Late) == 0 {
			return census
		}
	}
}

func TestRepeatedCensusChecksFewFiles(t *testing.T) {
	t.Parallel()
	const files = 2 * auditedFiles
	c := withUploads(t, files)
	next := c.servers[0].WatchFiles()
	first := c.settled(next)
	if got := first.FailureTolerance(); got != 2 {
		t.Fatalf("failure tolerance = %d, want 2", got)
	}
	c.checked.Store(0)
	if second := next(t.Context()); second != first && len(second.Late) == 0 {
		t.Error("an unchanged census was replaced, so that it is summarized again")
	}
	if got := c.checked.Load(); got > 2*auditedFiles {
		t.Errorf("two masters have checked %d files, want at most %d each", got, auditedFiles)
	}

	digest, err := c.upload("ana", files+1)
	c.must(err)
	c.submit("ana", digest)
	if key := (storedfiles.Key{Owner: "ana", SHA256: digest}); !c.settled(next).HasWantedCopies(key) {
		t.Error("the next census does not count the copies of a new file")
	}

	c.must(os.RemoveAll(c.servers[1].store.dir))
	if got := len(c.settled(next).Missing("m1")); got != files+1 {
		t.Errorf("a master with an emptied disk lacks %d files, want %d", got, files+1)
	}
}

func TestLateMastersAreNotReportedAsMissingCopies(t *testing.T) {
	t.Parallel()
	c := withUploads(t, 1)
	known := c.servers[0].WatchFiles()
	c.settled(known)
	c.hung[1].Store(true)
	c.hung[2].Store(true)
	if census := known(t.Context()); census.Problem() != "" || census.FailureTolerance() != 2 {
		t.Errorf("problem = %q, failure tolerance = %d, want none and 2", census.Problem(), census.FailureTolerance())
	}
	census := c.servers[0].WatchFiles()(t.Context()) // of a new leader, which counts no copy that it has not seen
	if census.Problem() != "" || census.FailureTolerance() != 0 || !slices.Equal(census.Late, []string{"m1", "m2"}) {
		t.Errorf("problem = %q, failure tolerance = %d, late = %v, want none, 0 and the others", census.Problem(),
			census.FailureTolerance(), census.Late)
	}
	c.down[1].Store(true)
	c.down[2].Store(true)
	if known(t.Context()).Problem() == "" {
		t.Error("the copies on unreachable masters are counted")
	}
}
