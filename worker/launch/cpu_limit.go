package launch

import (
	"errors"
	"fmt"
	"runtime"
	"slices"
	"strings"
	"syscall"

	"github.com/firesteel/firesteel/spark/jdk"
)

// keepCollector keeps a JVM that is limited to one CPU from counting one processor, with which it would choose
// the serial garbage collector. An application's own option comes later, and takes precedence.
func keepCollector(p *preparation) error {
	const option = "-XX:ActiveProcessorCount="
	if limit := p.cfg.Memory.Groups.CPULimitOf(p.cores()); limit == 0 || limit > 1 || runtime.NumCPU() == 1 {
		return nil
	}
	for _, name := range javaOptionVariables {
		if strings.Contains(p.command.Environment[name]+p.cfg.Env[name], option) {
			return nil
		}
	}
	java, _ := p.builder().java() // the start reports a missing one
	if found, _ := jdk.Find(java); found.OpenJ9 {
		return nil // it has no G1
	}
	p.command.JavaOpts = slices.Concat([]string{option + "2"}, p.command.JavaOpts)
	return nil
}

// cores returns the number of cores that are assigned to the process.
func (p *preparation) cores() int {
	if p.driver != nil {
		return p.driver.spec.Cores
	}
	return p.executor.spec.Cores
}

// processProblem returns which limit has kept a process or thread of the tree from starting; "" if none has.
func (m *memoryLimit) processProblem() string {
	switch limit, own := m.group.ProcessLimitReached(); {
	case limit == 0:
		return ""
	case own:
		return fmt.Sprintf("process limit reached: it may have %d processes and threads; start fewer, or see "+
			"spark.firesteel.worker.maxProcesses on the worker, whose default grows with the cores", limit)
	default:
		return fmt.Sprintf("process limit reached: this worker's executors and drivers together may have %d "+
			"processes and threads", limit)
	}
}

// explainStart adds the process limit to the error of a start that failed because of it. Applications are the
// cause of that, not the worker.
func (m *memoryLimit) explainStart(err error) error {
	if problem := m.processProblem(); problem != "" && errors.Is(err, syscall.EAGAIN) {
		return userError{fmt.Errorf("%s: %w", problem, err)}
	}
	return err
}
