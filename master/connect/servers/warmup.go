package servers

import (
	"context"
	"errors"
	"strings"
	"time"

	"github.com/firesteel/firesteel/fsm"
	"github.com/firesteel/firesteel/internal/config/appconf"
	"github.com/firesteel/firesteel/internal/jvm/serverjar"
	"github.com/firesteel/firesteel/lib/delay"
	pb "github.com/firesteel/firesteel/master/connect/connectpb"
	"google.golang.org/grpc/codes"
	"google.golang.org/grpc/status"
)

// A spare is warmed through the Connect protocol, like a client would: that loads and compiles the gRPC,
// planner and Arrow code of the driver, and the task code of its executor.

// warmUpQueries cover scans, aggregates, joins, sorts, windows and the common types. They have one partition,
// so that dynamic allocation adds no executor.
var warmUpQueries = []string{
	"SELECT 1",
	"SELECT count(*), sum(id), avg(id) FROM range(0, 1000, 1, 1)",
	"SELECT id % 7 AS k, count(*) AS n, max(string(id)) FROM range(0, 1000, 1, 1) GROUP BY 1 ORDER BY n DESC, k",
	"SELECT a.id, upper(b.s), b.d, row_number() OVER (PARTITION BY b.s ORDER BY a.id) FROM " +
		"range(0, 100, 1, 1) a JOIN VALUES (1, 'a', 1.5D), (2, 'b', 2.5D) AS b(id, s, d) " +
		"USING (id) WHERE a.id > 0 LIMIT 10",
}

const (
	// warmUpRounds is the number of sessions that run the queries. The first one is not typical of later ones.
	warmUpRounds  = 2
	warmUpTimeout = 10 * time.Minute
	// keepAliveQuery needs no executor.
	keepAliveQuery = "VALUES (1)"
	// checkTimeout bounds the delay of a session by withdrawIfOutdated.
	checkTimeout = 15 * time.Second
)

// tend warms a spare up, and then keeps it from stopping as idle, until ctx ends. So the server need not
// learn of its assignment: from then on it is idle unless its user sends requests.
func (m *Manager) tend(ctx context.Context, s *fsm.State, d *fsm.Driver) {
	server := m.serverOf(s, d)
	if !d.Server.Warm {
		began := time.Now()
		if err := m.warmUp(ctx, server); err != nil {
			if ctx.Err() == nil {
				err = errors.Join(err, m.withdraw(ctx, d, fsm.WithdrawnObsolete))
				m.deps.Log.Warn("spare server not warmed up", "driver", d.ID, "error", err)
			}
			return
		}
		m.deps.Log.Info("spare server warm", "driver", d.ID, "took", time.Since(began).Round(time.Millisecond))
	}
	interval := max(m.deps.Settings.ConnectServers.IdleTimeout/4, time.Second)
	for ok := true; ok && !m.withdrawIfOutdated(ctx, s, d); ok = delay.For(ctx, interval) {
		request, cancel := context.WithTimeout(ctx, warmUpTimeout)
		err := m.inWarmUpSession(request, server, func(c *session) error { return c.collect(sql(keepAliveQuery)) })
		if cancel(); err != nil && ctx.Err() == nil {
			m.deps.Log.Warn("spare server not reached", "driver", d.ID, "error", err)
		}
	}
}

// withdrawIfOutdated reports whether a spare has other jars or configuration files than a new server would have, or
// does not respond.
func (m *Manager) withdrawIfOutdated(ctx context.Context, s *fsm.State, d *fsm.Driver) bool {
	err := m.checkFiles(ctx, s, d, checkTimeout)
	unusable := m.filesChanged(d) || status.Code(err) == codes.DeadlineExceeded
	if ctx.Err() != nil || !unusable {
		return false
	}
	m.deps.Log.Info("withdrawing outdated spare server", "driver", d.ID, "error", err)
	ctx, cancel := m.deps.Submission.Bound(ctx)
	defer cancel()
	if err := m.withdraw(ctx, d, fsm.WithdrawnObsolete); err != nil {
		m.deps.Log.Warn("server not withdrawn", "driver", d.ID, "error", err)
	}
	return true
}

