package sparkrpc

import (
	"context"
	"errors"
	"fmt"
	"math"
	"net"
	"net/netip"
	"strconv"
	"strings"
	"time"
	"unicode"

	"github.com/firesteel/firesteel/fsm"
	"github.com/firesteel/firesteel/internal/config"
	"github.com/firesteel/firesteel/internal/convert"
	"github.com/firesteel/firesteel/lib/delay"
	"github.com/firesteel/firesteel/master/peers"
	"github.com/firesteel/firesteel/master/users"
	"github.com/firesteel/firesteel/master/workers"
	"github.com/firesteel/firesteel/spark/javaser"
	"github.com/firesteel/firesteel/spark/messages"
	"github.com/firesteel/firesteel/spark/releases"
	"github.com/firesteel/firesteel/spark/rpcenv"
)

// registerApplication takes RegisterApplication. Package apps answers it when the application is in
// the state.
func (e *Endpoint) registerApplication(p *rpcenv.Peer, msg *messages.RegisterApplication) error {
	p.Adopt(rpcenv.Dialect{Ref: msg.Driver.Template})
	state, driver := e.deps.State(), msg.Driver.Address()
	seen := max(state.Index(), 1)
	var live uint64
	if a, ok := state.AppOfDriver(driver.Host, driver.Port); ok {
		live = a.Seq
	}
	last := e.drivers.take(driver, p.Done(), live)
	hideUserSecret(msg, p.Secret())
	cmd, err := e.registration(msg)
	if err != nil {
		return errors.Join(err, refuseDriver(p, err))
	}
	if e.leaderHas(p, &cmd.App, last) {
		return nil
	}
	cmd.SeenIndex, cmd.Replaces = seen, last.replaces
	cmd.App.Owner = p.User()
	cmd.App.SecretGeneration = p.Secret().Generation
	cmd.App.RegisteredFrom = machineOf(p.RemoteAddr(), e.deps.Settings.Host)
	ctx := contextOf(e.ctx, p)
	cmd.App.Release, err = e.deps.Identifier.DriverLabel(ctx, p, msg, cmd.App.DriverRef)
	if old := (*releases.UnsupportedError)(nil); errors.As(err, &old) {
		return e.rejectUnsupported(p, cmd, old)
	}
	if errors.Is(err, releases.ErrUnknownBuild) {
		return errors.Join(err, refuseDriver(p, err))
	}
	if err != nil {
		return err
	}
	var done fsm.AppRegistered
	if err = e.admit(ctx, &cmd.App, msg.App.Command); err == nil {
		err = e.deps.Propose(ctx, cmd, &done)
	}
	for err == nil && done.Ended != 0 && stillRegisters(ctx, p) {
		cmd.Replaces, done = done.Ended, fsm.AppRegistered{}
		err = e.deps.Propose(ctx, cmd, &done)
	}
	if fsm.IsRefusal(err) {
		err = users.Explain(err, p.User())
		return errors.Join(err, refuseDriver(p, err))
	}
	if err == nil && !done.Duplicate {
		e.deps.Log.Info("application registered", "app", done.AppID, "name", msg.App.Name, "build", cmd.App.Release,
			"driver", driver.String())
	}
	return err
}

// machineOf returns where other masters find the machine of a peer: its IP address, or our own host
// if it is on this machine and connected through a loopback address.
func machineOf(peer net.Addr, ourHost string) string {
	addr, err := netip.ParseAddrPort(peer.String())
	if err != nil {
		return ""
	}
	if ip := addr.Addr().Unmap().WithZone(""); !ip.IsLoopback() {
		return ip.String()
	}
	return config.Unbracket(ourHost)
}

const (
	// endedDriverExits is how long the driver of an application that has ended may take to stop.
	endedDriverExits = time.Second
	// askTimeout bounds the question whether a driver is there.
	askTimeout = 3 * time.Second
)

