package settings

import (
	"encoding/binary"
	"maps"
	"slices"
	"strings"
	"testing"
	"unicode/utf16"
)

func TestImportOfFilesAsUsersSaveThem(t *testing.T) {
	const clean = "spark.sql.session.timeZone Asia/Tokyo\n# a comment\n\nspark.local.dir /scratch\n" +
		"spark.my.password hunter2\nspark.master.ui.title Zürich\n"
	windows := "\uFEFF" + strings.ReplaceAll(clean, "\n", "\r\n")
	wide, err := binary.Append(nil, binary.LittleEndian, utf16.Encode([]rune(windows)))
	if err != nil {
		t.Fatal(err)
	}
	want := map[string]string{"spark.sql.session.timeZone": "Asia/Tokyo", "spark.master.ui.title": "Zürich"}
	for name, text := range map[string]string{
		"clean": clean, "BOM and CRLF": windows, "UTF-16": string(wide), "no last newline": strings.TrimSpace(clean),
		"Latin-1 comment": "# Z\xfcrich\n" + clean, "equals signs": strings.ReplaceAll(clean, " ", " = "),
		"tabs and trailing blanks": strings.NewReplacer(" ", "\t", "\n", " \n  ").Replace(clean),
		"continued line":           strings.ReplaceAll(clean, "Asia/", "Asia/\\\n  "),
	} {
		got, skipped, err := ParseFile([]byte(text))
		if err != nil || !maps.Equal(got, want) || len(skipped) != 2 {
			t.Errorf("%s: stored %v and skipped %q, %v; want %v and two skipped", name, got, skipped, err, want)
		}
	}
}

func TestImportOfOtherFiles(t *testing.T) {
	t.Parallel()
	for text, want := range map[string]string{
		"export SPARK_WORKER_CORES=4\n":                    envFile,
		"\uFEFFSPARK_WORKER_CORES=4\r\n":                   envFile,
		"#!/usr/bin/env bash\n# SPARK_WORKER_CORES\n":      envFile,
		"SPARK_MASTER_OPTS=\"\n  -Dspark.deploy.a=1\n\"\n": envFile,
		"spark.app.name Z\xfcrich\n":                       "line 1: invalid text encoding",
		"rootLogger.level = info\n":                        "no Spark property",
		"<configuration>\n</configuration>\n":              "no Spark property",
	} {
		if _, _, err := ParseFile([]byte(text)); err == nil || !strings.Contains(err.Error(), want) {
			t.Errorf("error for %q = %v, want %q", text, err, want)
		}
	}
	if _, _, err := ParseFile([]byte("# spark.master local\n")); err != nil {
		t.Errorf("error for Spark's template = %v, want none", err)
	}
	stored, skipped, err := ParseFile([]byte("spark.cores.max 4\nexport TOKEN=hunter2\n"))
	if err != nil || len(stored) != 1 || len(skipped) != 1 || !strings.Contains(skipped[0], envFile) {
		t.Errorf("stored %v and skipped %q, %v; want one of each, with the place of variables", stored, skipped, err)
	}
}

func TestWarnings(t *testing.T) {
	t.Parallel()
	got := Warnings(map[string]string{
		"spark.firesteel.connect.default.spark.executor.Memory": "1g",
		"spark.memory.fraction":                                 `"0.6"`,
		"spark.driver.extraJavaOptions":                         `"-Da=b c"`,
		"spark.sql.session.timeZone":                            "UTC",
	})
	want := []string{"did you mean spark.firesteel.connect.default.spark.executor.memory?",
		"quoted value of spark.memory.fraction"}
	if !slices.EqualFunc(got, want, strings.Contains) {
		t.Errorf("warnings = %q, want %q", got, want)
	}
}
