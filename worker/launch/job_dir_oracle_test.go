package launch

import (
	"errors"
	"flag"
	"fmt"
	"maps"
	"math/rand/v2"
	"os"
	"slices"
	"strings"
	"testing"
)

// The oracle is the laptop: a script that runs three times, with an edit between the runs, must print the same and
// leave the same files on a cluster. Otherwise a line of its log must name the difference. The oracle of package pyenv
// compares the contents of projects, and TestSparkSeesTheLaptopsTimes in package e2e what Spark observes.

var behaviorSeeds = flag.Int("behavior-seeds", 1, "how many pairs of generated scripts to compare in each situation")

// observation is a part of a script: the body of a function, whose result is printed.
type observation struct {
	name, code string
	// excuse matches the line of the log that names a difference; "" if there must be none.
	excuse string
	// withoutInput is set if it needs no file of the project.
	withoutInput bool
}

var observations = []observation{
	{name: "counter", code: `return append(Path("position"))`, withoutInput: true},
	{name: "existence", code: `existed = os.path.exists("out/sales"); append(Path("out/sales/rows")); return existed`,
		withoutInput: true},
	{name: "empty directory",
		code:         `existed = os.path.isdir("done"); os.makedirs("done", exist_ok=True); return existed`,
		withoutInput: true},
	{name: "below __file__", code: `return append(Path(__file__).parent / "out/beside")`, withoutInput: true},
	{name: "working directory",
		code: `return Path(__file__).resolve().parent == Path.cwd(), os.path.basename(__file__)`, withoutInput: true},
	{name: "hidden output", code: `return append(Path(".state/offset"))`, withoutInput: true},
	{name: "hidden input", code: `return os.path.exists(".env")`, excuse: `\.env is not sent`},
	{name: "listing", code: `return sorted(glob.glob("[!_]*")), sorted(os.listdir("exports"))`},
	{name: "hidden listing", code: `return [n for n in os.listdir() if n.startswith(".firesteel")]`,
		excuse: `hidden entries .*\.firesteel-job`},
	{name: "module", code: `import rules; return rules.RATE`},
	{name: "times",
		code: `return {n: os.stat(n).st_mtime_ns for n in sorted(glob.glob("exports/*")) + ["prices.csv"]}`},
	{name: "script time", code: `return os.stat(__file__).st_mtime_ns`},
	{name: "directory time", code: `return os.stat("exports").st_mtime_ns`},
	{name: "newest", code: `return max(sorted(glob.glob("exports/*")), key=os.path.getmtime)`},
	{name: "rebuild", code: `total = Path("total.txt")
    stale = not total.exists() or os.stat("prices.csv").st_mtime_ns > total.stat().st_mtime_ns
    if stale:
        total.write_text(Path("prices.csv").read_text())
    return stale, total.read_text()`},
	{name: "watermark", code: `mark = Path("mark")
    since = mark.stat().st_mtime_ns if mark.exists() else 0
    mark.touch()
    return [n for n in sorted(glob.glob("exports/*")) if os.stat(n).st_mtime_ns > since]`},
	{name: "modes",
		code: `return [oct(os.stat(n).st_mode) for n in ("tool.sh", "secret.txt", "frozen.txt", "private")]`},
	{name: "link content", code: `return Path("current/rates").read_text()`},
	{name: "link", code: `return os.path.islink("current")`, excuse: `Symbolic links .*: current`},
	{name: "consumed input", code: `names = sorted(glob.glob("inbox/*"))[:1]
    for name in names:
        append(Path("out/consumed")); os.remove(name)
    return names`},
	{name: "marker", code: `new = [d for d in sorted(glob.glob("landing/*")) if not os.path.exists(f"{d}/{MARKER}")]
    for partition in new:
        Path(partition, MARKER).write_text("done")
    return [(d, sorted(os.listdir(d))) for d in new]`},
	{name: "home", code: `return append(Path("~/reports/q4.csv").expanduser())`,
		excuse: `~ .* stay on that host`, withoutInput: true},
	{name: "cache", code: `return append(Path("~/.cache/model/weights").expanduser())`,
		excuse: `Caches deleted: ~/\.cache|~ .* stay on that host`},
}

const scriptHeader = `import glob, os
from pathlib import Path
def append(path):
    path.parent.mkdir(parents=True, exist_ok=True)
    with path.open("a") as file:
        file.write("x")
    return path.read_text()
`

// firstProject creates the project. Its exports are not in alphabetical order, and two of them share a second.
const firstProject = `mkdir -p exports inbox landing/dt=00 v1 private
touch requirements.txt .env tool.sh secret.txt frozen.txt
chmod 750 tool.sh; chmod 600 secret.txt; chmod 444 frozen.txt; chmod 700 private
echo 3 >prices.csv; echo 'RATE = 0' >rules.py; echo 1 >landing/dt=00/a.csv; echo 1 >v1/rates; ln -s v1 current
for name in inbox/a inbox/b inbox/c inbox/d exports/feb exports/mar exports/apr; do echo 1 >$name; done
touch -d @1700000000 exports/feb; touch -d @1710000000.25 exports/mar; touch -d @1710000000.5 exports/apr
touch -d @1720000000.1 rules.py`

