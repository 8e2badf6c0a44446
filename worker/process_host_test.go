package worker

import (
	"net"
	"testing"

	"github.com/firesteel/firesteel/internal/config"
)

func TestProcessHost(t *testing.T) {
	t.Parallel()
	own := config.LocalHost(nil)
	for _, c := range []struct{ advertised, bind, want string }{
		{advertised: "w1.example", want: "w1.example"},
		{advertised: own, bind: "0.0.0.0", want: own},
		{advertised: "localhost", bind: "0.0.0.0", want: "localhost"},
		{advertised: "203.0.113.1", bind: "0.0.0.0", want: own},
		{advertised: "203.0.113.1", bind: "2001:db8::1", want: "[2001:db8::1]"},
	} {
		if got := processHost(c.advertised, c.bind, net.ParseIP(c.bind)); got != c.want {
			t.Errorf("%+v: got %s", c, got)
		}
	}
}
