// Package ids makes the IDs of applications and drivers from Spark's patterns
// (spark.deploy.appIdPattern and driverIdPattern).
package ids

import (
	"errors"
	"fmt"
	"sync"
	"time"

	"github.com/firesteel/firesteel/fsm"
	"github.com/firesteel/firesteel/internal/config"
)

// idTime is the time in ids: Master.newApplicationId's yyyyMMddHHmmss in the zone of this process.
func idTime(t time.Time) string { return t.Format("20060102150405") }

var errIDPattern = errors.New(
	"the number of an id pattern must be decimal, without grouping, padded with zeros or not at all")

// idParts splits a pattern of java.util.Formatter around its number, which only the state machine
// knows. The place of the number is where two formatted numbers of the same length differ.
func idParts(pattern, at string) (fsm.IDPattern, error) {
	const digits = 12
	ones, err := config.FormatID(pattern, at, int64(111111111111))
	if err != nil {
		return fsm.IDPattern{}, err
	}
	twos, err := config.FormatID(pattern, at, int64(222222222222))
	if err != nil {
		return fsm.IDPattern{}, err
	}
	first := 0
	for first < len(ones) && first < len(twos) && ones[first] == twos[first] {
		first++
	}
	if len(ones) < first+digits || len(ones) != len(twos) {
		return fsm.IDPattern{}, fmt.Errorf("id pattern %q: %w", pattern, errIDPattern)
	}
	p := fsm.IDPattern{Prefix: ones[:first], Suffix: ones[first+digits:]}
	short, err := config.FormatID(pattern, at, int64(7))
	if err != nil {
		return fsm.IDPattern{}, err
	}
	p.Width = len(short) - len(p.Prefix) - len(p.Suffix)
	if short != fmt.Sprintf("%s%0*d%s", p.Prefix, p.Width, 7, p.Suffix) {
		return fsm.IDPattern{}, fmt.Errorf("id pattern %q: %w", pattern, errIDPattern)
	}
	return p, nil
}

// Pattern is a checked pattern. It keeps the parts of one second, since splitting is expensive and
// many applications come in a second.
type Pattern struct {
	text string

	mu    sync.Mutex
	to    string
	parts fsm.IDPattern
}

// Parse returns a pattern, or an error if it cannot be used.
func Parse(text string) (*Pattern, error) {
	p := &Pattern{text: text}
	_, err := p.At(time.Now())
	return p, err
}

// At returns what an ID consists of beside its number, for an application or driver that comes at
// t.
func (p *Pattern) At(t time.Time) (fsm.IDPattern, error) {
	to := idTime(t)
	p.mu.Lock()
	defer p.mu.Unlock()
	if p.to == to {
		return p.parts, nil
	}
	parts, err := idParts(p.text, to)
	if err != nil {
		return fsm.IDPattern{}, err
	}
	p.to, p.parts = to, parts
	return parts, nil
}
