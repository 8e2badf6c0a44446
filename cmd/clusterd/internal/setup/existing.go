package setup

import (
	"cmp"
	"errors"
	"fmt"

	"github.com/firesteel/firesteel/internal/backup"
	"github.com/firesteel/firesteel/internal/config"
	"github.com/firesteel/firesteel/raftnode/storage"
	"github.com/firesteel/firesteel/rpc/authority"
)

// load reads what the host has.
func (h *host) load() (err error) {
	r := &h.record
	if *r, err = readRecord(h.path(recordFile)); err != nil {
		return err
	}
	if h.masterConf, err = readEnvFile(h.path(confDir, "master.conf"), r.Written); err != nil {
		return err
	}
	if h.workerConf, err = readEnvFile(h.path(confDir, "worker.conf"), r.Written); err != nil {
		return err
	}
	h.master = service{role: authority.Master, unit: masterUnit, dir: masterDir}
	h.worker = service{role: authority.Worker, unit: workerUnit, dir: workerDir}
	for _, s := range h.services() {
		_, err := authority.Load(h.credentialsIn(s.dir))
		if err != nil && !errors.Is(err, authority.ErrNone) {
			return err
		}
		s.joined = err == nil
	}
	r.HadMaster, r.HadWorker = r.HadMaster || r.Master, r.HadWorker || r.Worker
	hasLog := exists(h.path(masterDir, storage.LogFile))
	hasWork := h.worker.joined || exists(h.path(workerDir, "work"))
	switch {
	case hasLog && !h.master.joined && h.Restore == "":
		return errForeignData(masterDir)
	case hasWork && !r.HadWorker:
		return errForeignData(workerDir)
	case h.master.joined:
		err = h.loadMaster()
	case h.worker.joined:
		r.Address = cmp.Or(editedAddress(h.workerConf), r.Address)
	}
	h.previousAddress = r.Address
	return err
}

func errForeignData(dir string) error {
	return fmt.Errorf("host already in use: %s has data that setup has not created. To keep it, configure this host "+
		"as in %s/reference/installation.md. To start anew, stop its service and move the directory's contents away",
		dir, manualDir)
}

func (h *host) credentialsIn(dir string) string { return h.path(dir, backup.CredentialsDir) }

// loadMaster updates the record from the files of this host's master. The administrator may have changed its address,
// or restored it on a host that has no record.
func (h *host) loadMaster() error {
	r := &h.record
	r.ID = cmp.Or(h.masterConf.edited("FIRESTEEL_MASTER_ID"), r.ID, h.masterConf.get("FIRESTEEL_MASTER_ID"))
	r.Address = cmp.Or(h.masterConf.get("SPARK_MASTER_HOST"), editedAddress(h.masterConf), r.Address,
		config.LocalHost(nil))
	if r.HadMaster {
		return nil
	}
	credentials, err := authority.Load(h.credentialsIn(masterDir))
	if err != nil {
		return err
	}
	bundle := credentials.Bundle()
	if bundle.Setup == "" {
		return errForeignData(masterDir)
	}
	if r.Site, err = parseSite(bundle.Setup); err != nil {
		return err
	}
	ca, err := bundle.Authority()
	if err != nil {
		return err
	}
	r.Master, r.Fingerprint = true, ca.Fingerprint()
	return nil
}
