package setup

import (
	"errors"
	"fmt"
	"io/fs"
	"maps"
	"os"
	"slices"
	"strings"

	"github.com/firesteel/firesteel/lib/textfile"
	"github.com/firesteel/firesteel/rpc/token"
)

// defaultsFile has the lowest precedence, so a property that setup adds there overrides no other source.
const defaultsFile = confDir + "/initial-defaults.conf"

// noteEdits reports the edited variables that configure retains instead of the given values.
func (h *host) noteEdits(file *envFile, values map[string]string) {
	for _, name := range slices.Sorted(maps.Keys(values)) {
		if edited := file.edited(name); edited != "" && edited != values[name] {
			h.note("Your %s in %s is retained. Setup would have set it to %s.", name, file.path, values[name])
		}
	}
}

// isEnabled reports whether a unit starts at boot.
func (h *host) isEnabled(unit string) bool {
	_, err := os.Lstat(h.path(unitDir, "multi-user.target.wants", unit+".service"))
	return err == nil
}

// configure stops a service, and sets the variables that the administrator has not set, and its join token.
func (h *host) configure(unit, path string, values map[string]string, invitation string) error {
	file, err := readEnvFile(path, h.record.Written) // it may have been edited during the downloads
	if err != nil {
		return err
	}
	if err := quietly(h.command("systemctl", "stop", unit)); err != nil {
		return err
	}
	for _, name := range slices.Sorted(maps.Keys(values)) {
		if file.edited(name) == "" {
			file.set(name, values[name])
			h.record.Written = sortedSet(append(h.record.Written, name+"="+values[name]))
		}
	}
	if file.get(token.Variable) != invitation {
		file.set(token.Variable, invitation)
	}
	if err := h.saveRecord(); err != nil {
		return err
	}
	if err := os.Chmod(path, 0o600); err != nil { // as the package has it; the token is a secret
		return err
	}
	return replaceFile(path, file.text)
}

// addDefault adds a property to defaultsFile, unless the file mentions it.
func (h *host) addDefault(comment, key, value string) error {
	text, err := textfile.ReadLenient(h.path(defaultsFile))
	if err != nil && !errors.Is(err, fs.ErrNotExist) {
		return err
	}
	if strings.Contains(string(text), key) {
		return nil
	}
	return replaceFile(h.path(defaultsFile), fmt.Sprintf("%s\n# %s\n%s  %s\n", text, comment, key, value))
}

// start enables a unit, and returns when its service is ready. An error has the end of the service's log.
func (h *host) start(unit string) error {
	err := quietly(h.command("systemctl", "daemon-reload"), h.command("systemctl", "enable", "--now", unit))
	if err != nil {
		return h.withLog(unit, err)
	}
	return nil
}

// withLog adds the end of a unit's log to an error.
func (h *host) withLog(unit string, err error) error {
	log, _ := output(h.command("journalctl", "--unit", unit, "--lines=12", "--output=cat", "--no-pager"))
	if log == "" {
		return err
	}
	return fmt.Errorf("%w\nThe end of the log of %s:\n%s", err, unit, log)
}
