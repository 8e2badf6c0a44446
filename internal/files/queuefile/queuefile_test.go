package queuefile

import (
	"encoding/binary"
	"errors"
	"fmt"
	"reflect"
	"strings"
	"testing"
	"unicode/utf16"

	"github.com/firesteel/firesteel/fsm"
	"github.com/firesteel/firesteel/internal/files/yamlfile"
)

const example = `# every key
preemption: {mode: observe, after: 1m30s, grace: 2min, quiet: 0, idleAfter: 1500ms, maxRounds: 2, window: 1d,
  headroom: 5%}
queues:
  - name: etl
    users: [zoë, airflow, 007]
    groups: data
    weight: 2.5
    guaranteed: 40%
    order: fifo
    maxPriority: 0
  - name: training
    max: {percent: 25%, memory: 1.5GiB, gpus: 0}
    maxPerUser: {cores: 8}
    preemptible: no
    labels: [gpu]
  - name: default
    users: ["*"]
    executorCores: 4
    maxAppsPerUser: 5
    driverShare: 12.5 %
`

func ptr(n int) *int { return &n }

func exampleConfig() *fsm.QueueConfig {
	etl, training, open := fsm.NewQueue("etl"), fsm.NewQueue("training"), fsm.NewQueue("default")
	etl.Users, etl.Groups, etl.Weight = []string{"007", "airflow", "zoë"}, []string{"data"}, 2.5
	etl.Guaranteed.Percent, etl.Order, etl.MaxPriority = 40, fsm.OrderFIFO, ptr(0)
	training.Max, training.MaxPerUser.Cores = fsm.Quota{Percent: 25, MemoryMB: ptr(1536), GPUs: ptr(0)}, ptr(8)
	training.Preemptible, training.Labels = false, []string{"gpu"}
	open.Users, open.ExecutorCores, open.MaxAppsPerUser, open.DriverShare = []string{"*"}, 4, 5, 12.5
	return &fsm.QueueConfig{Queues: []fsm.QueueSpec{etl, training, open}, Preemption: fsm.PreemptionConfig{
		Mode: fsm.PreemptionObserve, AfterMS: 90_000, GraceMS: 120_000, IdleAfterMS: 1500, MaxRounds: 2,
		WindowMS: 86_400_000, Headroom: 5}}
}

func mustParse(t *testing.T, text string) *fsm.QueueConfig {
	t.Helper()
	c, _, err := Parse([]byte(text))
	if err != nil {
		t.Fatalf("%v in:\n%s", err, text)
	}
	return c
}

func TestParse(t *testing.T) {
	t.Parallel()
	crlf := strings.ReplaceAll(example, "\n", "\r\n")
	utf16LE, _ := binary.Append(nil, binary.LittleEndian, utf16.Encode([]rune("\ufeff"+crlf)))
	for form, text := range map[string]string{"plain": example, "CRLF": crlf, "BOM": "\ufeff" + example,
		"UTF-16": string(utf16LE), "no-break space in a comment": "#\u00a0teams\n" + example,
		"numbers":          strings.NewReplacer("2.5\n", "25E-1\n", "cores: 8", "cores: 8.0").Replace(example),
		"document markers": "---\n" + example + "---\n", "formatted": Format(exampleConfig())} {
		if got := mustParse(t, text); !reflect.DeepEqual(got, exampleConfig()) {
			t.Errorf("%s:\n%s", form, Format(got))
		}
	}
}

// A setting that is added to fsm needs a key, or exporting the configuration would lose it.
func TestEverySettingHasAKey(t *testing.T) {
	t.Parallel()
	if reflect.TypeFor[fsm.QueueSpec]().NumField() != len(queueFields) ||
		reflect.TypeFor[fsm.PreemptionConfig]().NumField() != len(preemptionFields) ||
		reflect.TypeFor[fsm.QueueConfig]().NumField() != len(fileFields) {
		t.Error("fields.go does not have one key for each field of fsm.QueueConfig")
	}
}

func TestEquivalentFiles(t *testing.T) {
	t.Parallel()
	want := mustParse(t, "queues: [{name: a, weight: 2, max: 50%}, {name: b, weight: 3, max: 50%}]")
	for _, text := range []string{
		"{\n\t\"queues\": [\n\t\t{\"name\":\"a\",\"weight\":2,\"max\":\"50%\",\"labels\":null},\n" +
			"\t\t{\"name\":\"b\",\"weight\":3.0,\"max\":{\"percent\":\"50%\"}}]\n}",
		"preemption:\nqueues:\n- &a {name: a, weight: 2, max: 50%}\n- {weight: 3, <<: *a, name: b}",
		"queues:\n- &a {name: a, weight: 2, max: &half 50%}\n- {<<: [{weight: 3}, *a], name: b, max: *half}",
	} {
		if got := mustParse(t, text); !reflect.DeepEqual(got, want) {
			t.Errorf("%s\nis read as\n%s", text, Format(got))
		}
	}
}

