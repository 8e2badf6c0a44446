package bench

import (
	"time"

	"github.com/firesteel/firesteel/test/harness/proc"
	"github.com/firesteel/firesteel/test/testutil/testtool/scope"
)

const (
	// deltaStatementGoal is a ratio to stock Spark with Delta Lake as its default format.
	deltaStatementGoal = 1.05
	// deltaWarmUpRounds precede the measured rounds, while the JVMs compile their code.
	deltaWarmUpRounds = 2
)

// deltaStatements alternates between a warm server with a group's catalog and a warm stock server.
func (n *notebookBench) deltaStatements() {
	const program = "delta_statements"
	n.createGroupCatalog()
	n.copyProgram(program, "statements.py")
	own := cellTimes{}
	stock := cellTimes{}
	scope.Must(n.t, n.withStockServer(func(run *proc.Run, url string, _ time.Duration) error {
		for round := range deltaWarmUpRounds + n.Jobs {
			ofOwn := n.run(`eval "$(clusterctl env --connect)"; python3 statements.py "$SPARK_REMOTE"`)
			ofStock, err := n.runOnStock(run, program, url)
			if err != nil {
				return err
			}
			if round >= deltaWarmUpRounds {
				own.add(ofOwn, 0)
				stock.add(ofStock, 0)
			}
		}
		return nil
	}))
	for _, statement := range []string{"append", "query"} {
		n.lines = append(n.lines, own[statement].Line(statement, Bounds{}),
			stock[statement].Line("stock Spark, "+statement, Bounds{}))
		n.compare(statement, own[statement], stock[statement], deltaStatementGoal)
	}
}
