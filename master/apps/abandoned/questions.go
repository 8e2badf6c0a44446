package abandoned

import (
	"context"
	"errors"
	"fmt"

	"github.com/firesteel/firesteel/spark/javaser"
	"github.com/firesteel/firesteel/spark/messages"
	"github.com/firesteel/firesteel/spark/rpcenv"
	"github.com/firesteel/firesteel/spark/scala"
)

// Endpoints of a driver.
const (
	blockManagerMaster = "BlockManagerMaster"
	schedulerBackend   = "CoarseGrainedScheduler"
)

// Classes of the questions.
const (
	getMemoryStatus = "org.apache.spark.storage.BlockManagerMessages$GetMemoryStatus$"
	getPeers        = "org.apache.spark.storage.BlockManagerMessages$GetPeers"
	isExecutorAlive = "org.apache.spark.scheduler.cluster.CoarseGrainedClusterMessages$IsExecutorAlive"
)

// classes describes the questions. They are not in the release tables, whose contents identify a build.
var classes = []struct {
	name   string
	fields []javaser.Field
	suids  map[string]int64 // by Scala version; a driver that has another one logs an exception and names it
}{
	{getMemoryStatus, nil, map[string]int64{"2.12": 4458907399956321760, "2.13": -7426049479162355480}},
	{getPeers, []javaser.Field{{Name: "blockManagerId", Type: "Lorg/apache/spark/storage/BlockManagerId;"}},
		map[string]int64{"2.12": 8044101130603527006, "2.13": -4873462415686987346}},
	{isExecutorAlive, []javaser.Field{{Name: "executorId", Type: "Ljava/lang/String;"}},
		map[string]int64{"2.12": -1286214853198286117, "2.13": 7141610301448817105}},
}

// questions is the dialect of a driver, extended by classes.
type questions struct {
	scala.Dialect
	driver  *rpcenv.Peer
	classes map[string]*javaser.ClassDesc
}

func newQuestions(ctx context.Context, driver *rpcenv.Peer) (*questions, error) {
	table := driver.Dialect().Table
	if table == nil {
		return nil, errors.New("the driver's dialect is not known")
	}
	q := &questions{Dialect: table, driver: driver, classes: map[string]*javaser.ClassDesc{}}
	for _, c := range classes {
		suid, err := driver.AskClass(ctx, rpcenv.Verifier, c.name, c.suids[table.Scala()])
		if err != nil {
			return nil, fmt.Errorf("ask for the version of %s: %w", c.name, err)
		}
		q.classes[c.name] = &javaser.ClassDesc{Name: c.name, SUID: suid, Flags: javaser.FlagSerializable,
			Fields: c.fields}
	}
	return q, nil
}

// Class implements scala.Classes.
func (q *questions) Class(name string) (*javaser.ClassDesc, error) {
	if c, ok := q.classes[name]; ok {
		return c, nil
	}
	return q.Dialect.Class(name)
}

func (q *questions) ask(ctx context.Context, endpoint string,
	write func(*scala.Writer) javaser.Value) (messages.Message, error) {
	w := scala.NewWriter(q)
	tree := write(w)
	if err := w.Err(); err != nil {
		return nil, err
	}
	return q.driver.Ask(ctx, endpoint, &messages.Unknown{Class: scala.ClassOf(tree), Tree: tree})
}
