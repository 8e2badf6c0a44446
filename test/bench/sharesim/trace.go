package sharesim

import (
	"fmt"
	"strings"
)

// taskOverhead is the seconds that a task takes besides those for its bytes.
const taskOverhead = 1

// ParseTrace returns the jobs of a SWIM trace, each of its own user and with dynamic allocation. A line has a
// name, the time of submission, the gap to the previous job, and the bytes of input, shuffle and output.
func ParseTrace(text string) (jobs []Job, err error) {
	for line := range strings.Lines(text) {
		j := Job{Dynamic: true}
		var gap, input, shuffle, output int
		if _, err := fmt.Sscan(line, &j.User, &j.Submitted, &gap, &input, &shuffle, &output); err != nil {
			return nil, fmt.Errorf("line %d of the trace: %w", len(jobs)+1, err)
		}
		if shuffle == 0 {
			j.Tasks, j.TaskTime = stageOf(input + output)
		} else {
			j.Tasks, j.TaskTime = stageOf(input)
			j.Reduces, j.ReduceTime = stageOf(shuffle + output)
		}
		jobs = append(jobs, j)
	}
	return jobs, nil
}

func stageOf(bytes int) (tasks, seconds int) {
	tasks = max(bytes, 0)/taskBytes + 1
	return tasks, taskOverhead + int(float64(bytes/tasks)/bytesPerSecond+0.5)
}
