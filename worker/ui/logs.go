package ui

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"strconv"
	"strings"

	"github.com/firesteel/firesteel/internal/web/logpage"
	"github.com/firesteel/firesteel/rpc/access"
	"github.com/firesteel/firesteel/worker/disk/logs"
	"github.com/firesteel/firesteel/worker/disk/workdir"
	"github.com/firesteel/firesteel/worker/launch"
)

func (u *Server) authorizeLog(ctx context.Context, r logpage.Request) error {
	if u.cfg.CheckRead == nil {
		return access.CheckRead(ctx, access.Users{})
	}
	return u.cfg.CheckRead(ctx, r.AppID, r.DriverID)
}

// readLog reads the files of an executor or driver.
func (u *Server) readLog(_ context.Context, r logpage.Request) (logpage.Piece, error) {
	name, dir := r.DriverID, pathOf(r.DriverID)
	if r.DriverID == "" {
		name, dir = r.AppID+"/"+r.ExecutorID, pathOf(r.AppID, r.ExecutorID)
	}
	shown := u.cfg.WorkDir + "/" + name + "/"
	out := logpage.Piece{File: shown + r.Type}
	if dir == "" {
		return out, fmt.Errorf("%w%s", logs.ErrDir, shown)
	}
	var offset *int64
	if r.Offset != logpage.End {
		offset = &r.Offset
	}
	piece, err := u.logs.Read(dir, r.Type, offset, r.Length)
	switch {
	case errors.Is(err, logs.ErrDir):
		return out, fmt.Errorf("%w%s", logs.ErrDir, shown)
	case err != nil:
		return out, err
	}
	out.Start, out.End, out.Total, out.Text = piece.Start, piece.End, piece.Total, piece.Text
	executor, driver := u.cfg.Status().find(r)
	out.Ended = !(executor != nil && !executor.Report.Final() || driver != nil && !driver.Report.Final())
	return out, nil
}

// pathOf joins ids to a path below the work directory. It returns "" if one of them cannot name a
// directory.
func pathOf(ids ...string) string {
	for _, id := range ids {
		if !workdir.ValidName(id) {
			return ""
		}
	}
	return strings.Join(ids, "/")
}

// find returns the executor or driver whose log is asked for, or nil if the worker has forgotten it.
func (s Status) find(r logpage.Request) (*launch.ExecutorInfo, *launch.DriverInfo) {
	for _, list := range [][]launch.ExecutorInfo{s.Running, s.Finished} {
		for i, e := range list {
			if e.Spec.AppID == r.AppID && strconv.Itoa(e.Spec.ExecID) == r.ExecutorID {
				return &list[i], nil
			}
		}
	}
	for _, list := range [][]launch.DriverInfo{s.Drivers, s.FinishedDrivers} {
		for i, d := range list {
			if d.Spec.RunID == r.DriverID {
				return nil, &list[i]
			}
		}
	}
	return nil, nil
}

func (u *Server) describeLog(r logpage.Request) logpage.Subject {
	executor, driver := u.cfg.Status().find(r)
	switch {
	case executor != nil:
		return logpage.Subject{Title: "Executor " + r.ExecutorID, Of: cmp.Or(executor.Spec.App.Name, r.AppID),
			State: executor.Report.State.String(), Message: executor.Report.Message}
	case driver != nil:
		return logpage.Subject{Title: "Driver " + r.DriverID,
			Of:    cmp.Or(driver.Spec.AppName, driver.Spec.Program, driver.Spec.MainClass()),
			State: driver.Report.State.String(), Message: driver.Report.Message}
	case r.DriverID != "":
		return logpage.Subject{Title: "Driver " + r.DriverID}
	}
	return logpage.Subject{Title: "Executor " + r.ExecutorID, Of: r.AppID}
}
