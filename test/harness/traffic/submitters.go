package traffic

import (
	"bytes"
	"context"
	"strconv"
	"time"

	"github.com/firesteel/firesteel/test/harness/client"
)

// submitter is a client that submits one driver after the other.
type submitter interface {
	// submit submits the n-th driver. Drivers with different numbers are different submissions.
	submit(ctx context.Context, n int) (client.Accepted, error)
	close()
}

// client returns the n-th client.
func (s *submitRun) client(n int) (submitter, error) {
	switch {
	case !s.RPC:
		return s.submitREST(n)
	case s.Fresh:
		return freshRPC{s}, nil
	}
	return s.submitRPC(n)
}

// numberHere stands for the number of a submission.
const numberHere = "@number@"

// typical is a submission as large as those of spark-submit.
func (s *submitRun) typical() client.Submission {
	return client.Submission{
		Version: s.Version, Resource: "file:/opt/jobs/etl-assembly-1.4.2.jar",
		MainClass:   "org.example.etl.DailyAggregation",
		Args:        []string{"--date", "2026-01-01", "--partitions", "200", numberHere},
		Environment: map[string]string{"SPARK_ENV_LOADED": "1", "SPARK_SCALA_VERSION": ""},
		Properties: map[string]string{
			"spark.app.name": "daily-aggregation", "spark.jars": "file:/opt/jobs/etl-assembly-1.4.2.jar",
			"spark.master": "spark://127.0.0.1:7077", "spark.submit.deployMode": "cluster",
			"spark.driver.cores": strconv.Itoa(max(s.Cores, 1)), "spark.driver.memory": "512m",
			"spark.driver.supervise": "false",
			"spark.executor.memory":  "2g", "spark.executor.cores": "2", "spark.cores.max": "8",
			"spark.eventLog.enabled": "true", "spark.eventLog.dir": "file:/var/log/spark-events",
			"spark.serializer": "org.apache.spark.serializer.KryoSerializer", "spark.sql.shuffle.partitions": "200",
		},
	}
}

// restSubmitter submits by REST to one master.
type restSubmitter struct {
	*client.RESTClient
	master int
	body   []byte
}

func (s *submitRun) submitREST(n int) (submitter, error) {
	body, err := s.typical().JSON()
	i := n % len(s.REST)
	return &restSubmitter{client.NewRESTClient(s.REST[i], s.Fresh), i, body}, err
}

func (r *restSubmitter) submit(ctx context.Context, n int) (client.Accepted, error) {
	id, err := r.Submit(ctx, bytes.ReplaceAll(r.body, []byte(numberHere), []byte(strconv.Itoa(n))), "")
	return client.Accepted{ID: id, Master: r.master, At: time.Now()}, err
}

func (r *restSubmitter) close() { r.Close() }

// rpcSubmitter submits by Spark's RPC to some masters.
type rpcSubmitter struct {
	*client.RPCClient
	masters []string
	first   int // index of masters[0] among all
	driver  client.Submission
}

func (s *submitRun) submitRPC(n int) (submitter, error) {
	i := n % len(s.Masters)
	return newRPCSubmitter(s, i, s.Masters[i:i+1])
}

func newRPCSubmitter(s *submitRun, first int, masters []string) (*rpcSubmitter, error) {
	c, err := client.NewRPCClient(s.table)
	return &rpcSubmitter{c, masters, first, s.typical()}, err
}

func (r *rpcSubmitter) submit(ctx context.Context, n int) (client.Accepted, error) {
	d := r.driver
	d.Args = append(d.Args[:len(d.Args)-1:len(d.Args)-1], strconv.Itoa(n))
	accepted, err := r.Submit(ctx, r.masters, d)
	if err != nil {
		return client.Accepted{}, err
	}
	a := accepted[0]
	a.Master += r.first
	return a, nil
}

func (r *rpcSubmitter) close() { _ = r.Close() } // closes the connections either way

// freshRPC uses a new client for every submission, which asks all masters.
type freshRPC struct{ *submitRun }

func (f freshRPC) submit(ctx context.Context, n int) (client.Accepted, error) {
	c, err := newRPCSubmitter(f.submitRun, 0, f.Masters)
	if err != nil {
		return client.Accepted{}, err
	}
	defer c.close()
	return c.submit(ctx, n)
}

func (freshRPC) close() {}
