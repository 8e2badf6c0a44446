package setup

import (
	"errors"
	"os"
	"path/filepath"
	"strings"
	"testing"
	"time"

	"github.com/firesteel/firesteel/internal/job/driverspec"
	"github.com/firesteel/firesteel/spark/libraries"
)

func TestEnvFile(t *testing.T) {
	for text, want := range map[string]string{
		"A=1\nA=2":                     "2",
		"#A=1\n;A=2\nBA=3\n":           "",
		"  A = two words \r\nB=1\r\n":  "two words",
		`A="a \"b\""`:                  `a "b"`,
		"# it's\nA='$x'\n":             "$x",
		"A=1\\\n2\n":                   "12",
		"B=\"-Da=1\nA=inside\"\nA=1\n": "1",
		"B='-Da=1\nA=inside'":          "",
	} {
		f := &envFile{text: text}
		other := f.get("B")
		if got := f.get("A"); got != want {
			t.Errorf("%q: A = %q, want %q", text, got, want)
		}
		const value = "/my \"dir\"/$x\\"
		if f.set("A", value); f.get("A") != value || f.get("B") != other {
			t.Errorf("%q has become %q", text, f.text)
		}
	}
}

func FuzzEnvFile(f *testing.F) {
	f.Add("B=1", "a b")
	f.Fuzz(func(t *testing.T, rest, value string) {
		file := &envFile{text: "A=0\n" + strings.ReplaceAll(rest, "A", "")}
		if file.set("A", value); file.get("A") != value {
			t.Errorf("%q has the value %q, want %q", file.text, file.get("A"), value)
		}
	})
}

func TestOnlyValuesOfThePackageAndOfSetupAreReplaced(t *testing.T) {
	for name, file := range map[string]string{"FIRESTEEL_MASTER_ID": "master", "MASTERS": "worker",
		"SPARK_HOMES": "worker"} {
		f, err := readEnvFile("../../../../packaging/"+file+".conf", []string{name + "=written"})
		if err != nil {
			t.Fatal(err)
		}
		for value, conflicts := range map[string]bool{f.get(name): false, "written": false, "edited": true} {
			f.set(name, value)
			if _, err := f.choose(name, "--flag", "new"); (err != nil) != conflicts {
				t.Errorf("%s=%s: error = %v", name, value, err)
			}
		}
	}
}

func TestDeriveID(t *testing.T) {
	for _, test := range []struct{ listed, hostname, taken, want string }{
		{listed: "m2.example", hostname: "debian", taken: "m1.example", want: "m2"},
		{listed: "10.0.0.2", hostname: "rack2.example", taken: "rack1", want: "rack2"},
		{hostname: "debian", taken: "debian", want: "m-10-0-0-2"},
		{listed: "spark.west", taken: "spark.east", want: "m-10-0-0-2"},
	} {
		if got := deriveID(test.listed, test.hostname, "10.0.0.2", []string{test.taken}); got != test.want {
			t.Errorf("%+v: ID = %s", test, got)
		}
	}
}

func TestCheckClock(t *testing.T) {
	now := time.Now()
	for offset, rejected := range map[time.Duration]bool{time.Second: false, 2 * time.Minute: true, -time.Hour: true} {
		if err := checkClock(now.Add(offset), now); (err != nil) != rejected {
			t.Errorf("offset %s: error = %v", offset, err)
		}
	}
}

func TestPinsHaveThePackagesOfPySpark(t *testing.T) {
	for _, name := range append([]string{"uv", "setuptools"}, driverspec.SparkPackages...) {
		if !strings.Contains(pinned.Packages, "\n"+name+"==") {
			t.Errorf("packages.txt lacks %s", name)
		}
	}
}

func TestSparkWithAnotherChecksumIsNotInstalled(t *testing.T) {
	if testing.Short() {
		t.Skip("long test")
	}
	var out strings.Builder
	i := installer{dir: t.TempDir(),
		host: &host{ctx: t.Context(), Config: Config{From: t.TempDir(), Out: &out}, workerConf: &envFile{}}}
	i.workerConf.set("PATH", os.Getenv("PATH"))
	archive := filepath.Join(i.From, "pyspark-"+pinned.Spark+".tar.gz")
	if err := errors.Join(os.WriteFile(archive, []byte("other"), 0o600), i.installPython()); err != nil {
		t.Fatalf("%v:\n%s", err, &out)
	}
	err := i.installSpark(libraries.SparkDownload{Version: pinned.Spark, SHA256: pinned.SHA256})
	if err == nil || exists(i.sparkHome(pinned.Spark)) || !strings.Contains(out.String(), "DO NOT MATCH") {
		t.Errorf("error = %v, want a rejected checksum:\n%s", err, &out)
	}
}

func TestJoinCommandHasTheSoftwareThatTheFirstCommandLacked(t *testing.T) {
	h := &host{record: record{Address: "m1", Site: site{Libraries: []string{"s3"}}}}
	const plain = "sudo clusterd setup --join T@m1 --worker"
	for sets, want := range map[string]string{"s3": plain, "delta,s3": plain + " --libraries delta,s3"} {
		h.Libraries = strings.Split(sets, ",")
		if got := h.joinCommand("T", true); got != want {
			t.Errorf("command after --libraries %s = %q, want %q", sets, got, want)
		}
	}
}

func TestEditedAddress(t *testing.T) {
	for text, want := range map[string]string{"SPARK_LOCAL_IP=10.0.0.2": "10.0.0.2", "SPARK_LOCAL_IP=0.0.0.0": "",
		"SPARK_LOCAL_HOSTNAME=a\nWORKER_FLAGS=\"--host w1.example\"": "w1.example"} {
		if got := editedAddress(&envFile{text: text}); got != want {
			t.Errorf("%q: address = %q, want %q", text, got, want)
		}
	}
}
