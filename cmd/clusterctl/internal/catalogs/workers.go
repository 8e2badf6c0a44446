package catalogs

import (
	"context"
	"errors"
	"fmt"
	"slices"
	"strings"

	"github.com/firesteel/firesteel/cmd/clusterctl/internal/diagnose"
	"github.com/firesteel/firesteel/spark/libraries"
)

// Workers are the reports of the live Firesteel workers that have Spark.
type Workers []*diagnose.Machine

// Complete returns a definition with what depends on the cluster: the storage of a catalog without an address. It also
// checks that the workers support the catalog. examine is called only if that is necessary.
func (d Definition) Complete(ctx context.Context, examine func(context.Context) (Workers, error)) (Definition, error) {
	usesDelta := d.TableFormat() == Delta
	if !d.isInGroupDirectory() && !usesDelta {
		return d, nil
	}
	workers, err := examine(ctx)
	if err != nil {
		return d, err
	}
	if d.isInGroupDirectory() {
		if d.Storage, err = workers.storage(); err != nil {
			return d, err
		}
	}
	if usesDelta && d.Format == "" {
		return d, workers.checkDelta()
	}
	return d, nil
}

// storage returns the directory that has the directories of groups on all workers.
func (all Workers) storage() (string, error) {
	if len(all) == 0 {
		return "", errors.New("storage directory not known: no worker with Spark has responded; start one, and " +
			"repeat the command")
	}
	first := all[0].Report.GetStorage()
	for _, w := range all {
		storage := w.Report.GetStorage()
		switch {
		case storage.GetProblem() != "":
			return "", fmt.Errorf("storage of worker %s not usable: %s", w.ID, storage.GetProblem())
		case !storage.GetShared() && storage.GetAddress() != first.GetAddress():
			return "", errors.New("no shared storage: a catalog without --database is in its group's directory, " +
				"which all workers must mount; add it with clusterd setup --storage")
		case storage.GetDir() != first.GetDir():
			return "", fmt.Errorf("storage directories differ: worker %s has %s, and worker %s has %s; see "+
				"clusterctl doctor", all[0].ID, first.GetDir(), w.ID, storage.GetDir())
		}
	}
	return first.GetDir(), nil
}

// checkDelta returns an error that asks for a format if a worker has a version of Spark without Delta Lake.
func (all Workers) checkDelta() error {
	var lacking []string
	for _, w := range all {
		for _, home := range w.Report.GetLibraries().GetHomes() {
			if home.GetDeltaForCatalogs() || home.GetVersions()[libraries.Delta] != "" {
				continue
			}
			spark := home.GetSpark()
			if _, err := libraries.For(libraries.Delta, spark.GetVersion(), spark.GetScala()); err != nil {
				return fmt.Errorf("--format required: Spark %s on worker %s has no Delta Lake. Use --format delta if "+
					"the team uses other versions of Spark, or --format parquet for tables without transactions",
					spark.GetVersion(), w.ID)
			}
			lacking = append(lacking, w.ID)
		}
	}
	if lacking = slices.Compact(lacking); len(lacking) > 0 {
		return fmt.Errorf("--format required: Delta Lake is not installed on the workers %.200s. Run clusterd setup "+
			"on their hosts, with --libraries delta if setup has not installed their Spark. For tables without "+
			"transactions, use --format parquet", strings.Join(lacking, ", "))
	}
	return nil
}
