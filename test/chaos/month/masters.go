package month

import (
	"context"
	"errors"
	"fmt"
	"os"
	"os/exec"
	"path/filepath"
	"strings"
	"sync"

	"github.com/firesteel/firesteel/test/harness/client"
	"github.com/firesteel/firesteel/test/harness/cluster"
)

// ctl runs clusterctl with the addresses of all running masters.
func (m *month) ctl(ctx context.Context, args ...string) (string, error) {
	var addresses []string
	for _, one := range m.Masters {
		if one.Running() {
			addresses = append(addresses, one.RPC())
		}
	}
	cmd := exec.CommandContext(ctx, m.Clusterctl, args...)
	cmd.Env = append(cmd.Environ(), "CLUSTERCTL_ADDRESS="+strings.Join(addresses, ","))
	out, err := cmd.CombinedOutput()
	if err != nil {
		return "", fmt.Errorf("clusterctl %s: %w\n%s", strings.Join(args, " "), err, out)
	}
	return string(out), nil
}

// quorum waits until these masters are the voters, and there are no other members.
func (m *month) quorum(ctx context.Context, members string) error {
	return client.Poll(ctx, "the quorum "+members, func(ctx context.Context) error {
		v, err := m.WaitLeader(ctx, 0)
		if err == nil && v.Quorum() != members {
			err = errors.New(v.String())
		}
		return err
	})
}

// add starts further masters until there are n.
func (m *month) add(n int) error {
	for i := len(m.Masters); i < n; i++ {
		one, err := m.AddMaster(fmt.Sprintf("m%d", i+1))
		if err != nil {
			return err
		}
		if err := one.Start(); err != nil {
			return err
		}
	}
	return nil
}

func (m *month) growToThree(ctx context.Context) error {
	if err := m.add(3); err != nil {
		return err
	}
	if _, err := m.ctl(ctx, "masters", "voters", "3"); err != nil {
		return err
	}
	return m.quorum(ctx, m.members(3))
}

// loseFirstMaster kills the only master whose address the workers and jobs were started with.
func (m *month) loseFirstMaster(ctx context.Context) error {
	first := m.Masters[0]
	if err := first.Kill(); err != nil {
		return err
	}
	if _, err := m.WaitCluster(ctx, 2, len(m.Workers)); err != nil {
		return err
	}
	if err := m.progress(ctx); err != nil {
		return err
	}
	return first.Start()
}

func (m *month) growToFiveAndBack(ctx context.Context) error {
	if err := m.add(5); err != nil {
		return err
	}
	if _, err := m.ctl(ctx, "masters", "voters", "5"); err != nil {
		return err
	}
	if err := m.quorum(ctx, m.members(5)); err != nil {
		return err
	}
	if _, err := m.ctl(ctx, "masters", "voters", "3"); err != nil {
		return err
	}
	for _, id := range []string{"m5", "m4"} {
		if _, err := m.ctl(ctx, "masters", "remove", id); err != nil {
			return err
		}
		const removed = 78
		if code, err := m.Master(id).Process().Wait(ctx); err != nil || code != removed {
			return fmt.Errorf("the removed master %s ended with code %d, want %d: %w", id, code, removed, err)
		}
		if err := m.DropMaster(id); err != nil {
			return err
		}
	}
	return m.quorum(ctx, m.members(3))
}

func (m *month) restartMasters(ctx context.Context) error {
	for _, one := range m.Masters {
		if err := m.restart(ctx, one); err != nil {
			return err
		}
	}
	return nil
}

// restart stops a master by SIGTERM and starts it again.
func (m *month) restart(ctx context.Context, one *cluster.Master) error {
	if err := errors.Join(one.Term(ctx), one.Start()); err != nil {
		return err
	}
	if _, err := m.WaitWhole(ctx); err != nil {
		return fmt.Errorf("after the restart of %s: %w", one.ID, err)
	}
	return nil
}

// moveMasters stops all masters and starts them at other addresses. Then it kills them, and two
// start at each other's address. The jobs still have the first addresses: the new leader connects to
// them.
func (m *month) moveMasters(ctx context.Context) error {
	if err := m.moveTo(ctx, []int{1, 2, 3}, (*cluster.Master).Term); err != nil {
		return err
	}
	if err := m.check(ctx); err != nil {
		return fmt.Errorf("at other addresses: %w", err)
	}
	return m.moveTo(ctx, []int{1, 3, 2}, func(one *cluster.Master, _ context.Context) error { return one.Kill() })
}

// moveTo ends all masters and starts them at 127.0.7.x.
func (m *month) moveTo(ctx context.Context, x []int, end func(*cluster.Master, context.Context) error) error {
	errs := make([]error, len(m.Masters))
	var ending sync.WaitGroup
	for i, one := range m.Masters {
		ending.Go(func() { errs[i] = end(one, ctx) })
	}
	ending.Wait()
	if err := errors.Join(errs...); err != nil {
		return err
	}
	addresses := map[string]string{}
	for i, one := range m.Masters {
		addresses[one.ID] = fmt.Sprintf("127.0.7.%d", x[i])
	}
	if err := m.MoveMasters(addresses); err != nil {
		return err
	}
	return m.Start()
}

// install sets the clusterd that masters and workers run from their next start on.
func (m *month) install(release string) error {
	temporary := m.program + ".new"
	if err := os.Symlink(release, temporary); err != nil {
		return fmt.Errorf("install %s: %w", release, err)
	}
	return os.Rename(temporary, m.program)
}

// upgradeAndBack upgrades two of three masters to a release with a new version of the state's
// format, and downgrades them again. Then it upgrades all of them and finishes the upgrade.
func (m *month) upgradeAndBack(ctx context.Context) error {
	for _, phase := range []struct {
		release string
		masters []*cluster.Master
	}{{m.Next, m.Masters[:2]}, {m.Clusterd, m.Masters[:2]}, {m.Next, m.Masters}} {
		if err := m.install(phase.release); err != nil {
			return err
		}
		for _, one := range phase.masters {
			if err := m.restart(ctx, one); err != nil {
				return fmt.Errorf("with %s: %w", filepath.Base(phase.release), err)
			}
		}
	}
	return client.Poll(ctx, "the leader to know that every master runs the new release",
		func(ctx context.Context) error {
			_, err := m.ctl(ctx, "masters", "finish-upgrade")
			return err
		})
}

func (m *month) snapshotAndRestore(ctx context.Context) error {
	file := filepath.Join(m.Cluster.Run.Dir, "month.snap")
	if _, err := m.ctl(ctx, "snapshot", "save", file); err != nil {
		return err
	}
	if err := m.progress(ctx); err != nil {
		return err
	}
	_, err := m.ctl(ctx, "snapshot", "restore", "--yes", "--keep", file)
	return err
}