func TestLikelyMistakesAreAppliedWithAWarning(t *testing.T) {
	t.Parallel()
	const q = "queues:\n  - name: a\n    "
	for _, c := range []struct{ text, sameAs, warning string }{
		{"guaranteed:", "", "line 3: guaranteed has no value"},
		{"max:", "", "line 3: max has no value"},
		{"max: {cores: , gpus: 1}", "max: {gpus: 1}", "line 3: max.cores has no value"},
		{"maxAppsPerUser:", "", "line 3: maxAppsPerUser has no value"},
		{"groups:\n      - Sales, EMEA", `groups: ["Sales, EMEA"]`, `line 4: "Sales, EMEA" contains a comma`},
		{`users: ["@ml"]`, `users: "@ml"`, `line 3: "@ml" begins with "@"`},
	} {
		got, warnings, err := Parse([]byte(q + c.text))
		if !reflect.DeepEqual(got, mustParse(t, q+c.sameAs)) || len(warnings) != 1 ||
			!strings.HasPrefix(warnings[0], c.warning) {
			t.Errorf("%q: got %+v, %q, %v", c.text, got, warnings, err)
		}
	}
}

func TestNamesFromAProviderCanContainCommas(t *testing.T) {
	t.Parallel()
	c := mustParse(t, "queues:\n- name: a\n  users: ['Doe, Jane']\n  groups:\n  - CN=Spark,DC=example")
	q := c.Queues[0]
	if !q.Admits("Doe, Jane", nil) || !q.Admits("ana", []string{"CN=Spark,DC=example"}) {
		t.Errorf("got the users %q and the groups %q", q.Users, q.Groups)
	}
	if again := mustParse(t, Format(c)); !reflect.DeepEqual(again, c) {
		t.Errorf("the exported file is read as\n%s", Format(again))
	}
}

