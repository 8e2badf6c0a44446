package libraries

import (
	"encoding/json"
	"maps"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"testing"
)

func TestSetsAreComplete(t *testing.T) {
	hadoop := map[string]string{"3.5": "3.3.4", "4.0": "3.4.1", "4.1": "3.4.2", "4.2": "3.5.0", "4.3": "3.5.0"}
	for _, s := range sets() {
		files := []string{"hadoop-client-api-" + hadoop[s.release] + ".jar"}
		for _, j := range s.Jars {
			if len(j.SHA256) != 64 || j.Bytes <= 0 {
				t.Errorf("%s for %s: incomplete jar %+v", s.Name, s.release, j)
			}
			files = append(files, j.File())
		}
		if found := Mismatches(files, s.release+".9", s.scala); found != nil {
			t.Errorf("%s for %s: %q", s.Name, s.release, found)
		}
		if got := Versions(files); !maps.Equal(got, map[string]string{s.Name: s.Jars[0].Version}) {
			t.Errorf("%s for %s is recognized as %v", s.Name, s.release, got)
		}
	}
}

func TestChartKnowsTheSets(t *testing.T) {
	text, err := os.ReadFile("../../packaging/helm/firesteel/values.schema.json")
	if err != nil {
		t.Fatal(err)
	}
	var schema struct {
		Properties struct {
			Libraries struct{ Items struct{ Enum []string } }
		}
	}
	if err := json.Unmarshal(text, &schema); err != nil {
		t.Fatal(err)
	}
	if got := schema.Properties.Libraries.Items.Enum; !slices.Equal(got, Names()) {
		t.Errorf("the chart accepts %v, want %v", got, Names())
	}
}

func TestFor(t *testing.T) {
	for _, c := range []struct{ name, spark, scala, want string }{
		{"delta", "3.5.2", "2.12", "delta-spark_2.12-3.2.0.jar"},
		{"delta", "3.5.11", "2.13", "delta-spark_2.13-3.3.3.jar"},
		{"kafka", "3.5.10", "2.12", "spark-sql-kafka-0-10_2.12-3.5.10.jar"},
		{"kafka", "4.2.0-preview5", "2.13", "spark-sql-kafka-0-10_2.13-4.2.0.jar"},
		{"delta", "4.0.0", "2.13", "it exists for Spark 3.5, 4.0 from 4.0.1, 4.1, 4.2, 4.3"},
		{"iceberg", "4.3.0", "2.13", "for Spark 4.3.0 with Scala 2.13; it exists for Spark 3.5, 4.0, 4.1"},
		{"comet", "3.5.9", "2.13", "it exists for Spark 3.5 with Scala 2.12, 4.0, 4.1"},
		{"s3", "3.4.4", "2.12", "it exists for Spark 3.5, 4.0, 4.1, 4.2, 4.3"},
		{"hudi", "4.3.0", "2.13", `unknown library set "hudi": use comet, delta, iceberg, kafka, postgresql, s3`},
	} {
		var got string
		if s, err := For(c.name, c.spark, c.scala); err != nil {
			got = err.Error()
		} else {
			got = s.Jars[0].File()
		}
		if !strings.HasSuffix(got, c.want) {
			t.Errorf("%+v: got %s", c, got)
		}
	}
}

func TestMismatches(t *testing.T) {
	for files, want := range map[string]string{
		"hadoop-aws-3.4.2 bundle-2.29.52 delta-spark_4.1_2.13-4.1.0 netty-1.0 netty-2.0 notes": "",

		"hadoop-aws-3.3.4 aws-java-sdk-bundle-1.12.262":   "hadoop-aws-3.3.4.jar does not match Spark's Hadoop 3.4.2",
		"hadoop-aws-3.4.2 aws-java-sdk-bundle-1.12.262":   "requires version 2 of the AWS SDK",
		"io.delta_delta-spark_2.12-3.3.0":                 "is built for Scala 2.12, not 2.13",
		"delta-spark_2.13-4.0.0":                          "is built for Spark 4.0, not 4.1",
		"delta-core_2.13-2.4.0":                           "is built for Spark 3.4, not 4.1",
		"iceberg-spark-runtime-3.5_2.13-1.10.0":           "is built for Spark 3.5, not 4.1",
		"comet-spark-spark4.0_2.13-1.1.0":                 "is built for Spark 4.0, not 4.1",
		"spark-sql-kafka-0-10_2.13-4.3.0":                 "is built for Spark 4.3, not 4.1",
		"kafka-clients-3.4.1 kafka-clients-3.9.2":         "different versions of the same classes",
		"postgresql-42.7.4 postgresql-42.7.15":            "different versions of the same classes",
		"hadoop-aws-3.4.2 bundle-2.29.52 s3-2.59.7 x-1.0": "bundle-2.29.52.jar and s3-2.59.7.jar have different",
	} {
		names := []string{"hadoop-client-api-3.4.2.jar"}
		for _, name := range strings.Fields(files) {
			names = append(names, name+".jar")
		}
		got := Mismatches(names, "4.1.4", "2.13")
		if want == "" && got != nil || want != "" && (len(got) != 1 || !strings.Contains(got[0], want)) {
			t.Errorf("%s: got %q, want %q", files, got, want)
		}
	}
}

func TestInspectRecord(t *testing.T) {
	for record, want := range map[string]string{
		`{"version": 1, "sets": {"s3": ["a.jar"]}, "added": ["a.jar"]}`: "set s3 is incomplete: a.jar is missing",
		`{"version": 1, "sets": {}, "added": ["a.jar"]}`:                "interrupted",
		`{"version": 1, "sets": {}, "added": ["../a.jar"]}`:             "corrupt",
		`{"version": 2, "sets": []}`:                                    "newer version",
		`{"vers`:                                                        "corrupt",
	} {
		dir := t.TempDir()
		if err := os.WriteFile(filepath.Join(dir, recordFile), []byte(record), 0o644); err != nil {
			t.Fatal(err)
		}
		if _, got := Inspect(dir, "4.3.0", "2.13"); len(got) != 1 || !strings.Contains(got[0], want) {
			t.Errorf("%s: got %q, want %q", record, got, want)
		}
	}
}
