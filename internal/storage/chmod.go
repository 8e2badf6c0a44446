package storage

import (
	_ "embed"
	"os/exec"
	"strings"

	"github.com/firesteel/firesteel/lib/shell"
)

//go:embed chmod.sh
var chmodScript string

// ChmodWrapper returns a replacement for chmod that keeps Hadoop's files writable for their group.
func ChmodWrapper() []byte {
	chmod, err := exec.LookPath("chmod")
	if err != nil {
		chmod = "/bin/chmod"
	}
	return []byte(strings.ReplaceAll(chmodScript, "@CHMOD@", shell.Quote(chmod)))
}
