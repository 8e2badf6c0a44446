package sparkconf

import (
	"os"
	"testing"

	"github.com/firesteel/firesteel/rpc/clusterpb"
)

const (
	gateway = "sc://m1:15002/;use_ssl=true"
	token   = "fs-user-of-ana"
)

// connectEnv does what eval "$(clusterctl env)" does on a cluster with a gateway.
func (u user) connectEnv(c Connect) {
	u.Helper()
	v := u.env()
	u.must(c.AddTo(v, &clusterpb.SparkSettings{ConnectUrl: gateway, ConnectCertificates: "cluster CA\n"}))
	u.export(v)
}

func (u user) export(v Variables) {
	for name, value := range v {
		u.Setenv(name, value)
	}
}

func TestConnectVariablesAreSetAndRestored(t *testing.T) {
	u := newUser(t)
	u.write("own.pem", "own CA\n")
	own := Variables{remoteVariable: "sc://other", tokenVariable: "other", rootsVariable: u.path("own.pem"),
		urlVariable: ""}
	restored := func(when string) {
		t.Helper()
		for name, want := range own {
			if got := os.Getenv(name); got != want {
				t.Errorf("%s: %s is %q, want %q", when, name, got, want)
			}
		}
	}
	u.export(own)
	for range 2 { // the second time must not take the first one's values for the user's
		u.connectEnv(Connect{Token: token, Default: true})
	}
	roots, err := os.ReadFile(os.Getenv(rootsVariable))
	if os.Getenv(remoteVariable) != gateway || os.Getenv(tokenVariable) != token ||
		string(roots) != "cluster CA\nown CA\n" {
		t.Errorf("remote %q, token %q, roots %q, %v", os.Getenv(remoteVariable), os.Getenv(tokenVariable), roots, err)
	}
	u.connectEnv(Connect{Token: token})
	if got := os.Getenv(remoteVariable); got != "sc://other" {
		t.Errorf("without --connect, SPARK_REMOTE is %q", got)
	}
	v, err := Restore()
	u.must(err)
	u.export(v)
	restored("after --unset")
	u.connectEnv(Connect{Token: token, Default: true})
	u.env()
	restored("after selecting a cluster without a gateway")
}

func TestSparkCommandsStayClassicUnlessRemote(t *testing.T) {
	u := newUser(t)
	u.connectEnv(Connect{Token: token, Default: true})
	for _, command := range []string{"job.py", "org.apache.spark.deploy.worker.Worker"} {
		if env, _ := u.start(command); env[remoteVariable] != "" || env[tokenVariable] != "" {
			t.Errorf("%s gets remote %q and token %q", command, env[remoteVariable], env[tokenVariable])
		}
	}
	if _, p := u.start("job.py"); p["spark.master"] != master {
		t.Errorf("spark-submit has the master %q", p["spark.master"])
	}
	for _, args := range [][]string{{"--remote", gateway}, {"--remote=" + gateway}, {"-c", "spark.remote=" + gateway}} {
		if env, p := u.start(args...); env[tokenVariable] != token || p["spark.master"] != "" {
			t.Errorf("%q: token %q, master %q", args, env[tokenVariable], p["spark.master"])
		}
	}
}
