package apps

import (
	"fmt"
	"testing"
	"time"

	"github.com/firesteel/firesteel/fsm"
	"github.com/firesteel/firesteel/spark/auth"
)

func TestLeaderWithoutSecretKeepsApplication(t *testing.T) {
	inTime(t, func(t *testing.T) {
		for _, cause := range []error{auth.ErrNoSecret, auth.Refusal("Authentication failed.")} {
			x := newDrivers(t)
			x.set(func() { x.dial = func() (*driverSide, error) { return nil, fmt.Errorf("dial: %w", cause) } })
			x.App(1)
			x.takeOver()
			time.Sleep(5 * driverGrace) // virtual time
			if x.State().AppCount() != 1 {
				t.Fatalf("%v: the application was ended: %s", cause, x.lastEnd().Message)
			}
			x.set(func() { x.dial = func() (*driverSide, error) { return nil, errRefused } })
			time.Sleep(2 * lastDriverRetry)
			if end := x.lastEnd(); end.State != fsm.AppFailed {
				t.Errorf("%v: %s after the driver has exited, want FAILED", cause, end.State)
			}
			x.endTerm()
		}
	})
}
