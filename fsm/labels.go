package fsm

import (
	"fmt"
	"regexp"
	"slices"
	"strings"
	"unicode"
)

// maxLabels limits the labels of one worker, queue or application.
const maxLabels = 64

var labelSyntax = regexp.MustCompile(`^[A-Za-z0-9][A-Za-z0-9._/=-]{0,126}$`)

// ParseLabels returns the labels in a list that is separated by commas or spaces, sorted and without
// duplicates.
func ParseLabels(list string) ([]string, error) {
	labels := sortedSet(strings.FieldsFunc(list, func(r rune) bool { return r == ',' || unicode.IsSpace(r) }))
	return labels, CheckLabels(labels)
}

// CheckLabels returns an error for too many labels or an invalid one. A label is a word such as "ssd"
// or "zone=a".
func CheckLabels(labels []string) error {
	if len(labels) > maxLabels {
		return fmt.Errorf("too many labels: %d, at most %d are supported", len(labels), maxLabels)
	}
	for _, l := range labels {
		if !labelSyntax.MatchString(l) {
			return fmt.Errorf("invalid label %q: use 1 to 127 letters, digits, '.', '_', '/', '=' or '-', "+
				"beginning with a letter or digit", clipTo(l, maxID))
		}
	}
	return nil
}

// RequestedLabels returns the labels that the user or the queue requires, without the internal one that
// excludes stock Spark Workers.
func (s *Shape) RequestedLabels() []string {
	return slices.DeleteFunc(slices.Clone(s.Labels), func(l string) bool { return !labelSyntax.MatchString(l) })
}

// HasLabels reports whether the worker has all the labels.
func (w *Worker) HasLabels(labels []string) bool {
	for _, l := range labels {
		internal := l == firesteelWorkerLabel || l == connectClientLabel
		if _, ok := slices.BinarySearch(w.Labels, l); !ok && (!internal || w.Kind != WorkerFiresteel) {
			return false
		}
	}
	return true
}

// In returns the shape with the labels that a queue requires; q may be nil.
func (s Shape) In(q *QueueSpec) Shape {
	if q != nil && len(q.Labels) > 0 {
		s.Labels = sortedSet(slices.Concat(s.Labels, q.Labels))
	}
	return s
}
