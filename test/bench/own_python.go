package bench

import (
	"fmt"

	"github.com/firesteel/firesteel/test/harness/pythons"
)

// Goals of a session's own Python, as ratios.
const (
	cachedEnvironmentGoal = 1.2 // to the worker's own Python
	projectChangeGoal     = 0.3 // to a new server
)

// ownPython measures the first UDF of sessions with a project. Each round adds another package, which no worker has.
func (n *notebookBench) ownPython() {
	n.site.UseMirrors(pythons.Find(n.t))
	n.run("mkdir shop; echo inflection >shop/requirements.txt")
	n.copyProgram("project_bench", "shop/bench.py")
	inProject := func(args string) string { return n.run("cd shop; ../venv/bin/python bench.py " + args) }
	withOwn := func() string { return n.run(`eval "$(clusterctl env --connect)"; python3 shop/bench.py own`) }
	inProject("project") // builds the environment
	withOwn()
	times, fresh := cellTimes{}, cellTimes{}
	packages := []string{"humanize", "tomli_w", "colorama", "editables", "pluggy"}
	for round, name := range packages[:min(n.Jobs, len(packages))] {
		times.add(withOwn(), 0)
		times.add(inProject("project"), 0)
		times.add(inProject("changes "+name), 0)
		// A setting of the JVM rules out a spare.
		fresh.add(n.run(fmt.Sprintf(`eval "$(clusterctl env --connect)"; `+
			`SPARK_REMOTE+=";server=new%d;spark.cores.max=1"; `+
			"python3 shop/bench.py own; clusterctl connect stop new%[1]d", round)), 0)
	}
	ratio := func(title string, own, other Samples, goal float64) {
		n.lines = append(n.lines, own.Line(title, Bounds{}),
			Most(title+" (ratio of medians)", "ratio", "x", ms(own.Median())/ms(other.Median()), goal, len(own)))
	}
	n.lines = append(n.lines, times["own"].Line("first UDF, worker's Python", Bounds{}),
		times["own_session"].Line("new session and its first UDF, worker's Python", Bounds{}),
		times["project_session"].Line("new session and its first UDF, cached environment", Bounds{}),
		fresh["own_session"].Line("new server and its first UDF", Bounds{}))
	ratio("first UDF, cached environment", times["project"], times["own"], cachedEnvironmentGoal)
	ratio("edit -> result", times["edit"], fresh["own_session"], projectChangeGoal)
	ratio("new package -> result", times["package"], fresh["own_session"], projectChangeGoal)
}
