//go:build realspark

package e2e

import (
	"context"
	"os"
	"path/filepath"
	"regexp"
	"testing"

	"github.com/firesteel/firesteel/test/harness/proc"
	"github.com/firesteel/firesteel/test/harness/reference"
	"github.com/firesteel/firesteel/test/harness/spark"
)

// onReference starts the reference deployment, with a number of cores on each worker. The fixture's jobs
// are then ana's, and its clusterctl is the administrator's, both on the login host.
//
// The test must not be parallel: the hosts would hold on to the mounts of other tests.
func onReference(t *testing.T, cores int) *secureCluster {
	t.Helper()
	stopSharedSite(t)
	return onSite(t, reference.Start(t, reference.Config{Releases: suite.releases, Cores: cores}))
}

func onSite(t *testing.T, site *reference.Deployment) *secureCluster {
	t.Helper()
	site.AwaitClassData()
	f := newFixture(t, site.Cluster)
	ctx, cancel := context.WithTimeout(t.Context(), 3*testTimeout) // JVMs start one after the other
	t.Cleanup(cancel)
	f.site, f.ctx = site, ctx
	df := f.driverFixture()
	for i, m := range f.Masters {
		df.bases[i] = withToken(m.REST(), f.Secrets.Admin)
	}
	f.must(df.Controller.AdmitAllAccounts())
	return &secureCluster{driverFixture: df, admin: f.operator(), workers: len(f.Workers)}
}

var urlCredentials = regexp.MustCompile(`^http://(\w+:[-\w]+@)?`)

func withToken(url, token string) string {
	return urlCredentials.ReplaceAllString(url, "http://user:"+token+"@")
}

func withoutToken(url string) string { return urlCredentials.ReplaceAllString(url, "http://") }

// startAsAna starts a job on the reference deployment, with no settings but its own.
func (f *fixture) startAsAna(job spark.JobConfig) (*spark.Job, error) {
	return spark.StartRemote(f.Cluster.Run, job, f.site.TestIP(), func(command []string) (*proc.Process, error) {
		return f.site.Ana.Start(job.Release, useCluster+"exec "+reference.Quote(command...))
	})
}

// tenantOf returns a user of the reference deployment.
func (o *operator) tenantOf(u *reference.User) *tenant {
	return &tenant{operator: o, token: u.Token, account: u.RunsAs, home: u.Home(), login: u.Account}
}

// exchangeDir returns a new directory that the test and all accounts on all hosts can write to.
func (f *fixture) exchangeDir() string {
	f.Helper()
	dir, err := os.MkdirTemp(f.Cluster.Run.Dir, "exchange-")
	f.must(err)
	f.must(os.Chmod(dir, 0o777))
	return dir
}

// inWorkDirs returns the paths that match a pattern in the work directory of any worker.
func (f *fixture) inWorkDirs(pattern ...string) (all []string) {
	f.Helper()
	for _, w := range f.Workers {
		found, err := filepath.Glob(filepath.Join(f.WorkDir(w), filepath.Join(pattern...)))
		f.must(err)
		all = append(all, found...)
	}
	return all
}
