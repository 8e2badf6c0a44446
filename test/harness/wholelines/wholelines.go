// Package wholelines collects the output of a command for a test that checks its lines.
package wholelines

import (
	"bytes"
	"os/exec"
	"strings"
	"sync"
)

// CombinedOutput is [exec.Cmd.CombinedOutput], except that one stream never splits a line of the other.
// Under spark-submit, Python is unbuffered, and writes each argument of a print call separately while
// the JVM writes its log. The order of lines is kept within each stream, but not between the two.
func CombinedOutput(cmd *exec.Cmd) (string, error) {
	var all sharedOutput
	stdout, stderr := &lineWriter{to: &all}, &lineWriter{to: &all}
	cmd.Stdout, cmd.Stderr = stdout, stderr
	err := cmd.Run()
	rest := string(stderr.unfinished)
	if len(stderr.unfinished) > 0 && len(stdout.unfinished) > 0 {
		rest += "\n"
	}
	return all.text.String() + rest + string(stdout.unfinished), err
}

// sharedOutput collects the lines of both streams.
type sharedOutput struct {
	mu   sync.Mutex
	text strings.Builder
}

// lineWriter forwards the complete lines of one stream.
type lineWriter struct {
	to         *sharedOutput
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
