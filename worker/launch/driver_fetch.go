package launch

import (
	"github.com/firesteel/firesteel/spark/auth"
	"github.com/firesteel/firesteel/worker/account"
	"github.com/firesteel/firesteel/worker/fetch"
)

// fetchApplication copies the driver's jar or script into its directory.
func fetchApplication(p *preparation) (err error) {
	resource, records := p.driver.spec.Resource, p.cfg.WorkRecords
	if resource == "" {
		p.userJar = p.dir // as Spark does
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

// fetch downloads a URL into dir with the identity and properties of a driver, and returns the file's path.
func (p *preparation) fetch(url, dir string) (path string, err error) {
	ctx := fetch.WithRun(auth.ForUser(p.ctx, p.owner), p.name)
	ctx = fetch.WithHome(ctx, func() (fetch.Home, error) { return p.driver.fetchHome(p.runAs) })
	return p.driver.cfg.Fetch(ctx, url, dir, p.command.Properties())
}
