package job

import (
	"path/filepath"
	"testing"

	"github.com/firesteel/firesteel/test/testutil/layouttest"
)

func TestReleasedJobLog(t *testing.T) {
	path := filepath.Join(t.TempDir(), "joblog")
	layouttest.Write(t, path, "Seq\tHost\tStarttime\tJobRuntime\tSend\tReceive\tExitval\tSignal\tCommand\n"+
		"1\tw1\t1767323045.000\t     0.500\t0\t2\t0\t0\techo a\n"+
		"3\tw1\t1767323045.000\t     0.500\t0\t0\t1\t0\tsh -c 'two\x00lines'\n")
	for mode, want := range map[Resume]int{ResumeEnded: 2, ResumeFailed: 1} {
		done, err := ReadLog(path, mode)
		if err != nil || done.Len() != want || !done.Has(1) || done.Has(3) != (mode == ResumeEnded) {
			t.Errorf("mode %d: got %+v, %v", mode, done, err)
		}
	}
}
