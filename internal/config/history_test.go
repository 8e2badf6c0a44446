package config

import "testing"

func TestEventLogDirMeansTheSameEverywhere(t *testing.T) {
	t.Parallel()
	for text, want := range map[string]string{
		"/mnt/spark events/":    "file:///mnt/spark%20events",
		"hdfs:///events":        "hdfs:///events",
		" s3a://bucket/a ":      "s3a://bucket/a",
		"s3a://bucket/":         "",
		"abfs://c@account/logs": "abfs://c@account/logs",
		"events":                "",
		"file:events":           "",
		"file://mnt/events":     "",
		"s3a://key:pw@bucket/a": "",
	} {
		host := "localhost"
		env := Env{"SPARK_MASTER_OPTS": `"-D` + keyEventLogDir + "=" + text + `"`}
		m, err := LoadMaster(MasterFlags{Host: &host}, env)
		if m.History.EventLogDir != want || (err != nil) != (want == "") {
			t.Errorf("%q: got %q, %v; want %q", text, m.History.EventLogDir, err, want)
		}
	}
}
