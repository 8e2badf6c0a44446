package storagecopy

import (
	"fmt"
	"io"
	"strings"
	"sync"
	"time"

	"github.com/firesteel/firesteel/cmd/clusterctl/internal/output"
	"github.com/firesteel/firesteel/lib/units"
)

const barWidth = 24

// bar shows the progress of concurrent transfers.
type bar struct {
	mu          sync.Mutex
	line        *output.ProgressLine
	began       time.Time
	done, total int64
}

func newBar(w io.Writer, total int64) *bar {
	return &bar{line: output.NewProgressLine(w), began: time.Now(), total: total}
}

func (b *bar) add(bytes int64) {
	b.mu.Lock()
	defer b.mu.Unlock()
	b.done += bytes
	b.line.Update(b.text(time.Since(b.began)))
}

func (b *bar) text(elapsed time.Duration) string {
	percent := int(min(100, 100*b.done/max(b.total, 1)))
	rate := b.done * 1000 / max(elapsed.Milliseconds(), 1)
	return fmt.Sprintf("[%-*s] %3d%%  %s of %s  %s/s", barWidth, strings.Repeat("=", barWidth*percent/100), percent,
		units.Bytes(b.done), units.Bytes(b.total), units.Bytes(rate))
}

func (b *bar) clear() { b.line.Clear() }
