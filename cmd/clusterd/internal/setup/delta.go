package setup

import (
	"fmt"
	"os"
	"path/filepath"
	"slices"

	"github.com/firesteel/firesteel/lib/atomicfile"
	"github.com/firesteel/firesteel/spark/libraries"
)

// deltaSteps install Delta Lake for team catalogs, for each version of Spark that setup installs. A failure is only a
// note, because a host that reaches no Maven repository can run everything else.
func (s software) deltaSteps() (steps []step) {
	dir := s.path(libraries.CatalogDir)
	for _, home := range s.homes {
		spark, isDownload := s.downloadAt(home)
		set, err := libraries.For(libraries.Delta, spark.Version, spark.Scala)
		if !isDownload || err != nil {
			continue
		}
		isInHome := slices.Contains(s.sets[home], libraries.Delta)
		isInstalled := libraries.DeltaSetIn(dir, spark.Version, spark.Scala) != nil
		install := func() error {
			if err := s.installDelta(home, set, dir); err != nil {
				s.printf("Note: Delta Lake not installed, so team catalogs cannot use it on this host: %v. Correct "+
					"the cause, and repeat setup; see %s/reference/libraries.md.\n", err, manualDir)
			}
			return nil
		}
		steps = append(steps, step{name: "delta for " + spark.Version, needed: !isInHome && !isInstalled, run: install,
			title: "Install Delta Lake " + set.Jars[0].Version + " for team catalogs in " + dir})
	}
	return steps
}

func (i installer) installDelta(home string, set libraries.Set, dir string) error {
	if i.From == "" {
		return i.libraries("download", home, []string{libraries.Delta}, "--to="+dir)
	}
	if err := atomicfile.MkdirAll(dir, 0o755); err != nil {
		return err
	}
	for _, jar := range set.Jars {
		content, err := os.ReadFile(filepath.Join(i.From, jar.File()))
		if err != nil {
			return fmt.Errorf("%w; fill that directory again with clusterd setup --download", err)
		}
		if err := jar.Verify(content); err != nil {
			return err
		}
		if err := atomicfile.Write(filepath.Join(dir, jar.File()), content, 0o644); err != nil {
			return err
		}
	}
	return nil
}