// stillRegisters reports whether a driver is there and waits for an answer, though its registration
// looks like a delayed one of an application that has ended. A master that is behind takes a
// driver's restart for that.
func stillRegisters(ctx context.Context, p *rpcenv.Peer) bool {
	if !delay.For(ctx, endedDriverExits) {
		return false
	}
	ctx, cancel := context.WithTimeout(ctx, askTimeout)
	defer cancel()
	exists, err := peers.Exists(ctx, p, peers.Driver)
	return err == nil && exists
}

// refuseDriver tells a driver at once that no master will take its application; it would find out
// after a minute of asking. The unmodified AppClient stops with the reason.
func refuseDriver(p *rpcenv.Peer, reason error) error {
	return p.Send(peers.Driver, &messages.ApplicationRemoved{Reason: reason.Error()})
}

// maxEventLogDir bounds the URI that the state retains after an application's end, in bytes.
const maxEventLogDir = 4096

// registration returns the command of a RegisterApplication: what the scheduler needs, and the
// description and the driver's reference as they came. The label of the release is missing; the
// driver has to be asked for it.
func (e *Endpoint) registration(msg *messages.RegisterApplication) (*fsm.RegisterApplication, error) {
	javaser.ReplaceStrings(msg.App.Tree, hidePassword)
	description, err := messages.EncodeTree(msg.App.Tree)
	if err != nil {
		return nil, fmt.Errorf("keep the description of application %q: %w", msg.App.Name, err)
	}
	ref, err := messages.EncodeTree(msg.Driver.Template)
	if err != nil {
		return nil, fmt.Errorf("keep the driver's ref of application %q: %w", msg.App.Name, err)
	}
	prof := e.profile(msg.App.DefaultProfile)
	prof.Target = fsm.Unlimited
	if n := msg.App.InitialExecutorLimit; n != nil {
		prof.Target = max(*n, 0)
	}
	settings := &e.deps.Settings
	cmd := &fsm.RegisterApplication{Retained: settings.RetainedApplications, App: fsm.App{
		Name: msg.App.Name, User: msg.App.User, UIURL: msg.App.AppUIURL, MaxCores: settings.DefaultCores,
		DriverHost: msg.Driver.Host, DriverPort: msg.Driver.Port, DriverRef: ref, Description: description,
		DriverID: msg.App.Command.Environment[releases.DriverRun],
		Profiles: []fsm.Profile{prof}, Submitted: now(),
	}}
	if dir := msg.App.EventLogDir; len(dir) <= maxEventLogDir {
		cmd.App.EventLogDir = dir
	}
	if n := msg.App.MaxCores; n != nil {
		cmd.App.MaxCores = *n
	}
	if settings.UseAppNameAsAppID {
		cmd.ID.Exact = nameAsID(msg.App.Name)
	}
	if cmd.ID.Exact == "" {
		if cmd.ID, err = e.deps.AppIDs.At(time.Now()); err != nil {
			return nil, err
		}
		cmd.ID.Modulo = uint64(settings.AppNumberModulo)
	}
	return cmd, nil
}

// hidePassword takes the passwords of TLS out of the JVM options for executors, which are stored and
// shown. Workers give executors their own.
func hidePassword(option string) string {
	name, ok := strings.CutPrefix(option, "-Dspark.ssl.")
	if name, _, _ = strings.Cut(name, "="); !ok || !strings.HasSuffix(name, "assword") {
		return option
	}
	return "-Dspark.firesteel.hidden=spark.ssl." + name
}

// nameAsID returns the ID of an application by spark.master.useAppNameAsAppId.enabled: lower case,
// without white space.
func nameAsID(name string) string {
	return strings.Map(func(r rune) rune {
		if unicode.IsSpace(r) || r == 0 || r == '/' {
			return -1
		}
		return r
	}, strings.ToLower(name))
}

