package peers

import (
	"bytes"
	"context"
	"errors"
	"fmt"
	"log/slog"
	"maps"
	"slices"
	"sync"
	"time"

	"github.com/firesteel/firesteel/fsm"
	"github.com/firesteel/firesteel/spark/messages"
	"github.com/firesteel/firesteel/spark/releases"
	"github.com/firesteel/firesteel/spark/rpcenv"
)

// Identifier finds out which feature release of Spark a driver, a submission client or one of
// Spark's own workers runs, before it is registered. Their messages show their build only, which
// several releases share, so they are asked (rpcenv.Peer.AskRelease). The answer is committed with
// the registration, as the labels that the scheduler matches: no later leader has to ask again.
type Identifier struct {
	// AwaitCaughtUp returns when the state has all that was committed before this master started. It precedes
	// the choice of a label that depends on the workers' releases. It may be nil.
	AwaitCaughtUp func(context.Context) error

	log   *slog.Logger
	state func() *fsm.State
	cache releaseCache
}

// NewIdentifier returns an Identifier that knows no peer yet.
func NewIdentifier(log *slog.Logger, state func() *fsm.State) *Identifier {
	return &Identifier{log: log, state: state}
}

// releaseTimeout bounds one question. A JVM that has just started on a busy machine takes a while.
// A process that does not answer is not registered, and registers again by itself.
const releaseTimeout = 10 * time.Second

// releaseCache holds the last answer for each build. Most processes of a build are of one release,
// and a process logs nothing about the question if its release was guessed right.
type releaseCache struct {
	mu   sync.Mutex
	last map[releases.Build]int64
}

// guess returns the likely answer of a process of this build. announced are the labels of the workers.
func (c *releaseCache) guess(b releases.Build, announced ...string) int64 {
	c.mu.Lock()
	defer c.mu.Unlock()
	if probe, ok := c.last[b]; ok {
		return probe
	}
	return b.GuessAmong(announced)
}

// learn keeps the answer for known builds only. There are few of them; a peer can name any number
// of others.
func (c *releaseCache) learn(b releases.Build, probe int64) {
	if b.Guess() == 0 {
		return
	}
	c.mu.Lock()
	defer c.mu.Unlock()
	if c.last == nil {
		c.last = map[releases.Build]int64{}
	}
	c.last[b] = probe
}

// Ask returns the serialVersionUID of the peer's releases.ProbeClass, which identifies its feature
// release, or 0 if the peer does not tell. hint is the likely answer; with 0 it is the last answer
// of a process of the same build. The error is a *releases.UnsupportedError if the release is too old.
func (i *Identifier) Ask(ctx context.Context, p *rpcenv.Peer, endpoint string, b releases.Build,
	hint int64) (probe int64, err error) {
	ctx, cancel := context.WithTimeout(ctx, releaseTimeout)
	defer cancel()
	if hint == 0 {
		hint = i.cache.guess(b, i.announced()...)
	}
	probe, err = p.AskRelease(ctx, endpoint, hint)
	switch {
	case errors.Is(err, rpcenv.ErrNoRelease):
		i.log.Warn("Spark release of peer unknown, matching by build alone", "peer", p.Address().String(),
			"build", b, "error", err)
		return 0, nil
	case err != nil:
		return 0, fmt.Errorf("ask %s at %s for its Spark release: %w", endpoint, p.Address(), err)
	}
	if err := releases.CheckProbe(probe); err != nil {
		return 0, err
	}
	i.cache.learn(b, probe)
	return probe, nil
}

// announced returns the labels of the ALIVE workers.
func (i *Identifier) announced() []string { return slices.Collect(i.state().Releases()) }

func (i *Identifier) awaitCaughtUp(ctx context.Context) error {
	if i.AwaitCaughtUp == nil {
		return nil
	}
	return i.AwaitCaughtUp(ctx)
}

// askTasks returns the task classes of a peer, or the zero value if it does not tell.
func (i *Identifier) askTasks(ctx context.Context, p *rpcenv.Peer, endpoint string, b releases.Build,
	probe int64) (releases.TaskSUIDs, error) {
	ctx, cancel := context.WithTimeout(ctx, releaseTimeout)
	defer cancel()
	tasks, err := releases.AskTasks(b, probe, i.announced(), func(class string, guess int64) (int64, error) {
		return p.AskClass(ctx, endpoint, class, guess)
	})
	if err != nil && !errors.Is(err, rpcenv.ErrNoRelease) {
		return tasks, fmt.Errorf("ask %s at %s for its patch release: %w", endpoint, p.Address(), err)
	}
	return tasks, nil
}

// WorkerLabels returns what one of Spark's own workers can run: applications of its own release.
func (i *Identifier) WorkerLabels(ctx context.Context, p *rpcenv.Peer, msg *messages.RegisterWorker) ([]string, error) {
	build, _, err := releases.Identify(messages.SUIDs(msg.Worker.Template))
	if err != nil {
		return nil, i.unsupported(ctx, p, Worker, fmt.Errorf("worker %s: %w", msg.ID, err))
	}
	if w, ok := i.state().Worker(msg.ID); ok && w.Kind == fsm.WorkerJVM && w.State != fsm.WorkerDead {
		return w.Releases, nil // it registers with every master, and one of them has asked it
	}
	probe, err := i.Ask(ctx, p, Worker, build, 0)
	if err != nil {
		return nil, err
	}
	if probe == 0 {
		var builds []string
		for _, b := range build.Alternatives() {
			builds = append(builds, string(b))
		}
		return append(builds, releases.AnySpark), nil
	}
	tasks, err := i.askTasks(ctx, p, Worker, build, probe)
	if err != nil {
		return nil, err
	}
	return append(releases.WorkerLabelsByClasses(build, probe, tasks), releases.AnySpark), nil
}

