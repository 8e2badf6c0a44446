package fetch

import (
	"context"
	"crypto/sha256"
	"errors"
	"fmt"
	"io"
	"testing"

	"github.com/firesteel/firesteel/internal/job/driverspec"
	"google.golang.org/grpc/codes"
	"google.golang.org/grpc/status"
)

func TestUploadIsSavedOnlyIfItHasItsDigest(t *testing.T) {
	t.Parallel()
	const content = "print('hello')"
	upload := driverspec.Upload{SHA256: fmt.Sprintf("%x", sha256.Sum256([]byte(content))), Name: "a.py"}
	ctx := WithRun(t.Context(), "run-1")
	serving := func(text string, end error) *Fetcher {
		return New(Config{ReadUpload: func(_ context.Context, runID, digest string, w io.Writer) error {
			if runID != "run-1" || digest != upload.SHA256 {
				return fmt.Errorf("unexpected request of run %s for %s", runID, digest)
			}
			_, _ = io.WriteString(w, text) // the result of the fetch shows a failure
			return end
		}})
	}
	if name, text := fetchedIn(ctx, t, serving(content, nil), upload.URL(), nil); name != "a.py" || text != content {
		t.Errorf("fetched %s with %q, want a.py with %q", name, text, content)
	}
	for _, other := range []string{"print('hallo')", content[:5], ""} {
		if err := refusedIn(ctx, t, serving(other, nil), upload.URL(), nil); !errors.Is(err, ErrChecksum) {
			t.Errorf("with the content %q, error = %v, want %v", other, err, ErrChecksum)
		}
	}
	_ = refusedIn(ctx, t, serving("", status.Error(codes.NotFound, "not on the masters")), upload.URL(), nil,
		"not on the masters")
	_ = refused(t, serving(content, nil), upload.URL(), nil, "only cluster-mode drivers")
}
