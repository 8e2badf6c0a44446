package setup

import (
	"cmp"
	"encoding/json"
	"errors"
	"fmt"
	"slices"

	"github.com/firesteel/firesteel/config"
	"github.com/firesteel/firesteel/internal/daemon/backup"
	"github.com/firesteel/firesteel/security/authority"
)

// checkNoRestore returns an error if clusterd restore has prepared a master that has not started. Such a master has no
// certificate yet, so its host would look like a new one.
func checkNoRestore() error {
	pending, err := backup.ReadPending(masterDir)
	if pending != nil {
		return errors.New("restore in progress: when clusterd restore has completed on all masters, run systemctl " +
			"enable --now " + masterUnit + " on each. Then clusterd setup --worker can add a worker")
	}
	return err
}

// loadMaster updates the record from the files of this host's master. The administrator may have changed its address,
// or restored it on a host that has no record.
func (h *host) loadMaster() error {
	r := &h.record
	r.ID = cmp.Or(h.masterConf.edited("FIRESTEEL_MASTER_ID"), r.ID, h.masterConf.get("FIRESTEEL_MASTER_ID"))
	r.Address = cmp.Or(h.masterConf.get("SPARK_MASTER_HOST"), editedAddress(h.masterConf), r.Address,
		config.LocalHost(nil))
	if r.Master {
		return nil
	}
	credentials, err := authority.Load(credentialsIn(masterDir))
	if err != nil {
		return err
	}
	bundle := credentials.Bundle()
	if bundle.Setup == "" {
		return errForeignData(masterDir)
	}
	if err := json.Unmarshal([]byte(bundle.Setup), &r.Site); err != nil {
		return fmt.Errorf("read the cluster's setup: %w", err)
	}
	ca, err := bundle.Authority()
	if err != nil {
		return err
	}
	r.Master, r.Fingerprint = true, ca.Fingerprint()
	return nil
}

// updateSparkAddresses gives the masters' current addresses to a worker that is added beside a running master.
func (h *host) updateSparkAddresses() error {
	r := &h.record
	isContinued := len(r.Pending) > 0 // the master may not have started
	if !h.hasMaster || !h.addsWorker() || isContinued {
		return nil
	}
	status, err := h.status()
	if err != nil {
		return fmt.Errorf("this host's master is unreachable, so it cannot admit a worker: %w; see systemctl status %s",
			err, masterUnit)
	}
	var addresses []string
	for _, m := range status.GetMasters() {
		if m.GetSpark() != "" {
			addresses = append(addresses, m.GetSpark())
		}
	}
	if someAreAbsent := len(addresses) < len(r.SparkAddresses); someAreAbsent {
		addresses = append(addresses, r.SparkAddresses...)
	}
	r.SparkAddresses = slices.Compact(slices.Sorted(slices.Values(addresses)))
	return nil
}
