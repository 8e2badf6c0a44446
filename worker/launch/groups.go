package launch

import (
	"os"
	"path/filepath"
	"strings"
	"time"

	"github.com/firesteel/firesteel/internal/storage"
	"github.com/firesteel/firesteel/worker/sandbox/account"
	"github.com/firesteel/firesteel/worker/sandbox/mountcall"
	"github.com/firesteel/firesteel/worker/storage/storagedir"
)

// joinGroups gives a process the Unix groups of its owner. Most applications use no group directory, so a
// failure does not fail the launch: the process is only denied access to that directory, and its user is told.
func joinGroups(p *preparation) error {
	var groups []string
	var severalHosts bool
	if p.driver != nil {
		groups, severalHosts = p.driver.spec.OwnerGroups, p.driver.spec.SeveralHosts
	} else {
		groups, severalHosts = p.executor.spec.OwnerGroups, p.executor.spec.SeveralHosts
	}
	if len(groups) == 0 {
		return nil
	}
	if err := p.join(groups, severalHosts); err != nil {
		p.log.Warn("group directory not available", "user", p.owner, "error", err)
		text := "Group directory not available: " + strings.ReplaceAll(err.Error(), "\n", "; ")
		p.notice += text + "\n\n"
		p.command.SetEnv(storage.NoticeVariable, text)
	}
	return nil
}

// timePerGroup extends storageTimeout, since each new group takes several calls to a file server.
const timePerGroup = 100 * time.Millisecond

// join adds the groups, unless the storage does not respond. It returns nil on a cluster that has no group
// directories, whose groups only serve queues and ACLs.
func (p *preparation) join(groups []string, severalHosts bool) (err error) {
	accounts, runAs, dir := p.cfg.Accounts, p.runAs, p.cfg.StorageDir
	switch {
	case runAs == nil && dir != "":
		return storagedir.ErrSharedAccount
	case runAs == nil, dir == "" && p.cfg.LocalStorage == nil:
		return nil
	case dir == "":
		if dir, err = p.cfg.LocalStorage(); err != nil {
			return err
		}
		if severalHosts {
			return storagedir.CheckLocalGroups(dir)
		}
	}
	member, err := mountcall.Get(p.ctx, dir, storageTimeout+time.Duration(len(groups))*timePerGroup,
		func() (*account.Account, error) { return storagedir.Join(accounts, runAs, dir, groups) })
	if member != nil {
		p.runAs, p.groupsDir = member, filepath.Join(dir, storage.Groups)
	}
	return err
}

// shareGroupFiles puts a wrapper of chmod first on the PATH of a member of a group. Tasks get it
// too, since they can run Spark in local mode.
func shareGroupFiles(p *preparation) error {
	if p.groupsDir == "" {
		return nil
	}
	bin := filepath.Join(p.dir, ".firesteel-bin")
	path, set := p.command.Environment["PATH"]
	if !set {
		path = p.commandConfig().forHome(p.sparkHome).inherited().Get("PATH")
	}
	if path == "" {
		path = "/usr/bin:/bin"
	}
	p.command.SetEnv("PATH", bin+":"+path)
	p.command.SetEnv(storage.Variable, filepath.Dir(p.groupsDir))
	if err := os.MkdirAll(bin, 0o700); err != nil {
		return err
	}
	return os.WriteFile(filepath.Join(bin, "chmod"), storage.ChmodWrapper(), 0o700)
}
