package admin

import (
	"context"
	"time"

	"github.com/firesteel/firesteel/fsm"
	"github.com/firesteel/firesteel/fsm/history"
	"github.com/firesteel/firesteel/internal/view"
	"github.com/firesteel/firesteel/rpc/clusterpb"
	"google.golang.org/grpc/codes"
	"google.golang.org/grpc/status"
)

// ListEvents implements clusterpb.AdminServer.
func (a *Server) ListEvents(ctx context.Context, r *clusterpb.ListEventsRequest) (*clusterpb.ListEventsReply, error) {
	f, err := eventFilter(r)
	if err != nil {
		return nil, err
	}
	s, err := a.cluster.Read(ctx, r.GetStale())
	if err != nil {
		return nil, err
	}
	var warnings []string
	if f.Objects, warnings, err = a.objectIDs(ctx, s, f.Objects); err != nil {
		return nil, err
	}
	out := eventsReply(ctx, s, f, int(r.GetLimit()))
	out.Warnings = warnings
	return out, nil
}

// eventPoll is how often a stream of events looks for new ones.
const eventPoll = 100 * time.Millisecond

// WatchEvents implements clusterpb.AdminServer. Like WatchDriver it ends the stream on a master that
// is cut off from the others.
func (a *Server) WatchEvents(r *clusterpb.ListEventsRequest, stream clusterpb.Admin_WatchEventsServer) error {
	f, err := eventFilter(r)
	if err != nil {
		return err
	}
	ctx := stream.Context()
	var warnings []string // for the first reply
	if len(f.Objects) > 0 {
		s, err := a.cluster.Read(ctx, r.GetStale())
		if err != nil {
			return err
		}
		if f.Objects, warnings, err = a.objectIDs(ctx, s, f.Objects); err != nil {
			return err
		}
	}
	look := time.NewTicker(eventPoll)
	defer look.Stop()
	limit := int(r.GetLimit())
	var confirmed, sent time.Time
	for {
		if !r.GetStale() && time.Since(confirmed) >= watchConfirm {
			if err := a.confirm(ctx); err != nil {
				return err
			}
			confirmed = time.Now()
		}
		s := a.deps.State()
		log := s.History()
		if last := log.LastSeq(); last > f.Since || sent.IsZero() || time.Since(sent) >= watchInterval {
			out := eventsReply(ctx, s, f, limit)
			out.Warnings, warnings = warnings, nil
			if len(out.GetEvents()) > 0 || sent.IsZero() || time.Since(sent) >= watchInterval {
				if err := stream.Send(out); err != nil {
					return err
				}
				sent = time.Now()
			}
			f.Since, limit = max(f.Since, last), 0 // the limit is for those before the first reply
		}
		select {
		case <-look.C:
		case <-ctx.Done():
			return status.FromContextError(ctx.Err()).Err()
		}
	}
}

func eventFilter(r *clusterpb.ListEventsRequest) (history.EventFilter, error) {
	f := history.EventFilter{Since: r.GetSince(), From: r.GetFromMs(), Objects: r.GetObjects()}
	for _, name := range r.GetKinds() {
		kind, err := history.ParseKind(name)
		if err != nil {
			return f, status.Error(codes.InvalidArgument, err.Error())
		}
		f.Kinds = append(f.Kinds, kind)
	}
	return f, nil
}

func eventsReply(ctx context.Context, s *fsm.State, f history.EventFilter, limit int) *clusterpb.ListEventsReply {
	newest, earlier := view.Lookup(s).For(ctx).LastEvents(f, limit)
	out := &clusterpb.ListEventsReply{Index: s.Index(), Earlier: int32(earlier)}
	for _, e := range newest {
		out.Events = append(out.Events, view.EventView(&e))
	}
	return out
}

// ListAudit implements clusterpb.AdminServer.
func (a *Server) ListAudit(ctx context.Context, r *clusterpb.ListAuditRequest) (*clusterpb.ListAuditReply, error) {
	s, err := a.cluster.Read(ctx, r.GetStale())
	if err != nil {
		return nil, err
	}
	objects := []string{r.GetObject()}
	var warnings []string
	if len(s.History().Audit(history.AuditFilter{Object: r.GetObject(), Limit: 1})) == 0 {
		if objects, warnings, err = a.objectIDs(ctx, s, objects); err != nil {
			return nil, err
		}
	}
	entries, earlier := history.Newest(s.History().Audit(history.AuditFilter{Since: r.GetSince(), From: r.GetFromMs(),
		Actions: r.GetActions(), Object: objects[0], User: r.GetUser()}), int(r.GetLimit()))
	out := &clusterpb.ListAuditReply{Index: s.Index(), Earlier: int32(earlier), Warnings: warnings}
	for _, e := range entries {
		out.Entries = append(out.Entries, &clusterpb.AuditEntryView{Seq: e.Seq, Action: e.Action,
			Subject: e.Subject, Origin: view.OriginView(&e.Origin), Refused: e.Refused})
	}
	return out, nil
}

// ListFailovers implements clusterpb.AdminServer.
func (a *Server) ListFailovers(ctx context.Context,
	r *clusterpb.ListFailoversRequest) (*clusterpb.ListFailoversReply, error) {
	s, err := a.cluster.Read(ctx, r.GetStale())
	if err != nil {
		return nil, err
	}
	out := &clusterpb.ListFailoversReply{Index: s.Index()}
	for _, f := range s.History().Failovers() {
		out.Failovers = append(out.Failovers, &clusterpb.FailoverView{
			Term: f.Term, From: f.From, To: f.To, LastContactMs: f.LastContact, ReadyMs: f.Ready,
			DurationUs: f.DurationUS, Cause: f.Cause.String(), Reason: f.Reason, Text: f.Text(),
		})
	}
	return out, nil
}
