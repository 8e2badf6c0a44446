package storage

import "testing"

func TestSharedDerby(t *testing.T) {
	for url, want := range map[string]string{
		"jdbc:derby:;databaseName=/data/db;create=true": "/data/db", " jdbc:derby:/data/db;create=true\n": "/data/db",
		"jdbc:derby:directory:/data/db": "/data/db", "jdbc:derby:own;databaseName=/data/db": "",
		"jdbc:derby:;databaseName=metastore_db": "", "jdbc:derby://host/db": "", "jdbc:derby:memory:/db": "",
		"jdbc:postgresql:/db": "", "": "",
	} {
		if got := SharedDerby(url); got != want {
			t.Errorf("%q: got %q, want %q", url, got, want)
		}
	}
}