// edits change a project before run $N. $NOW is the same time for the laptop and for the copy that is packed.
var edits = []string{
	`echo 10$N >prices.csv; touch -d $NOW prices.csv`,
	`touch -d $NOW prices.csv`,
	`echo 20$N >prices.csv; touch -d @160000000$N prices.csv`, // restored from a backup
	`echo 1 >exports/new$N; touch -d $NOW exports/new$N exports`,
	`echo 1 >exports/old$N; touch -d @150000000$N exports/old$N; touch -d $NOW exports`,
	`echo 1 >exports/next$N; touch -d @400000000$N exports/next$N; touch -d $NOW exports`,
	`rm -f exports/feb; touch -d $NOW exports`,
	`echo 1 >inbox/0$N`,
	`chmod 7${N}0 tool.sh`,
	`echo $N >v1/rates`,
}

// everyEdit adds input, and changes a module without changing its size or the second of its time.
const everyEdit = `mkdir landing/dt=0$N; echo 1 >landing/dt=0$N/a.csv
echo "RATE = $N" >rules.py; touch -d @1720000000.$N rules.py`

// generated is a script, and the edits before its second and third run.
type generated struct {
	observations []observation
	marker       string
	edits        []string
}

// generateScripts returns two scripts, which have all observations between them.
func generateScripts(random *rand.Rand) (pair [2]generated) {
	markers := []string{"_DONE", "_SUCCESS", "done.txt", "a.csv.processed", "DONE"}
	for i, index := range random.Perm(len(observations)) {
		pair[i%2].observations = append(pair[i%2].observations, observations[index])
	}
	for i := range pair {
		pair[i].marker = markers[random.IntN(len(markers))]
		for range 2 {
			commands := []string{everyEdit}
			for _, index := range random.Perm(len(edits))[:len(edits)/2] {
				commands = append(commands, edits[index])
			}
			pair[i].edits = append(pair[i].edits, strings.Join(commands, "\n"))
		}
	}
	return pair
}

func (g generated) script() string {
	var text strings.Builder
	fmt.Fprintf(&text, "%sMARKER = %q\n", scriptHeader, g.marker)
	for _, o := range g.observations {
		fmt.Fprintf(&text, "def observe():\n    %s\nprint(%q, observe(), sep=': ')\n", o.code, o.name)
	}
	return text.String()
}

func TestGeneratedScriptsBehaveAsOnTheLaptop(t *testing.T) {
	t.Parallel()
	tools := newLaptopTools(t)
	for i, s := range situations {
		for seed := range *behaviorSeeds {
			for half, g := range generateScripts(rand.New(rand.NewPCG(uint64(seed), uint64(i)))) {
				t.Run(fmt.Sprintf("%s/%d/%d", s.name, seed, half), func(t *testing.T) {
					t.Parallel()
					compareWithLaptop(t, tools, s, g)
				})
			}
		}
	}
}

func compareWithLaptop(t *testing.T, tools laptopTools, s situation, g generated) {
	if s.lone {
		g.observations = slices.DeleteFunc(g.observations, func(o observation) bool { return !o.withoutInput })
	}
	l, c := tools.newLaptop(t, g.script()), newScriptCluster(t, s)
	var packed packedProject
	var logs string // the end of one run's log can name a difference in the next run
	for run := 1; run <= 3; run++ {
		if run > 1 && !s.oneDriver {
			l.edit(run, g.edits[run-2])
		}
		if run == 1 || !s.oneDriver {
			packed = l.pack()
		}
		got, log, err := c.run(run, packed)
		if s.mayFail && run == 2 && errors.Is(err, errEarlierOutput) {
			continue // it has not started over, and the laptop skips the run too
		} else if err != nil {
			t.Fatalf("run %d: %v\n%s", run, err, log)
		}
		want := l.run()
		logs += packed.messages + log
		for _, o := range g.observations {
			if got[o.name] != want[o.name] && !isNamed(o.excuse, logs) {
				t.Errorf("run %d, %s: the cluster prints %s, the laptop %s", run, o.name, got[o.name], want[o.name])
			}
		}
		if isNamed(`changed or deleted in the job directory: (inbox/\w+, )*[^i]`, log) {
			t.Errorf("run %d: the script changes only the inbox, but its log says:\n%s", run, log)
		}
	}
	retained, output := c.retained(), l.output()
	for _, name := range slices.Sorted(maps.Keys(output)) {
		inHome := strings.HasPrefix(name, "~/")
		if retained[name] != output[name] && (!inHome || os.Geteuid() == 0) {
			t.Errorf("after cleanup, %s has %q on the cluster, and %q on the laptop", name,
				retained[name], output[name])
		}
	}
	for name := range retained {
		if strings.HasPrefix(name, "~/.cache/") {
			t.Errorf("the storage has the cache %s", name)
		}
	}
}
