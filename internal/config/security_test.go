package config

import (
	"errors"
	"strings"
	"testing"
)

// TestCheckSecurity: settings that ask for protection are refused by name, and can be switched off
// for masters and workers where they are meant for programs only.
func TestCheckSecurity(t *testing.T) {
	t.Parallel()
	for text, want := range map[string][]string{
		"spark.ui.filters=org.acme.Login":                         {"spark.ui.filters is set"},
		"spark.ui.filters=":                                       nil,
		"spark.ssl.trustStore=/x spark.ssl.rpc.enabled=false":     nil,
		"spark.io.encryption.enabled=true spark.acls.enable=true": nil,
		"spark.ssl.ui.enabled=true ":                              nil,
	} {
		values := map[string]string{}
		for _, pair := range strings.Fields(text) {
			key, value, _ := strings.Cut(pair, "=")
			values[key] = value
		}
		err := NewConf(values, nil).checkSecurity()
		if (err == nil) != (want == nil) {
			t.Errorf("%s: %v", text, err)
			continue
		}
		if err == nil {
			continue
		}
		if got := strings.Count(err.Error(), "\n") + 1; got != len(want) {
			t.Errorf("%s: %d lines: %v", text, got, err)
		}
		for _, part := range want {
			if !strings.Contains(err.Error(), part) {
				t.Errorf("%s: %q is not in %v", text, part, err)
			}
			if strings.Contains(part, "is set") && !errors.Is(err, ErrUnprotected) {
				t.Errorf("%s: %v", text, err)
			}
		}
	}
}
