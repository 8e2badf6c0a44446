package secretref

import (
	"fmt"
	"strings"
	"testing"
)

func TestParseAll(t *testing.T) {
	got, err := ParseAll(append(FromProperties(map[string]string{PropertyPrefix + "B": " /eng/data/key.pem ",
		"spark.app.name": "x"}), "A=db-password", "A=db-password"))
	if want := "[A=db-password B=/eng/data/key.pem]"; err != nil || fmt.Sprint(got) != want ||
		got[1].Group != "/eng/data" {
		t.Errorf("got %v, %v; want %s", got, err, want)
	}

	var many []string
	for i := range MaxBindings + 1 {
		many = append(many, fmt.Sprintf("V%d=db", i))
	}
	for text, want := range map[string]string{
		"hunter2": "use VARIABLE=NAME", "=hunter2": "use VARIABLE=NAME", "A-B=hunter2": "use VARIABLE=NAME",
		"A=": "invalid secret name", "A=hunter2!": "invalid secret name", "A=/hunter2": "invalid secret name",
		"A=etl/..": "invalid secret name", "A=hunter2 A=other": "has two secrets", "PATH=db": "reserved",
		"JDK_JAVA_OPTIONS=db": "reserved", "JAVA_TOOL_OPTIONS=db": "reserved", "_SPARK_AUTH_SECRET=db": "reserved",
		NamesVariable + "=db": "reserved", strings.Join(many, " "): "at most 32",
	} {
		_, err := ParseAll(strings.Fields(text))
		if err == nil || !strings.Contains(err.Error(), want) || strings.Contains(err.Error(), "hunter2") {
			t.Errorf("%s: %v, want %q without the reference", text, err, want)
		}
	}
}
