package setup

import (
	"errors"
	"fmt"

	"github.com/firesteel/firesteel/lib/units"
	"github.com/firesteel/firesteel/rpc/clusterpb"
)

var errCopying = errors.New("it is still copying stored files")

// awaitCopies waits until this host's master has the files of schedules and live drivers, so that
// the next master can be replaced after setup. Gigabytes take longer than h.patience, so it gives
// up only if copying fails.
func (h *host) awaitCopies() error {
	if !h.record.Master {
		return nil
	}
	announced := false
	check := func() error {
		missing, err := h.checkCopies()
		if errors.Is(err, errCopying) && !announced {
			h.printf("Waiting for the master to copy %s\n", units.Plural(missing, "stored file"))
			announced = true
		}
		return err
	}
	for {
		err := h.await(check)
		if err == nil {
			return nil
		}
		if !errors.Is(err, errCopying) || h.ctx.Err() != nil {
			return fmt.Errorf("master lacks stored files, so do not remove or replace another master: %w", err)
		}
	}
}

// checkCopies returns an error unless this host's master has every file that it can copy.
func (h *host) checkCopies() (missing int32, err error) {
	s, err := h.status()
	if err != nil {
		return 0, err
	}
	if !members(s)[h.record.ID].GetHealthy() { // also if the leader's view is missing from the status
		return 0, errors.New("the leader does not report it as healthy")
	}
	if s.GetStoredFiles().GetNeeded() == 0 {
		return 0, nil
	}
	for _, m := range s.GetStoredFiles().GetMasters() {
		switch {
		case m.GetId() != h.record.ID || !m.GetChecked():
		case m.GetProblem() != "":
			return m.GetMissing(), errors.New(m.GetProblem())
		case m.GetMissing() > 0:
			return m.GetMissing(), errCopying
		default:
			return 0, nil
		}
	}
	return 0, errors.New("it has not reported its files to the leader")
}

// quorumTolerance returns how many masters can be restarted at once. A restart loses no files.
func quorumTolerance(s *clusterpb.ClusterStatusReply) int32 {
	return max(s.GetFailureTolerance(), s.GetStoredFiles().GetQuorumTolerance())
}