// DriverLabel returns what an application needs of a worker. ref is the driver's encoded reference.
// The error wraps releases.ErrUnknownBuild if this program does not speak the driver's release; it
// is a *releases.UnsupportedError if the release is too old.
func (i *Identifier) DriverLabel(ctx context.Context, p *rpcenv.Peer, msg *messages.RegisterApplication,
	ref []byte) (string, error) {
	suids := messages.SUIDs(msg.App.Tree)
	maps.Copy(suids, messages.SUIDs(msg.Driver.Template))
	build, _, err := releases.Identify(suids)
	if err != nil {
		if _, old := msg.App.Tree.Get("memoryPerExecutorMB"); old {
			return "", i.unsupported(ctx, p, Driver, &releases.UnsupportedError{Version: "3.3 or older"})
		}
		return "", fmt.Errorf("application %q: %w", msg.App.Name, err)
	}
	if a, ok := i.state().AppOfDriver(msg.Driver.Host, msg.Driver.Port); ok && bytes.Equal(a.DriverRef, ref) {
		return a.Release, nil // it registers with every master, and one of them has asked it
	}
	hint := int64(0)
	if release, ok := releases.VersionHint(build, msg.App.Command.JavaOpts); ok {
		hint = releases.ProbeOf(build, release) // a newer release may have the same options
	}
	probe, err := i.Ask(ctx, p, Driver, build, hint)
	if err != nil {
		return "", err
	}
	if err := i.awaitCaughtUp(ctx); err != nil {
		return "", err
	}
	label, tasks, err := i.featureLabel(ctx, p, Driver, build, probe, msg.App.Command)
	if err != nil {
		return "", err
	}
	return i.patchLabel(ctx, p, label, probe, tasks)
}

// unsupported returns the error for a peer whose messages fit no table: one that names its release if
// that is a known old one, and otherwise the fallback.
func (i *Identifier) unsupported(ctx context.Context, p *rpcenv.Peer, endpoint string, fallback error) error {
	if _, err := i.Ask(ctx, p, endpoint, "", 0); errors.Is(err, releases.ErrUnsupported) {
		return err
	}
	return fallback
}

// ClientLabel returns the label of the release of a submission client, which sends the command c.
// Like DriverLabel, it waits for AwaitCaughtUp.
func (i *Identifier) ClientLabel(ctx context.Context, p *rpcenv.Peer, b releases.Build,
	c messages.Command) (string, error) {
	probe, err := i.Ask(ctx, p, SubmissionClient, b, 0)
	if err != nil {
		return "", err
	}
	// The client must be able to read the response also if the wait fails.
	if table, ok := releases.ForBuild(releases.AppOf(Label(b, probe, c)).Build); ok {
		p.Adopt(rpcenv.Dialect{Table: table})
	}
	if err := i.awaitCaughtUp(ctx); err != nil {
		return "", err
	}
	label, _, err := i.featureLabel(ctx, p, SubmissionClient, b, probe, c)
	return label, err
}

// featureLabel is Label for a peer that can be asked further. tasks is known only if it was needed to
// tell the feature release.
func (i *Identifier) featureLabel(ctx context.Context, p *rpcenv.Peer, endpoint string, b releases.Build,
	probe int64, c messages.Command) (label string, tasks releases.TaskSUIDs, err error) {
	if probe == 0 {
		return Label(b, probe, c), tasks, nil
	}
	if releases.Ambiguous(b, probe) {
		tasks, err = i.askTasks(ctx, p, endpoint, b, probe)
	}
	return withWish(releases.LabelAmong(b, probe, tasks, i.announced()), c), tasks, err
}

// patchLabel restricts an application to the patch releases that can run its tasks, if the workers have
// both such releases and others. Otherwise the label stays that of the feature release, which workers
// of every Firesteel version announce.
func (i *Identifier) patchLabel(ctx context.Context, p *rpcenv.Peer, label string, probe int64,
	tasks releases.TaskSUIDs) (_ string, err error) {
	app := releases.AppOf(label)
	installed := releases.TaskLabels(label, i.announced())
	if probe == 0 || app.Wish != "" || len(installed) == 0 {
		return label, nil
	}
	if len(installed) > 1 && !tasks.Known() {
		if tasks, err = i.askTasks(ctx, p, Driver, app.Build, probe); err != nil {
			return "", err
		}
	}
	switch narrow := releases.LabelTasks(label, tasks); {
	case !tasks.Known():
	case !slices.Contains(installed, narrow):
		i.log.Warn("no worker has the application's patch release, its tasks may fail with InvalidClassException",
			"driver", p.Address().String(), "release", releases.DescribeLabel(narrow))
	case len(installed) > 1:
		return narrow, nil
	}
	return label, nil
}

// Label joins what is known of a program's release: its build, its driver's answer to Ask or else
// its JVM options, and the exact version that it asks for.
func Label(build releases.Build, probe int64, c messages.Command) string {
	label := string(build)
	if probe != 0 {
		label = releases.LabelByProbe(build, probe)
	} else if release, ok := releases.VersionHint(build, c.JavaOpts); ok {
		label = releases.Label(build, release)
	}
	return withWish(label, c)
}

func withWish(label string, c messages.Command) string {
	if wish := c.Environment[releases.HomeWish]; wish != "" {
		return releases.LabelWish(label, wish)
	}
	return label
}
