package poolfile_test

import (
	"reflect"
	"slices"
	"strings"
	"testing"

	"github.com/firesteel/firesteel/internal/files/poolfile"
	"github.com/firesteel/firesteel/master/pools"
	"github.com/firesteel/firesteel/spark/releases"
)

const sample = `pools:
  - name: burst
    provider: slurm
    max: 50
    worker: {cores: 16, memory: 60g, spark: [3.5.9], labels: [spot]}
    options: {partition: "a: $(b) 'c'", time: 04:00:00, qos: no}
`

var checkProvider = pools.Programs{Dir: "/nonexistent"}.Check

func TestFileIsReadAsTypedAndExported(t *testing.T) {
	want, err := poolfile.Parse([]byte(sample), checkProvider)
	if err != nil {
		t.Fatal(err)
	}
	p := want[0]
	options := map[string]string{"partition": "a: $(b) 'c'", "time": "04:00:00", "qos": "no"}
	table := releases.Tables()[slices.IndexFunc(releases.Tables(), func(t *releases.Table) bool {
		return t.Scala() == "2.12" && slices.ContainsFunc(t.Releases(), func(r releases.Release) bool {
			return r.Version == "3.5.9"
		})
	})]
	if p.Max != 50 || p.Worker.MemoryMB != 60<<10 || p.IdleAfterMS != 120_000 ||
		!reflect.DeepEqual(p.Options, options) ||
		!slices.Contains(p.Worker.Releases, releases.Label(table.Build(), "3.5.9")) {
		t.Fatalf("read %+v", p)
	}
	for _, text := range []string{poolfile.Format(want), "\ufeff" + strings.ReplaceAll(sample, "\n", "\r\n")} {
		if got, err := poolfile.Parse([]byte(text), checkProvider); err != nil || !reflect.DeepEqual(got, want) {
			t.Errorf("%q is read as %+v, %v", text, got, err)
		}
	}
	if none, err := poolfile.Parse([]byte(poolfile.Format(nil)), checkProvider); err != nil || len(none) > 0 {
		t.Errorf("no pools are read as %+v, %v", none, err)
	}
}

func TestInvalidFileHasLineAndCause(t *testing.T) {
	for _, c := range [][3]string{
		{"max: 50", "maxx: 50", `line 4: unknown key "maxx": did you mean "max"?`},
		{"max: 50", "max:\u00a050", "line 4: invalid YAML: no-break space"},
		{"max: 50", "min: 1", `line 2: the pool has no "max"`},
		{"max: 50", "max:", "line 4: max has no value"},
		{"max: 50", "max: ~", "line 4: max has no value"},
		{"cores: 16", "cores: null", "line 5: worker.cores has no value"},
		{"max: 50", "max: 1\n    queueTimeout: 0s", "line 5: queueTimeout must be at least 1s"},
		{"04:00:00", "soon", "line 6: invalid options.time"},
		{"qos: no", "patch: \"a: [\\nb: c\"", "line 6: invalid options.patch: in the block, line 2: invalid YAML"},
		{"qos: no", "patch: &p {a: *p}", "line 6: invalid options.patch: line 6: more than 64 levels"},
		{"max: 50", "max: 2001", "line 4: all pools together can have at most 2000"},
		{"max: 50", "max: 1\n    min: 2", "line 5: min 2 is above max 1"},
		{"burst", "My_Pool", "line 2: invalid name"},
		{"slurm", "../../bin/sh", "line 3: invalid provider"},
		{"slurm", "pbs", `line 3: provider "pbs" not found`},
		{"slurm", "kubernetes", `line 6: unknown option "partition" of provider kubernetes`},
		{"qos", "qoss", `line 6: unknown option "qoss" of provider slurm: did you mean "qos"?`},
		{"no}", `"a\ntoken=b"}`, "line 6: invalid options.qos: expected one line"},
		{"no}", "[a]}", "line 6: invalid options.qos: expected one value"},
		{"60g", "60", "line 5: invalid worker.memory"},
		{"3.5.9", "3.5", "line 5: invalid Spark version"},
		{"3.5.9", "2.4.8", "line 5: unknown Spark version"},
		{"spot", "pool=other", "line 5: the pool sets the labels"},
		{"no}\n", "no}\n" + sample[len("pools:\n"):], `line 7: duplicate pool "burst"`},
		{sample, "pools:\n", `line 1: the file lists no "pools"`},
		{sample, "{}", `line 1: the file lists no "pools"`},
		{sample, "", "line 1: the file is empty"},
	} {
		pools, err := poolfile.Parse([]byte(strings.Replace(sample, c[0], c[1], 1)), checkProvider)
		if err == nil || !strings.HasPrefix(err.Error(), c[2]) || pools != nil {
			t.Errorf("with %q: %v, want %s", c[1], err, c[2])
		}
	}
}

