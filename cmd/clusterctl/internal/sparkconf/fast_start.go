package sparkconf

import (
	_ "embed"
	"fmt"
	"os"
	"path/filepath"
	"runtime"
	"strings"

	"github.com/firesteel/firesteel/cmd/clusterctl/internal/faststart"
	"github.com/firesteel/firesteel/lib/atomicfile"
	"github.com/firesteel/firesteel/lib/shell"
	"github.com/firesteel/firesteel/lib/trusted"
)

const fastStartFile = "fast-start.sh"

//go:embed fast-start.sh
var fastStartScript string

// installFastStart stores the script that passes a driver's command line through this program. spark-env.sh
// uses it if it finds it.
func installFastStart(dir string) error {
	if runtime.GOOS != "linux" {
		return nil
	}
	program, err := os.Executable()
	if err != nil { // without /proc, which a build needs too
		return nil
	}
	return writeFastStart(dir, program)
}

func writeFastStart(dir, program string) error {
	var paths []string
	owners := ""
	for path := program; path != filepath.Dir(path); path = filepath.Dir(path) {
		if info, err := os.Lstat(path); err == nil {
			owners += fmt.Sprintf("%d,", trusted.Owner(info))
		}
		paths = append(paths, shell.Quote(path))
	}
	text := strings.NewReplacer("@CLUSTERCTL@", shell.Quote(program), "@COMMAND@", faststart.Command,
		"@PATHS@", strings.Join(paths, " "), "@OWNERS@", shell.Quote(owners)).Replace(fastStartScript)
	return atomicfile.Write(filepath.Join(dir, fastStartFile), []byte(text), 0o600)
}
