package launch

import (
	"errors"
	"io/fs"
	"os"
	"path/filepath"
	"slices"
	"strings"

	"github.com/firesteel/firesteel/internal/config"
	"github.com/firesteel/firesteel/internal/config/appconf"
	"github.com/firesteel/firesteel/worker/python/jobdir"
	"github.com/firesteel/firesteel/worker/sandbox/mountcall"
)

// A generated account has no home directory on the host. It gets one in the job directory, and without
// that its work directory. Other accounts keep their own, which can have credentials that their jobs rely on.

const cacheHomeVariable = "XDG_CACHE_HOME"

// moveHome gives a process the home in a job directory. Caches stay in its work directory, as far as tools follow
// cacheHomeVariable. removeCaches deletes the others.
func (p *preparation) moveHome(jobDir string) {
	p.runAs = p.runAs.In(jobdir.Home(jobDir))
	if p.command.Environment[cacheHomeVariable] == "" {
		p.command.SetEnv(cacheHomeVariable, filepath.Join(p.dir, ".cache"))
	}
}

// addToHome puts a driver's hidden files and archives, such as .netrc or .aws, into the home in its job directory.
// Tools look for them below ~, as they do without a job directory. files are the names of its uploads in the
// work directory. Caches stay in that directory, see moveHome.
func (p *preparation) addToHome(source jobdir.Source, files []string) error {
	if !p.runAs.Generated() {
		return nil
	}
	for _, name := range slices.Concat(files, p.archiveAliases()) {
		top, _, _ := strings.Cut(name, "/")
		if !strings.HasPrefix(name, ".") || strings.HasPrefix(name, ".firesteel") || jobdir.IsCache(top) {
			continue
		}
		if err := source.Add(filepath.Join(jobdir.Home("."), name), filepath.Join(p.dir, name)); err != nil {
			return err
		}
	}
	return nil
}

// archiveAliases returns the paths in the work directory that a driver's archives have named.
func (p *preparation) archiveAliases() (names []string) {
	for _, archive := range config.SplitList(p.command.Get(appconf.ArchivesKey)) {
		if _, alias, _ := strings.Cut(archive, "#"); filepath.IsLocal(alias) && isDir(filepath.Join(p.dir, alias)) {
			names = append(names, filepath.Clean(alias))
		}
	}
	return names
}

// joinHome gives an executor the home of its driver, if that is in the job directory.
func (p *preparation) joinHome(jobDir string) {
	if !p.runAs.Generated() {
		return
	}
	_, err := mountcall.GetAsCaller(p.ctx, jobDir, storageTimeout,
		func() (fs.FileInfo, error) { return os.Stat(jobdir.Home(jobDir)) })
	if err == nil {
		p.moveHome(jobDir)
	}
}

// homeNotice returns what the log of a driver says about ~.
func (p *preparation) homeNotice(d jobDir) string {
	if d.HasHome {
		return "The home directory ~ is " + jobdir.Home(d.Path) + ". It is retained with the job's files, except " +
			"for caches."
	}
	return "The home directory ~ is " + p.hostHome() + " on " + p.cfg.Identity.Host + ". Files below it stay on " +
		"that host, outside of the job directory."
}

func (p *preparation) hostHome() string {
	return p.commandConfig().forHome(p.sparkHome).inherited().Get("HOME")
}

// removeCaches keeps the caches in a job's home out of the storage. It has the driver's permissions.
func (p *preparation) removeCaches(dir jobDir) {
	removed, err := dir.RemoveCaches()
	if len(removed) > 0 {
		err = errors.Join(err, p.appendLog("INFO", "Caches deleted: ~/"+strings.Join(removed, ", ~/")+"."))
	}
	if err != nil {
		p.log.Warn("caches in job directory not removed", "dir", dir.Path, "error", err)
	}
}
