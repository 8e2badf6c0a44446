package main

import (
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"io"
	"strings"
	"time"

	"github.com/firesteel/firesteel/cmd/internal/usage"
	"github.com/firesteel/firesteel/internal/util/delay"
	"github.com/firesteel/firesteel/rpc/clusterpb"
	"github.com/prometheus/common/model"
	"github.com/urfave/cli/v2"
)

// defaultNewest is how many entries of the past are shown without --all.
const defaultNewest = 50

// pastFlags select entries of the past.
func pastFlags() []cli.Flag {
	return []cli.Flag{
		&cli.StringFlag{Name: "since", Usage: "only what happened in this `TIME` until now, such as 90m or 7d"},
		&cli.IntFlag{Name: "limit", Aliases: []string{"n"}, Value: defaultNewest, Usage: "only the newest `N`"},
		&cli.BoolFlag{Name: "all", Usage: "everything that the masters remember"},
		staleFlag(),
	}
}

// past returns what the flags of pastFlags select.
func past(c *cli.Context) (fromMS int64, limit int32, err error) {
	n := c.Int("limit")
	since, err := span(c.String("since"))
	switch {
	case err != nil:
		return 0, 0, usage.Errorf(c, "--since %s: give a time above 0, such as 90m or 7d", c.String("since"))
	case n <= 0 || int(int32(n)) != n:
		return 0, 0, usage.Errorf(c, "--limit %d: give a number above 0, or --all", n)
	case c.Bool("all") && n != defaultNewest:
		return 0, 0, usage.Errorf(c, "--all and --limit contradict each other")
	}
	if since > 0 {
		fromMS = time.Now().Add(-since).UnixMilli()
	}
	if c.Bool("all") {
		n = 0
	}
	return fromMS, int32(n), nil
}

var errNoSpan = errors.New("no time above 0")

// span returns a time that may be given in days and weeks. An empty text is 0.
func span(text string) (time.Duration, error) {
	if text == "" {
		return 0, nil
	}
	d, err := time.ParseDuration(text)
	if err != nil {
		var long model.Duration
		long, err = model.ParseDuration(text)
		d = time.Duration(long)
	}
	if err == nil && d <= 0 {
		err = errNoSpan
	}
	return d, err
}

// earlier writes how many entries a list omits, and how to see them.
func (t *table) earlier(n int32) {
	if n > 0 {
		t.line("%d earlier ones are not listed; see them with --all", n)
	}
}

func eventsCommand() *cli.Command {
	return &cli.Command{
		Name: "events", Usage: "what has happened: workers, applications, drivers and masters that came, failed, ended",
		ArgsUsage: "[ID...]",
		Description: "With IDs of workers, applications, drivers or masters only what concerns them. A worker\n" +
			"may also be named by its hostname or address. The masters remember the last 5,000 events.",
		Flags: append([]cli.Flag{
			&cli.BoolFlag{Name: "follow", Aliases: []string{"f"}, Usage: "also everything that happens from now on"},
			&cli.StringSliceFlag{Name: "kind", Aliases: []string{"k"},
				Usage: "only this `KIND`, such as WORKER_LOST; may be repeated"},
		}, pastFlags()...),
		Action: runEvents,
	}
}

type eventsJSON struct {
	Index     uint64      `json:"index"`
	Events    []eventJSON `json:"events"`    // oldest first
	NotListed int32       `json:"notListed"` // earlier ones
}

type eventJSON struct {
	Seq        uint64      `json:"seq"` // the same on all masters
	At         moment      `json:"at"`
	Kind       string      `json:"kind"`
	Text       string      `json:"text"`
	Master     string      `json:"master"`
	Worker     string      `json:"worker"`
	App        string      `json:"app"`
	Driver     string      `json:"driver"`
	Executor   *int32      `json:"executor"` // the first one; null: it is not about executors
	Executors  int32       `json:"executors"`
	State      string      `json:"state"`
	ExitStatus int32       `json:"exitStatus"`
	Reason     string      `json:"reason"`
	Origin     *originJSON `json:"origin"` // who asked for it; null: no client did
}

type originJSON struct {
	User    string `json:"user"`
	Via     string `json:"via"`
	Address string `json:"address"`
	Master  string `json:"master"`
	At      moment `json:"at"`
}

func originOf(o *clusterpb.Origin) *originJSON {
	if o == nil {
		return nil
	}
	return &originJSON{User: o.GetUser(), Via: o.GetVia(), Address: o.GetAddress(), Master: o.GetMaster(),
		At: moment(o.GetAtMs())}
}

func eventsOf(r *clusterpb.ListEventsReply) *eventsJSON {
	out := &eventsJSON{Index: r.GetIndex(), Events: []eventJSON{}, NotListed: r.GetEarlier()}
	for _, e := range r.GetEvents() {
		event := eventJSON{Seq: e.GetSeq(), At: moment(e.GetAtMs()), Kind: e.GetKind(), Text: e.GetText(),
			Master: e.GetMasterId(), Worker: e.GetWorkerId(), App: e.GetAppId(), Driver: e.GetDriverId(),
			Executors: e.GetExecutors(), State: e.GetState(), ExitStatus: e.GetExitStatus(), Reason: e.GetReason(),
			Origin: originOf(e.GetOrigin())}
		if event.Executors > 0 {
			id := e.GetExecutorId()
			event.Executor = &id
		}
		out.Events = append(out.Events, event)
	}
	return out
}

func (e *eventsJSON) table(t *table) {
	t.earlier(e.NotListed)
	for i := range e.Events {
		e.Events[i].table(t)
	}
}

