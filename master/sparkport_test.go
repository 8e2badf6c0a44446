package master

import (
	"strings"
	"testing"

	"github.com/firesteel/firesteel/internal/config"
	"github.com/firesteel/firesteel/rpc"
	"github.com/firesteel/firesteel/rpc/authority"
	"github.com/firesteel/firesteel/rpc/clusterpb"
	"github.com/firesteel/firesteel/spark/messages"
	"github.com/firesteel/firesteel/spark/wire"
)

func TestSparkPortAcceptsGRPC(t *testing.T) {
	t.Parallel()
	own := newAuthority(t)
	plain := openOne(t)
	secure := openOne(t, func(cfg *Config) { cfg.Credentials = credentialsOf(t, own, authority.Master, cfg.ID) })
	secretOnly := openOne(t, func(cfg *Config) {
		spark, err := config.LoadMaster(config.MasterFlags{},
			config.Env{"SPARK_MASTER_OPTS": "-Dspark.authenticate=true -Dspark.authenticate.secret=0123456789abcdef"})
		if err != nil {
			t.Fatal(err)
		}
		cfg.Spark.Auth = spark.Auth
	})
	for _, c := range []struct {
		what   string
		master *Master
		dial   rpc.Dial
		works  bool
	}{
		{"no authentication", plain, nil, true},
		{"a worker's certificate", secure, credentialsOf(t, own, authority.Worker, "w1").Dial, true},
		{"no certificate", secure, authority.WithoutCertificate(own.Fingerprint()).Dial, false},
		{"no encryption", secure, nil, false},
		{"a port that only spark.authenticate protects", secretOnly, nil, false},
	} {
		conn, err := patientConn(c.dial, strings.TrimPrefix(c.master.URL(), "spark://"))
		if err != nil {
			t.Fatal(err)
		}
		_, err = clusterpb.NewQuorumClient(conn).ListMasters(t.Context(), &clusterpb.ListMastersRequest{})
		works := err == nil || strings.Contains(err.Error(), "was just elected")
		if conn.Close(); works != c.works {
			t.Errorf("%s: %v, want success: %v", c.what, err, c.works)
		}
	}
}

// With spark.worker.preferConfiguredMasterAddress, a stock Worker reconnects to the address in the reply.
func TestSparkWorkerIsToldTheAddressThatItDialed(t *testing.T) {
	t.Parallel()
	m, jvm := openOne(t), workerSide(t)
	register := jvm.worker("jvm-1", m)
	register.MasterAddress = wire.Address{Host: "spark-master", Port: 17077}
	sendOn(t, jvm.dial(m), register)
	if reply, _ := next[*messages.RegisteredWorker](jvm); reply.MasterAddress != register.MasterAddress {
		t.Errorf("got %v, want %v", reply.MasterAddress, register.MasterAddress)
	}
}
