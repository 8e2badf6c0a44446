package session

import (
	"slices"
	"testing"
	"testing/synctest"
	"time"

	"github.com/firesteel/firesteel/rpc/clusterpb"
)

func TestNewHeartbeatIntervalStartsAtATick(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		began, ticker := time.Now(), newHeartbeatTicker(500)
		defer ticker.Stop()
		var got []int64
		for _, ms := range []uint32{0, 2000, 2000, 0} {
			ticker.want(ms)
			got = append(got, (<-ticker.C).Sub(began).Milliseconds())
			ticker.ticked(nil)
		}
		if want := []int64{500, 1000, 3000, 5000}; !slices.Equal(got, want) {
			t.Errorf("ticks after %v ms, want %v", got, want)
		}
	})
}

func TestHeartbeatsStayFrequentWhileADriverRuns(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		began, ticker := time.Now(), newHeartbeatTicker(8000)
		defer ticker.Stop()
		withDriver := &clusterpb.WorkerUsage{Drivers: []*clusterpb.DriverUsage{{}}}
		var got []int64
		for _, usage := range []*clusterpb.WorkerUsage{withDriver, {}, withDriver, nil} {
			got = append(got, (<-ticker.C).Sub(began).Milliseconds())
			ticker.ticked(usage)
		}
		if want := []int64{3500, 7000, 15000, 18500}; !slices.Equal(got, want) {
			t.Errorf("ticks after %v ms, want %v", got, want)
		}
	})
}
