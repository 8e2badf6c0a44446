package fetch

import (
	"strings"
	"testing"

	"github.com/firesteel/firesteel/config"
)

func TestReferencesOfASubmitter(t *testing.T) {
	t.Parallel()
	h := hadoop{
		env:   config.Env{"TOKEN": "s3cr3t"},
		files: map[string]string{"secret": "${env.TOKEN}", "indirect": "${ofEnv}"},
		settings: settings{worker: func(string) (string, bool) { return "", false }, driver: map[string]string{
			"spark.hadoop.ofEnv": "${env.TOKEN}", "spark.hadoop.ofFile": "${secret}",
			"spark.hadoop.own": "${short}${long}", "spark.hadoop.short": "a",
			"spark.hadoop.long": strings.Repeat("a", maxSubstitute+1), "spark.hadoop.bomb": "${bomb}${bomb}",
		}},
	}
	for key, want := range map[string]string{
		"secret": "s3cr3t", "ofEnv": "${env.TOKEN}", "ofFile": "${secret}", "indirect": "${env.TOKEN}",
		"own": "a${long}", "bomb": strings.Repeat("${bomb}", maxSubstitutions+2),
	} {
		if got := h.get(key); got != want {
			t.Errorf("%s is %.200q, want %q", key, got, want)
		}
	}
}
