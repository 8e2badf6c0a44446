package ui

import (
	"slices"
	"strings"
)

// cell is a value in a table: a text, a link, a state, the links to logs, or buttons.
type cell struct {
	Text, Class string
	Special     *specialCell // nil for a text, so that large tables render quickly
}

type specialCell struct {
	URL      string
	State    bool
	Logs     []Link
	Asks     []*question // buttons
	Sentence []Link
	Marks    []runBar
}

func linkCell(l Link, class string) cell {
	if l.URL == "" {
		return cell{Text: l.Text}
	}
	return cell{l.Text, class, &specialCell{URL: l.URL}}
}

// textColumn returns a column that shows and sorts by a text.
func textColumn[T any](key, title, class string, text func(*T) string) column[T] {
	return column[T]{Key: key, Title: title, Class: class, Compare: lower(text),
		Cell: func(r *T) cell { return cell{Text: text(r)} }}
}

// numberColumn returns a column that sorts by a number, largest first.
func numberColumn[T any](key, title, class string, number func(*T) int64, text func(*T) string) column[T] {
	return textColumn(key, title, strings.TrimSpace("n "+class), text).sortedBy(number)
}

func (c column[T]) sortedBy(number func(*T) int64) column[T] {
	c.Compare, c.Descending = by(number), true
	return c
}

// showing returns the column with another cell.
func (c column[T]) showing(f func(*T) cell) column[T] {
	c.Cell = f
	return c
}

func stateColumn[T any](state func(*T) string) column[T] {
	return textColumn("state", "State", "", state).showing(func(r *T) cell {
		return cell{Text: state(r), Special: &specialCell{State: true}}
	})
}

// userColumn returns the column of the user, who is a link to their work.
func userColumn[T any](v *view, class string, user func(*T) string) column[T] {
	return textColumn("user", "User", class, user).
		showing(func(r *T) cell { return linkCell(v.userLink(user(r)), "cut who") })
}

// actionColumn returns a column of buttons, which lead to the confirmation and then back to this page.
func actionColumn[T any](v *view, back string, questions func(*T) []*question) column[T] {
	return column[T]{Title: "Actions", Class: "acts", Cell: func(r *T) cell {
		asks, _ := v.asks(questions(r)...)
		if asks == nil {
			return cell{}
		}
		for _, q := range asks {
			q.URL += "&" + returnQuery(back, v.query.Get("user")).Encode()
		}
		return cell{Special: &specialCell{Asks: asks}}
	}}
}

// without returns the columns except those with some keys.
func without[T any](columns []column[T], keys ...string) []column[T] {
	return slices.DeleteFunc(columns, func(c column[T]) bool { return slices.Contains(keys, c.Key) })
}

// table is the data of the template "table".
type table struct {
	Headings []heading
	Rows     []tableRow
}

type tableRow struct {
	ID    string // of the element, by which a live update finds a row that has moved
	Cells []cell
}

// tableOf returns the cells of rows. id may be nil.
func tableOf[T any](rows []*T, columns []column[T], id func(*T) string) table {
	t := table{Rows: make([]tableRow, len(rows))}
	for _, c := range columns {
		t.Headings = append(t.Headings, heading{Title: c.Title, Class: c.Class})
	}
	for i, r := range rows {
		if id != nil {
			t.Rows[i].ID = id(r)
		}
		for _, c := range columns {
			value := c.Cell(r)
			value.Class = strings.TrimSpace(c.Class + " " + value.Class)
			t.Rows[i].Cells = append(t.Rows[i].Cells, value)
		}
	}
	return t
}
