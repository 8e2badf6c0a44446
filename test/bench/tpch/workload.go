package tpch

import (
	"context"
	_ "embed"
	"encoding/json"
	"errors"
	"fmt"
	"io/fs"
	"os"
	"os/exec"
	"path/filepath"
	"slices"
	"strconv"

	"github.com/firesteel/firesteel/test/harness/spark"
)

var (
	//go:embed tpch_app.py
	application []byte
	//go:embed tpch_answers.py
	answersProgram string
)

// Sets of queries, by their numbers. Options are chosen with Tuning, so HeldOut shows whether a
// choice generalizes.
var (
	Tuning  = []int{1, 3, 5, 7, 9, 11, 13, 15, 17, 18, 19}
	HeldOut = []int{2, 4, 6, 8, 10, 12, 14, 16, 20, 21, 22}
	All     = slices.Sorted(slices.Values(slices.Concat(Tuning, HeldOut)))
)

// Workload is the data of one scale factor, with the expected answers.
type Workload struct {
	data    string // the directory of the tables, query texts and answers
	answers map[int]answer
}

// tool returns the path of a file that scripts/setup installs.
func tool(name string) (string, error) {
	cache, err := spark.CacheDir()
	if err != nil {
		return "", err
	}
	path := filepath.Join(cache, "tpch-tools", name)
	if _, err := os.Stat(path); err != nil {
		return "", fmt.Errorf("TPC-H tools not found; run scripts/setup --bench: %w", err)
	}
	return path, nil
}

// Load returns the workload of a scale factor, which it generates in the cache directory on first
// use.
func Load(ctx context.Context, scale float64) (*Workload, error) {
	cache, err := spark.CacheDir()
	if err != nil {
		return nil, err
	}
	factor := strconv.FormatFloat(scale, 'f', -1, 64)
	w := &Workload{data: filepath.Join(cache, "tpch-scale-"+factor)}
	if _, err := os.Stat(w.data); errors.Is(err, fs.ErrNotExist) {
		if err := generate(ctx, w.data, factor); err != nil {
			return nil, fmt.Errorf("generate the data of scale factor %s: %w", factor, err)
		}
	}
	if err := readJSON(filepath.Join(w.data, "answers.json"), &w.answers); err != nil {
		return nil, fmt.Errorf("read the expected answers; delete %s to generate them again: %w", w.data, err)
	}
	return w, nil
}

// generate creates a directory with the tables and answers. The directory appears only when it is
// complete.
func generate(ctx context.Context, dir, factor string) error {
	generator, errGenerator := tool("python/bin/tpchgen-cli")
	python, errPython := tool("python/bin/python")
	queries, errQueries := tool("jars/spark-sql_2.12-3.5.9-tests.jar")
	if err := errors.Join(errGenerator, errPython, errQueries); err != nil {
		return err
	}
	partial, err := os.MkdirTemp(filepath.Dir(dir), ".tpch-")
	if err != nil {
		return err
	}
	defer os.RemoveAll(partial)
	for _, command := range [][]string{
		{generator, "parquet", "-s", factor, "--output-dir", partial},
		{python, "-c", answersProgram, partial, queries},
	} {
		if out, err := exec.CommandContext(ctx, command[0], command[1:]...).CombinedOutput(); err != nil {
			return fmt.Errorf("%s: %w\n%s", command[0], err, out)
		}
	}
	if err := os.Chmod(partial, 0o755); err != nil { // executors may run as other accounts
		return err
	}
	if err := os.Rename(partial, dir); !errors.Is(err, fs.ErrExist) { // another process was faster
		return err
	}
	return nil
}

func readJSON(path string, into any) error {
	text, err := os.ReadFile(path)
	if err != nil {
		return err
	}
	return json.Unmarshal(text, into)
}

// Job is one run of the PySpark application.
type Job struct {
	// Args are the script and its arguments, for spark-submit.
	Args []string

	workload *Workload
	output   string
	rounds   int
	queries  []int
}

// NewJob prepares a run that repeats the queries in rounds. Its script and its result are in a new
// directory below parent, which the driver can write to under any account.
func (w *Workload) NewJob(parent string, rounds int, queries []int) (*Job, error) {
	dir, err := os.MkdirTemp(parent, "tpch-")
	if err != nil {
		return nil, err
	}
	script := filepath.Join(dir, "tpch_app.py")
	j := &Job{workload: w, output: filepath.Join(dir, "result.json"), rounds: rounds, queries: queries}
	j.Args = []string{script, w.data, j.output, strconv.Itoa(rounds)}
	for _, number := range queries {
		j.Args = append(j.Args, strconv.Itoa(number))
	}
	return j, errors.Join(os.Chmod(dir, 0o777), os.WriteFile(script, application, 0o644))
}
