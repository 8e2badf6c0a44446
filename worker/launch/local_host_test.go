package launch

import (
	"testing"

	"github.com/firesteel/firesteel/internal/config"
	"github.com/firesteel/firesteel/spark/messages"
)

func TestDriversAdvertiseTheWorkersAddress(t *testing.T) {
	t.Parallel()
	const name, ip = "SPARK_LOCAL_HOSTNAME", "SPARK_LOCAL_IP"
	for _, c := range []struct {
		worker, driver config.Env
		loopback       bool
		want           string
	}{
		{want: "192.0.2.1"},
		{worker: config.Env{name: "site"}, want: "site"},
		{worker: config.Env{name: "site"}, driver: config.Env{name: "own"}, want: "own"},
		{worker: config.Env{ip: "192.0.2.2"}, want: "192.0.2.2"},
		{driver: config.Env{ip: "2001:db8::1"}, want: "[2001:db8::1]"},
		{worker: config.Env{name: "0.0.0.0", ip: "::"}, want: "192.0.2.1"},
		{driver: config.Env{ip: "127.0.0.1"}, want: ""},
		{loopback: true, want: config.LocalHost(nil)},
	} {
		cfg := Config{Env: c.worker, Identity: Identity{Host: "192.0.2.1", Loopback: c.loopback}}
		spec := DriverSpec{Command: messages.Command{Environment: c.driver}}
		p := preparationOf(t, spec, DriversConfig{Config: cfg}, "")
		if err := setLocalHost(p); err != nil || p.builder().getenv(name) != c.want {
			t.Errorf("%+v: got %q, %v", c, p.builder().getenv(name), err)
		}
	}
}
