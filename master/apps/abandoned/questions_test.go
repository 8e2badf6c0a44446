package abandoned

import (
	"os"
	"path/filepath"
	"slices"
	"testing"

	"github.com/firesteel/firesteel/spark/classfile"
	"github.com/firesteel/firesteel/spark/javaser"
	"github.com/firesteel/firesteel/spark/releases"
)

func TestClassesEqualRealJars(t *testing.T) {
	t.Parallel()
	homes := filepath.SplitList(os.Getenv("FIRESTEEL_SPARK_HOMES"))
	if len(homes) == 0 {
		t.Skip("FIRESTEEL_SPARK_HOMES names no Spark homes")
	}
	for _, home := range homes {
		found, err := releases.FindJars(filepath.Join(home, "jars"))
		if err != nil {
			t.Fatal(err)
		}
		jars, err := filepath.Glob(filepath.Join(home, "jars", "*.jar"))
		if err != nil {
			t.Fatal(err)
		}
		path, err := classfile.OpenClassPath(jars...)
		if err != nil {
			t.Fatal(err)
		}
		defer path.Close()
		for _, c := range classes {
			want, err := classfile.Describe(path, c.name)
			if err != nil {
				t.Fatal(err)
			}
			if c.suids[found.Scala] != want.SUID || !slices.Equal(c.fields, want.Fields) {
				t.Errorf("%s has %+v, not %+v", home, want, c)
			}
		}
	}
}

func TestExecutorOf(t *testing.T) {
	t.Parallel()
	for data, want := range map[string]string{"\x00\x0212\x00\x04host": "12", "\x00\x06driver": "driver",
		"\x00\x09short": "", "\x00": ""} {
		id := &javaser.Object{Data: []javaser.ClassData{{Annotation: []javaser.Value{javaser.Block(data)}}}}
		if got := executorOf(id); got != want {
			t.Errorf("%q: got %q, want %q", data, got, want)
		}
	}
}
