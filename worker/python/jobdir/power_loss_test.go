package jobdir

import (
	"testing"

	"github.com/firesteel/firesteel/test/harness/powerloss"
)

// A data file that is missing or has another time counts as changed by a job, and is never installed again.
func TestLastingDirectorySurvivesPowerLoss(t *testing.T) {
	t.Parallel()
	disk := powerloss.Mount(t)
	d := Dir{Path: disk.Path("jobs/nightly"), Lasting: true}
	for _, project := range []files{
		{"main.py": "1", "data/deep/rates": "1", "data/old": "1", "gone/input": "1"},
		{"main.py": "1", "data/deep/rates": "2"},
	} {
		run(t, d, project)
		disk.Cut()
		expect(t, d, project)
		if entered := run(t, d, project); entered.Created || len(entered.Diverged) > 0 {
			t.Fatalf("the next job finds %+v, want an intact directory", entered)
		}
	}
}
