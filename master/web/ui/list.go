package ui

import (
	"cmp"
	"net/url"
	"slices"
	"strings"

	"github.com/firesteel/firesteel/internal/web/layout"
)

// maxRows bounds the rows of one page, liveRows those of a table that is kept up to date.
const maxRows, liveRows = 2000, 200

// column is a column of a table that can be sorted.
type column[T any] struct {
	Key, Title, Class string
	Compare           func(a, b *T) int
	Descending        bool          // the first click shows the largest value first
	Cell              func(*T) cell // for tableOf
}

// heading is the head of a column.
type heading struct{ Title, Class, URL, Sort string }

// list is a table that the address of its page filters and sorts: q, state, sort.
type list[T any] struct {
	Root     string
	Query    string // what is searched for
	State    string
	Noun     string
	Headings []heading
	Rows     []*T
	Found    int // rows that match; more than there are Rows if they are too many
	All      int
	Extra    []string // further columns

	columns []column[T]
}

// Table returns the cells of the rows.
func (l *list[T]) Table() table {
	t := tableOf(l.Rows, l.columns, nil)
	t.Headings = l.Headings
	return t
}

// Shown says how many rows there are.
func (l *list[T]) Shown() string {
	switch {
	case l.Found > len(l.Rows):
		return "the first " + layout.Count(len(l.Rows)) + " of " + layout.Plural(l.Found, l.Noun)
	case l.Found < l.All:
		return layout.Count(l.Found) + " of " + layout.Plural(l.All, l.Noun)
	}
	return layout.Plural(l.All, l.Noun)
}

// newList filters and sorts rows. text is what the search looks at, state whether a row has the
// state that was chosen.
func newList[T any](v *view, noun string, rows []*T, columns []column[T], text func(*T) string,
	state func(row *T, chosen string) bool) *list[T] {
	l := &list[T]{Root: v.Root, Noun: noun, All: len(rows), Query: v.query.Get("q"), State: v.query.Get("state"),
		columns: columns}
	words := strings.Fields(strings.ToLower(l.Query))
	for _, r := range rows {
		if l.State != "" && !state(r, l.State) {
			continue
		}
		if len(words) > 0 {
			all := strings.ToLower(text(r))
			if slices.ContainsFunc(words, func(w string) bool { return !strings.Contains(all, w) }) {
				continue
			}
		}
		l.Rows = append(l.Rows, r)
	}
	key, down := strings.CutPrefix(v.query.Get("sort"), "-")
	for _, c := range columns {
		h := heading{Title: c.Title, Class: c.Class}
		if c.Compare == nil {
			l.Headings = append(l.Headings, h)
			continue
		}
		next := c.Key
		if c.Descending {
			next = "-" + c.Key
		}
		if c.Key == key {
			slices.SortStableFunc(l.Rows, func(a, b *T) int {
				if down {
					a, b = b, a
				}
				return c.Compare(a, b)
			})
			h.Sort, next = "ascending", "-"+c.Key
			if down {
				h.Sort, next = "descending", c.Key
			}
		}
		h.URL = sorted(v.query, next)
		l.Headings = append(l.Headings, h)
	}
	l.Found = len(l.Rows)
	l.Rows = l.Rows[:min(l.Found, maxRows)]
	return l
}

// rowsToBuild returns how many of the first rows of a list its page needs: all only to filter or sort them.
func (v *view) rowsToBuild(all int) int {
	if v.query.Get("q")+v.query.Get("state")+v.query.Get("sort") != "" {
		return all
	}
	return min(all, maxRows)
}

// countUnbuilt adds the rows that rowsToBuild has left out to the totals.
func (l *list[T]) countUnbuilt(all int) {
	l.Found += all - l.All
	l.All = all
}

// activeFirst returns the active records, then the completed ones, each in reverse order.
func activeFirst[R any](records []R, completed func(R) bool) []R {
	out := make([]R, 0, len(records))
	for _, ended := range []bool{false, true} {
		for _, r := range slices.Backward(records) {
			if completed(r) == ended {
				out = append(out, r)
			}
		}
	}
	return out
}

// sorted is the address of the same page in another order.
func sorted(q url.Values, key string) string {
	out := url.Values{"sort": {key}}
	for _, name := range []string{"q", "state", "spark"} {
		if v := q.Get(name); v != "" {
			out.Set(name, v)
		}
	}
	return "?" + out.Encode()
}

// listPart is the table of a list as a part of its page. A long one is not kept up to date.
func listPart(template string, rows int, l any) part {
	if rows > liveRows {
		return part{"", template, l}
	}
	return part{"list", template, l}
}

// by compares rows by a value.
func by[T any, V cmp.Ordered](value func(*T) V) func(a, b *T) int {
	return func(a, b *T) int { return cmp.Compare(value(a), value(b)) }
}

func lower[T any](value func(*T) string) func(a, b *T) int {
	return by(func(r *T) string { return strings.ToLower(value(r)) })
}

// filter is the form above a list.
type filter struct {
	Title, Hint, Query, Sort string
	States                   []choice
	Label                    string // of the states; "State" if empty
}

type choice struct {
	Value, Text string
	Chosen      bool
}

func choices(chosen string, values ...string) []choice {
	out := []choice{{Text: "all", Chosen: chosen == ""}}
	for _, v := range values {
		out = append(out, choice{v, v, v == chosen})
	}
	return out
}
