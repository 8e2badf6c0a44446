package master

import (
	"context"
	"errors"
	"time"

	"github.com/firesteel/firesteel/lib/delay"
)

// clockCheckInterval is how often a leader checks its clock against the latest readings of the others.
const clockCheckInterval = time.Second

// lead leads a term, and fails if this master's clock disagrees with the majority's. The
// leadership is then transferred.
func (m *Master) lead(ctx context.Context, term uint64) error {
	select {
	case <-m.opened: // a master can be elected while it still opens its ports
	case <-ctx.Done():
		return nil
	}
	clock := m.quorum.Clock()
	clock.Confirm(ctx) // without a majority for either clock, this master leads
	if err := clock.Err(); err != nil {
		return err
	}
	ctx, end := context.WithCancel(ctx)
	defer end()
	skewed := make(chan error)
	go func() {
		var err error
		for err == nil && delay.For(ctx, clockCheckInterval) {
			err = clock.Check(ctx)
		}
		end()
		skewed <- err
	}()
	err := m.runTerm(ctx, term)
	end()
	return errors.Join(<-skewed, err)
}
