package libraries

import (
	"os"
	"path/filepath"
	"strings"
)

const (
	// Delta is the name of Delta Lake's set.
	Delta = "delta"
	// CatalogDir is where clusterd setup installs Delta Lake for team catalogs. It is outside the Spark homes, so that
	// no other application gets it.
	CatalogDir = "/opt/firesteel/libraries"
	// DeltaVariable has Delta Lake's jars as a class path, in the environment of a driver; see DeltaJars.java.
	DeltaVariable = "FIRESTEEL_DELTA_JARS"
)

// DeltaIn returns the paths of Delta Lake's jars for a version of Spark and Scala, or nil if a directory lacks one. It
// leaves out the plugins for Spark Connect, without which tables still work.
func DeltaIn(dir, spark, scala string) []string {
	return deltaJarsIn(dir, spark, scala, func(jar Jar) bool { return !isConnectPlugin(jar) })
}

// DeltaPluginsIn is DeltaIn for the jars that give a Spark Connect server the DeltaTable API.
func DeltaPluginsIn(dir, spark, scala string) []string {
	return deltaJarsIn(dir, spark, scala, isConnectPlugin)
}

// DeltaSetIn is DeltaIn for the whole set.
func DeltaSetIn(dir, spark, scala string) []string {
	return deltaJarsIn(dir, spark, scala, func(Jar) bool { return true })
}

func isConnectPlugin(jar Jar) bool {
	return strings.HasPrefix(jar.Artifact, "delta-connect-") || jar.Artifact == "protobuf-java"
}

func deltaJarsIn(dir, spark, scala string, isWanted func(Jar) bool) (paths []string) {
	set, err := For(Delta, spark, scala)
	if err != nil {
		return nil
	}
	for _, jar := range set.Jars {
		if !isWanted(jar) {
			continue
		}
		path := filepath.Join(dir, jar.File())
		if info, err := os.Stat(path); err != nil || info.Size() != jar.Bytes {
			return nil
		}
		paths = append(paths, path)
	}
	return paths
}
