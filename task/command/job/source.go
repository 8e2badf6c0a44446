package job

import (
	"cmp"
	"errors"
	"fmt"
	"io"
	"iter"
	"maps"
	"os"
	"path/filepath"
	"slices"
	"sync"
	"time"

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
	spec    *Spec
	inputs  *Inputs
	history *History
	shared  []string
	stdin   Spool // a task may run again
	// snapshot is the archive of the shared files, unless it is empty.
	snapshot Spool
	packing  sync.Once

	risks     []inputRisk
	onWarning func(string)
	warned    sync.Map // by topic
}

// SourceConfig describes the inputs of a job.
type SourceConfig struct {
	// Words are described at [OpenInputs].
	Words  []string
	Format Format
	Stdin  io.Reader
	// History has the tasks that are left out; may be nil.
	History *History
	// Warn gets each warning about the command or the inputs once; may be nil.
	Warn func(message string)
	// Quiet omits the warning that the command differs from that in the job log, which is often intended.
	Quiet bool
	// CheckSize returns an error if the standard input and the uploads may not have that many bytes; may be nil.
	CheckSize func(bytes int64) error
}

// OpenSource returns the inputs that words stand for (see [OpenInputs]), without those in skip.
func OpenSource(spec *Spec, words []string, stdin io.Reader, skip *SeqSet) (_ *LocalSource, err error) {
	return NewSource(spec, SourceConfig{Words: words, Stdin: stdin, History: &History{done: skip}})
}

// NewSource opens the inputs of a job, and sets the columns of spec and whether it is resumed. Inputs that
// can be read twice are checked now, so that a bad one is rejected before any task runs.
func NewSource(spec *Spec, cfg SourceConfig) (_ *LocalSource, err error) {
	s := &LocalSource{spec: spec, history: cmp.Or(cfg.History, &History{}), onWarning: cfg.Warn}
	if cfg.Quiet {
		s.warned.Store(topicChanged, true)
	}
	size := &sizeCheck{check: cfg.CheckSize}
	if spec.Stdin {
		stdin, err := size.counting(cfg.Stdin)
		if err != nil {
			return nil, err
		}
		if _, err := io.Copy(&s.stdin, stdin); err != nil {
			return nil, fmt.Errorf("read the standard input: %w", err)
		}
		cfg.Stdin = nil
	}
	if spec.Single {
		cfg.Words, cfg.Format = []string{""}, Format{}
	}
	o := &opener{Format: cfg.Format, stdin: cfg.Stdin, warn: func(message string) { s.warn(message, message) }}
	if s.inputs, err = o.open(cfg.Words); err != nil {
		return nil, err
	}
	if cfg.Format.Header && s.inputs.names == nil {
		return nil, errors.New("--header requires --each @FILE or --each -")
	}
	spec.Columns, spec.ColumnNames = cfg.Format != Format{}, s.inputs.names
	spec.Resumed = s.history.found || s.history.Len() > 0
	if len(spec.Collect) > 0 {
		spec.Created = time.Now().UnixNano()
	}
	if err := spec.checkColumnNames(); err != nil {
		return nil, err
	}
	for _, hint := range spec.hints() {
		s.warn(hint, hint)
	}
	s.risks = spec.inputRisks()
	shared, _ := spec.uploads()
	if s.shared, err = spec.findUploads(Item{}, shared); err != nil {
		return nil, err
	}
	err = s.checkAhead()
	if s.history.found && cfg.Format == (Format{}) {
		err = s.matchNumbering(o, cfg.Words, err)
	}
	if err == nil {
		err = s.checkUploadSize(size)
	}
	return s, err
}

// matchNumbering counts lines of only spaces as inputs if the job log does, so that the tasks keep their
// numbers. checked is the result of checkAhead without such lines.
func (s *LocalSource) matchNumbering(o *opener, words []string, checked error) error {
	switch {
	case s.inputs.Total < 0: // a stream can be read only once
		o.keepBlank = s.history.hasBlankInput(s.spec)
	case errors.Is(checked, errOtherInputs):
		o.keepBlank = true
		inputs, err := o.open(words)
		if err != nil || inputs.Total == s.inputs.Total {
			return checked
		}
		if s.inputs = inputs; s.checkAhead() != nil {
			return checked
		}
	default:
		return checked
	}
	if o.keepBlank {
		s.warn("blank", "the job log counts lines of only spaces as inputs, so this run does too")
	}
	return nil
}

