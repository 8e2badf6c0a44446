package job

import (
	"fmt"
	"slices"
	"strconv"
	"strings"
	"time"

	"github.com/firesteel/firesteel/task/cluster"
	"github.com/firesteel/firesteel/task/command"
)

// Spec describes a job. Args, Env, Dir, Uploads and Collect may have replacement strings.
type Spec struct {
	Name string
	// Single is set for one command without inputs, in which nothing is replaced.
	Single bool
	Args   []string
	// Shell has sh read Args, in which the replaced values stay text.
	Shell bool
	// Env, Dir, Collect, Timeout and MaxProcesses are described at command.Command.
	Env          []string
	Dir          string
	Collect      []string
	Timeout      time.Duration
	MaxProcesses int
	// Uploads are paths on the submitter's machine. Stdin is set if each task reads its standard input.
	Uploads []string
	Stdin   bool

	// Cores, MemoryMiB and Resources are those of each task; Hosts are preferred.
	Cores, MemoryMiB int
	Resources        map[string]int
	Hosts            []string
	// Admission is not stored with a detached job, whose application inherits that of its driver.
	Admission cluster.Admission `cbor:"-"`
	// MaxParallel limits the tasks that run at a time; 0: no limit.
	MaxParallel int
	// Retries is how often a command that has failed runs again.
	Retries int
	// FailFast ends the job with the first task that has failed.
	FailFast bool
	// Tag and KeepOrder say how output is printed, see Report.
	Tag, KeepOrder bool

	// Columns enables {1} and {name}. ColumnNames has an empty name for a column without a header.
	Columns     bool     `cbor:",omitempty"`
	ColumnNames []string `cbor:",omitempty"`
	// KillAfter is described at command.Command.
	KillAfter time.Duration `cbor:",omitempty"`
	// Resumed is set if the job continues the job log of an earlier run.
	Resumed bool `cbor:",omitempty"`
	// Created is the time before any upload was read, in Unix nanoseconds on the user's machine; 0: unknown.
	// It is set only for a job that collects files.
	Created int64 `cbor:",omitempty"`
}

// Item is one input of a job.
type Item struct {
	// Seq counts all inputs from 1, Position those that are run from 0.
	Seq, Position int
	// Input has the columns separated by spaces.
	Input string
	// Row has them separated by zero bytes if there are several; otherwise it is empty.
	Row string `cbor:",omitempty"`
}

// columnBreak separates the columns of a row. No argument can contain it.
const columnBreak = "\x00"

func (item *Item) setRow(row string) {
	item.Input, item.Row = strings.ReplaceAll(row, columnBreak, " "), ""
	if item.Input != row {
		item.Row = row
	}
}

func (item Item) columns() []string {
	if item.Row == "" {
		return []string{item.Input}
	}
	return strings.Split(item.Row, columnBreak)
}

// expand returns texts with the replacement strings replaced.
func (s *Spec) expand(item Item, texts ...string) []string {
	out := slices.Clone(texts)
	for i, text := range out {
		out[i] = s.parse(text).fill(item, asText)
	}
	return out
}

// argTemplates returns Args. The input is appended unless it is used otherwise.
func (s *Spec) argTemplates(item Item) []string {
	if s.Single || slices.ContainsFunc(slices.Concat(s.Args, s.Env, []string{s.Dir}), s.varies) {
		return s.Args
	}
	args, columns := slices.Clone(s.Args), item.columns()
	_, own := s.uploads()
	var uploaded []string
	for _, path := range own {
		if t := s.parse(path); t.isOnlyHole() && (s.Columns || path == "{}") {
			uploaded = append(uploaded, t.words(item, asText)...)
		}
	}
	for i, value := range columns {
		inner := ""
		if s.Columns && len(columns) > 1 {
			inner = strconv.Itoa(i - len(columns)) // from the end: a header may have numbers as names
		}
		if slices.Contains(uploaded, value) {
			inner += "/" // its name on the worker
		}
		args = append(args, "{"+inner+"}")
	}
	return args
}

// args returns the program and its arguments, or an error if the shell would not read an input as text.
func (s *Spec) args(item Item) (args []string, err error) {
	templates := s.argTemplates(item)
	if s.Shell {
		script, err := fillScript(s.parse(strings.Join(templates, " ")), item)
		return []string{"/bin/sh", "-c", script}, err
	}
	for _, text := range templates {
		args = append(args, s.parse(text).words(item, asText)...)
	}
	return args, nil
}

// argsOrFailure returns args, or a command that fails with its error. [LocalSource] yields no such item,
// but the request of an earlier version may have one.
func (s *Spec) argsOrFailure(item Item) []string {
	args, err := s.args(item)
	if err != nil {
		return failingCommand(err.Error())
	}
	return args
}

// failingCommand returns a command that prints a message and exits with 126.
func failingCommand(message string) []string {
	return []string{"/bin/sh", "-c", `printf '%s\n' ` + singleQuote("clusterctl: "+message) + " >&2; exit 126"}
}

// Line returns the command for an input as one would type it into a shell.
func (s *Spec) Line(item Item) string {
	args := s.argsOrFailure(item)
	if s.Shell {
		return args[len(args)-1]
	}
	return shellWords(args)
}

// templates returns all texts that may have replacement strings.
func (s *Spec) templates() []string {
	return slices.Concat(s.Args, s.Env, []string{s.Dir}, s.Uploads, s.Collect, s.Hosts)
}

// check returns an error if the task for an item would not be what the command line says.
func (s *Spec) check(item Item) error {
	for i, texts := 0, s.templates(); i < len(texts) && s.Columns; i++ {
		for _, p := range s.parse(texts[i]).holes {
			if p.values(item) == nil {
				return fmt.Errorf("column %s not found: input %d (%.80q) has %d; check --colsep", p.text, item.Seq,
					item.Input, len(item.columns()))
			}
		}
	}
	if !s.Shell {
		return nil
	}
	_, err := s.args(item)
	return err
}

// uploads returns the paths that all tasks get, and those that depend on the input.
func (s *Spec) uploads() (shared, own []string) {
	for _, path := range s.Uploads {
		if s.varies(path) {
			own = append(own, path)
		} else {
			shared = append(shared, path)
		}
	}
	return shared, own
}

// Command returns the task for an input.
func (s *Spec) Command(item Item) command.Command {
	shared, own := s.uploads()
	c := command.Command{
		Seq: item.Seq, Args: s.argsOrFailure(item), Env: s.expand(item, s.Env...), Dir: s.expand(item, s.Dir)[0],
		Shared: len(shared) > 0, Own: len(own) > 0, Stdin: s.Stdin,
		Timeout: s.Timeout, MaxProcesses: s.MaxProcesses, KillAfter: s.KillAfter,
	}
	for _, pattern := range s.Collect {
		c.Collect = append(c.Collect, s.patterns(item, pattern)...)
	}
	return c
}

// patterns returns a pattern of Collect without braces.
func (s *Spec) patterns(item Item, pattern string) (patterns []string) {
	alternatives, err := expandBraces(pattern)
	if err != nil { // CheckPattern has rejected it, unless an earlier version submitted it
		alternatives = []string{pattern}
	}
	for _, text := range alternatives {
		patterns = append(patterns, s.parse(text).words(item, asPattern)...)
	}
	return patterns
}

// asPattern returns a pattern that matches the values and nothing else.
func asPattern(values []string) string { return literal.Replace(asText(values)) }

var literal = strings.NewReplacer("*", "[*]", "?", "[?]", "[", "[[]", `\`, `[\\]`)
