// Package libraries defines the named sets of jars that clusterctl adds to a Spark home, and finds
// out which libraries a home has.
package libraries

import (
	"cmp"
	"crypto/sha256"
	_ "embed"
	"fmt"
	"slices"
	"strconv"
	"strings"
	"sync"
)

//go:embed sets.txt
var setsText string

// Jar is a Maven artifact of a set.
type Jar struct {
	Group, Artifact, Version string
	Bytes                    int64
	SHA256                   string // in hexadecimal
}

// Coordinates returns group:artifact:version.
func (j Jar) Coordinates() string { return j.Group + ":" + j.Artifact + ":" + j.Version }

// File returns the name of the jar in a Spark home.
func (j Jar) File() string { return j.Artifact + "-" + j.Version + ".jar" }

// Verify returns an error unless some content has the jar's checksum.
func (j Jar) Verify(content []byte) error {
	if fmt.Sprintf("%x", sha256.Sum256(content)) != j.SHA256 {
		return fmt.Errorf("checksum mismatch: the source's %s does not have the SHA-256 %s; use another source",
			j.File(), j.SHA256)
	}
	return nil
}

// Set is a library and its dependencies, for one feature release of Spark and one Scala version.
type Set struct {
	Name string
	Jars []Jar // the library itself is the first

	release, scala string
	firstPatch     int
}

// sets returns all sets, ordered by name and Spark version. TestSetsAreComplete checks the file.
var sets = sync.OnceValue(func() (all []Set) {
	jars := map[string]Jar{}
	for line := range strings.Lines(setsText) {
		switch f := strings.Fields(line); f[0] {
		case "jar":
			id := strings.Split(f[1], ":")
			size, _ := strconv.ParseInt(f[2], 10, 64)
			jars[f[1]] = Jar{Group: id[0], Artifact: id[1], Version: id[2], Bytes: size, SHA256: f[3]}
		case "set":
			s := Set{Name: f[1], scala: f[3]}
			s.release, s.firstPatch = splitVersion(f[2])
			for _, coordinates := range f[4:] {
				s.Jars = append(s.Jars, jars[coordinates])
			}
			all = append(all, s)
		}
	}
	return all
})

// splitVersion returns "4.2" and 1 for 4.2.1 or 4.2.1-preview.
func splitVersion(version string) (release string, patch int) {
	var major, minor int
	_, _ = fmt.Sscanf(version, "%d.%d.%d", &major, &minor, &patch) // missing parts are 0
	return fmt.Sprint(major, ".", minor), patch
}

// Names returns the sorted names of the sets.
func Names() (names []string) {
	for _, s := range sets() {
		names = append(names, s.Name)
	}
	return slices.Compact(names)
}

// otherNames has the usual other names of sets.
var otherNames = map[string]string{"postgres": "postgresql", "s3a": "s3", "delta-lake": "delta", "deltalake": "delta"}

// Normalize returns the distinct sets that arguments such as "S3,postgres" name. An unknown name is kept.
func Normalize(args []string) (names []string) {
	for _, name := range strings.Fields(strings.ReplaceAll(strings.ToLower(strings.Join(args, " ")), ",", " ")) {
		if name = cmp.Or(otherNames[name], name); !slices.Contains(names, name) {
			names = append(names, name)
		}
	}
	return names
}

// CheckName returns an error unless a set of that name exists for some Spark version.
func CheckName(name string) error {
	if !slices.Contains(Names(), name) {
		return fmt.Errorf("unknown library set %q: use %s", name, strings.Join(Names(), ", "))
	}
	return nil
}

// For returns the set of a name for a version of Spark and Scala. The error lists the combinations
// that exist.
func For(name, spark, scala string) (Set, error) {
	if err := CheckName(name); err != nil {
		return Set{}, err
	}
	release, patch := splitVersion(spark)
	for _, s := range slices.Backward(sets()) {
		if s.Name == name && s.release == release && s.scala == scala && s.firstPatch <= patch {
			return s, nil
		}
	}
	return Set{}, fmt.Errorf("library set %s is not available for Spark %s with Scala %s; it exists for Spark %s",
		name, spark, scala, strings.Join(Releases(name), ", "))
}

// Releases describes the Spark releases that have a set, such as "4.1" or "4.0 from 4.0.1".
func Releases(name string) (all []string) {
	first, scalas := map[string]int{}, map[string][]string{}
	for _, s := range sets() {
		if s.Name != name || slices.Contains(scalas[s.release], s.scala) {
			continue
		}
		if scalas[s.release] == nil {
			all, first[s.release] = append(all, s.release), s.firstPatch
		}
		scalas[s.release] = append(scalas[s.release], s.scala)
	}
	for i, release := range all {
		if first[release] > 0 {
			all[i] += fmt.Sprintf(" from %s.%d", release, first[release])
		}
		if strings.HasPrefix(release, "3.") && len(scalas[release]) == 1 { // Spark 4 has one Scala version
			all[i] += " with Scala " + scalas[release][0]
		}
	}
	return all
}
