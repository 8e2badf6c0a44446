package libraries

import (
	"cmp"
	"fmt"
	"maps"
	"os"
	"regexp"
	"slices"
	"strings"
)

var (
	// jarName matches an artifact and its version, after the group with which Ivy's copies begin.
	jarName = regexp.MustCompile(`^(?:[a-z]+(?:\.[a-z0-9]+)+_)?(.+?)-(\d+\.\d[^_]*)\.jar$`)
	// crossBuilt splits an artifact into a library and the versions of Spark and Scala that it needs.
	crossBuilt = regexp.MustCompile(`^(.+?)(?:[-_]?(\d\.\d))?(?:_(2\.1\d))?$`)

	// aliases maps other libraries to the library of a set that has the same classes.
	aliases = map[string]string{"bundle": "s3", "iceberg-aws-bundle": "s3", "aws-java-sdk-bundle": "aws-java-sdk-s3",
		"delta-core": "delta-spark"}
	// deltaReleases has the Spark release of each Delta Lake release whose artifact does not name one.
	deltaReleases = map[string]string{"2.0": "3.2", "2.1": "3.3", "2.2": "3.3", "2.3": "3.3", "2.4": "3.4",
		"3.0": "3.5", "3.1": "3.5", "3.2": "3.5", "3.3": "3.5", "4.0": "4.0"}
)

// jarFile is what the name of a jar reveals. Unknown fields are empty.
type jarFile struct{ name, library, version, spark, scala string }

func parseFile(name string) jarFile {
	m := jarName.FindStringSubmatch(name)
	if m == nil {
		return jarFile{name: name}
	}
	parts := crossBuilt.FindStringSubmatch(m[1])
	f := jarFile{name: name, library: cmp.Or(aliases[parts[1]], parts[1]), version: m[2], spark: parts[2],
		scala: parts[3]}
	switch release, _ := splitVersion(f.version); {
	case f.library == "delta-spark":
		f.spark = cmp.Or(f.spark, deltaReleases[release])
	case strings.HasSuffix(f.library, "-kafka-0-10"):
		f.spark = release
	}
	return f
}

// Files returns the sorted names of the jars in a directory.
func Files(dir string) (names []string, err error) {
	entries, err := os.ReadDir(dir)
	for _, e := range entries {
		if strings.HasSuffix(e.Name(), ".jar") {
			names = append(names, e.Name())
		}
	}
	return names, err
}

// Versions returns the version of each set's library among jars, whoever has added it.
func Versions(files []string) map[string]string {
	setOf, versions := map[string]string{}, map[string]string{}
	for _, s := range sets() {
		setOf[parseFile(s.Jars[0].File()).library] = s.Name
	}
	for _, name := range files {
		if f := parseFile(name); setOf[f.library] != "" {
			versions[setOf[f.library]] = f.version
		}
	}
	return versions
}

// Mismatches describes the libraries among a home's jars that do not fit its Spark or each other.
// It knows only the libraries of the sets, and judges by file names.
func Mismatches(files []string, spark, scala string) (found []string) {
	known, seen := map[string]bool{"hadoop-client-api": true}, map[string]jarFile{}
	release, _ := splitVersion(spark)
	fits := map[string]bool{} // a set can have a jar that was built for another release
	for _, s := range sets() {
		for _, j := range s.Jars {
			known[parseFile(j.File()).library] = true
			fits[j.File()] = fits[j.File()] || s.release == release
		}
	}
	for _, name := range slices.Sorted(slices.Values(files)) {
		f := parseFile(name)
		switch {
		case !known[f.library]:
			continue
		case f.scala != "" && f.scala != scala:
			found = append(found, fmt.Sprintf("%s is built for Scala %s, not %s", name, f.scala, scala))
		case f.spark != "" && f.spark != release && !fits[name]:
			found = append(found, fmt.Sprintf("%s is built for Spark %s, not %s", name, f.spark, release))
		}
		other, ok := seen[f.library]
		if ok && (other.version != f.version || other.spark != f.spark || other.scala != f.scala) {
			found = append(found, fmt.Sprintf("%s and %s have different versions of the same classes", other.name,
				name))
		}
		seen[f.library] = f
	}
	return append(found, s3Mismatches(seen)...)
}

// s3Mismatches checks that S3A has its own version of Hadoop, and the right generation of the SDK.
func s3Mismatches(byLibrary map[string]jarFile) (found []string) {
	s3a, hadoop := byLibrary["hadoop-aws"], byLibrary["hadoop-client-api"]
	if s3a.name == "" {
		return nil
	}
	if hadoop.name != "" && hadoop.version != s3a.version {
		found = append(found, fmt.Sprintf("%s does not match Spark's Hadoop %s", s3a.name, hadoop.version))
	}
	sdk, generation := "s3", 2
	if release, _ := splitVersion(s3a.version); release < "3.4" {
		sdk, generation = "aws-java-sdk-s3", 1
	}
	if byLibrary[sdk].name == "" {
		found = append(found, fmt.Sprintf("%s requires version %d of the AWS SDK, which is missing", s3a.name,
			generation))
	}
	return found
}

// Inspect returns the Versions of a jars directory, and its Mismatches and incomplete sets.
func Inspect(dir, spark, scala string) (versions map[string]string, problems []string) {
	files, err := Files(dir)
	if err != nil {
		return nil, []string{err.Error()}
	}
	problems = Mismatches(files, spark, scala)
	record, err := ReadRecord(dir)
	if err != nil {
		problems = append(problems, err.Error())
	}
	for _, name := range slices.Sorted(maps.Keys(record.Sets)) {
		absent := func(file string) bool { return !slices.Contains(files, file) }
		if i := slices.IndexFunc(record.Sets[name], absent); i >= 0 {
			problems = append(problems, fmt.Sprintf("set %s is incomplete: %s is missing", name, record.Sets[name][i]))
		}
	}
	if unused := record.Unused(); len(unused) > 0 {
		problems = append(problems, "an interrupted clusterctl libraries command may have left "+unused[0])
	}
	return Versions(files), problems
}