func (m *Manager) warmUp(ctx context.Context, server Server) error {
	ctx, cancel := context.WithTimeout(ctx, warmUpTimeout)
	defer cancel()
	python, err := m.property(ctx, server, serverjar.WarmUpProperty)
	if err != nil {
		m.deps.Log.Debug("tables of spare server not warmed up", "driver", server.ID, "error", err)
	}
	for range warmUpRounds {
		err := m.inWarmUpSession(ctx, server, func(c *session) error {
			for _, query := range warmUpQueries {
				if err := c.query(query); err != nil {
					return err
				}
			}
			show := &pb.ShowString{Input: sql(warmUpQueries[0]), NumRows: 20, Truncate: 20}
			return c.collect(&pb.Relation{ShowString: show})
		})
		if err != nil {
			return err
		}
	}
	m.warmUpPython(ctx, server, python)
	return m.deps.Propose(ctx, &fsm.ReportServer{ID: server.ID, Warm: true}, nil)
}

// Values of PySpark's PythonEvalType.
const batchedUDF, pandasUDF = 100, 200

// identityUDF is the pickle of (operator.pos, LongType()).
const identityUDF = "(coperator\npos\ncpyspark.sql.types\nLongType\n(tRt."

// warmUpPython runs a Python function as a client with the server's Python would, and leaves the process to the first
// session. That also fills the executor's cache of compiled modules. The spare is useful even if its executor's host
// lacks that Python.
func (m *Manager) warmUpPython(ctx context.Context, server Server, python string) {
	version, kind, known := strings.Cut(python, " ")
	if !known {
		return
	}
	evalType := int32(batchedUDF)
	if kind == "pandas" {
		evalType = pandasUDF
	}
	udf := &pb.UserDefinedFunction{FunctionName: "warm_up", Deterministic: true,
		Arguments: []*pb.Expression{{UnresolvedAttribute: &pb.UnresolvedAttribute{UnparsedIdentifier: "id"}}},
		PythonUdf: &pb.PythonUDF{OutputType: &pb.DataType{Long: &pb.Empty{}}, EvalType: evalType,
			Command: []byte(identityUDF), PythonVer: version}}
	project := &pb.Relation{Project: &pb.Project{Input: sql("SELECT * FROM range(0, 1000, 1, 1)"),
		Expressions: []*pb.Expression{{UserDefinedFunction: udf}}}}
	err := m.inWarmUpSession(ctx, server, func(c *session) error {
		if err := c.set(serverjar.ClientPythonProperty, version); err != nil {
			return err
		}
		if err := c.collect(project); err != nil {
			return err
		}
		return c.set(serverjar.OfferPythonProperty, "true")
	})
	if err != nil {
		m.deps.Log.Info("Python of spare server not warmed up", "driver", server.ID, "error", err)
	}
}

// inWarmUpSession is inSession for queries that the site's listeners must not see.
func (m *Manager) inWarmUpSession(ctx context.Context, server Server, f func(*session) error) error {
	return m.inSession(ctx, server, func(c *session) error {
		if err := c.set(serverjar.WarmUpSessionProperty, c.id); err != nil {
			return err
		}
		return f(c)
	})
}

// query sends what spark.sql(query).collect() sends.
func (c *session) query(query string) error {
	relation := sql(query)
	_, err := c.get(appconf.SQLSessionTimeZoneKey)
	return errors.Join(err,
		c.execute(&pb.Plan{Command: &pb.Command{SqlCommand: &pb.SqlCommand{Input: relation}}}),
		c.call("AnalyzePlan", &pb.AnalyzePlanRequest{SessionId: c.id, UserContext: c.user,
			Schema: &pb.AnalyzeSchema{Plan: &pb.Plan{Root: relation}}}, &pb.Empty{}),
		c.collect(relation))
}

func (c *session) collect(relation *pb.Relation) error { return c.execute(&pb.Plan{Root: relation}) }

func (c *session) execute(plan *pb.Plan) error {
	return c.call("ExecutePlan", &pb.ExecutePlanRequest{SessionId: c.id, UserContext: c.user, Plan: plan,
		RequestOptions: []*pb.RequestOption{{ReattachOptions: &pb.ReattachOptions{Reattachable: true}}}}, &pb.Empty{})
}

func sql(query string) *pb.Relation { return &pb.Relation{Sql: &pb.SQL{Query: query}} }
