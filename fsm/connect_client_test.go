package fsm

import (
	"fmt"
	"testing"
)

// withClient returns a running server with anaKey and a running, supervised client of it.
func withClient(t *testing.T) (h *harness, server, client string) {
	h = newHarness(t)
	h.worker("w")
	server, client = h.driver(serving(anaKey)), h.driver(supervised, clientOf(anaKey))
	h.placeDriver(server, "w")
	h.placeDriver(client, "w")
	return h, server, client
}

func clientOf(k ServerKey) func(*Driver) {
	return func(d *Driver) { d.Cores, d.Client = 0, &ConnectClient{User: k.User, Server: k.Name} }
}

func attach(server, client, session string) *AttachSession {
	return &AttachSession{ServerID: server, Session: ClientSession{Run: client, ID: session}, WorkerPort: 9}
}

func TestSessionIsRecordedOnceUntilItIsDetached(t *testing.T) {
	t.Parallel()
	h, server, client := withClient(t)
	h.do(&NoteServerWait{Run: client, Wait: WaitsForRoom}, nil)
	equal(t, "wait", h.getDriver(client).Client.Wait, WaitsForRoom)
	first, second := attach(server, client, "1"), attach(server, client, textOf(MaxServerText))
	h.do(first, nil)
	h.ignored(first)
	h.do(second, nil)
	equal(t, "client", *h.getDriver(client).Client,
		ConnectClient{User: "ana", Server: "etl", ServerID: server, WorkerPort: 9})
	h.do(&SetServerIdle{ID: server, Idle: true}, nil)
	equal(t, "idle with sessions", h.getDriver(server).Idle(), false)
	h.do(&DetachSession{ServerID: server, Session: first.Session}, nil)
	h.ignored(&DetachSession{ServerID: server, Session: first.Session})
	equal(t, "sessions", h.getDriver(server).Sessions, []ClientSession{second.Session})
}

func TestSessionNeedsARunningClientAndALiveServer(t *testing.T) {
	t.Parallel()
	h, server, client := withClient(t)
	for _, run := range []string{"unknown", server, h.driver(clientOf(anaKey))} {
		h.refusedFor(RefusalInvalidServer, attach(server, run, "1"))
		h.ignored(&NoteServerWait{Run: run, Wait: WaitsAtLimit})
	}
	h.refusedFor(RefusalInvalidServer, attach(server, client, textOf(MaxServerText+1)))
	h.refused(CodeUnknownDriver, attach(client, client, "1"))
	h.fill(maxClientSessions, func(i int) Command { return attach(server, client, fmt.Sprint(i)) })
	h.refusedFor(RefusalInvalidServer, attach(server, client, "more"))
	h.do(&KillDriver{ID: server}, nil)
	h.refused(CodeUnknownDriver, attach(server, client, "1"))
}

func TestRestartedClientIsANewProcessWithoutAServer(t *testing.T) {
	t.Parallel()
	for name, relaunched := range map[string]bool{"in place": false, "as another run": true} {
		h, server, client := withClient(t)
		h.do(attach(server, client, "1"), nil)
		first := h.getDriver(client).Process()
		equal(t, name+": ended while it is running", h.state().ProcessEnded(first), false)
		if relaunched {
			h.do(&DriverLost{ID: client}, nil)
			equal(t, name+": ended while its driver is pending", h.state().ProcessEnded(first), true)
			h.placeDriver(client, "w")
		} else {
			h.emits(&NoteRestarts{ID: client, Count: 1}, DriverRestarted)
		}
		equal(t, name+": ended", h.state().ProcessEnded(first), true)
		equal(t, name+": all starts have ended", h.state().ProcessEnded(ClientProcess{Run: client}), relaunched)
		equal(t, name+": an unknown run has ended", h.state().ProcessEnded(ClientProcess{Run: "unknown"}), true)
		equal(t, name+": client", *h.getDriver(client).Client, ConnectClient{User: "ana", Server: "etl"})
	}
}

func TestRunningClientCountsForEveryVariantOfItsServer(t *testing.T) {
	t.Parallel()
	h, _, client := withClient(t)
	variant := ServerKey{ConnectServer, "ana", "second"}
	equal(t, "client of another name", h.state().HasRunningClient(variant), false)
	h.driver(func(d *Driver) { d.Server = &Server{Key: variant, StoredRole: ServerRole{Name: "etl"}} })
	equal(t, "client of a variant", h.state().HasRunningClient(variant), true)
	h.do(&KillDriver{ID: client}, nil)
	equal(t, "client that is being killed", h.state().HasRunningClient(anaKey), false)
}

func TestLiveClientOfAnOlderClusterKeepsItsBase(t *testing.T) {
	t.Parallel()
	for created, want := range map[int]bool{jobBaseFormat - 1: true, jobBaseFormat: false} {
		h := firstFormat(t)
		h.do(&SetCluster{ID: "c", Format: created}, nil)
		h.do(&RaiseFormat{To: SameDefaultsFormat - 1}, nil)
		h.worker("w")
		running, pending := h.driver(supervised, clientOf(anaKey)), h.driver(clientOf(anaKey))
		h.placeDriver(running, "w")
		h.do(&RaiseFormat{To: SameDefaultsFormat}, nil)
		equal(t, "running client", h.getDriver(running).Client.KeepsServerBase, want)
		equal(t, "pending client", h.getDriver(pending).Client.KeepsServerBase, want)
		equal(t, "later client", h.getDriver(h.driver(clientOf(anaKey))).Client.KeepsServerBase, false)
	}
}

func TestLiveClientKeepsTheDefaultDirectoryOfItsTime(t *testing.T) {
	t.Parallel()
	h := firstFormat(t)
	h.do(&RaiseFormat{To: OwnDirsFormat - 1}, nil)
	earlier := h.driver(supervised, clientOf(anaKey))
	h.do(&FinishUpgrade{To: OwnDirsFormat, Basis: h.state().UpgradeBasis()}, nil)
	equal(t, "earlier client", h.getDriver(earlier).Client.HasFormerDir, true)
	equal(t, "later client", h.getDriver(h.driver(clientOf(anaKey))).Client.HasFormerDir, false)
}