func TestOptionsBecomeOneLine(t *testing.T) {
	const patch = `{"spec":{"hostNetwork":true,"priority":5,"tolerations":[{"key":"a<b","value":"on"}]}}`
	const block = "\n        spec:\n          hostNetwork: yes\n          priority: 5\n" +
		"          tolerations: [{key: a<b, value: 'on'}]"
	for _, c := range [][3]string{
		{"patch", block, patch},
		{"patch", "|" + block, patch},
		{"patch", "'spec: {priority: 5}'", "spec: {priority: 5}"},
		{"securityGroups", "[sg-2, sg-1]", "sg-2,sg-1"},
		{"partition", `" batch "`, "batch"},
	} {
		file := sample[:strings.Index(sample, "options:")] + "options:\n      " + c[0] + ": " + c[1]
		got, err := poolfile.Parse([]byte(file), func(string, map[string]string) (string, error) { return "", nil })
		if err != nil || got[0].Options[c[0]] != c[2] {
			t.Errorf("%s: %s is read as %+v, %v", c[0], c[1], got, err)
		}
	}
}

func TestEscapesOfJSON(t *testing.T) {
	got, err := poolfile.Parse([]byte(`{"pools": [{"name": "a", "provider": "slurm", "max": 1,
		"worker": {"cores": 1, "memory": "1g", "gpus": 0}, "options": {"dir": "\/a\\/\ud83d\ude00\u00e9"}}]}`),
		checkProvider)
	if err != nil || got[0].Options["dir"] != `/a\/😀é` {
		t.Errorf("read %+v, %v", got, err)
	}
}

func TestQueueTimeoutIsExportedOnlyIfSet(t *testing.T) {
	for line, want := range map[string]int64{"": 0, "    queueTimeout: 2h\n": 7_200_000} {
		got, err := poolfile.Parse([]byte(sample+line), checkProvider)
		if err != nil || got[0].QueueTimeoutMS != want ||
			!strings.HasSuffix(poolfile.Format(got), "startTimeout: 10m\n"+line) {
			t.Errorf("%q is exported as %s, %v", line, poolfile.Format(got), err)
		}
	}
}

func TestWarnings(t *testing.T) {
	for _, c := range [][3]string{
		{"3.5.9", "3.5.99", ""},
		{"3.5.9", "3.5.1-amzn-0", "line 5: pool burst: Spark 3.5.1-amzn-0 is not a known release, and is assumed to " +
			"be like 3.5.1:"},
		{"3.5.9", "4.99.0", "line 5: pool burst: Spark 4.99.0 is not a known release"},
		{"qos: no", "setup: module load spark", `line 6: pool burst: setup "module load spark" is not an absolute`},
		{"qos: no", "dir: $TMPDIR", `line 6: pool burst: dir "$TMPDIR" is not an absolute`},
		{"qos: no", "hostMemory: 60G", "line 6: pool burst: hostMemory leaves nothing"},
		{"qos: no", "hostMemory: 0", ""},
		{"04:00:00", "2:00", "line 6: pool burst: time is at most 3 minutes"},
		{"04:00:00", "0:03:00", "line 6: pool burst: time is at most 3 minutes"},
		{"04:00:00", "90s", "line 6: pool burst: time is at most 3 minutes"},
		{"04:00:00", "0", ""},
		{"04:00:00", "0-2", ""},
	} {
		file := []byte(strings.Replace(sample, c[0], c[1], 1))
		_, err := poolfile.Parse(file, checkProvider)
		got := strings.Join(poolfile.Warnings(file, pools.OptionWarnings), "\n")
		if err != nil || !strings.HasPrefix(got, c[2]) || c[2] == "" && got != "" {
			t.Errorf("with %q: %q, %v, want %s", c[1], got, err, c[2])
		}
	}
}

func FuzzParse(f *testing.F) {
	f.Add([]byte(sample))
	f.Add([]byte(strings.Replace(sample, "qos: no", "patch: {a: [1, {b: ~}]}", 1)))
	f.Add([]byte(strings.Repeat("[", 1_000_000)))
	f.Fuzz(func(t *testing.T, raw []byte) {
		want, err := poolfile.Parse(raw, checkProvider)
		if err != nil {
			return
		}
		poolfile.Warnings(raw, pools.OptionWarnings)
		if got, err := poolfile.Parse([]byte(poolfile.Format(want)), checkProvider); err != nil ||
			poolfile.Format(got) != poolfile.Format(want) {
			t.Errorf("%q is exported as %q, and read again as %+v, %v", raw, poolfile.Format(want), got, err)
		}
	})
}
