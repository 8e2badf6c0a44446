package httpapi

import (
	"cmp"
	"encoding/base64"
	"fmt"
	"math"
	"net/http"
	"slices"
	"strconv"
	"strings"

	"github.com/firesteel/firesteel/internal/view"
)

// The types below are embedded in inputs. huma reads only exported ones.

// Read is the parameter of every operation that reads the state.
type Read struct {
	Consistency string `query:"consistency" enum:"linearizable,local" doc:"local needs no leader, and may be stale."`
}

func (r Read) stale() bool { return r.Consistency == "local" }

// ByID is the parameter of operations on one object.
type ByID struct {
	ID string `path:"id"`
}

type getInput struct {
	ByID
	Read
}

// Listing has the parameters of every list.
type Listing struct {
	Read
	State     []string `query:"state,explode" doc:"Only these states. Repeatable, or separated by commas."`
	Search    string   `query:"search" doc:"Only entries whose ID, name or host contains this text."`
	Limit     int      `query:"limit" minimum:"1" maximum:"10000" default:"1000" doc:"Entries per page."`
	PageToken string   `query:"pageToken" doc:"The nextPageToken of the previous page."`
}

// workListing has the parameters of the lists of applications and drivers.
type workListing struct {
	Listing
	All   bool   `query:"all" doc:"Include completed entries. Implied by state."`
	User  string `query:"user" doc:"Only entries of this user."`
	Queue string `query:"queue" doc:"Only entries in this queue."`
}

// filter returns the filter of a list whose entries can have the given states.
func (l *workListing) filter(states []string) (view.Filter, error) {
	f := view.Filter{All: l.All, User: l.User, Queue: l.Queue, Search: l.Search}
	for _, value := range l.State {
		f.States = append(f.States, strings.Split(value, ",")...)
	}
	if err := f.Check(states); err != nil {
		return f, newError(http.StatusBadRequest, err.Error())
	}
	return f, nil
}

// Page is the part of a list response that continues it.
type Page struct {
	NextPageToken string `json:"nextPageToken,omitempty" doc:"Absent on the last page."`
}

// position is where an entry is in a list. It never changes, so that paging neither skips nor repeats an
// entry while others are added, complete or expire. It is also valid on every master.
type position struct {
	submitted view.Time
	id        string
}

func (p position) compare(o position) int {
	return cmp.Or(cmp.Compare(p.submitted, o.submitted), strings.Compare(p.id, o.id))
}

func (p position) token(list string) string {
	return base64.RawURLEncoding.EncodeToString(fmt.Appendf(nil, "%s %d %s", list, p.submitted, p.id))
}

func parseToken(list, token string) (position, error) {
	text, err := base64.RawURLEncoding.DecodeString(token)
	rest, sameList := strings.CutPrefix(string(text), list+" ")
	number, id, found := strings.Cut(rest, " ")
	submitted, numberErr := strconv.ParseInt(number, 10, 64)
	if err != nil || !sameList || numberErr != nil || !found {
		return position{}, newError(http.StatusBadRequest, "invalid pageToken: use the nextPageToken of this list")
	}
	return position{view.Time(submitted), id}, nil
}

// paginate sorts the entries of the list with a name, and reduces them to the requested page.
func paginate[T any](name string, entries *[]T, l Listing, at func(T) position) (Page, error) {
	list := *entries
	slices.SortFunc(list, func(a, b T) int { return at(a).compare(at(b)) })
	if l.PageToken != "" {
		last, err := parseToken(name, l.PageToken)
		if err != nil {
			return Page{}, err
		}
		list = slices.DeleteFunc(list, func(e T) bool { return at(e).compare(last) <= 0 })
	}
	var page Page
	if len(list) > l.Limit {
		list = list[:l.Limit]
		page.NextPageToken = at(list[l.Limit-1]).token(name)
	}
	*entries = list
	return page, nil
}

// workList is a list of records R, which can be long. Only those up to the end of a page are converted
// to entries E.
type workList[R, E any] struct {
	name    string
	records []R
	at      func(R) position
	ended   func(R) bool
	entry   func(R) (e E, selected bool)
}

// page returns the entries of a page, and the number of completed ones that the filter hides.
func (w workList[R, E]) page(l Listing, f view.Filter) (entries []E, hidden int, page Page, err error) {
	if f.HidesCompleted() {
		w.records = slices.DeleteFunc(w.records, func(r R) bool {
			if !w.ended(r) {
				return false
			}
			if _, selected := w.entry(r); selected {
				hidden++
			}
			return true
		})
	}
	limit := l.Limit
	l.Limit = math.MaxInt
	if _, err := paginate(w.name, &w.records, l, w.at); err != nil {
		return nil, 0, page, err
	}
	entries = []E{}
	var last position
	for _, r := range w.records {
		e, selected := w.entry(r)
		if !selected {
			continue
		}
		if len(entries) == limit {
			page.NextPageToken = last.token(w.name)
			break
		}
		entries, last = append(entries, e), w.at(r)
	}
	return entries, hidden, page, nil
}
