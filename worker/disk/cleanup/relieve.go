package cleanup

import (
	"context"
	"errors"
	"time"
)

// Relieve deletes what completed applications and drivers have left, except for logs and tables, until enough
// returns true; the earliest released first. It deletes nothing within the grace period, and nothing at all if
// it cannot free the given bytes.
func (c *Cleaner) Relieve(ctx context.Context, bytes int64, enough func() bool) error {
	if !c.Settings.Enabled {
		return nil
	}
	ended, err := c.Records.Unused()
	now := time.Now()
	data := c.reliefSteps(ended, now, now.Add(-c.Settings.Grace))[0]
	if data.bytes < bytes {
		return err
	}
	for _, e := range data.entries {
		if enough() || ctx.Err() != nil {
			break
		}
		err = errors.Join(err, ignoreInUse(data.remove(e)))
	}
	return err
}
