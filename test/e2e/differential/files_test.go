//go:build realspark

package differential

import (
	"errors"
	"fmt"
	"maps"
	"os"
	"path/filepath"
	"regexp"
	"strings"
	"testing"

	"github.com/firesteel/firesteel/test/harness/reference"
	"github.com/firesteel/firesteel/test/harness/spark"
)

// The forms in which repeated.py runs on the day $DAY.
const (
	repeated      = " repeated.py $DIR $DAY"
	streamsOnly   = repeated + " streams"
	oneExecutor   = " --conf spark.cores.max=1"
	withUpload    = " --files rates.txt"
	onLaptop      = "HOME=$PWD/laptop $SPARK_HOME/bin/spark-submit --master 'local[1]'" + repeated + " 2>stderr"
	inNotebook    = useConnect + "python3" + streamsOnly
	classicJob    = "clusterctl submit" + oneExecutor + streamsOnly
	withConnect   = "clusterctl submit --connect --job-dir schedule-client" + withUpload + repeated
	inFreshDir    = "clusterctl submit --connect" + streamsOnly
	jar           = " --class Repeated $DIR/../repeated.jar $DIR $DAY"
	bySparkSubmit = `eval "$(clusterctl env)"; $SPARK_HOME/bin/spark-submit --deploy-mode cluster` + oneExecutor + jar +
		" >out 2>&1\nclusterctl logs --follow $(grep -o 'driver-[0-9-]*' out | head -n 1)"
)

func twoScheduledRuns(name, arguments string) []string {
	form := "clusterctl schedule create " + name + " --replace --cron '0 0 29 2 *'" + arguments +
		"\nclusterctl schedule run --follow " + name
	return []string{form, form}
}

var days = []string{"monday", "tuesday", "wednesday"}

// repetitions have the form of each run. If isMoved is set, a later run has its checkpoints in another directory.
var repetitions = []struct {
	name    string
	forms   []string
	parts   string // matches the parts that each run has
	isMoved bool
}{
	{name: "a schedule", forms: twoScheduledRuns("classic", oneExecutor+withUpload+repeated)},
	{name: "a job and its schedule",
		forms: []string{withConnect, twoScheduledRuns("client", " --connect"+withUpload+repeated)[0]}},
	{name: "a job and a notebook", parts: "sink",
		forms: []string{"clusterctl submit --connect --job-dir @notebook" + streamsOnly, inNotebook}},
	{name: "the schedule of a jar", parts: "position|other sink", forms: twoScheduledRuns("jar", oneExecutor+jar)},
	{name: "two directories and a notebook", parts: "sink", forms: []string{classicJob, inFreshDir, inNotebook},
		isMoved: true},
	{name: "spark-submit", parts: "other sink", forms: []string{bySparkSubmit, bySparkSubmit}, isMoved: true},
}

var howToStartOver = regexp.MustCompile(
	`^Checkpoint moved.*To continue.*To start over.*(clusterctl storage remove \S+)\.`)

// TestRepeatedScriptsKeepTheirFiles compares a script without a project with its runs on a laptop. A stream whose
// checkpoint has moved must fail, and name the remedy.
func TestRepeatedScriptsKeepTheirFiles(t *testing.T) {
	o := &runOracle{release: releaseOfServers(t)}
	site := o.start(t)
	source, err := os.ReadFile("testdata/repeated.py")
	check(t, err)
	site.Ana.Write("repeated.py", string(source))
	source, err = os.ReadFile("testdata/Repeated.java")
	check(t, err)
	check(t, spark.WriteJar(t.Context(), site.SharedOutside()+"/repeated.jar", "sum", source,
		spark.Class{Name: "Repeated", Source: string(source), Release: o.release}))
	var want []map[string]string
	for day := range 2 {
		want = append(want, o.runDay(t, site, "laptop", day, onLaptop))
	}
	if got := want[1]["position"]; got != "monday,tuesday," {
		t.Fatalf("on the laptop, the second position is %q", got)
	}
	for i, r := range repetitions {
		t.Run(r.name, func(t *testing.T) {
			name := fmt.Sprint("repetition", i)
			parts := regexp.MustCompile(r.parts)
			var got map[string]string
			for day, form := range r.forms {
				got = o.runDay(t, site, name, day, form)
				expected := maps.Clone(want[min(day, 1)]) // a third run must fail
				maps.DeleteFunc(expected, func(part, _ string) bool { return !parts.MatchString(part) })
				for part, value := range expected {
					mustFail := r.isMoved && day > 0
					if mustFail && !howToStartOver.MatchString(got[part]) {
						t.Fatalf("%s, %s = %s, want an error with the remedy", days[day], part, got[part])
					} else if !mustFail && got[part] != value {
						t.Errorf("%s, %s = %s, want %s", days[day], part, got[part], value)
					}
				}
			}
			if r.isMoved {
				maps.DeleteFunc(got, func(part, _ string) bool { return !parts.MatchString(part) })
				o.checkStartOver(t, site, name, r.forms, got)
			}
		})
	}
}

// runDay adds the input of a day, and returns what a run then prints.
func (o *runOracle) runDay(t *testing.T, site *reference.Deployment, name string, day int,
	form string) map[string]string {
	for _, dir := range []string{name, name + "/landing"} {
		path := filepath.Join(site.SharedOutside(), dir)
		check(t, errors.Join(os.MkdirAll(path, 0o777), os.Chmod(path, 0o777)))
	}
	const prepare = `echo $DAY | tee rates.txt >$DIR/landing/$DAY`
	return statesIn(o.runIn(t, site.Shared()+"/"+name, site.Ana.Account, "DAY="+days[day]+"\n"+prepare+"\n"+form))
}

// checkStartOver follows the errors of the last run, and repeats it.
func (o *runOracle) checkStartOver(t *testing.T, site *reference.Deployment, name string, forms []string,
	refusals map[string]string) {
	for _, refusal := range refusals {
		site.Ana.Output(howToStartOver.FindStringSubmatch(refusal)[1])
	}
	for _, sink := range []string{"orders", "copies"} {
		check(t, os.RemoveAll(site.SharedOutside()+"/"+name+"/"+sink))
	}
	last := len(forms) - 1
	want := "['" + strings.Join(days[:last+1], "', '") + "']"
	got := o.runDay(t, site, name, last, forms[last])
	for part := range refusals {
		if got[part] != want {
			t.Errorf("after starting over, %s = %s, want %s", part, got[part], want)
		}
	}
}
