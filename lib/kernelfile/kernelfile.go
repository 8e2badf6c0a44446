// Package kernelfile repeatedly reads a small file of /proc or of a control group, without opening it each time.
package kernelfile

import "os"

// maxBytes is more than the size of any file with a few counters.
const maxBytes = 512

// Reader returns a function that returns the present content of a file, or "" after an error. The file stays
// open for as long as the function is reachable.
func Reader(path string) func() string {
	f, err := os.Open(path)
	if err != nil {
		return func() string { return "" }
	}
	return func() string {
		var content [maxBytes]byte
		n, _ := f.ReadAt(content[:], 0) // the end of the file is an error too
		return string(content[:n])
	}
}
