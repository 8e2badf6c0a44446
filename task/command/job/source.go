package job

import (
	"fmt"
	"io"
	"iter"
	"maps"
	"os"
	"path/filepath"
	"slices"

	"github.com/firesteel/firesteel/task/command"
)

// Source has the inputs of a job and the files that its tasks get.
type Source interface {
	// Total returns the number of items; -1 if it is not known before the last one.
	Total() int
	// Items returns them in order, each with an error that ends the job.
	Items() iter.Seq2[Item, error]
	// Open returns command.SharedFiles, command.OwnFiles or command.Stdin. Several goroutines call it.
	Open(item Item, name string) (io.ReadCloser, error)
}

// LocalSource is the [Source] on the machine of the user.
type LocalSource struct {
	spec   *Spec
	inputs *Inputs
	skip   *SeqSet
	shared []string
	stdin  Spool // a task may run again
}

// OpenSource returns the inputs that words stand for (see [OpenInputs]), without those in skip.
func OpenSource(spec *Spec, words []string, stdin io.Reader, skip *SeqSet) (_ *LocalSource, err error) {
	s := &LocalSource{spec: spec, skip: skip}
	shared, _ := spec.uploads()
	if s.shared, err = findUploads(shared); err != nil {
		return nil, err
	}
	if spec.Stdin {
		if _, err := io.Copy(&s.stdin, stdin); err != nil {
			return nil, fmt.Errorf("read the standard input: %w", err)
		}
		stdin = nil
	}
	if spec.Single {
		words = []string{""}
	}
	s.inputs, err = OpenInputs(words, stdin)
	return s, err
}

// findUploads returns the files for paths and patterns.
func findUploads(words []string) (paths []string, err error) {
	byName := map[string]string{}
	for _, word := range words {
		found := []string{word}
		if _, err := os.Stat(word); err != nil {
			if found, _ = command.Glob(".", word); len(found) == 0 || !command.IsPattern(word) {
				return nil, fmt.Errorf("--upload: %w", err)
			}
		}
		for _, path := range found {
			if other, taken := byName[filepath.Base(path)]; taken && other != path {
				return nil, fmt.Errorf("--upload: %s and %s would have the same name on the worker", other, path)
			}
			byName[filepath.Base(path)] = path
		}
	}
	return slices.Sorted(maps.Values(byName)), nil
}

// Total implements [Source].
func (s *LocalSource) Total() int {
	total := s.inputs.Total
	for seq := 1; seq <= s.inputs.Total && s.skip.Len() > 0; seq++ {
		if s.skip.Has(seq) {
			total--
		}
	}
	return total
}

// Items implements [Source].
func (s *LocalSource) Items() iter.Seq2[Item, error] {
	return func(yield func(Item, error) bool) {
		var item Item
		for input, err := range s.inputs.All() {
			item.Seq, item.Input = item.Seq+1, input
			if err == nil && s.skip.Has(item.Seq) {
				continue
			}
			if !yield(item, err) {
				return
			}
			item.Position++
		}
	}
}

// Open implements [Source].
func (s *LocalSource) Open(item Item, name string) (io.ReadCloser, error) {
	paths := s.shared
	switch name {
	case command.Stdin:
		return io.NopCloser(s.stdin.Reader()), nil
	case command.OwnFiles:
		_, own := s.spec.uploads()
		paths = s.spec.expand(item, own...)
	}
	r, w := io.Pipe()
	go func() { w.CloseWithError(command.Pack(w, paths)) }()
	return r, nil
}
