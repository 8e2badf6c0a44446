package storage

import "testing"

func TestHostDir(t *testing.T) {
	type env = map[string]string
	for _, c := range []struct {
		env  env
		uid  int
		want string
	}{
		{env{"HOME": "/root"}, 0, "/var/lib/firesteel/storage"},
		{env{"HOME": "/home/spark"}, 1000, "/home/spark/.local/share/firesteel/storage"},
		{env{"HOME": "/root", "XDG_DATA_HOME": "/data"}, 0, "/data/firesteel/storage"},
		{env{"HOME": "/"}, 1000, ""},
	} {
		if got := HostDir(func(name string) string { return c.env[name] }, c.uid); got != c.want {
			t.Errorf("%v as %d: got %q, want %q", c.env, c.uid, got, c.want)
		}
	}
}
