//go:build realspark

package e2e

import (
	"context"
	"errors"
	"fmt"
	"testing"

	"github.com/firesteel/firesteel/test/harness/reference"
	"github.com/firesteel/firesteel/test/testutil/testtool/scope"
)

// sharedSite is a reference deployment that outlasts a test. It reports failures to the test that is using it.
type sharedSite struct {
	scope.T
	site     *reference.Deployment
	cleanups []func()
}

func (s *sharedSite) Context() context.Context { return context.Background() }
func (s *sharedSite) Cleanup(f func())         { s.cleanups = append(s.cleanups, f) }

// lastShared is the deployment that the previous test has left running, or nil.
var lastShared *sharedSite

// onSharedReference is onReference with two cores on each worker, for a test that can use the deployment and
// the running Connect servers of the previous such test. A failure ends the deployment.
func onSharedReference(t *testing.T) *secureCluster {
	t.Helper()
	t.Cleanup(func() {
		if t.Failed() {
			stopSharedSite(t)
		}
	})
	if lastShared == nil {
		lastShared = &sharedSite{T: t}
		lastShared.site = reference.Start(lastShared, reference.Config{Releases: suite.releases})
	}
	lastShared.T = t
	return onSite(t, lastShared.site)
}

// stopSharedSite stops the shared deployment, if there is one.
func stopSharedSite(t scope.T) {
	s := lastShared
	if s == nil {
		return
	}
	lastShared, s.T = nil, t
	for _, cleanup := range s.cleanups {
		defer cleanup()
	}
}

// stopSharedSiteAtExit is stopSharedSite outside a test.
func stopSharedSiteAtExit() error {
	return errors.Join(scope.Run(context.Background(), func(line string) { fmt.Println(line) }, stopSharedSite)...)
}
