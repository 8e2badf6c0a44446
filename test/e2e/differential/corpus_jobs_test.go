//go:build realspark && recipes

package differential

import (
	"regexp"
	"strings"
	"testing"

	"github.com/firesteel/firesteel/test/harness/reference"
	"github.com/firesteel/firesteel/test/harness/spark"
)

// TestCorpusAsJobs compares programs that start other programs, as jobs with --connect, with stock spark-submit.
func TestCorpusAsJobs(t *testing.T) {
	connect, err := spark.FindConnectClient()
	check(t, err)
	releases := []spark.Release{connect.Server}
	stock := newOracle(t, releases)
	s := &site{Deployment: reference.Start(t, reference.Config{Releases: releases}), releases: releases}
	for _, p := range readCorpus(t) {
		if p.has("modes") && p.runsIn(jobMode) {
			t.Run(p.name, func(t *testing.T) {
				// spark-submit merges the warnings of Python into its output, whereas a job has them in stderr.
				want := stock.result(t, p, jobMode)
				want[standardOutput] = regexp.MustCompile(`(?m)^RESULT .*\n`).FindString(want[standardOutput])
				if !strings.Contains(want[standardOutput], "1970-01-02") {
					t.Fatalf("result on stock Spark = %q, want the date in Tokyo", want[standardOutput])
				}
				s.compare(t, p, jobMode, want)
			})
		}
	}
}
