package setup

import (
	"cmp"
	"encoding/json"
	"errors"
	"fmt"
	"slices"
	"strconv"
	"time"

	"github.com/firesteel/firesteel/cmd/internal/location"
	"github.com/firesteel/firesteel/internal/backup"
	"github.com/firesteel/firesteel/internal/join"
)

const restoreStep = "restore"

// loadBackup reads the backup of --restore, unless this host's master has already been restored from it. The restored
// cluster begins with this master, and the others join it as they join a new cluster.
func (h *host) loadBackup() error {
	if h.Restore == "" {
		return h.checkNoRestore()
	}
	in, err := location.Open(h.ctx, h.Restore, nil)
	if err != nil {
		return fmt.Errorf("read the backup: %w", err)
	}
	defer in.Close()
	file, keys, err := backup.Inspect(in, backup.Options{DataDir: h.path(masterDir), KeysDir: h.KeysDir})
	if err != nil {
		return fmt.Errorf("read the backup %s: %w", h.Restore, err)
	}
	if keys == nil {
		return errors.New("the backup is of a cluster without authentication: use clusterd restore")
	}
	ca, err := keys.Authority()
	if err != nil {
		return err
	}
	r, name := &h.record, fmt.Sprintf("%s/%d", file.ClusterID, file.Index)
	h.afterRestore = h.AfterRestore(file.State)
	if h.master.joined && r.Restored == name && !r.isPending(restoreStep) {
		h.note("This master has already been restored from this backup, and keeps its current state. To return to "+
			"the backup again, stop all masters, move the contents of %s away, and repeat this command.", masterDir)
		return nil
	}
	if h.isInOtherCluster(ca.Fingerprint()) {
		return errors.New("this host already belongs to another cluster than that of the backup")
	}
	if err := h.checkClusterIsDown(); err != nil {
		return err
	}
	if r.Site, err = parseSite(keys.Setup); err != nil {
		return err
	}
	h.note("The backup is from %s. Later changes are not restored.",
		time.UnixMilli(file.SavedMS).UTC().Format(time.RFC3339))
	if warning := file.Warning(); warning != "" {
		h.note("Warning: %s. Upload the files again after the restore.", warning)
	}
	h.restored, h.replacesMaster, h.master.joined = file.File, h.master.joined, false
	r.Restored, r.Fingerprint = name, ca.Fingerprint()
	return h.checkOtherMastersAreStopped(keys.Seeds)
}

// checkClusterIsDown keeps a member from splitting a cluster that works.
func (h *host) checkClusterIsDown() error {
	for _, s := range h.services() {
		if _, err := h.ask(s); hasResponded(err) {
			return errors.New("the cluster is running, so it needs no restore. To return it to the backup anyway, " +
				"stop firesteel-master on all hosts first")
		}
	}
	return nil
}

func (h *host) checkOtherMastersAreStopped(seeds []string) error {
	hosts := slices.Concat(h.Masters, h.record.Site.Masters)
	for _, seed := range seeds {
		hosts = append(hosts, hostOf(seed))
	}
	others := slices.DeleteFunc(sortedSet(hosts), h.isOwn)
	for _, address := range atPort(others, join.DefaultPort) {
		if h.reachable(h.ctx, address) == nil {
			return fmt.Errorf("a master is running on %s. If it has been restored, join it with the command that "+
				"clusterd setup prints there. Otherwise stop it: its data is probably newer than the backup, see "+
				"\"Quorum loss\" in %s/operations/disaster-recovery.md", hostOf(address), manualDir)
		}
	}
	return nil
}

// checkNoRestore returns an error if a restore has prepared a master that has not started. Such a master has no
// certificate yet, so its host would look like a new one.
func (h *host) checkNoRestore() error {
	pending, err := backup.ReadPending(h.path(masterDir))
	isPrepared := pending != nil && !h.master.joined
	switch {
	case h.record.isPending(restoreStep), isPrepared && h.record.isPending(startMaster):
		return errors.New("restore in progress: repeat clusterd setup with --restore")
	case isPrepared:
		return errors.New("restore in progress: when clusterd restore has completed on all masters, run systemctl " +
			"enable --now " + masterUnit + " on each. Then clusterd setup --worker can add a worker")
	}
	return err
}

// restore fills the master's data directory, whose contents move to a subdirectory.
func (h *host) restore() error {
	site, err := json.Marshal(h.record.Site)
	if err != nil {
		return err
	}
	dir := h.path(masterDir)
	if err := quietly(h.command("systemctl", "stop", masterUnit), h.makeMasterDirs(dir)); err != nil {
		return err
	}
	in, err := location.Open(h.ctx, h.Restore, nil)
	if err != nil {
		return fmt.Errorf("read the backup: %w", err)
	}
	defer in.Close()
	done, err := backup.Prepare(in, backup.Options{DataDir: dir, KeysDir: h.KeysDir, Setup: string(site),
		Masters: []string{h.at(gossipPort)}})
	if done.Previous != "" {
		h.printf("The previous data is in %s.\n", done.Previous)
	}
	return err
}

// inviteHosts waits for the restored state, and creates the tokens with which the other hosts join.
func (h *host) inviteHosts() (err error) {
	err = h.await(func() error {
		pending, err := backup.ReadPending(h.path(masterDir))
		if pending != nil {
			return errors.New("the master has not restored the backup yet")
		}
		return err
	})
	if err != nil {
		return h.withLog(masterUnit, err)
	}
	r, masters := &h.record, len(h.record.Site.Masters)
	if err := quietly(h.asMaster("masters", "voters", strconv.Itoa(masters))); err != nil {
		return err
	}
	create := func(role string, uses int) (string, error) {
		return output(h.asMaster("tokens", "create", "--role", role, "--uses", strconv.Itoa(uses), "--ttl",
			FirstTokenTTL.String(), "--note", "after a restore"))
	}
	r.Created = time.Now()
	if r.Tokens.Worker, err = create("worker", 0); err == nil && masters > 1 {
		r.Tokens.Master, err = create("master", masters-1)
	}
	return err
}

func parseSite(text string) (s site, err error) {
	if err := json.Unmarshal([]byte(cmp.Or(text, "{}")), &s); err != nil {
		return s, fmt.Errorf("read the cluster's setup: %w", err)
	}
	return s, nil
}
