package view

import (
	"cmp"
	"fmt"
	"slices"
	"strings"

	"github.com/firesteel/firesteel/fsm"
)

// Admission is the user and the queue of an application or a driver.
type Admission struct {
	User     string   `json:"user"`  // the Spark user, which the client chooses
	Owner    string   `json:"owner"` // the principal; empty if none was recorded
	Queue    string   `json:"queue"` // empty without queues
	Priority int32    `json:"priority"`
	Labels   []string `json:"labels"` // that its workers must have
	HeldBy   string   `json:"heldBy"` // owner or operator; empty unless it is held
}

var holders = map[fsm.Hold]string{fsm.HeldByOwner: "owner", fsm.HeldByOperator: "operator"}

// admitted is the view of an application or a driver.
type admitted interface {
	GetUser() string
	GetOwner() string
	GetQueue() string
	GetPriority() int32
	GetLabels() []string
	GetHeldBy() string
}

func admissionOf(v admitted) Admission {
	return Admission{User: v.GetUser(), Owner: v.GetOwner(), Queue: v.GetQueue(), Priority: v.GetPriority(),
		Labels: list(v.GetLabels()), HeldBy: v.GetHeldBy()}
}

// Principal returns the user to show: the owner if known, otherwise the Spark user.
func (a Admission) Principal() string { return cmp.Or(a.Owner, a.User) }

// Placement returns the queue with the priority, for a table cell: "etl (priority 5)".
func (a Admission) Placement() string {
	if a.Priority == 0 {
		return a.Queue
	}
	return strings.TrimSpace(fmt.Sprintf("%s (priority %d)", a.Queue, a.Priority))
}

// Attributes returns the attributes that do not have their default value.
func (a Admission) Attributes() []Attribute {
	users := []Attribute{{"", "User", a.User}}
	if a.Principal() != a.User {
		users = []Attribute{{"owner", "User", a.Owner}, {"", "Spark user", a.User}}
	}
	return addAttributes(nil, append(users, Attribute{"queue", "Queue", a.Queue},
		Attribute{"priority", "Priority", int(a.Priority)}, Attribute{"labels", "Labels", strings.Join(a.Labels, ",")},
		Attribute{"heldby", "Held by", a.HeldBy})...)
}

// Attribute is a value that clusterctl app show, clusterctl driver show, the detail pages of the web UI,
// /json/ and Spark's application metrics all display.
type Attribute struct {
	Key   string // in /json/ and the metrics; empty if Spark's own keys have the value
	Label string // at most 11 characters
	Value any    // string, int or bool
}

// Text returns the value as text.
func (a Attribute) Text() string {
	if a.Value == true {
		return "yes"
	}
	return fmt.Sprint(a.Value)
}

// addAttributes appends the attributes whose value is not the zero value.
func addAttributes(to []Attribute, more ...Attribute) []Attribute {
	return append(to, slices.DeleteFunc(more, func(a Attribute) bool {
		return a.Value == "" || a.Value == 0 || a.Value == false
	})...)
}

// qualifier is a word that follows a state if it applies.
type qualifier struct {
	word    string
	applies bool
}

// condition returns a state with the qualifiers that apply: "RUNNING (held, idle)".
func condition(state string, qualifiers ...qualifier) string {
	var words []string
	for _, q := range qualifiers {
		if q.applies {
			words = append(words, q.word)
		}
	}
	if words == nil {
		return state
	}
	return state + " (" + strings.Join(words, ", ") + ")"
}
