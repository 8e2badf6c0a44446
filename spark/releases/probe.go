package releases

import (
	"fmt"
	"regexp"
	"slices"
	"strconv"

	"github.com/firesteel/firesteel/spark/javaser"
)

// ProbeClass is a class of Spark whose serialVersionUID differs between feature releases, even if
// they share a build. The exception is 3.5.0, which has the number of 3.4 (see Ambiguous). The class
// never occurs in a message of the deploy protocol.
//
// A peer reveals its own when asked (ClassQuestion).
const ProbeClass = "org.apache.spark.TaskContext"

// noGuess is not the serialVersionUID of any known class, so the answer to a question with it has
// the number of the peer.
const noGuess = 1

// probeField is the additional field of a question. It sorts after the one of CheckExistence,
// "name".
const probeField = "probe"

// ClassQuestion returns an ask to a peer's endpoint verifier that determines its release without a side
// effect. It is a CheckExistence with an additional field that contains the java.lang.Class of
// a serializable class, such as ProbeClass, with a guessed serialVersionUID (0: none).
//
// Java ignores a field that a class does not have, but first compares the number of every class to
// which the field refers. So a peer with the guessed number answers as to any CheckExistence and
// logs nothing. Any other fails with an exception that contains its own number (ReadClassAnswer). Tried
// with Spark's own Worker and driver of 3.4 to 4.3. See docs/internals/spark-protocol.md, "Releases".
func (t *Table) ClassQuestion(endpoint, className string, guess int64) (*javaser.Object, error) {
	plain, err := t.Class(checkExistence)
	if err != nil {
		return nil, err
	}
	if guess == 0 {
		guess = noGuess
	}
	class := *plain
	class.Fields = append(slices.Clone(plain.Fields), javaser.Field{Name: probeField, Type: "Ljava/lang/Class;"})
	q := javaser.New(&class)
	if err := q.Set("name", endpoint); err != nil {
		return nil, fmt.Errorf("ask for a release: %w", err)
	}
	probe := &javaser.Class{Desc: &javaser.ClassDesc{Name: className, SUID: guess, Flags: javaser.FlagSerializable}}
	if err := q.Set(probeField, probe); err != nil {
		return nil, fmt.Errorf("ask for a release: %w", err)
	}
	return q, nil
}

// mismatch matches the text of java.io.ObjectStreamClass.initNonProxy for a class with another
// serialVersionUID.
var mismatch = regexp.MustCompile(`InvalidClassException: (\S+)` +
	`; local class incompatible: stream classdesc serialVersionUID = -?\d{1,19}, local class serialVersionUID = ` +
	`(-?\d{1,19})\b`)

// ReadClassAnswer returns the peer's number from the text with which it refused a ClassQuestion.
func ReadClassAnswer(className, text string) (suid int64, ok bool) {
	m := mismatch.FindStringSubmatch(text)
	if m == nil || m[1] != className {
		return 0, false
	}
	suid, err := strconv.ParseInt(m[2], 10, 64)
	return suid, err == nil
}

// WriteAnswer returns the text with which a Spark process with the given ProbeClass refuses a
// question with another number. Tests that stand in for Spark use it.
func WriteAnswer(asked, probe int64) string {
	return fmt.Sprintf("java.io.InvalidClassException: %s; local class incompatible: stream classdesc "+
		"serialVersionUID = %d, local class serialVersionUID = %d", ProbeClass, asked, probe)
}

// Guess returns the number of ProbeClass in the newest release that the build may have, or 0 if
// none is known.
func (b Build) Guess() (probe int64) {
	version := ""
	for _, x := range b.Alternatives() {
		if t, ok := ForBuild(x); ok && (version == "" || CompareVersions(t.newest().Version, version) > 0) {
			version, probe = t.newest().Version, t.newest().ProbeSUID
		}
	}
	return probe
}

// GuessAmong is Guess for a cluster whose workers have announced these labels: it prefers the newest
// release that they have installed.
func (b Build) GuessAmong(announced []string) (probe int64) {
	for _, r := range slices.Backward(ofBuild(b)) {
		if r.installed(announced) {
			return r.ProbeSUID
		}
	}
	return b.Guess()
}

// ProbeOf returns the number of ProbeClass in the latest patch release of a feature release of a
// build, or 0 if it is unknown.
func ProbeOf(b Build, featureRelease string) (probe int64) {
	for _, t := range load() {
		for _, r := range t.releases {
			if slices.Contains(b.Alternatives(), t.build) && minor(r.Version) == featureRelease {
				probe = r.ProbeSUID
			}
		}
	}
	return probe
}

// Ambiguous reports whether several feature releases of a build have this ProbeClass. Their task
// classes tell them apart (AskTasks).
func Ambiguous(b Build, probe int64) bool {
	list := withProbe(b, probe)
	return slices.ContainsFunc(list, func(r known) bool { return r.label != list[0].label })
}
