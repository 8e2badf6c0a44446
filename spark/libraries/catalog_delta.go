package libraries

import (
	"os"
	"path/filepath"
)

const (
	// Delta is the name of Delta Lake's set.
	Delta = "delta"
	// CatalogDir is where clusterd setup installs Delta Lake for team catalogs. It is outside the Spark homes, so that
	// no other application gets it.
	CatalogDir = "/opt/firesteel/libraries"
	// DeltaVariable has the result of DeltaIn as a class path, in the environment of a driver; see DeltaJars.java.
	DeltaVariable = "FIRESTEEL_DELTA_JARS"
)

// DeltaIn returns the paths of Delta Lake's jars for a version of Spark and Scala, or nil if a directory lacks one.
func DeltaIn(dir, spark, scala string) (paths []string) {
	set, err := For(Delta, spark, scala)
	if err != nil {
		return nil
	}
	for _, jar := range set.Jars {
		path := filepath.Join(dir, jar.File())
		if info, err := os.Stat(path); err != nil || info.Size() != jar.Bytes {
			return nil
		}
		paths = append(paths, path)
	}
	return paths
}
