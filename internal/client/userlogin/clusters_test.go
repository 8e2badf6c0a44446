package userlogin

import (
	"strings"
	"testing"
	"time"

	"github.com/firesteel/firesteel/fsm"
	"github.com/firesteel/firesteel/rpc/token"
)

func TestOneLoginForEachCluster(t *testing.T) {
	t.Setenv("XDG_CONFIG_HOME", t.TempDir())
	logIn := func(cluster, ca string) string {
		text, _, err := token.New(token.Spec{Role: fsm.RoleViewer, User: "ana", Fingerprint: strings.Repeat(ca, 64),
			At: time.Now()})
		if err == nil {
			_, err = Add(Login{Masters: []string{cluster + ":7078"}, Token: text, Cluster: cluster,
				Known: map[string]Master{cluster + ":7078": {Spark: "192.0.2.1:7077"}}})
		}
		if err != nil {
			t.Fatal(err)
		}
		return text
	}
	expect := func(want string, masters ...string) {
		t.Helper()
		if got, err := For(masters); got.Token != want || err != nil {
			t.Errorf("token for %q = %q (%v), want %q", masters, got.Token, err, want)
		}
	}
	prod, test := logIn("127.0.0.1", "a"), logIn("127.0.0.2", "b")
	expect(test)
	expect(prod, "localhost:7078")
	expect(prod, "127.0.0.1:7078")
	expect(prod, "127.0.0.1:7077")
	expect("", "127.0.0.3:7078")
	expect(logIn("127.0.0.1", "c")) // after a rotation of its CA

	if remaining, err := Remove(nil); len(remaining) != 1 || err != nil {
		t.Errorf("%d logins remain (%v), want 1", len(remaining), err)
	}
	expect("")
	expect("", "127.0.0.1:7078")
	expect(test, "127.0.0.2:7078")

	only := logIn("127.0.0.2", "b")
	if remaining, err := Remove([]string{"127.0.0.1:7078"}); len(remaining) != 1 || err != nil {
		t.Errorf("%d logins remain after a repeated logout (%v), want 1", len(remaining), err)
	}
	expect(only)
}
