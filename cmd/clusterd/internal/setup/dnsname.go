package setup

import (
	"cmp"
	"fmt"
	"slices"

	"github.com/firesteel/firesteel/internal/config"
)

// Variables of the master's service.
const (
	connectPortVariable = "FIRESTEEL_CONNECT_PORT"
	connectHostVariable = "FIRESTEEL_CONNECT_HOST"
)

const (
	dnsNameStep = "DNS name"

	remainingDNSName = "  - A DNS name for all masters. Without one, browsers, JDBC clients and PySpark without " +
		"firesteel.session()\n    depend on one host. Create it, and run on each master: " +
		"sudo clusterd setup --dns-name NAME\n"
)

// connectSetting returns a variable of the master's service that connect.conf may have.
func (h *host) connectSetting(name string) string {
	connectConf, _ := readEnvFile(h.path(confDir, "connect.conf"), nil) // the file is optional
	return cmp.Or(h.masterConf.get(name), connectConf.get(name))
}

// chooseDNSName decides the name to store for this host's master: that of the flag, or else that of the cluster which
// it joins. It leaves record.DNSName empty if there is nothing to store.
func (h *host) chooseDNSName() error {
	r, name := &h.record, cmp.Or(h.DNSName, h.clusterDNSName)
	if r.isPending(dnsNameStep) {
		name = cmp.Or(name, r.DNSName)
	}
	r.DNSName = ""
	isStored := slices.Index(config.SplitList(h.connectSetting(connectHostVariable)), name) == 0
	switch obstacle := h.obstacleToDNSName(); {
	case name == "", isStored:
	case obstacle != "" && h.DNSName != "":
		return fmt.Errorf("--dns-name cannot be applied: %s", obstacle)
	case obstacle == "":
		r.DNSName = name
		if !h.isOwn(name) {
			h.note("%s does not resolve to this host. Unless it is a load balancer, add %s to it in DNS.", name,
				r.Address)
		}
	case r.Master:
		h.note("The cluster's DNS name %s is not applied: %s.", name, obstacle)
	}
	return nil
}

// obstacleToDNSName returns why setup cannot give this host's master a name, or "".
func (h *host) obstacleToDNSName() string {
	switch {
	case !h.record.Master:
		return "this host has no master"
	case cmp.Or(h.connectSetting(connectPortVariable), "off") == "off":
		return "Spark Connect is off; set " + connectPortVariable + "=15002 in " + h.masterConf.path
	case h.masterConf.edited(connectHostVariable) != "":
		return "you have set " + connectHostVariable + " in " + h.masterConf.path
	case h.connectSetting(connectHostVariable) != h.masterConf.get(connectHostVariable):
		return "you have set " + connectHostVariable + " in " + confDir + "/connect.conf"
	case connectHostFlag.MatchString(h.masterConf.get("MASTER_FLAGS")):
		return "you have set --connect-host in " + h.masterConf.path
	}
	return ""
}

// dnsNameSteps returns the steps that precede the start of a new master, or that restart a running one.
func (h *host) dnsNameSteps() []step {
	name := h.record.DNSName
	return []step{
		{name: dnsNameStep, needed: name != "", run: h.storeDNSName,
			title: "Add the cluster's DNS name to the master's certificates and URLs"},
		{name: "restart master", needed: name != "" && h.master.joined && !h.hasMoved(),
			title: "Restart firesteel-master",
			run:   h.restartMaster},
	}
}

func (h *host) storeDNSName() error {
	name := h.record.DNSName
	if name == "" { // an interrupted run has stored it
		return nil
	}
	file, err := readEnvFile(h.masterConf.path, h.record.Written)
	if err != nil {
		return err
	}
	file.set(connectHostVariable, name)
	h.record.Written = append(h.record.Written, connectHostVariable+"="+name)
	if err := h.saveRecord(); err != nil {
		return err
	}
	return replaceFile(file.path, file.text)
}
