package driverspec

import (
	"math"

	"github.com/firesteel/firesteel/internal/config"
)

// OverheadMB returns a driver's spark.driver.memoryOverhead in MiB; 0 if it is not a positive size.
func (c *Command) OverheadMB() int { return SizeMB(c.Get("spark.driver.memoryOverhead")) }

// SizeMB returns a size whose default unit is MiB, in MiB; 0 if it is not a positive size.
func SizeMB(value string) int {
	bytes, err := config.ParseBytes(plainSize(value), config.MiB)
	if err != nil {
		return 0
	}
	return int(min(max(bytes/config.MiB, 0), math.MaxInt32))
}
