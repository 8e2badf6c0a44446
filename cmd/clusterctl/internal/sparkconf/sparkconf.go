// Package sparkconf writes the Spark conf directory that clusterctl env selects.
//
// The directory has the cluster's client settings, including the user's secret, and a spark-env.sh. Each
// time Spark starts, that script combines these settings with the user's own conf directory, which is
// never changed. So later edits apply, and so does the conf directory of whichever Spark is started.
//
// On Windows, the two are combined once, when the directory is written.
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
	"slices"
	"strings"

	"github.com/firesteel/firesteel/internal/client/userlogin"
	"github.com/firesteel/firesteel/internal/config"
	"github.com/firesteel/firesteel/internal/config/appconf"
	"github.com/firesteel/firesteel/lib/atomicfile"
	"github.com/firesteel/firesteel/lib/shell"
	"github.com/firesteel/firesteel/lib/trusted"
	"github.com/firesteel/firesteel/rpc/clusterpb"
)

const (
	confVariable = "SPARK_CONF_DIR"
	// ownVariable keeps the user's own SPARK_CONF_DIR. It is unset if that was.
	ownVariable = "FIRESTEEL_USER_SPARK_CONF_DIR"

	scriptFile   = "spark-env.sh"
	defaultsFile = "spark-defaults.conf"
	// settingsFile has the settings of defaultsFile as bash variables.
	settingsFile = "settings.sh"
	// markerFile is in every generated directory, including those that the script creates.
	markerFile = ".firesteel"
)

//go:embed spark-env.sh
var script []byte

// Variables are environment variables. An empty value means that the variable is unset.
type Variables map[string]string

// root returns the parent of all generated directories.
func root() (string, error) {
	login, err := userlogin.Path()
	if err != nil {
		return "", err
	}
	return filepath.Abs(filepath.Join(filepath.Dir(login), "spark"))
}

// Install writes the directory for a cluster and a user, and returns the variables that select it. The
// path is the same each time, so shells that already use it get the new settings too.
func Install(s *clusterpb.SparkSettings) (Variables, error) {
	parent, err := root()
	if err != nil {
		return nil, err
	}
	if onWindows {
		return installCopy(parent, s)
	}
	if strings.ContainsAny(parent, " \t\n:") { // Spark sources spark-env.sh unquoted, and uses a class path
		return nil, fmt.Errorf("unusable directory %q: Spark does not support spaces or colons in SPARK_CONF_DIR; "+
			"set XDG_CONFIG_HOME to a path without them, and log in again", parent)
	}
	own, err := ownDir()
	if err != nil {
		return nil, err
	}
	id := sha256.Sum256(fmt.Appendf(nil, "%q %q", s.GetClusterId(), s.GetUser()))
	dir := filepath.Join(parent, fmt.Sprintf("%x", id[:8]))
	write := func(name string, content []byte) error {
		return atomicfile.Write(filepath.Join(dir, name), content, 0o600)
	}
	if err = trusted.MkdirAll(dir, 0o700); err == nil {
		err = cmp.Or(write(markerFile, []byte(s.GetClusterId())), write(scriptFile, script),
			write(settingsFile, bashSettings(s)),
			write(defaultsFile, config.FormatProperties(s.GetProperties())), installUIFilter(dir, s.GetProtectUi()),
			installWrites(dir), installFastStart(dir))
	}
	if err != nil {
		return nil, fmt.Errorf("store the Spark settings: %w", err)
	}
	return withoutConnect(Variables{confVariable: dir, ownVariable: own}), nil
}

// Restore returns the variables as they were before those of Install were set.
func Restore() (Variables, error) {
	own, err := ownDir()
	return withoutConnect(Variables{confVariable: own, ownVariable: ""}), err
}

// ownDir returns the user's own SPARK_CONF_DIR as an absolute path, or "" if there is none.
func ownDir() (string, error) {
	dir := os.Getenv(confVariable)
	if dir != "" && generated(dir) {
		dir = os.Getenv(ownVariable)
	}
	if dir == "" || generated(dir) {
		return "", nil
	}
	return filepath.Abs(dir)
}

// generated reports whether clusterctl env created a directory, possibly for another XDG_CONFIG_HOME.
func generated(dir string) bool {
	if parent, err := root(); err == nil && strings.HasPrefix(dir, parent+string(filepath.Separator)) {
		return true
	}
	_, err := os.Stat(filepath.Join(dir, markerFile))
	return err == nil
}

// bashSettings returns the content of settingsFile.
func bashSettings(s *clusterpb.SparkSettings) []byte {
	properties := maps.Clone(s.GetProperties())
	secret := properties[appconf.AuthenticateSecretKey]
	if secret != "" { // Spark requires the property, and prefers the secret in its environment
		properties[appconf.AuthenticateSecretKey] = "in-environment"
	}
	var options []string
	for _, key := range slices.Sorted(maps.Keys(properties)) {
		options = append(options, "-D"+key+"="+properties[key])
	}
	return fmt.Appendf(nil, "master=%s\nsecret=%s\noptions=%s\n", shell.Quote(properties[appconf.MasterKey]),
		shell.Quote(secret), shell.Quote(strings.Join(options, " ")))
}

// withoutSecrets has the files that a logout keeps, besides classesDir.
var withoutSecrets = []string{scriptFile, batchFile, fastStartFile, markerFile, rootsFile}

// RemoveSecrets deletes the stored settings of all clusters but those with the given IDs. The scripts stay, so that
// a shell which still selects one of the directories falls back to the user's own settings.
func RemoveSecrets(except ...string) error {
	parent, err := root()
	if err != nil {
		return err
	}
	err = filepath.WalkDir(parent, func(path string, entry fs.DirEntry, err error) error {
		cluster, _ := os.ReadFile(filepath.Join(path, markerFile)) // it is empty before 0.7.0
		isExcepted := len(cluster) > 0 && slices.Contains(except, string(cluster))
		hasClasses := err == nil && entry.IsDir() && entry.Name() == classesDir // running drivers need them
		if isExcepted || hasClasses {
			return fs.SkipDir
		}
		if err != nil || !entry.Type().IsRegular() || slices.Contains(withoutSecrets, entry.Name()) {
			return err
		}
		return os.Remove(path)
	})
	if err != nil && !errors.Is(err, fs.ErrNotExist) {
		return fmt.Errorf("remove the stored Spark settings: %w", err)
	}
	return nil
}
