package libraries

import (
	"fmt"
	"slices"
	"strings"
)

// SparkDownload is a version of Spark that clusterd setup can install.
type SparkDownload struct {
	Version, Scala string
	// SHA256 is that of the source archive of PySpark, which is a whole Spark home.
	SHA256 string
}

// sparkDownloads has the newest first. An entry is never removed, because clusters store their versions.
var sparkDownloads = []SparkDownload{
	{"4.3.0", "2.13", "e8c517948eff7088a7aa07449aa8eafa4a15a8d50319de2525a6fd26622476c6"},
	{"4.2.1", "2.13", "d79b7c8ee41e66a9202fe6f600ca90b931ca571ae9dbdf31c58d2672e5102da0"},
	{"4.1.4", "2.13", "bcbd5e18690cf79d438e97210ad06fb8d451a251bb77becc2b0418868d2acd73"},
	{"4.0.5", "2.13", "a0d44b0e7faf0458ad83b7aa664e7ed8b96beed8a55d66ce3b0dfac2309dfca6"},
	{"3.5.10", "2.12", "a1c89c22bd4ed5954441aa4bfc83227ba6a483a4b216785ee90d02e2a2b57017"},
	{"3.5.9", "2.12", "ea27adc39ddac9413b8951e45aa748cbed6c785971b81386efc41938f6243d93"},
}

// FindSpark returns the download of a version, such as 4.1.4, or the newest of a feature release, such as 4.1.
func FindSpark(version string) (SparkDownload, error) {
	var known []string
	for _, d := range sparkDownloads {
		if release, _ := splitVersion(d.Version); d.Version == version || release == version {
			return d, nil
		}
		known = append(known, d.Version)
	}
	return SparkDownload{}, fmt.Errorf("unknown Spark version %.40q: this version of Firesteel can install %s", version,
		strings.Join(known, ", "))
}

// NewestSparkWith returns the newest download for which all the named library sets exist.
func NewestSparkWith(sets []string) (SparkDownload, error) {
	for _, d := range sparkDownloads {
		if len(Available(sets, d.Version, d.Scala)) == len(sets) {
			return d, nil
		}
	}
	return SparkDownload{}, fmt.Errorf("no Spark version has all of the library sets %s: see clusterctl libraries list",
		strings.Join(sets, ", "))
}

// Available returns those of some library sets that exist for a version of Spark.
func Available(sets []string, spark, scala string) []string {
	return slices.DeleteFunc(slices.Clone(sets), func(name string) bool {
		_, err := For(name, spark, scala)
		return err != nil
	})
}
