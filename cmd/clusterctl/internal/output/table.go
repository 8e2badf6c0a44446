package output

import (
	"fmt"
	"strings"
	"time"

	"github.com/firesteel/firesteel/internal/view"
	"github.com/mattn/go-runewidth"
)

// Table collects lines and rows.
type Table struct {
	Wide   bool
	Colour bool
	Now    time.Time // for ages
	b      strings.Builder
}

// Line writes a line of words.
func (t *Table) Line(format string, args ...any) {
	for i, arg := range args {
		if text, ok := arg.(string); ok {
			args[i] = OneLine(text)
		}
	}
	t.b.WriteString(Printable(fmt.Sprintf(format, args...)) + "\n")
}

// Rows writes aligned columns under a heading. Columns after a "|" in the heading are in the wide
// table only.
func (t *Table) Rows(heading []string, rows [][]string) {
	shown := len(heading)
	for i, h := range heading {
		if h == "|" {
			heading = append(append([]string{}, heading[:i]...), heading[i+1:]...)
			if shown = i; t.Wide {
				shown = len(heading)
			}
			break
		}
	}
	t.align(append([][]string{heading}, rows...), shown)
}

// align writes the first columns of rows, the first of which is the heading.
func (t *Table) align(rows [][]string, columns int) {
	widths := make([]int, columns)
	for _, row := range rows {
		for i := range row[:columns] {
			row[i] = Cell(row[i])
			widths[i] = max(widths[i], runewidth.StringWidth(row[i]))
		}
	}
	for n, row := range rows {
		for i, text := range row[:columns] {
			padding := strings.Repeat(" ", widths[i]-runewidth.StringWidth(text))
			if colour := colourOf(text); t.Colour && n > 0 && colouredColumns[rows[0][i]] && colour != "" {
				text = string(colour) + text + plain
			}
			t.b.WriteString(text + padding + columnGap)
		}
		t.b.WriteString("\n")
	}
}

// String returns the text, without trailing spaces.
func (t *Table) String() string {
	var out strings.Builder
	for line := range strings.Lines(t.b.String()) {
		out.WriteString(strings.TrimRight(line, " \n") + "\n")
	}
	return out.String()
}

// Entry writes a timestamped line with a label of a fixed width, so that later entries line up with it.
func (t *Table) Entry(at view.Time, label string, width int, colour Colour, text string) {
	label = fmt.Sprintf("%-*s", width, OneLine(label))
	if t.Colour && colour != "" {
		label = string(colour) + label + plain
	}
	t.b.WriteString(t.Clock(at) + "  " + label + "  " + OneLine(text) + "\n")
}

// Age returns the time since m in its two largest units.
func (t *Table) Age(m view.Time) string {
	if m == 0 {
		return ""
	}
	return duration(t.Now.Sub(time.UnixMilli(int64(m))))
}

// columnGap separates two columns.
const columnGap = "   "

// Cell returns a value for a table: in one line, "-" if it is empty.
func Cell(s string) string {
	if s = strings.Join(strings.Fields(s), " "); s == "" {
		return "-"
	}
	return OneLine(s)
}

// Clock returns a date and time in the zone of this machine.
func (t *Table) Clock(m view.Time) string {
	if m == 0 {
		return strings.Repeat(" ", len(time.DateTime))
	}
	return time.UnixMilli(int64(m)).Format(time.DateTime)
}
