package ui

import (
	views "github.com/firesteel/firesteel/internal/view"
	"github.com/firesteel/firesteel/internal/web/layout"
)

// objectHeader is the header of the page of an application, driver or worker: its name and its actions.
type objectHeader struct {
	List, Name string // List is where all of its kind are
	ListURL    string
	Links      []Link
	Asks       []*question // actions, each with its question
	Why        string      // why there are no actions
}

// noNav is page.Nav for a page that no link of the header leads to.
const noNav = "-"

// fact is one labelled value on such a page. A bar is shown below the text.
type fact struct {
	Name, Text, Bar, Class string
	State                  string // before the text, with its sign
	Links                  []Link // instead of the text
	Time                   int64
}

// note explains why something waits, has ended or is suspected.
type note struct {
	ID         string
	Paragraphs []paragraph
}

func (n *note) add(bold, text string) {
	if bold != "" || text != "" {
		n.Paragraphs = append(n.Paragraphs, paragraph{bold, words(text)})
	}
}

// notFound is the page of an object that is not known. What is still known of it are its events.
func (v *view) notFound(title, id, what string, back Link) page {
	missing := struct {
		Title, What string
		Back        Link
		Happened    eventList
	}{Title: title, What: what, Back: back}
	if id != "" {
		missing.Happened = v.happened(id)
	}
	return page{Title: title, NotFound: true, Parts: []part{{"", "not-found", missing}}}
}

func (v *view) timeFact(name string, t views.Time) fact {
	return fact{Name: name, Text: layout.Clock(int64(t), v.Now), Time: int64(t)}
}

// attributeFacts returns the attributes of an application or a driver as facts.
func attributeFacts(attributes []views.Attribute) (facts []fact) {
	for _, a := range attributes {
		facts = append(facts, fact{Name: a.Label, Text: a.Text()})
	}
	return facts
}