func TestInvalidFiles(t *testing.T) {
	t.Parallel()
	const q = "queues:\n  - name: a\n    "
	wide := q + "users: &u [" + strings.Repeat("someone,", 2000) + "]\n" +
		strings.Repeat("  - {name: b, users: *u}\n", 900)
	deep := "queues:\n- &m0 {name: a}\n"
	for i := range 12 {
		deep += fmt.Sprintf("- &m%d {<<: [%s]}\n", i+1, strings.Repeat(fmt.Sprintf("*m%d,", i), 9))
	}
	for _, c := range []struct{ text, want string }{
		{"# nothing\n", "line 1: the file is empty"},
		{"queues: []", "line 1: invalid queues: at least one queue is required"},
		{"- name: a", `line 1: expected "key: value" pairs, with the keys queues, preemption`},
		{"queues:\n  a: {}", "line 2: invalid queues: expected a list"},
		{q + "wieght: 2", `line 3: unknown key "wieght": did you mean "weight"?`},
		{q + "max_apps_per_user: 2", `did you mean "maxAppsPerUser"?`},
		{q + "children: []", `line 3: unknown key "children": the keys here are name, users,`},
		{q + "max: {core: 1}", `line 3: unknown key "core": did you mean "cores"?`},
		{q + "max: {cpu: 4}", `line 3: unknown key "cpu": did you mean "cores"?`},
		{q + "labels: {zone: a}", "line 3: invalid labels: expected a list such as [zone=a]"},
		{q + "labels:\n      - zone: a", "line 4: invalid labels: expected a list such as [zone=a]"},
		{q + "name: b", `line 3: duplicate key "name", first set on line 2`},
		{q + "\n  - name: a", `line 4: queue "a": invalid name: another queue has the same name`},
		{q + "\n  - weight: 1", `line 4: the queue has no "name"`},
		{"queues:\n- name: a/b", `line 2: queue "a/b": invalid name`},
		{q + "max: 25", `line 3: invalid max: expected a percentage such as 25%, not "25"`},
		{q + "max: 0%", "line 3: invalid max: must be above 0"},
		{q + "max: 101%", `line 3: queue "a": invalid max`},
		{q + "maxAppsPerUser: 0", "line 3: invalid maxAppsPerUser: must be above 0"},
		{q + "max:\n      memory: 4096", "line 4: invalid max.memory: expected a size"},
		{q + "weight: 1,5", `line 3: invalid weight: expected a number such as 2 or 0.5, not "1,5"`},
		{q + "max: {cores: 1.000}", `line 3: invalid max.cores: expected a whole number from 0, not "1.000"`},
		{q + "executorCores: 1.5", "line 3: invalid executorCores: expected a whole number"},
		{"```yaml\n" + q + "\n```", "line 1: invalid YAML: remove the Markdown code fence"},
		{"// teams\n{\n\"queues\": []\n}", `line 1: invalid YAML: comments begin with "#"`},
		{q + "weight: NaN", "line 3: invalid weight"},
		{q + "weight: 0", `line 3: queue "a": invalid weight`},
		{q + "order: lifo", "line 3: invalid order: expected fair or fifo"},
		{q + "preemptible: false", `line 3: queue "a": invalid preemptible`},
		{q + "guaranteed: 60%\n  - name: b\n    guaranteed: 50%",
			`line 5: queue "b": invalid guaranteed: the guarantees add`},
		{q + "users: []", `line 3: queue "a" lists no user or group`},
		{q + "groups:", `line 3: queue "a" lists no user or group`},
		{q + "users: ana, bob", "line 3: invalid users: expected a list"},
		{q + "users: [“*”]", "line 3: invalid users: expected a name without typographic quotes"},
		{q + "users: [*]", `line 3: invalid YAML: did not find expected alphabetic or numeric character; write "*" in`},
		{q + "users: *team", "line 3: invalid YAML: unknown anchor 'team'"},
		{"queues:\n\t- name: a",
			"line 2: invalid YAML: found character that cannot start any token; indent with spaces"},
		{q + "\npreemption:\n  after: 30", "line 5: invalid preemption.after: expected a duration"},
		{q + "\npreemption:\n  after: 31d", "line 5: invalid preemption.after: must be between 0 and 30 days"},
		{q + "\n---\nqueues: []", "line 4: a second YAML document"},
		{q + "users: [zo\xeb]", "line 3: invalid text encoding: convert the text to UTF-8"},
		{"q\x00:\x00", "line 1: invalid text encoding"},
		{q + "users: [ana,\u00a0bob]", "line 3: no-break space"},
		{"queues:\n- name: a\n\u00a0\u00a0weight: 2", "line 3: no-break space"},
		{q + "\x01", `line 3: control character "\x01"`},
		{"queues:\n- &a {<<: *a}", `line 2: "<<" must refer to a mapping that does not contain itself`},
		{wide, "aliases expand to more than 8 MiB"},
		{strings.ReplaceAll(deep, "{<<", "{name: b, <<"), "aliases expand to more than 8 MiB"},
		{"queues: " + strings.Repeat("[", 1_000_000), "invalid YAML: exceeded max depth"},
		{q + strings.Repeat("#", yamlfile.MaxSize), "larger than 2 MiB"},
	} {
		if config, _, err := Parse([]byte(c.text)); config != nil || !strings.Contains(fmt.Sprint(err), c.want) {
			t.Errorf("%.80q: %v, want %s", c.text, err, c.want)
		}
	}
}

func TestDiff(t *testing.T) {
	t.Parallel()
	from := mustParse(t, "queues: [{name: a, max: 50%}, {name: b}, {name: c}]")
	to := mustParse(t, "preemption: {mode: none}\nqueues: [{name: b}, {name: a, weight: 2}, {name: d, users: [ana]}]")
	want := []Change{
		{Changed, "", "preemption.mode", "enforce", "none"},
		{Changed, "a", "weight", "1", "2"}, {Changed, "a", "max", "50%", ""},
		{Action: Added, Queue: "d"}, {Changed, "d", "users", "", "[ana]"},
		{Action: Removed, Queue: "c"},
		{Changed, "", "queues", "[a, b]", "[b, a]"},
	}
	if got := Diff(from, to); !reflect.DeepEqual(got, want) {
		t.Errorf("got %+v", got)
	}
	if got := Diff(to, to); got != nil {
		t.Errorf("a configuration differs from itself: %+v", got)
	}
}

// A file is either rejected with a line, or is valid and unchanged by exporting it.
func FuzzParse(f *testing.F) {
	f.Add([]byte(example))
	f.Add([]byte(`{"queues": [{"name": "null", "users": ["a\u0085b", "no", "x: y", "~"]}]}`))
	f.Add([]byte("queues:\n- &a {name: a, max: {cores: 4611686018427387904}}\n- {<<: *a}"))
	f.Fuzz(func(t *testing.T, raw []byte) {
		c, _, err := Parse(raw)
		var fault *yamlfile.Error
		if errors.Is(err, yamlfile.ErrTooLarge) || errors.As(err, &fault) && fault.Line > 0 {
			return
		}
		if err != nil || c.Validate() != nil {
			t.Fatalf("%+v, %v", c, err)
		}
		if again := mustParse(t, Format(c)); !reflect.DeepEqual(again, c) {
			t.Fatalf("%s\nis read as\n%s", Format(c), Format(again))
		}
	})
}