// kindWidth is the length of the longest kind of event.
const kindWidth = 21

// table writes an event as one line. All have the same columns, also those that come later.
func (e *eventJSON) table(t *table) {
	colour, end := "", ""
	if t.colour {
		colour = eventColour(e.Kind, e.State)
	}
	if colour != "" {
		end = plain
	}
	t.b.WriteString(fmt.Sprintf("%s  %s%-*s%s  ", t.clock(e.At), colour, kindWidth, oneLineOf(e.Kind), end) +
		oneLineOf(firstLine(e.Text)) + "\n")
}

// eventColour returns red for losses and failures, yellow for what may become one.
func eventColour(kind, state string) string {
	switch {
	case kind == "WORKER_LOST", state == "FAILED", state == "ERROR", state == "LOST":
		return red
	case kind == "WORKER_SUSPECTED", kind == "WORKER_QUARANTINED", kind == "LEADER_CHANGED",
		kind == "DRIVER_UNREACHABLE", kind == "REMOVALS_PAUSED", kind == "DRIVER_RELAUNCHING":
		return yellow
	}
	return ""
}

// clock returns a date and time in the zone of this machine.
func (t *table) clock(m moment) string {
	if m == 0 {
		return strings.Repeat(" ", len(time.DateTime))
	}
	return time.UnixMilli(int64(m)).Format(time.DateTime)
}

func runEvents(c *cli.Context) error {
	return with(c, 0, -1, "", func(ctx context.Context, cl *client) error {
		from, limit, err := past(c)
		if err != nil {
			return err
		}
		r := &clusterpb.ListEventsRequest{Objects: c.Args().Slice(), Kinds: commaList(c, "kind"), FromMs: from,
			Limit: limit, Stale: c.Bool("stale")}
		if c.Bool("follow") {
			return followEvents(c, ctx, cl, r)
		}
		out, err := cl.events(ctx, r)
		if err != nil {
			return err
		}
		if len(out.Events) == 0 {
			fmt.Fprintln(c.App.ErrWriter, "No event matches. The masters remember the last 5,000.")
		}
		return show(c, out)
	})
}

func (c *client) events(ctx context.Context, r *clusterpb.ListEventsRequest) (*eventsJSON, error) {
	reply, err := ask(ctx, c, func(ctx context.Context, m master) (*clusterpb.ListEventsReply, error) {
		return m.admin.ListEvents(ctx, r)
	})
	return eventsOf(reply), err
}

// followEvents prints events until the command is interrupted. Events have the same numbers on all
// masters, so it goes on at another one where a master fails.
func followEvents(c *cli.Context, ctx context.Context, cl *client, r *clusterpb.ListEventsRequest) error {
	cl.learn(ctx)
	heard, first := time.Now(), true
	for {
		var failed []*failure
		for _, addr := range cl.list() {
			got, err := cl.receiveEvents(ctx, addr, r, func(e *eventsJSON) error {
				defer func() { first = false }()
				return printEvents(c, e, first)
			})
			switch {
			case ctx.Err() != nil:
				return exit(exitInterrupted, "")
			case final(err), errors.Is(err, errPrint):
				return err
			}
			cl.avoid(addr)
			if failed = append(failed, &failure{addr: addr, err: err}); got {
				heard = time.Now()
				break
			}
		}
		if first && time.Since(heard) > cl.timeout || time.Since(heard) > maxOutage {
			return noMaster(failed, true, min(cl.timeout, maxOutage))
		}
		if !delay.For(ctx, roundPause) {
			return exit(exitInterrupted, "")
		}
	}
}

// errPrint is returned if the output cannot be written.
var errPrint = errors.New("write the output")

// receiveEvents hands over what one master sends until it is silent or fails. r then asks for what
// comes next.
func (c *client) receiveEvents(ctx context.Context, addr string, r *clusterpb.ListEventsRequest,
	print func(*eventsJSON) error) (got bool, err error) {
	m, err := c.master(addr)
	if err != nil {
		return false, err
	}
	ctx, cancel := context.WithCancelCause(ctx)
	defer cancel(nil)
	silence := time.AfterFunc(watchSilence, func() { cancel(errSilent) })
	defer silence.Stop()
	stream, err := m.admin.WatchEvents(ctx, r)
	for err == nil {
		var reply *clusterpb.ListEventsReply
		if reply, err = stream.Recv(); err != nil {
			break
		}
		silence.Reset(watchSilence)
		got = true
		if err := print(eventsOf(reply)); err != nil {
			return got, fmt.Errorf("%w: %w", errPrint, err)
		}
		if n := len(reply.GetEvents()); n > 0 {
			r.Since, r.Limit = reply.GetEvents()[n-1].GetSeq(), 0
		}
	}
	if errors.Is(context.Cause(ctx), errSilent) {
		err = errSilent
	}
	return got, err
}

// printEvents prints events that are followed: in JSON each is a document in a line of its own.
func printEvents(c *cli.Context, e *eventsJSON, first bool) error {
	if !first {
		e.NotListed = 0
	}
	switch usage.GivenIn(c, "output").String("output") {
	case "json":
		for i := range e.Events {
			text, err := json.Marshal(&e.Events[i])
			if err != nil {
				return err
			}
			if _, err := io.WriteString(c.App.Writer, printableJSON(string(text))+"\n"); err != nil {
				return err
			}
		}
		return nil
	case "yaml":
		for i := range e.Events {
			if _, err := io.WriteString(c.App.Writer, "---\n"); err != nil {
				return err
			}
			if err := showYAML(c.App.Writer, &e.Events[i]); err != nil {
				return err
			}
		}
		return nil
	}
	return show(c, e)
}
