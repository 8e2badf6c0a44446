package config

import (
	"errors"
	"strings"
	"testing"
)

func TestAdvertisedHostAndBindAddress(t *testing.T) {
	t.Parallel()
	own := LocalHost(nil)
	for _, c := range []struct {
		host, bind         string
		env                Env
		wantHost, wantBind string
	}{
		{wantHost: own},
		{host: "m1.example", wantHost: "m1.example"},
		{host: "m1.example", bind: "0.0.0.0", wantHost: "m1.example", wantBind: "0.0.0.0"},
		{host: "0.0.0.0", wantHost: own, wantBind: "0.0.0.0"},
		{host: "::", wantHost: own, wantBind: "::"},
		{host: "[::]", wantHost: own, wantBind: "[::]"},
		{host: "0.0.0.0", bind: "10.1.2.3", wantHost: "10.1.2.3", wantBind: "10.1.2.3"},
		{bind: "fd00::1", wantHost: "[fd00::1]", wantBind: "fd00::1"},
		{bind: "0.0.0.0", wantHost: own, wantBind: "0.0.0.0"},
		{host: "0.0.0.0", env: Env{"SPARK_LOCAL_HOSTNAME": "pod"}, wantHost: "pod", wantBind: "0.0.0.0"},
		{env: Env{"SPARK_LOCAL_IP": "0.0.0.0"}, wantHost: own, wantBind: "0.0.0.0"},
		{env: Env{"SPARK_LOCAL_IP": "localhost"}, wantHost: "127.0.0.1"}, // Spark resolves it
		{env: Env{"SPARK_LOCAL_IP": "10.1.2.3", "SPARK_LOCAL_HOSTNAME": "pod"}, wantHost: "pod"},
	} {
		var host *string
		if c.host != "" {
			host = &c.host
		}
		m, masterErr := LoadMaster(MasterFlags{Host: host, Bind: c.bind}, c.env)
		w, workerErr := LoadWorker(WorkerFlags{Host: host, Bind: c.bind}, c.env)
		if err := errors.Join(masterErr, workerErr); err != nil {
			t.Fatalf("%+v: %v", c, err)
		}
		for _, got := range [][2]string{{m.Host, m.Listener.Bind}, {m.PublicHost, m.Listener.Bind},
			{w.Host, w.Listener.Bind}, {AdvertisedHost(c.host, c.bind, c.env), c.wantBind}} {
			if got != [2]string{c.wantHost, c.wantBind} {
				t.Errorf("%+v: advertises %q and binds %q", c, got[0], got[1])
			}
		}
	}
}

// The expected values are those of java.net.URI.getHost in JDK 17.
func TestCheckSparkHost(t *testing.T) {
	t.Parallel()
	for host, valid := range map[string]bool{
		"m1": true, "M1.Example.": true, "spark-master-0.svc": true, "3f2a9c1b": true, "1a.example": true,
		"10.0.0.1": true, "[::1]": true, "spark_master": false, "m1.my_net": false, "-m1": false, "m1-": false,
		"m1.1net": false, "m1..example": false, "mäster": false,
	} {
		if err := CheckSparkHost(host); (err == nil) != valid {
			t.Errorf("%s: %v, want valid: %v", host, err, valid)
		}
	}
}

func TestUnresolvableHostWithUnderscoreIsRejected(t *testing.T) {
	t.Parallel()
	host := "spark_master.onion" // resolvers send no query for this domain (RFC 7686)
	_, masterErr := LoadMaster(MasterFlags{Host: &host}, nil)
	_, workerErr := LoadWorker(WorkerFlags{Host: &host}, nil)
	for _, err := range []error{masterErr, workerErr} {
		if !errors.Is(err, ErrInvalid) || !strings.Contains(err.Error(), "underscore") {
			t.Errorf("got %v, want an error about the underscore", err)
		}
	}
}
