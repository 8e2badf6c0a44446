package launch

import (
	"errors"
	"io/fs"
	"os"
	"path/filepath"

	"github.com/firesteel/firesteel/spark/auth"
	"github.com/firesteel/firesteel/worker/fetch"
	"github.com/firesteel/firesteel/worker/sandbox/account"
)

// classesLink leads to the directory of a driver without a jar, which takes the jar's place as in Spark. It has
// another name, because Spark drops every dependency whose path contains the jar's name.
const classesLink = ".firesteel-classes"

// fetchApplication copies the driver's jar or script into its directory.
func fetchApplication(p *preparation) (err error) {
	resource, records := p.driver.spec.Resource, p.cfg.WorkRecords
	if resource == "" {
		p.userJar = filepath.Join(p.dir, classesLink)
		if err := os.Symlink(".", p.userJar); !errors.Is(err, fs.ErrExist) {
			return err
		}
		return nil
	}
	if p.userJar, err = p.fetch(resource, p.dir); err != nil || records == nil {
		return err
	}
	if err := account.AsWorker(func() error { return records.RecordFetched(p.name, p.userJar) }); err != nil {
		p.log.Warn("fetched file not recorded, it stays longer", "file", p.userJar, "error", err)
	}
	return nil
}

// fetch downloads a URL into dir with the identity, properties and secrets of a driver, and returns its path.
func (p *preparation) fetch(url, dir string) (path string, err error) {
	ctx := fetch.WithRun(auth.ForUser(p.ctx, p.owner), p.name)
	ctx = fetch.WithSecrets(ctx, p.driver.spec.Secrets)
	ctx = fetch.WithHome(ctx, p.fetchHome)
	return p.driver.cfg.Fetch(ctx, url, dir, p.command.Properties())
}
