package auth

import (
	"slices"
	"testing"
)

// Spark's shuffle service does not find out the version, so drivers must have the cluster's.
func TestEncryptionOptionsHaveTheVersion(t *testing.T) {
	t.Parallel()
	for m, want := range map[Method]bool{Digest: false, CTR1: false, CTR2: true, GCM1: false, GCM2: true} {
		options := New(Settings{Secrets: []string{"s"}, Method: m}).EncryptionOptions()
		if slices.Contains(options, "-Dspark.network.crypto.authEngineVersion=2") != want {
			t.Errorf("%s: %q", m, options)
		}
	}
}
