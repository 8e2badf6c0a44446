package setup

import (
	"os"
	"path/filepath"
	"testing"

	"github.com/firesteel/firesteel/rpc/authority"
	"github.com/firesteel/firesteel/spark/libraries"
)

// provideDelta gives a directory files with the names and sizes of Delta Lake's jars for some versions of Spark.
func (f *fixture) provideDelta(dir string, versions ...string) {
	for _, version := range versions {
		spark, err := libraries.FindSpark(version)
		f.must(err)
		set, err := libraries.For(libraries.Delta, spark.Version, spark.Scala)
		f.must(err)
		for _, jar := range set.Jars {
			f.write(filepath.Join(dir, jar.File()), "")
			f.must(os.Truncate(filepath.Join(f.root, dir, jar.File()), jar.Bytes))
		}
	}
}

func TestDeltaIsInstalledOutsideTheSparkHome(t *testing.T) {
	const name = "delta for 4.3.0"
	f := newMember(t, authority.Worker)
	f.remove(libraries.CatalogDir)
	f.program("clusterctl", `[ "$1" != libraries ]`)
	f.contains(f.succeeds(Config{}), "Delta Lake not installed")
	f.ran("libraries download --spark-home " + spark43 + " --to=" + libraries.CatalogDir + " delta\n")

	offline := Config{From: f.root + "/files"}
	f.contains(f.succeeds(offline), "fill that directory again with clusterd setup --download")
	f.provideDelta("/files", "4.3.0")
	f.contains(f.succeeds(offline), "checksum mismatch")
	f.plans(Config{}, name)
	f.provideDelta(libraries.CatalogDir, "4.3.0")
	f.plans(Config{})
}

func TestStorageWithLocalLocksIsRejected(t *testing.T) {
	f := newMember(t, authority.Worker)
	f.store("spark.firesteel.storage.dir", "/mnt/shared/firesteel")
	f.write("/mnt/shared/other", "")
	f.mounts = []string{"/mnt/shared"}
	f.write("/proc/self/mounts", "files:/a "+f.root+"/mnt/shared nfs rw,nolock 0 0\n")
	f.rejects(Config{}, "file locks not shared")
}