// warn passes on the first message of each topic. An empty one is none.
func (s *LocalSource) warn(topic, message string) {
	if message == "" || s.onWarning == nil {
		return
	}
	if _, repeated := s.warned.LoadOrStore(topic, true); !repeated {
		s.onWarning(message)
	}
}

// maxCheckAhead is how many inputs, besides those in the job log, are checked before the job starts.
// Later ones are checked when their turn comes.
const maxCheckAhead = 200_000

func (s *LocalSource) checkAhead() error {
	needed := s.spec.Shell || s.spec.Columns || s.spec.Resumed || scriptIndex(s.spec.Args) >= 0 || len(s.risks) > 0
	if s.inputs.Total < 0 || s.inputs.Total > 0 && !needed {
		return nil
	}
	for item, err := range s.Items() {
		if err != nil || item.Position >= maxCheckAhead {
			return err
		}
	}
	return nil
}

// findUploads returns the files for the paths and patterns of --upload.
func (s *Spec) findUploads(item Item, words []string) ([]string, error) {
	byName := map[string]string{}
	for _, word := range words {
		found := s.parse(word).words(item, asText)
		for _, path := range found {
			if _, missing := os.Stat(path); missing != nil {
				var err error
				found, err = s.findFiles(item, word)
				if err != nil && !command.IsPattern(word) && !hasAlternatives(word) {
					err = missing
				}
				if err != nil {
					return nil, fmt.Errorf("--upload: %w", err)
				}
				break
			}
		}
		for _, path := range found {
			name := filepath.Base(path)
			if other, taken := byName[name]; taken && filepath.Clean(other) != filepath.Clean(path) {
				return nil, fmt.Errorf("--upload: %s and %s would have the same name on the worker", other, path)
			}
			byName[name] = path
		}
	}
	return slices.Sorted(maps.Values(byName)), nil
}

// Total implements [Source].
func (s *LocalSource) Total() int {
	total := s.inputs.Total
	for seq := 1; seq <= s.inputs.Total && s.history.Len() > 0; seq++ {
		if s.history.done.Has(seq) {
			total--
		}
	}
	return total
}

// Items implements [Source].
func (s *LocalSource) Items() iter.Seq2[Item, error] {
	return func(yield func(Item, error) bool) {
		var item Item
		for row, err := range s.inputs.All() {
			item.Seq++
			item.setRow(row)
			if err == nil && s.history.done.Has(item.Seq) {
				if err = s.history.verify(s.spec, item, s.warn); err == nil {
					continue
				}
			}
			if err == nil {
				err = s.spec.check(item)
				s.warn("script", s.spec.scriptHint(item))
				for _, risk := range s.risks {
					s.warn(risk.consequence, risk.hint(item))
				}
			}
			if !yield(item, err) || err != nil {
				return
			}
			item.Position++
		}
		if item.Seq == 0 {
			s.warn("empty", "no inputs, so nothing is run")
		}
	}
}

// maxSnapshot is the size up to which the shared files are packed only once, in bytes.
const maxSnapshot = 256 << 20

// takeSnapshot packs the shared files, so that later tasks get the same ones even if the user edits them
// or --collect replaces them. After an error they are packed for each executor, which reports it.
func (s *LocalSource) takeSnapshot() {
	r, w := io.Pipe()
	defer r.Close()
	go func() { w.CloseWithError(command.Pack(w, s.shared)) }()
	if _, err := io.CopyN(&s.snapshot, r, maxSnapshot); !errors.Is(err, io.EOF) {
		s.snapshot.Reset()
	}
}

// Open implements [Source].
func (s *LocalSource) Open(item Item, name string) (io.ReadCloser, error) {
	if name == command.Stdin {
		return io.NopCloser(s.stdin.Reader()), nil
	}
	if name == command.SharedFiles {
		if s.packing.Do(s.takeSnapshot); s.snapshot.Size() > 0 {
			return io.NopCloser(s.snapshot.Reader()), nil
		}
	}
	r, w := io.Pipe()
	go func() {
		paths, err := s.shared, error(nil)
		if name == command.OwnFiles {
			_, own := s.spec.uploads()
			paths, err = s.spec.findUploads(item, own)
		}
		if err == nil {
			err = command.Pack(w, paths)
		}
		w.CloseWithError(err)
	}()
	return r, nil
}
