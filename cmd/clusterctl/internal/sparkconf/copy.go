package sparkconf

import (
	"cmp"
	"crypto/sha256"
	_ "embed"
	"errors"
	"fmt"
	"io/fs"
	"maps"
	"os"
	"path/filepath"
	"regexp"
	"runtime"
	"strings"

	"github.com/firesteel/firesteel/internal/config"
	"github.com/firesteel/firesteel/internal/job/eventlog"
	"github.com/firesteel/firesteel/lib/atomicfile"
	"github.com/firesteel/firesteel/lib/textfile"
	"github.com/firesteel/firesteel/rpc/clusterpb"
)

// onWindows selects installCopy. Spark's batch files do not pass their arguments to spark-env.cmd, and
// symbolic links require a privilege, so the method of spark-env.sh does not work there.
const onWindows = runtime.GOOS == "windows"

const (
	batchFile = "spark-env.cmd"
	// ownBatchFile is the copy of the user's own batchFile.
	ownBatchFile = "user-spark-env.cmd"
)

//go:embed spark-env.cmd
var batch string

// installCopy is Install for Windows. The directory has copies of the user's own files, so later edits
// apply only after the next call.
func installCopy(parent string, s *clusterpb.SparkSettings) (Variables, error) {
	if strings.Contains(parent, ";") { // the separator of a class path
		return nil, fmt.Errorf("unusable directory %q: Spark does not support semicolons in SPARK_CONF_DIR; "+
			"set XDG_CONFIG_HOME to a path without them, and log in again", parent)
	}
	own, err := ownDir()
	if err != nil {
		return nil, err
	}
	source := own
	if home := os.Getenv("SPARK_HOME"); source == "" && home != "" {
		source = filepath.Join(home, "conf")
	}
	files, err := readOwnFiles(source)
	if err != nil {
		return nil, fmt.Errorf("read your Spark settings: %w", err)
	}
	if script, ok := files[batchFile]; ok {
		files[ownBatchFile] = script
	}
	files[batchFile] = []byte(strings.NewReplacer("\r\n", "\r\n", "\n", "\r\n").Replace(batch))
	defaults, err := textfile.DecodeLenient(files[defaultsFile])
	if err != nil {
		return nil, fmt.Errorf("read your Spark settings: %s: %w", filepath.Join(source, defaultsFile), err)
	}
	files[defaultsFile] = mergeDefaults(string(defaults), s.GetProperties())
	files[markerFile] = []byte(s.GetClusterId())
	id := sha256.Sum256(fmt.Appendf(nil, "%q %q %q", s.GetClusterId(), s.GetUser(), source))
	dir := filepath.Join(parent, fmt.Sprintf("%x", id[:8]))
	if err := replaceFiles(dir, files); err != nil {
		return nil, fmt.Errorf("store the Spark settings: %w", err)
	}
	return withoutConnect(Variables{confVariable: dir, ownVariable: own}), nil
}

// readOwnFiles returns the regular files of a conf directory by name. The directory may be missing.
func readOwnFiles(dir string) (map[string][]byte, error) {
	files := map[string][]byte{}
	entries, err := os.ReadDir(dir)
	if dir == "" || errors.Is(err, fs.ErrNotExist) {
		return files, nil
	}
	for _, entry := range entries {
		path := filepath.Join(dir, entry.Name())
		if info, _ := os.Stat(path); err == nil && info != nil && info.Mode().IsRegular() {
			files[entry.Name()], err = textfile.ReadRaw(path)
		}
	}
	return files, err
}

// replaceFiles writes files to dir, and removes those that an earlier call has written.
func replaceFiles(dir string, files map[string][]byte) error {
	err := os.MkdirAll(dir, 0o700)
	entries, _ := os.ReadDir(dir) // a write reports the error
	for _, entry := range entries {
		name := entry.Name()
		if _, wanted := files[name]; !wanted && name != rootsFile && !atomicfile.IsTemporary(name) {
			_ = os.Remove(filepath.Join(dir, name)) // a running driver may have it open
		}
	}
	for name, content := range files {
		if old, missing := os.ReadFile(filepath.Join(dir, name)); missing != nil || string(old) != string(content) {
			err = cmp.Or(err, atomicfile.Write(filepath.Join(dir, name), content, 0o600))
		}
	}
	return err
}

var ownEventLog = regexp.MustCompile(`(?m)^\s*spark\.eventLog\.dir`)

// mergeDefaults returns the user's own defaultsFile combined with the cluster's properties, with the same
// precedence as in spark-env.sh.
func mergeDefaults(own string, cluster map[string]string) []byte {
	before, after := map[string]string{}, maps.Clone(cluster)
	for key, value := range cluster {
		if !strings.HasPrefix(key, eventlog.Prefix) {
			continue
		}
		delete(after, key)
		if !ownEventLog.MatchString(own) {
			before[key] = value
		}
	}
	// The blank line ends a last line that has no line break, or a backslash.
	return fmt.Appendf(nil, "%s%s\n\n%s", config.FormatProperties(before), own, config.FormatProperties(after))
}

// WarnOfOpenUI adds a warning if the cluster asks for the UI filter, and this host cannot enable it.
func WarnOfOpenUI(s *clusterpb.SparkSettings) {
	if onWindows && s.GetProtectUi() && HasJava() {
		s.Warnings = append(s.Warnings, "the Spark UI of a client-mode driver on Windows has no authentication: "+
			"block its port, or set spark.ui.enabled=false")
	}
}
