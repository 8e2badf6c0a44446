package bench

// warmUpScripts is how many scripts precede the measured ones, while the server's JVMs compile their code.
const warmUpScripts = 5

// warmServer measures what sessions pay for their independence: later scripts on a running server, and queries that
// check a table for changes. Compare the results with those of another version of clusterd.
func (n *notebookBench) warmServer() {
	const python = `eval "$(clusterctl env --connect)"; python3 `
	n.copyProgram("first_cells", "cells.py")
	n.copyProgram("repeated_query", "repeated.py")
	cells := cellTimes{}
	for round := range warmUpScripts + n.Jobs {
		output := n.run(python + `cells.py "$SPARK_REMOTE"`)
		if round >= warmUpScripts {
			cells.add(output, 0)
		}
	}
	for _, cell := range []string{"query", "table", "udf", "total"} {
		n.lines = append(n.lines, cells[cell].Line("later script, "+cell, Bounds{}))
	}
	queries := cellTimes{}
	queries.add(n.run(python+`repeated.py "$SPARK_REMOTE"`), 0)
	for _, table := range []string{"unpartitioned", "all_partitions", "one_partition"} {
		n.lines = append(n.lines, queries[table].Line("repeated query on 1,000 files, "+table, Bounds{}))
	}
}
