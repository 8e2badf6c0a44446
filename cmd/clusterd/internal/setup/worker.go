package setup

import (
	"errors"
	"net/netip"
	"os"
	"path/filepath"
	"slices"
	"strings"

	"github.com/firesteel/firesteel/config"
	"github.com/firesteel/firesteel/security/join"
)

const (
	workerUnit     = "firesteel-worker"
	startWorker    = "start worker"
	privilegesFile = "/etc/systemd/system/firesteel-worker.service.d/privileges.conf"
	privileges     = `# The worker runs each user under a separate account, and hides their processes from each other.
[Service]
AmbientCapabilities=CAP_CHOWN CAP_DAC_OVERRIDE CAP_FOWNER CAP_KILL CAP_SETGID CAP_SETUID CAP_SYS_PTRACE
AmbientCapabilities=CAP_SYS_ADMIN CAP_SYS_CHROOT
`
)

func (h *host) workerSteps(s software) []step {
	if !h.record.Worker {
		return nil
	}
	isNew, values := h.addsWorker(), h.workerVariables(s)
	if isNew {
		h.noteEdits(h.workerConf, values)
	}
	return []step{
		{name: "privileges", needed: isNew, run: grantPrivileges,
			title: "Let the worker run each user under a separate account, in " + privilegesFile},
		{name: "configure worker", needed: isNew, title: "Configure the worker in " + h.workerConf.path,
			run: func() error { return h.configureWorker(values) }},
		{name: startWorker, needed: isNew, title: "Start firesteel-worker",
			run: func() error { return h.start(workerUnit) }},
	}
}

func (h *host) workerVariables(s software) map[string]string {
	values := map[string]string{"MASTERS": "spark://" + strings.Join(h.record.SparkAddresses, ","),
		"SPARK_HOMES": strings.Join(s.homes, ",")}
	// A worker finds its default address at each start, so it needs a setting only for another address.
	ips, _ := lookUp(h.ctx, h.record.Address)
	usual, _ := netip.ParseAddr(config.Unbracket(config.LocalHost(nil)))
	isOther := h.Host != "" || !slices.Contains(ips, usual)
	hasOutdated := h.workerConf.get("SPARK_LOCAL_HOSTNAME") != "" // from an incomplete run
	if needed := isOther || hasOutdated; needed && editedAddress(h.workerConf) == "" {
		values["SPARK_LOCAL_HOSTNAME"] = h.record.Address
	}
	if s.ownsPython {
		values["PATH"] = filepath.Join(s.pythonDir(), "bin") + ":" + servicePath
		values["UV_SYSTEM_CERTS"] = "true" // like the distribution's pip, uv then trusts the site's own CAs
		if h.workerConf.get("PYSPARK_PYTHON") != "" {
			values["PYSPARK_PYTHON"] = filepath.Join(s.pythonDir(), "bin", "python3")
		}
	}
	if h.IndexURL != "" {
		values["PIP_INDEX_URL"], values["UV_DEFAULT_INDEX"] = h.IndexURL, h.IndexURL
	}
	return values
}

func grantPrivileges() error {
	if !exists(privilegesFile) {
		if err := errors.Join(os.MkdirAll(filepath.Dir(privilegesFile), 0o755),
			replaceFile(privilegesFile, privileges)); err != nil {
			return err
		}
	}
	return addDefault("Work that belongs to no managed user cannot read the worker's keys.",
		"spark.firesteel.worker.runAs", "nobody")
}

func (h *host) configureWorker(values map[string]string) error {
	invitation := h.Join
	if h.record.Master {
		text, err := output(h.asMaster("tokens", "create", "--role", "worker", "--ttl", "1h", "--note",
			"for the worker beside "+h.record.ID))
		if err != nil {
			return err
		}
		invitation = text + "@" + h.at(join.DefaultPort)
	}
	return h.configure(workerUnit, h.workerConf.path, values, invitation)
}
