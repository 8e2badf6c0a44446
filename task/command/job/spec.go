package job

import (
	"slices"
	"strings"
	"time"

	"github.com/firesteel/firesteel/task/command"
)

// Spec describes a job. Args, Env, Dir, Uploads and Collect may have replacement strings.
type Spec struct {
	Name string
	// Single is set for one command without inputs, in which nothing is replaced.
	Single bool
	Args   []string
	// Shell has sh read Args, with the replaced values quoted.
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
	// MaxParallel limits the tasks that run at a time; 0: no limit.
	MaxParallel int
	// Retries is how often a command that has failed runs again.
	Retries int
	// FailFast ends the job with the first task that has failed.
	FailFast bool
	// Tag and KeepOrder say how output is printed, see Report.
	Tag, KeepOrder bool
}

// Item is one input of a job.
type Item struct {
	// Seq counts all inputs from 1, Position those that are run from 0.
	Seq, Position int
	Input         string
}

// expand returns texts with the replacement strings replaced.
func (s *Spec) expand(item Item, texts ...string) []string {
	out := slices.Clone(texts)
	for i := 0; i < len(out) && !s.Single; i++ {
		out[i] = replace(out[i], item.Input, item.Seq)
	}
	return out
}

// args returns the program and its arguments. The input is the last one unless it is used otherwise.
func (s *Spec) args(item Item) []string {
	args := s.Args
	if !s.Single && !slices.ContainsFunc(slices.Concat(args, s.Env, []string{s.Dir}), varies) {
		input := "{}"
		if slices.Contains(s.Uploads, input) {
			input = "{/}" // its name on the worker
		}
		args = append(slices.Clip(args), input)
	}
	if !s.Shell {
		return s.expand(item, args...)
	}
	script := strings.Join(args, " ")
	if !s.Single {
		script = replaceWith(script, item.Input, item.Seq, func(v string) string { return shellWords([]string{v}) })
	}
	return []string{"/bin/sh", "-c", script}
}

// Line returns the command for an input as one would type it into a shell.
func (s *Spec) Line(item Item) string {
	args := s.args(item)
	if s.Shell {
		return args[len(args)-1]
	}
	return shellWords(args)
}

// uploads returns the paths that all tasks get, and those that depend on the input.
func (s *Spec) uploads() (shared, own []string) {
	for _, path := range s.Uploads {
		if varies(path) && !s.Single {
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
		Seq: item.Seq, Args: s.args(item), Env: s.expand(item, s.Env...), Dir: s.expand(item, s.Dir)[0],
		Shared: len(shared) > 0, Own: len(own) > 0, Stdin: s.Stdin, Collect: slices.Clone(s.Collect),
		Timeout: s.Timeout, MaxProcesses: s.MaxProcesses,
	}
	for i := 0; i < len(c.Collect) && !s.Single; i++ {
		c.Collect[i] = replaceWith(c.Collect[i], item.Input, item.Seq, literal.Replace)
	}
	return c
}

// literal makes a pattern that matches a name and nothing else.
var literal = strings.NewReplacer("*", "[*]", "?", "[?]", "[", "[[]", `\`, `[\\]`)
