package setup

import (
	"errors"
	"fmt"
	"io/fs"
	"maps"
	"os"
	"slices"
	"strings"

	"github.com/firesteel/firesteel/internal/util/textfile"
	"github.com/firesteel/firesteel/security/token"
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

// noteDisabledUnits reports the services that have joined but do not start at boot, as after a reinstallation of the
// package. Setup does not enable them, because the administrator may have retired them.
func (h *host) noteDisabledUnits() {
	for _, service := range []struct {
		unit      string
		hasJoined bool
	}{{unit: masterUnit, hasJoined: h.hasMaster}, {unit: workerUnit, hasJoined: h.hasWorker}} {
		_, err := os.Lstat("/etc/systemd/system/multi-user.target.wants/" + service.unit + ".service")
		if service.hasJoined && err != nil && len(h.record.Pending) == 0 {
			h.note("%s is disabled. To start it, run systemctl enable --now %[1]s.", service.unit)
		}
	}
}

// configure sets the variables of a service that the administrator has not set, and its join token.
func (h *host) configure(unit, path string, values map[string]string, invitation string) error {
	file, err := readEnvFile(path, h.record.Written) // it may have been edited during the downloads
	if err != nil {
		return err
	}
	if file.get(token.Variable) != "" { // the service may still be trying to join with the earlier values
		if err := quietly(h.command("systemctl", "stop", unit)); err != nil {
			return err
		}
	}
	for _, name := range slices.Sorted(maps.Keys(values)) {
		if file.edited(name) == "" {
			file.set(name, values[name])
			h.record.Written = append(h.record.Written, name+"="+values[name])
		}
	}
	if file.get(token.Variable) != invitation {
		file.set(token.Variable, invitation)
	}
	if err := h.record.save(); err != nil {
		return err
	}
	if err := os.Chmod(path, 0o600); err != nil { // as the package has it; the token is a secret
		return err
	}
	return replaceFile(path, file.text)
}

// addDefault adds a property to defaultsFile, unless the file mentions it.
func addDefault(comment, key, value string) error {
	text, err := textfile.Read(defaultsFile)
	if err != nil && !errors.Is(err, fs.ErrNotExist) {
		return err
	}
	if strings.Contains(string(text), key) {
		return nil
	}
	return replaceFile(defaultsFile, fmt.Sprintf("%s\n# %s\n%s  %s\n", text, comment, key, value))
}

// start enables a unit, and returns when its service is ready. An error has the end of the service's log.
func (h *host) start(unit string) error {
	err := quietly(h.command("systemctl", "daemon-reload"), h.command("systemctl", "enable", "--now", unit))
	if err != nil {
		log, _ := output(h.command("journalctl", "--unit", unit, "--lines=12", "--output=cat", "--no-pager"))
		return fmt.Errorf("%w\n%s", err, log)
	}
	return nil
}
