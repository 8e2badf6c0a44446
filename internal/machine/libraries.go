package machine

import (
	"path/filepath"
	"strings"

	"github.com/firesteel/firesteel/internal/config"
	"github.com/firesteel/firesteel/rpc/clusterpb"
	"github.com/firesteel/firesteel/spark/libraries"
)

// libraries describes the libraries in the Spark homes, and the defaults that concern them.
func (c *Config) libraries() *clusterpb.LibraryReport {
	out := &clusterpb.LibraryReport{}
	for _, home := range c.Homes {
		versions, problems := libraries.Inspect(filepath.Join(home.GetDir(), "jars"), home.GetVersion(),
			home.GetScala())
		for name, version := range versions {
			versions[name] = strings.ToValidUTF8(version, "?")
		}
		for i, problem := range problems {
			problems[i] = strings.ToValidUTF8(problem, "?")
		}
		hasDelta := libraries.DeltaIn(libraries.CatalogDir, home.GetVersion(), home.GetScala()) != nil
		out.Homes = append(out.Homes, &clusterpb.HomeLibraries{Spark: home, Versions: versions, Problems: problems,
			DeltaForCatalogs: hasDelta})
	}
	for _, dir := range c.confDirs() {
		defaults, _ := config.ReadPropertiesFile(filepath.Join(dir, "spark-defaults.conf")) // it is optional
		out.IoEncryption = out.IoEncryption || strings.EqualFold(defaults["spark.io.encryption.enabled"], "true")
		out.CometShuffle = out.CometShuffle || strings.Contains(defaults["spark.shuffle.manager"], ".comet.")
	}
	return out
}
