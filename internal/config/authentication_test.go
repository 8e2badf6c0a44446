package config

import (
	"os"
	"reflect"
	"strings"
	"testing"

	"github.com/firesteel/firesteel/spark/auth"
)

// Masters and workers read Spark's own settings of authentication, and refuse those that would
// protect nothing.
func TestAuthentication(t *testing.T) {
	t.Parallel()
	file := write(t, t.TempDir()+"/secret", "from a file\n")
	for _, c := range []struct {
		settings, variable string
		want               auth.Settings
		err                string
	}{
		{"", "s", auth.Settings{}, ""},
		{"spark.authenticate=false spark.authenticate.secret=s", "", auth.Settings{}, ""},
		{"spark.authenticate=true spark.authenticate.secret=s", "",
			auth.Settings{Secrets: []string{"s"}, Method: auth.Digest}, ""},
		{"spark.authenticate=TRUE spark.authenticate.secret=s", "v",
			auth.Settings{Secrets: []string{"v"}, Method: auth.Digest}, ""},
		{"spark.authenticate=true spark.authenticate.secret.file=" + file, "",
			auth.Settings{Secrets: []string{"from a file"}, Method: auth.Digest}, ""},
		{"spark.authenticate=true spark.authenticate.enableSaslEncryption=true", "v",
			auth.Settings{Secrets: []string{"v"}, Method: auth.DigestSealed}, ""},
		{"spark.authenticate=true spark.network.crypto.enabled=true", "v",
			auth.Settings{Secrets: []string{"v"}, Method: auth.CTR1}, ""},
		{"spark.authenticate=true spark.network.crypto.enabled=true spark.network.crypto.authEngineVersion=2 " +
			"spark.network.crypto.cipher=AES/GCM/NoPadding spark.network.crypto.saslFallback=false", "v",
			auth.Settings{Secrets: []string{"v"}, Method: auth.GCM2, NoDigest: true, OnlyGCM: true}, ""},
		{"spark.authenticate=true spark.firesteel.authenticate.required=false " +
			"spark.firesteel.authenticate.previousSecret=old", "v",
			auth.Settings{Secrets: []string{"v", "old"}, Method: auth.Digest, AllowPlain: true}, ""},
		{"spark.authenticate=true", "", auth.Settings{}, "there is no secret"},
		{"spark.authenticate=true spark.authenticate.secret.file=/nowhere", "", auth.Settings{}, "no such file"},
		{"spark.network.crypto.enabled=true", "v", auth.Settings{}, "has no effect without spark.authenticate"},
		{"spark.authenticate=true spark.network.crypto.enabled=true spark.network.crypto.cipher=ROT13", "v",
			auth.Settings{}, "AES/GCM/NoPadding"},
		{"spark.authenticate=true spark.network.crypto.enabled=true spark.network.crypto.authEngineVersion=3", "v",
			auth.Settings{}, "1 or 2"},
	} {
		values := map[string]string{}
		for pair := range strings.FieldsSeq(c.settings) {
			key, value, _ := strings.Cut(pair, "=")
			values[key] = value
		}
		r := &reader{conf: NewConf(values, nil)}
		got := r.authentication(Env{auth.SecretVariable: c.variable})
		err := r.err()
		if c.err != "" {
			if err == nil || !strings.Contains(err.Error(), c.err) {
				t.Errorf("%s: %v", c.settings, err)
			}
			continue
		}
		if err != nil || !reflect.DeepEqual(got, c.want) {
			t.Errorf("%s: got %+v, %v", c.settings, got, err)
		}
	}
}

// A file with the secrets of users needs one for the cluster itself, there or as a setting.
func TestUsersFile(t *testing.T) {
	t.Parallel()
	path := write(t, t.TempDir()+"/users", "alice 0123456789-abcdef\n")
	if err := os.Chmod(path, 0o600); err != nil {
		t.Fatal(err)
	}
	for secret, refused := range map[string]string{"": "that begins with *", "the cluster's own": ""} {
		r := &reader{conf: NewConf(map[string]string{"spark.authenticate": "true", keyUsersFile: path}, nil)}
		s := r.authentication(Env{auth.SecretVariable: secret})
		err := r.err()
		if (err == nil) != (refused == "") || err != nil && !strings.Contains(err.Error(), refused) {
			t.Errorf("%q: %v", secret, err)
		}
		if s.Newest("alice") != "0123456789-abcdef" || s.Newest("") != secret || !s.HasUsers() {
			t.Errorf("%q: got %+v", secret, s)
		}
	}
}
