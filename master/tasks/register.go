package tasks

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"net"
	"strconv"
	"time"

	"github.com/firesteel/firesteel/fsm"
	"github.com/firesteel/firesteel/fsm/history"
	"github.com/firesteel/firesteel/internal/convert"
	"github.com/firesteel/firesteel/rpc/access"
	"github.com/firesteel/firesteel/rpc/clusterpb"
	"github.com/firesteel/firesteel/spark/releases"
	"google.golang.org/grpc/codes"
	"google.golang.org/grpc/status"
	"google.golang.org/protobuf/proto"
)

// defaultMemory of an executor in MiB, as spark.executor.memory.
const defaultMemory = 1024

// register commits the registration of an application, or that its driver has come back.
func (l *Leader) register(
	ctx context.Context, r *clusterpb.RegisterApplication,
) (done fsm.TaskAppRegistered, err error) {
	c, err := l.registration(ctx, r)
	if err != nil {
		return done, status.Error(codes.InvalidArgument, err.Error())
	}
	err = l.deps.Propose(history.WithOrigin(l.ctx, history.OriginOf(ctx)), c, &done)
	switch {
	case fsm.IsRefusal(err):
		return done, status.Error(codes.InvalidArgument, err.Error())
	case l.ctx.Err() != nil:
		return done, l.deps.NotLeader()
	case err != nil:
		return done, status.Error(codes.Unavailable, err.Error())
	}
	log := l.deps.Log.With("app", done.AppID, "name", c.App.Name, "build", c.App.Release, "owner", c.App.Owner)
	if done.Continued {
		log.Info("driver connected again")
	} else {
		log.Info("application registered")
	}
	return done, nil
}

// registration returns the command of a RegisterApplication.
func (l *Leader) registration(ctx context.Context, r *clusterpb.RegisterApplication) (*fsm.RegisterTaskApp, error) {
	if len(r.GetSession()) < minSession {
		return nil, errors.New("invalid session: use at least 16 random characters")
	}
	description, err := proto.MarshalOptions{Deterministic: true}.Marshal(r.GetDescription())
	if err != nil {
		return nil, err
	}
	if len(description) > maxDescription {
		return nil, fmt.Errorf("application description too large: its name and addresses exceed %d bytes",
			maxDescription)
	}
	id, err := l.deps.AppIDs.At(time.Now())
	if err != nil {
		return nil, err
	}
	id.Modulo = uint64(l.deps.Settings.AppNumberModulo)
	a := fsm.App{
		Name: r.GetName(), User: r.GetUser(), Release: releaseOf(r.GetDescription()),
		Session: fsm.SessionHash(r.GetSession()), Description: description, DriverID: r.GetRun().GetRunId(),
		Owner: access.CheckedUser(ctx), Submitted: now(), MaxCores: int(r.GetMaxCores()),
		Profiles: []fsm.Profile{profileOf(r)},
	}
	a.User = cmp.Or(a.Owner, a.User)
	if a.Admission, err = l.admission(ctx, r); err != nil {
		return nil, err
	}
	if a.MaxCores == 0 {
		a.MaxCores = l.deps.Settings.DefaultCores
	}
	if addresses := r.GetDescription().GetDriver(); len(addresses) > 0 {
		host, port, err := net.SplitHostPort(addresses[0])
		if err != nil {
			return nil, err
		}
		a.DriverHost = host
		if a.DriverPort, err = strconv.Atoi(port); err != nil {
			return nil, err
		}
	}
	if o := history.OriginOf(ctx); o != nil {
		a.RegisteredFrom = o.Address
	}
	return &fsm.RegisterTaskApp{App: a, ID: id}, nil
}

// Bounds of a registration, in bytes.
const (
	minSession     = 16
	maxDescription = 4 << 10
)

// releaseOf returns the label of the workers that can run the executors.
func releaseOf(d *clusterpb.NativeDescription) string {
	if x := d.GetExecutable(); x != nil {
		return releases.TasksOn(x.GetPlatform())
	}
	return releases.Tasks
}

func profileOf(r *clusterpb.RegisterApplication) fsm.Profile {
	p := fsm.Profile{Cores: int(r.GetCores()), MemoryMB: int(r.GetMemoryMb()), Target: target(r.GetExecutors())}
	if p.MemoryMB == 0 {
		p.MemoryMB = defaultMemory
	}
	p.Resources = convert.FromProtoAmounts(r.GetResources())
	return p
}
