package bench

import (
	"fmt"
	"strings"
	"time"

	"github.com/firesteel/firesteel/test/harness/pythons"
)

// taskPythonGoal is the processor time of Python code in a task, as a multiple of that in a plain interpreter.
const taskPythonGoal = 1.05

// copyingJob alternates in one task between its own process and a child that has nothing of Spark or Firesteel.
const copyingJob = `import subprocess, sys
from pyspark import SparkContext

LOOP = """import copy, time
rows = [{"id": n, "tags": [n, str(n)]} for n in range(200)]
began = time.process_time()
for _ in range(500):
    copy.deepcopy(rows)
took = f"{time.process_time() - began:.4f}s"
"""

def measure(rounds):
    for _ in range(rounds):
        names = {}
        exec(LOOP, names)
        yield "task " + names["took"]
        yield "plain " + subprocess.check_output([sys.executable, "-I", "-c", LOOP + "print(took)"], text=True)

print(*SparkContext().parallelize([int(sys.argv[1])], 1).flatMap(measure).collect(), sep="\n")
`

// taskPython measures what a job's set-up of Python costs ordinary code. Audit hooks would slow down each call of id.
func (n *notebookBench) taskPython() {
	n.site.UseMirrors(pythons.Find(n.t))
	n.run("mkdir copying; touch copying/requirements.txt")
	n.site.Ana.Write("copying/job.py", copyingJob)
	times := timesByLabel(n.run(fmt.Sprint("cd copying; clusterctl submit --project . job.py ", 5*n.Jobs)))
	task := times["task"]
	plain := times["plain"]
	n.lines = append(n.lines, task.Line("in a task", Bounds{}), plain.Line("in plain Python", Bounds{}),
		Most("a task against plain Python (medians)", "ratio", "x", ms(task.Median())/ms(plain.Median()),
			taskPythonGoal, len(task)))
}

// timesByLabel returns the durations in those lines of an output that have a label and a duration.
func timesByLabel(output string) map[string]Samples {
	times := map[string]Samples{}
	for line := range strings.Lines(output) {
		label, text, _ := strings.Cut(strings.TrimSpace(line), " ")
		if took, err := time.ParseDuration(text); err == nil {
			times[label] = append(times[label], took)
		}
	}
	return times
}
