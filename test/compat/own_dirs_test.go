//go:build realspark

package compat

import (
	"testing"

	"github.com/firesteel/firesteel/fsm"
)

// countRuns clears what a laptop would have, and counts its runs in the file that its argument names.
const countRuns = `import pathlib, shutil, sys
if sys.argv[2] == "clean":
    shutil.rmtree("spark-warehouse", ignore_errors=True)
count = pathlib.Path(sys.argv[1])
count.write_text(str(int(count.read_text()) + 1 if count.exists() else 1))
print("RUN", count.read_text())
`

// waitForAFile is a job that outlasts the upgrade.
const waitForAFile = `import os, time
print("WAITING", flush=True)
while not os.path.exists("done"):
    time.sleep(0.2)
print("RATES", open("rates.txt").read())
`

// In 0.10.0, --connect jobs without a project have their files in the notebook directory. Its schedules keep them
// there, and submissions leave it without missing a file.
func TestFilesInTheNotebookDirectorySurviveAnUpgrade(t *testing.T) {
	old, current := versions(t, releaseWith(fsm.OwnDirsFormat-1))
	s := startReference(t, old)
	ana := s.Ana.Account
	ana.Write("count.py", countRuns)
	ana.Write("wait.py", waitForAFile)
	const create = "clusterctl schedule create --connect" + neverDue
	const run = "clusterctl schedule run --follow "
	ana.Output("mkdir -p spark-warehouse/t; echo 7 | tee rates.txt >spark-warehouse/t/part-0\n" +
		"clusterctl storage cp -r spark-warehouse storage:~/default/\n" +
		create + "plain count.py plain.txt keep\n" +
		create + "--files rates.txt upload count.py upload.txt keep")
	s.expectMatch(ana, run+"plain; "+run+"upload", "(?s)RUN 1\n.*RUN 1\n")
	s.expectMatch(ana, "clusterctl submit --connect count.py cron.txt keep", "RUN 1\n")
	running := s.expectMatch(ana, "clusterctl submit --follow=false --connect --files rates.txt wait.py", `driver-\S+`)
	ana.Output("until clusterctl logs " + running + " | grep WAITING; do sleep 0.2; done")

	s.Install("clusterd", current.clusterd)
	s.Install("clusterctl", current.clusterctl)
	for _, m := range s.Masters {
		s.Restart(m)
		s.AwaitHealthy()
	}
	s.expectMatch(s.Admin, "! clusterctl masters finish-upgrade --dry-run", "(?s)Schedule ana/upload has --files.*"+
		"User ana has submitted --connect jobs.*Schedule ana/plain gets spark.firesteel.jobDir=@notebook")
	s.expectMatch(ana, run+"plain", "RUN 2\n")
	s.Admin.Output("clusterctl worker reload --all")
	s.expectMatch(ana, "clusterctl schedule update plain count.py plain.txt clean; "+run+"plain", "RUN 3\n")
	s.expectMatch(ana, "! "+run+"upload", "cannot have --project, --files")
	s.expectMatch(ana, "! clusterctl submit --connect --job-dir @notebook count.py cron.txt clean", "finish-upgrade")
	ana.Output(s.expectMatch(s.Admin, "! clusterctl masters finish-upgrade", "upload has --files.*? runs (.*?); or"))
	s.Admin.Output("clusterctl masters finish-upgrade")

	s.expectMatch(ana, run+"plain; "+run+"upload", "(?s)RUN 4\n.*RUN 2\n")
	s.expectMatch(ana, "! "+create+"--replace plain count.py plain.txt clean", "add --job-dir @notebook")
	s.expectMatch(ana, "! clusterctl submit --connect count.py cron.txt clean", `lacks "cron.txt".*--job-dir @notebook`)
	s.expectMatch(ana, "clusterctl submit --connect --job-dir @notebook count.py cron.txt clean", "RUN 2\n")
	s.expectMatch(ana, "touch done; clusterctl storage cp done storage:~/default/; clusterctl logs --follow "+running,
		"RATES 7")
	ana.Output("while clusterctl storage ls storage:~/default | grep -E 'rates.txt|wait.py'; do sleep 0.2; done")
	s.expectMatch(ana, "clusterctl storage ls storage:~/default/spark-warehouse/t", "part-0")
}