// profile returns what placement needs of a resource profile.
func (e *Endpoint) profile(p messages.ResourceProfile) fsm.Profile {
	amount := func(name string) int { return int(min(max(p.Executor[name].Amount, 0), math.MaxInt32)) }
	prof := fsm.Profile{ID: p.ID, Cores: amount(messages.ResourceCores), MemoryMB: amount(messages.ResourceMemory),
		Resources: convert.FromSparkProfile(p), NonHeap: convert.FromSparkNonHeap(p)}
	prof.NonHeap.Counted = e.deps.Settings.CountNonHeapMemory
	if cpus := p.Task["cpus"]; cpus > 1 {
		prof.TaskCPUs = int(min(math.Ceil(cpus), math.MaxInt32))
	}
	return prof
}

// unregisterApplication handles a driver's UnregisterApplication, which is valid even if its
// connection has ended since. The command names the driver: a message that was held up must not end
// a later application that was given the same ID.
//
// A driver of cluster mode that is being killed unregisters too: Spark's shutdown hook does it. Its
// application is KILLED like the driver, since its work is not done.
func (e *Endpoint) unregisterApplication(p *rpcenv.Peer, msg *messages.UnregisterApplication) error {
	driver := p.Address()
	end, reason := fsm.AppFinished, ""
	if s := e.deps.State(); s != nil {
		if a, ok := s.App(msg.AppID); ok {
			if d, ok := s.DriverOf(a); ok && d.KillRequested {
				end, reason = fsm.AppKilled, fmt.Sprintf("its driver %s was killed", d.RunID)
			}
		}
	}
	return e.deps.Propose(e.ctx, &fsm.FinishApplication{
		AppID: msg.AppID, State: end, Message: reason, At: now(), Retained: e.deps.Settings.RetainedApplications,
		FlapPenalty: e.deps.Health.FailedStart(),
		DriverHost:  driver.Host, DriverPort: driver.Port,
	}, nil)
}

func (e *Endpoint) requestExecutors(ctx context.Context, p *rpcenv.Peer, msg *messages.RequestExecutors) error {
	driver := p.Address()
	cmd := &fsm.RequestExecutors{AppID: msg.AppID, DriverHost: driver.Host, DriverPort: driver.Port}
	for _, t := range msg.Totals {
		prof := e.profile(t.Profile)
		prof.Target = max(t.Total, 0)
		cmd.Targets = append(cmd.Targets, prof)
	}
	return e.deps.Propose(ctx, cmd, nil)
}

func (e *Endpoint) killExecutors(ctx context.Context, msg *messages.KillExecutors) error {
	cmd := &fsm.KillExecutors{AppID: msg.AppID, At: now()}
	for _, text := range msg.ExecutorIDs {
		id, err := strconv.Atoi(text)
		if err != nil {
			// as Master.formatExecutorIds does
			e.deps.Log.Warn("invalid executor ID ignored", "app", msg.AppID, "executor", text)
			continue
		}
		cmd.IDs = append(cmd.IDs, id)
	}
	return e.deps.Propose(ctx, cmd, nil)
}

func (e *Endpoint) executorStateChanged(ctx context.Context, msg *messages.ExecutorStateChanged) error {
	if leader := e.deps.Workers(); leader != nil {
		if err := workers.CheckExecutor(e.deps.State(), msg.AppID, msg.ExecID); err != nil {
			return err
		}
		leader.HeardOfExecutor(msg.AppID, msg.ExecID)
	}
	return e.deps.Propose(ctx, &fsm.ExecutorStateChanged{
		AppID: msg.AppID, ID: msg.ExecID, State: convert.FromSparkExecutorState(msg.State), Message: msg.Message,
		ExitStatus: msg.ExitStatus, At: now(),
		MaxRetries: e.deps.Settings.MaxExecutorRetries, Retained: e.deps.Settings.RetainedApplications,
		FlapPenalty: e.deps.Health.FailedStart(),
	}, nil)
}
