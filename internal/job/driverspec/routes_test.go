package driverspec

import (
	"slices"
	"testing"
)

func TestRouteMasters(t *testing.T) {
	t.Parallel()
	via := map[string]string{"a:7077": "svc:1", "b:7077": "svc:1", "c:7077": "no_spark:7077"}
	for url, want := range map[string]string{
		"spark://a:7077":               "spark://svc:1",
		"spark://a:7077,b:7077,d:7077": "spark://svc:1,d:7077",
		"spark://c:7077":               "spark://c:7077",
		"local[2]":                     "local[2]",
	} {
		c := submitCommand("-Dother="+url+" -Dspark.master="+url, "--conf spark.master="+url+" "+url)
		got := c
		got.RouteMasters(via)
		if !slices.Equal(got.JavaOpts, []string{"-Dother=" + url, "-Dspark.master=" + want}) ||
			!slices.Equal(got.Arguments[3:], []string{"--conf", "spark.master=" + want, url}) {
			t.Errorf("%s: got %q and %q, want %s", url, got.JavaOpts, got.Arguments, want)
		}
		if c.JavaOpts[1] != "-Dspark.master="+url {
			t.Errorf("%s: the original command was changed", url)
		}
	}
}
