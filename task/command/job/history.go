package job

import (
	"bufio"
	"cmp"
	"errors"
	"fmt"
	"io/fs"
	"os"
	"slices"
	"strconv"
	"strings"
	"unicode"
	"unicode/utf8"
)

// History has the tasks of an earlier run that are not run again, with their commands.
type History struct {
	done     *SeqSet
	entries  []pastTask // by seq
	commands Spool
	// found is set if the job log exists, even if all tasks run again.
	found bool
}

// pastTask is a line of the job log. Its command is in History.commands.
type pastTask struct {
	offset             int64
	length, seq        int32
	done, unterminated bool
}

// ReadHistory reads a job log, in which the last line of each task counts. A missing file has no tasks.
func ReadHistory(path string, mode Resume) (*History, error) {
	h := &History{done: &SeqSet{}}
	if mode == ResumeNothing {
		return h, nil
	}
	f, err := os.Open(path)
	if errors.Is(err, fs.ErrNotExist) {
		return h, nil
	}
	if err != nil {
		return nil, err
	}
	defer f.Close()
	h.found = true
	commands := bufio.NewWriterSize(&h.commands, 256<<10)
	var offset int64
	err = readLog(f, func(e logEntry) error {
		n, err := commands.WriteString(e.command)
		h.entries = append(h.entries,
			pastTask{offset, int32(n), int32(e.seq), e.succeeded || mode == ResumeEnded, e.unterminated})
		offset += int64(n)
		return err
	})
	if err = cmp.Or(err, commands.Flush()); err != nil {
		return nil, fmt.Errorf("%s: %w", path, err)
	}
	slices.SortFunc(h.entries, func(a, b pastTask) int {
		return cmp.Or(cmp.Compare(a.seq, b.seq), cmp.Compare(b.offset, a.offset))
	})
	h.entries = slices.CompactFunc(h.entries, func(a, b pastTask) bool { return a.seq == b.seq })
	for _, e := range h.entries {
		if e.done {
			h.done.Add(int(e.seq))
		}
	}
	return h, nil
}

// ReadLog returns the tasks of a job log that are not run again. A missing file has none.
func ReadLog(path string, mode Resume) (*SeqSet, error) {
	h, err := ReadHistory(path, mode)
	if err != nil {
		return nil, err
	}
	h.commands.Reset()
	return h.done, nil
}

// Len returns the number of tasks that are not run again.
func (h *History) Len() int { return h.done.Len() }

const topicChanged = "changed"

var errOtherInputs = errors.New("cannot resume")

// command returns the Command column of an entry.
func (h *History) command(e pastTask) ([]byte, error) {
	text := make([]byte, e.length)
	if _, err := h.commands.Reader().ReadAt(text, e.offset); err != nil && e.length > 0 {
		return nil, fmt.Errorf("read the job log: %w", err)
	}
	return text, nil
}

// hasBlankInput reports whether the log has a task whose input was only spaces.
func (h *History) hasBlankInput(spec *Spec) bool {
	withoutSpaces := func(command string) string { return strings.Join(strings.Fields(normalizeCommand(command)), "") }
	commandOf := func(seq int32, input string) string {
		item := Item{Seq: int(seq)}
		item.setRow(input)
		return withoutSpaces(spec.Line(item))
	}
	if commandOf(1, " ") == commandOf(1, "d/x.y") {
		return false // the commands do not show their inputs
	}
	return slices.ContainsFunc(h.entries, func(e pastTask) bool {
		text, err := h.command(e)
		return err == nil && withoutSpaces(string(text)) == commandOf(e.seq, " ")
	})
}

// verify returns an error if the task that the log has under the number of an item had another input.
// The command itself may have changed, since users correct it before they repeat failed tasks.
func (h *History) verify(spec *Spec, item Item, warn func(topic, message string)) error {
	at, found := slices.BinarySearchFunc(h.entries, item.Seq, func(e pastTask, seq int) int { return int(e.seq) - seq })
	if !found {
		return nil
	}
	e := h.entries[at]
	text, err := h.command(e)
	if err != nil {
		return err
	}
	line := spec.loggedCommand(item)
	if logged, full := normalizeCommand(string(text)), normalizeCommand(line); logged == full ||
		e.unterminated && strings.HasPrefix(full, logged) && strings.Contains(logged, inputComment) {
		return nil
	}
	before, input, hasInput := strings.Cut(normalizeCommand(string(text)), inputComment)
	before, now := strings.TrimSpace(before), normalizeCommand(spec.Line(item))
	switch same := before == now || e.unterminated && strings.HasPrefix(now, before); {
	case same && !hasInput && spec.hidesInput(item):
		warn("unverified", "the job log does not contain the complete inputs, so they cannot be compared; "+
			"tasks are skipped by their numbers")
		return nil
	case same && (!hasInput || input == normalizeCommand(quotedInput(item))):
		return nil
	case spec.Single, hasInput && input != normalizeCommand(quotedInput(item)),
		!hasInput && hasOtherInput(spec, item, before, now):
		return fmt.Errorf("%w: task %d was %.200q in the job log, but is now %.200q; use the same "+
			"inputs in the same order with new ones last, or use another --joblog", errOtherInputs, item.Seq,
			text, line)
	}
	warn(topicChanged,
		fmt.Sprintf("the command has changed, but finished tasks are not run again: task %d was %.200q",
			item.Seq, text))
	return nil
}

