package traffic

import (
	"context"
	"errors"
	"fmt"
	"slices"
	"sync"
	"time"

	"github.com/firesteel/firesteel/spark/auth"
	"github.com/firesteel/firesteel/spark/releases"
	"github.com/firesteel/firesteel/test/harness/client"
)

// Population is simulated workers, and applications on them, that stay until it is closed.
type Population struct {
	masters []string
	table   *releases.Table
	auth    auth.Settings
	workers []*Worker

	mu   sync.Mutex
	apps []*client.App
}

// NewPopulation registers simulated workers with masters, host:port of their Spark ports. scala is
// the Scala version of the Spark build that they speak as.
func NewPopulation(ctx context.Context, masters []string, scala string, workers int) (*Population, error) {
	return newPopulation(ctx, masters, scala, workers, auth.Settings{})
}

func newPopulation(
	ctx context.Context, masters []string, scala string, workers int, by auth.Settings,
) (*Population, error) {
	table, err := TableOf(scala)
	if err != nil {
		return nil, err
	}
	p := &Population{masters: masters, table: table, auth: by}
	if p.workers, err = StartWorkers(ctx, workers, WorkerConfig{Masters: masters, Table: table, Auth: by}); err != nil {
		return nil, err
	}
	return p, nil
}

// registerTimeout is the time for one registration. A real driver repeats it after 20 s, three
// times.
const registerTimeout = 80 * time.Second

// AddApps registers applications that want as many executors each. It does not wait for the
// executors.
func (p *Population) AddApps(ctx context.Context, apps, executors int) error {
	limit := make(chan struct{}, 32)
	errs := make([]error, apps)
	var wg sync.WaitGroup
	for i := range apps {
		limit <- struct{}{}
		wg.Go(func() {
			errs[i] = p.addApp(ctx, executors)
			<-limit
		})
	}
	wg.Wait()
	failed := slices.DeleteFunc(errs, func(err error) bool { return err == nil })
	if len(failed) > 0 {
		return fmt.Errorf("%d of %d applications were not registered, the first because: %w", len(failed), apps,
			failed[0])
	}
	return nil
}

func (p *Population) addApp(ctx context.Context, executors int) error {
	ctx, cancel := context.WithTimeout(ctx, registerTimeout)
	defer cancel()
	a, err := client.NewApp(client.AppConfig{Table: p.table, Cores: executors, Auth: p.auth})
	if err != nil {
		return err
	}
	if _, _, err := a.Register(ctx, "held", p.masters, 20*time.Second); err != nil {
		return errors.Join(err, a.Close())
	}
	p.mu.Lock()
	p.apps = append(p.apps, a)
	p.mu.Unlock()
	return nil
}

// Started returns the sum of client.App.Started over the applications of AddApps.
func (p *Population) Started() (n int) {
	p.mu.Lock()
	defer p.mu.Unlock()
	for _, a := range p.apps {
		n += a.Started()
	}
	return n
}

// Close ends all of them without notice to the masters, as a loss of power does.
func (p *Population) Close() {
	var wg sync.WaitGroup
	for _, a := range p.apps {
		wg.Go(func() { _ = a.Close() }) // closes the connections either way
	}
	wg.Wait()
	closeWorkers(p.workers)
}
