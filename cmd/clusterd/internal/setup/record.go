package setup

import (
	"encoding/json"
	"errors"
	"fmt"
	"io/fs"
	"os"
	"slices"
	"time"

	"github.com/firesteel/firesteel/lib/atomicfile"
)

const recordFile = dataDir + "/setup.json"

// site is what the first host has chosen for all hosts. Masters store it, and send it to a host that is about to join.
// It is empty for a cluster that clusterd init has created.
type site struct {
	Masters    []string `json:"masters"`
	SparkHomes []string `json:"sparkHomes,omitempty"`
	Libraries  []string `json:"libraries,omitempty"`
	Pins       pins     `json:"pins"`
	// InState is set if the cluster's settings have had its library sets from the start. Libraries is then only for
	// hosts with version 0.7.0.
	InState bool `json:"inState,omitempty"`
}

// record is what setup has decided and done on this host. Only root can read it.
type record struct {
	Site site `json:"site"`
	// Named has Config.Masters on the host that has created or restored the cluster.
	Named []string `json:"named,omitempty"`
	// Restored identifies the backup from which this host has restored it.
	Restored string `json:"restored,omitempty"`
	// Fingerprint is that of the cluster's CA when this host joined.
	Fingerprint string `json:"fingerprint"`

	Master  bool   `json:"master"`
	Worker  bool   `json:"worker"`
	ID      string `json:"id,omitempty"` // of the master
	Address string `json:"address"`
	// HadMaster and HadWorker stay set after a service is retired, so that its data does not look foreign.
	HadMaster bool `json:"hadMaster,omitempty"`
	HadWorker bool `json:"hadWorker,omitempty"`
	// OwnHomes is set if --spark-home has given this worker other Spark homes than the cluster's.
	OwnHomes bool `json:"ownHomes,omitempty"`
	// Settings are what the step "store settings" stores, in place of PreviousSettings.
	PreviousSettings map[string]string `json:"previousSettings,omitempty"`
	Settings         map[string]string `json:"settings,omitempty"`
	// DNSName is what the step of that name stores.
	DNSName string `json:"dnsName,omitempty"`
	// SparkAddresses has the host:port at which this host's worker reaches each master.
	SparkAddresses []string `json:"sparkAddresses"`

	// Pending has the names of the planned steps that have not completed.
	Pending []string `json:"pending,omitempty"`
	// Written has each NAME=VALUE that setup has put into a configuration file, and so may replace.
	Written []string `json:"written,omitempty"`

	Tokens  Tokens    `json:"tokens,omitzero"`
	Created time.Time `json:"created,omitzero"` // of Tokens
}

// readRecord returns the zero value if setup has not run.
func readRecord(path string) (r record, err error) {
	text, err := os.ReadFile(path)
	if errors.Is(err, fs.ErrNotExist) {
		return r, nil
	}
	if err == nil {
		err = json.Unmarshal(text, &r)
	}
	if err != nil {
		return r, fmt.Errorf("read %s: %w", path, err)
	}
	return r, nil
}

func (h *host) saveRecord() error {
	text, err := json.MarshalIndent(h.record, "", "  ")
	if err == nil {
		err = atomicfile.MkdirAll(h.path(dataDir), 0o755)
	}
	if err != nil {
		return err
	}
	return atomicfile.Write(h.path(recordFile), append(text, '\n'), 0o600)
}

func (r record) isPending(step string) bool { return slices.Contains(r.Pending, step) }

func (r record) isFirst() bool { return len(r.Named) > 0 }
