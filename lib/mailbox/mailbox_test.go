package mailbox

import (
	"slices"
	"testing"
	"testing/synctest"
	"time"
)

// synctest also fails the test if the goroutine of an empty box remains.
func TestServedBoxKeepsTheOrderAndServesOneBatchAtATime(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		var got [][]int
		b := NewServed(func(items []int) {
			time.Sleep(time.Second)
			got = append(got, items)
		})
		for i, pause := range []time.Duration{time.Millisecond, time.Millisecond, time.Minute, time.Minute} {
			b.Put(i)
			time.Sleep(pause)
		}
		synctest.Wait()
		if want := [][]int{{0}, {1, 2}, {3}}; !slices.EqualFunc(got, want, slices.Equal) {
			t.Errorf("served %v, want %v", got, want)
		}
	})
}
