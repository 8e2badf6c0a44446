package isolation

import (
	"bytes"
	"errors"
	"log/slog"
	"net"
	"os"
	"strings"
	"testing"

	"github.com/firesteel/firesteel/internal/config"
	"github.com/firesteel/firesteel/worker/launch"
	"github.com/firesteel/firesteel/worker/sandbox/account"
	"github.com/firesteel/firesteel/worker/workertest"
)

// A worker says at its start what does not keep its programs apart.
func TestWhatIsLeftOutIsLogged(t *testing.T) {
	t.Parallel()
	for _, c := range []struct {
		isolation config.Isolation
		want      []string
		not       string
	}{
		{config.Isolation{}, []string{"run_as=\"the worker's own\"", "read each other's files", "non-heap memory",
			"all memory of this host"}, "nothing"},
		{config.Isolation{RunAs: config.RunAs{Others: "70001"}, MemoryLimit: config.MemorySize{Bytes: config.GiB},
			MemoryOverhead: config.MemorySize{Share: 0.1}}, []string{"run_as=70001", "memory_limit_mib=1024",
			"left_out=\"\""}, "each"},
	} {
		var log bytes.Buffer
		i := New(Deps{Log: slog.New(slog.NewTextHandler(&log, nil)), Spark: &config.Worker{}})
		i.deps.Spark.Isolation = c.isolation
		var err error
		if i.Accounts, err = account.New(c.isolation.RunAs); err != nil {
			t.Skip(err)
		}
		i.Memory = launch.MemoryLimits{All: c.isolation.MemoryLimit.Bytes}
		i.Log()
		for _, want := range c.want {
			if !strings.Contains(log.String(), want) {
				t.Errorf("%q is not in %s", want, log.String())
			}
		}
		if strings.Contains(log.String(), c.not) {
			t.Errorf("%q is in %s", c.not, log.String())
		}
	}
}

// On loopback a worker of root runs programs as root. Beyond it, it has to be told so.
func TestRootBeyondLoopback(t *testing.T) {
	t.Parallel()
	if os.Geteuid() != 0 {
		t.Skip("only for workers of root")
	}
	for ip, ok := range map[string]bool{"127.0.0.1": true, "::1": true, "10.1.2.3": false, "0.0.0.0": false} {
		i := New(Deps{Homes: &launch.SparkHomes{}, Spark: &config.Worker{}})
		if err := i.OpenAccounts(&net.TCPAddr{IP: net.ParseIP(ip)}); (err == nil) != ok {
			t.Errorf("%s: %v", ip, err)
		}
		i.deps.Spark.Isolation.RunAs.AllowRoot = true
		if err := i.OpenAccounts(&net.TCPAddr{IP: net.ParseIP(ip)}); err != nil {
			t.Errorf("%s, allowed: %v", ip, err)
		}
	}
}

// A reload cannot add a limit, and an automatic limit may be unavailable.
func TestBorrowingWithoutALimitIsReported(t *testing.T) {
	t.Parallel()
	i := New(Deps{Log: workertest.Silent(), Spark: &config.Worker{}})
	i.deps.Spark.Isolation = config.Isolation{MemoryBurst: 4,
		CPU: config.CPULimits{NoWeights: true, MaxProcesses: config.NoProcessLimit}}
	if err := errors.Join(i.OpenCgroups(), i.Memory.Groups.Close()); err != nil {
		t.Fatal(err)
	}
	if p := i.memoryBorrowing(); i.Memory.Burst != 0 || p.InEffect || p.Detail != errNoMemoryLimit.Error() {
		t.Errorf("burst %v, %v", i.Memory.Burst, p)
	}
}
