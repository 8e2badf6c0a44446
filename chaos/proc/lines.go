package proc

import (
	"bytes"
	"os/exec"
	"strings"
	"sync"
)

// CombinedLines is [exec.Cmd.CombinedOutput], except that one stream never splits a line of the other.
// Under spark-submit, Python writes each word of a print call separately, while the JVM writes its log.
// The order of lines is kept within each stream, but not between the two.
func CombinedLines(cmd *exec.Cmd) (string, error) {
	var all combinedLines
	stdout, stderr := &lineWriter{to: &all}, &lineWriter{to: &all}
	cmd.Stdout, cmd.Stderr = stdout, stderr
	err := cmd.Run()
	return all.text.String() + string(stderr.unfinished) + string(stdout.unfinished), err
}

type combinedLines struct {
	mu   sync.Mutex
	text strings.Builder
}

// lineWriter passes on the complete lines of one stream.
type lineWriter struct {
	to         *combinedLines
	unfinished []byte
}

func (w *lineWriter) Write(p []byte) (int, error) {
	w.unfinished = append(w.unfinished, p...)
	end := bytes.LastIndexByte(w.unfinished, '\n') + 1
	w.to.mu.Lock()
	defer w.to.mu.Unlock()
	w.to.text.Write(w.unfinished[:end])
	w.unfinished = w.unfinished[end:]
	return len(p), nil
}
