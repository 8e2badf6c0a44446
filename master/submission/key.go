package submission

import (
	"crypto/sha256"
	"encoding/hex"
	"encoding/json"
	"time"

	"github.com/firesteel/firesteel/fsm"
	"github.com/firesteel/firesteel/internal/job/driverspec"
	"github.com/firesteel/firesteel/internal/job/jobconf"
	"github.com/firesteel/firesteel/rpc/access"
	"github.com/firesteel/firesteel/spark/messages"
	"github.com/firesteel/firesteel/spark/wire"
)

// requestKey identifies a submission. While it is remembered, another submission with the same key
// creates no second driver.
type requestKey struct {
	text string
	keep time.Duration
}

// of returns the key as that of one user, so that no user can suppress the submission of another.
func (k requestKey) of(user string) requestKey {
	if k.text != "" && user != "" {
		k.text = "of:" + digest([]byte(k.text+" "+user))
	}
	return k
}

// in returns the key under which a user's submission is remembered. That is k.of(user), unless the
// same user submitted a driver with k under a release whose keys were shared by all users. The
// new holder of a removed user's name has keys of their own.
func (k requestKey) in(s *fsm.State, user string) requestKey {
	if id, ok := s.SubmittedAs(k.text); ok {
		d, found := s.Driver(id)
		if !found {
			d, found = s.CompletedDriver(id)
		}
		if found && d.SubmittedBy != nil && d.SubmittedBy.Checked && d.SubmittedBy.User == user {
			return k
		}
	}
	return k.of(access.UniqueName(s, user))
}

const (
	// userKeyFor is how long a key chosen by the client is remembered.
	userKeyFor = 24 * time.Hour
	// ownKeyFor is how long a submission is remembered that Spark's own client may repeat by
	// itself: to every master of its list at once, or to the next one if the first has not answered
	// within 10 s.
	ownKeyFor = 10 * time.Minute
	// undatedKeyFor is the same for an RPC client that sends no submitTime. It is identified by its
	// address, which another process may get soon. It waits 10 s for an answer, and a follower may
	// hold the request for submissionTimeout.
	undatedKeyFor = 20 * time.Second
)

// submitTime is a property that spark-submit sets, in milliseconds. It differs between the
// submissions of one client.
const submitTime = jobconf.SubmitTimeKey

// restKey returns the key of a REST or gRPC request: the client's own or, if spark-submit has set the time,
// one made of the whole request. Any other request has none, and is never a repetition.
func restKey(key string, r *driverspec.Request) requestKey {
	switch {
	case key != "":
		return userKey(key)
	case r.Properties[submitTime] != "":
		// A Request is text, lists and maps of text, and maps are written in order: it cannot fail,
		// and is the same every time. Unknown keeps the digest that earlier versions compute.
		body, _ := json.Marshal(struct {
			*driverspec.Request
			Unknown []string
		}{Request: r})
		return requestKey{"rest:" + digest(body), ownKeyFor}
	}
	return requestKey{}
}

// userKey returns the key for one that the client has chosen. That may have any length and content.
func userKey(key string) requestKey {
	return requestKey{"user:" + digest([]byte(key)), userKeyFor}
}

// rpcKey returns the key of Spark's RPC client, which sends the same description to all masters
// that it knows. It is made of the client's address, since each process submits once, and of the
// description.
func rpcKey(client wire.Address, d *messages.DriverDescription) requestKey {
	body, _ := json.Marshal(struct {
		Client string
		Driver messages.DriverDescription
	}{client.String(), messages.DriverDescription{
		JarURL: d.JarURL, MemoryMB: d.MemoryMB, Cores: d.Cores, Supervise: d.Supervise, Command: d.Command,
		ResourceReqs: d.ResourceReqs,
	}})
	if driverspec.CommandOf(&d.Command).Get(submitTime) == "" {
		return requestKey{"rpc:" + digest(body), undatedKeyFor}
	}
	return requestKey{"rpc:" + digest(body), ownKeyFor}
}

func digest(b []byte) string {
	sum := sha256.Sum256(b)
	return hex.EncodeToString(sum[:])
}
