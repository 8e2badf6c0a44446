package installation

import (
	"archive/zip"
	"crypto/sha256"
	"fmt"
	"os"
	"path/filepath"
	"slices"
	"strings"

	"github.com/firesteel/firesteel/spark/sparkenv"
)

// coreJars are the prefixes of libraries that every supported Spark needs. Sites add and remove other jars.
var coreJars = []string{
	"spark-core_", "spark-launcher_", "spark-network-common_", "spark-network-shuffle_", "spark-unsafe_",
	"spark-kvstore_", "spark-sql_", "spark-catalyst_", "scala-library-", "scala-reflect-", "scala-xml_",
	"hadoop-client-api-", "hadoop-client-runtime-", "slf4j-api-", "log4j-api-", "log4j-core-", "netty-buffer-",
	"netty-common-", "netty-handler-", "jackson-databind-", "jackson-module-scala_", "json4s-core_",
	"commons-lang3-", "metrics-core-", "kryo-shaded-", "janino-", "py4j-", "xbean-asm",
}

func listJars(home string) (listing, error) {
	dir := filepath.Join(home, "jars")
	entries, err := os.ReadDir(dir)
	var names []string
	for _, e := range entries {
		if strings.HasSuffix(e.Name(), ".jar") {
			names = append(names, e.Name())
		}
	}
	return list(dir, names), err
}

// checkJars returns an error if a core library is corrupt, or has disappeared. One that the home never had may be
// elsewhere on the class path, as Hadoop is for some distributions.
func checkJars(now, before listing) error {
	for _, prefix := range coreJars {
		names := now.withPrefix(prefix)
		if len(names) == 0 && len(before.withPrefix(prefix)) > 0 {
			return fmt.Errorf("jars/%s*.jar is missing; restore it, or reload the worker to run without it", prefix)
		}
		for _, name := range names {
			jar, err := zip.OpenReader(filepath.Join(now.dir, name))
			if err != nil {
				return fmt.Errorf("cannot read jars/%s: %w", name, err)
			}
			jar.Close()
		}
	}
	return nil
}

func (l listing) withPrefix(prefix string) (names []string) {
	for name := range l.files {
		if strings.HasPrefix(name, prefix) {
			names = append(names, name)
		}
	}
	slices.Sort(names)
	return names
}

// startupConf returns a digest of the files of a home that a worker loads only when it starts.
func startupConf(home string) string {
	var all []string
	for _, name := range []string{"spark-env.sh", "java-opts"} {
		text, _ := sparkenv.ReadConfFile(filepath.Join(home, "conf", name)) // an unreadable file counts as missing
		all = append(all, string(text))
	}
	return fmt.Sprintf("%x", sha256.Sum256([]byte(strings.Join(all, "\x00"))))
}