// inputComment precedes the input in the Command column. As a shell comment, it leaves the column valid
// for GNU parallel's --retry-failed.
const inputComment = "# clusterctl input: "

// loggedCommand returns the Command column of the job log for an item.
func (s *Spec) loggedCommand(item Item) string {
	line := s.Line(item)
	switch {
	case !s.hidesInput(item):
		return line
	case strings.Contains(line, "\n"): // it may end with the delimiter of a here-document
		return line + "\n" + inputComment + quotedInput(item)
	}
	return line + " " + inputComment + quotedInput(item)
}

// quotedInput returns the columns of an item on one line.
func quotedInput(item Item) string {
	columns := item.columns()
	for i, value := range columns {
		columns[i] = strconv.Quote(value)
	}
	return strings.Join(columns, ", ")
}

// hidesInput reports whether two inputs can give the same command but different tasks, because the files or
// the environment depend on a part of the input that the command does not contain.
func (s *Spec) hidesInput(item Item) bool {
	shown := s.parse(strings.Join(s.argTemplates(item), " ")).holes
	others := s.parse(strings.Join(slices.Concat(s.Env, []string{s.Dir}, s.Uploads, s.Collect), " ")).holes
	return slices.ContainsFunc(others, func(other placeholder) bool {
		return other.modify != nil && !slices.ContainsFunc(shown, func(p placeholder) bool {
			return p.text == other.text || p.isUnmodified() && (p.column == 0 || p.column == other.column)
		})
	})
}

// hasOtherInput reports whether the logged command of an item, which is not the present one, belongs to
// another input: it differs only in place of the replacement strings, or lacks one of their values.
func hasOtherInput(spec *Spec, item Item, before, now string) bool {
	t := spec.parse(strings.Join(spec.argTemplates(item), " "))
	if len(strings.Fields(before)) == len(strings.Fields(now)) && t.fits(before) {
		return true
	}
	for _, p := range t.holes {
		for _, value := range p.values(item) {
			value = normalizeCommand(value)
			if p.modify != nil && value != "" && !hasWord(before, value) &&
				!hasWord(before, replace("{/.}", value, 0)) {
				return true
			}
		}
	}
	return false
}

// fits reports whether some values in the holes would give a normalized command.
func (t template) fits(command string) bool {
	rest, ok := strings.CutPrefix(command, withoutQuotes(t.texts[0]))
	for i := 1; ok && i < len(t.holes); i++ {
		_, rest, ok = strings.Cut(rest, withoutQuotes(t.texts[i]))
	}
	return ok && len(t.holes) > 0 && strings.HasSuffix(rest, withoutQuotes(t.texts[len(t.holes)]))
}

// hasWord reports whether a word occurs in a text other than as a part of a longer word or number.
func hasWord(text, word string) bool {
	continues := func(a, b rune) bool {
		return unicode.IsLetter(a) && unicode.IsLetter(b) || unicode.IsDigit(a) && unicode.IsDigit(b)
	}
	first, _ := utf8.DecodeRuneInString(word)
	last, _ := utf8.DecodeLastRuneInString(word)
	for from := 0; word != ""; from++ {
		at := strings.Index(text[from:], word)
		if at < 0 {
			break
		}
		from += at
		previous, _ := utf8.DecodeLastRuneInString(text[:from])
		next, _ := utf8.DecodeRuneInString(text[from+len(word):])
		if !continues(previous, first) && !continues(last, next) {
			return true
		}
	}
	return false
}

// normalizeCommand removes what differs between our logs, GNU parallel's and those that were saved again.
func normalizeCommand(line string) string {
	return strings.TrimSpace(withoutQuotes(strings.ReplaceAll(line, "\x00", "\n")))
}

var withoutQuotes = strings.NewReplacer(`'`, "", `"`, "", `\`, "").Replace
