package tpch

import (
	"errors"
	"os"
	"testing"
)

func TestResultChecksAnswers(t *testing.T) {
	t.Parallel()
	w := &Workload{answers: map[int]answer{
		7: {SortColumns: []int{1}, Rows: [][]string{{"a", "0.3333333333"}, {"b", "55909065222.827692"},
			{"c", "55909065222.827692"}}},
	}}
	const a, b, c = `["a","0.333333"]`, `["b","55909065222.827692"]`, `["c","55909065222.827692"]`
	round := func(rows string) string { return `[{"number":7,"rows":[` + rows + `]}]` }
	right := round(a + "," + b + "," + c)
	for name, test := range map[string]struct {
		second string // round
		want   error
	}{
		"rounded quotient":   {"," + right, nil},
		"tie in other order": {"," + round(a+","+c+","+b), nil},
		"not sorted":         {"," + round(b+","+a+","+c), ErrWrongAnswer},
		"missing row":        {"," + round(a+","+b), ErrWrongAnswer},
		"duplicate row":      {"," + round(a+","+b+","+b), ErrWrongAnswer},
		"missing column":     {"," + round(`["a"],`+b+","+c), ErrWrongAnswer},
		"null":               {"," + round(`["a","None"],`+b+","+c), ErrWrongAnswer},
		"last digits":        {"," + round(a+","+b+`,["c","55909065222.827694"]`), ErrWrongAnswer},
		"missing query":      {",[]", ErrWrongAnswer},
		"missing round":      {"", ErrWrongAnswer},
	} {
		job, err := w.NewJob(t.TempDir(), 2, []int{7})
		if err != nil {
			t.Fatal(err)
		}
		if err := os.WriteFile(job.output, []byte(`{"rounds":[`+right+test.second+`]}`), 0o644); err != nil {
			t.Fatal(err)
		}
		if _, err := job.Result(); !errors.Is(err, test.want) {
			t.Errorf("%s: %v, want %v", name, err, test.want)
		}
	}
}
