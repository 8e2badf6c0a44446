package appconf

import "testing"

func TestNearMiss(t *testing.T) {
	t.Parallel()
	for key, want := range map[string]string{
		"spark.sql.session.timezone":   "spark.sql.session.timeZone",
		"spark.sql.session.time_zone":  "spark.sql.session.timeZone",
		"spark.sql.shuffle.partition":  "spark.sql.shuffle.partitions",
		"spark.executor.memroy":        "spark.executor.memory",
		"spark.executors.cores":        "spark.executor.cores",
		"spark.eventlog.enabled":       "spark.eventLog.enabled",
		"spark.sql.adaptive.enable":    "spark.sql.adaptive.enabled",
		"spark.sql.session.timeZone":   "",
		"spark.sql.catalog.lake":       "",
		"spark.acme.setting":           "",
		"spark.hadoop.fs.s3n.endpoint": "",
	} {
		if got, _ := NearMiss(key); got != want {
			t.Errorf("NearMiss(%s) = %q, want %q", key, got, want)
		}
	}
}
