//go:build realspark

package clients

import (
	"context"
	"os"
	"path/filepath"
	"regexp"
	"slices"
	"testing"
	"time"

	"github.com/firesteel/firesteel/lib/delay"
	"github.com/firesteel/firesteel/test/harness/reference"
	"github.com/firesteel/firesteel/test/testutil/testtool/scope"
)

const (
	dnsName = "spark.example"
	// patience is the time for one step on a busy machine.
	patience = 4 * time.Minute
)

type cluster struct {
	*testing.T
	*reference.ThreeHosts
}

func start(t *testing.T, dnsName string) cluster {
	return cluster{T: t, ThreeHosts: reference.StartThreeHosts(t, reference.Names{Cluster: dnsName})}
}

// run runs a script, whose output must match some regular expressions.
func (c cluster) run(a *reference.Account, script string, want ...string) string {
	c.Helper()
	out := c.Site.Run(a, reference.InVenv+script, "")
	for _, pattern := range want {
		if !regexp.MustCompile(pattern).MatchString(out) {
			c.Errorf("%s: no match for %q in:\n%s", script, pattern, out)
		}
	}
	return out
}

// find returns the first group of a regular expression.
func (c cluster) find(text, pattern string) string {
	c.Helper()
	m := regexp.MustCompile(pattern).FindStringSubmatch(text)
	if m == nil {
		c.Fatalf("no match for %q in:\n%s", pattern, text)
	}
	return m[1]
}

// signalDir returns the paths of a new directory through which the test synchronizes with programs on all hosts.
func (c cluster) signalDir() (outside, inside string) {
	outside, err := os.MkdirTemp(c.SharedOutside(), "signals")
	scope.Must(c, err)
	scope.Must(c, os.Chmod(outside, 0o777))
	return outside, filepath.Join(c.Shared(), filepath.Base(outside))
}

// read returns "" for a file that does not exist yet.
func read(path string) string {
	text, _ := os.ReadFile(path)
	return string(text)
}

// eventually polls for a state that sends no event.
func (c cluster) eventually(what string, isReached func() bool) {
	c.Helper()
	ctx, cancel := context.WithTimeout(c.Context(), patience)
	defer cancel()
	for !isReached() {
		if !delay.For(ctx, 100*time.Millisecond) {
			c.Fatalf("timed out waiting for %s", what)
		}
	}
}

func (c cluster) others(except *reference.Host) []*reference.Host {
	return slices.DeleteFunc(slices.Clone(c.Hosts), func(h *reference.Host) bool { return h == except })
}

func (c cluster) heal() {
	_, err := c.Net().Heal()
	scope.Must(c, err)
}

func injectAll(fault reference.MasterFault, hosts []*reference.Host) (repair func()) {
	var repairs []func()
	for _, h := range hosts {
		repairs = append(repairs, fault.Inject(h))
	}
	return func() {
		for _, repair := range repairs {
			repair()
		}
	}
}
