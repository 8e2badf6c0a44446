package fsm

import (
	"bytes"
	"errors"
	"reflect"
	"strings"
	"testing"

	"github.com/firesteel/firesteel/fsm/history"
)

// fatalMachine returns a machine and the errors that would have stopped it.
func fatalMachine() (*Machine, *[]error) {
	var errs []error
	return New(Config{Fatal: func(err error) { errs = append(errs, err) }}), &errs
}

func TestUnknownCommandStops(t *testing.T) {
	t.Parallel()
	m, errs := fatalMachine()
	b := Encode(&ClearCompleted{}, "r")
	b[0], b[1] = 0x7f, 0xff
	before := m.State()
	m.Apply(1, 1, [][]byte{Encode(&SetCluster{ID: "c"}, ""), b})
	if len(*errs) != 1 || !errors.Is((*errs)[0], ErrUnknownCommand) {
		t.Fatalf("stopped for %v, want ErrUnknownCommand", *errs)
	}
	if m.State() != before {
		t.Error("an entry that was not understood changed the state")
	}
	if err := checkCommand(b); !errors.Is(err, ErrUnknownCommand) {
		t.Errorf("Check: %v", err)
	}
}

func TestIgnorableCommandIsSkipped(t *testing.T) {
	t.Parallel()
	m, errs := fatalMachine()
	b := Encode(&ClearCompleted{}, "r")
	b[0], b[1], b[2] = 0x7f, 0xff, flagIgnorable
	res := m.Apply(1, 1, [][]byte{b, Encode(&SetCluster{ID: "c"}, "")})
	if len(*errs) != 0 || m.State().ClusterID() != "c" || DecodeResult(res[0], nil) != nil {
		t.Errorf("stopped for %v, cluster %q, result %x", *errs, m.State().ClusterID(), res[0])
	}
	if err := checkCommand(b); !errors.Is(err, ErrUnknownCommand) {
		t.Errorf("Check accepts an unknown command: %v", err)
	}
}

func TestMalformedCommandStops(t *testing.T) {
	t.Parallel()
	good := Encode(&SetCluster{ID: "cluster"}, "request")
	for name, b := range map[string][]byte{
		"empty": nil, "header cut": good[:3], "request id cut": good[:6], "body cut": good[:len(good)-1],
		"trailing": append(bytes.Clone(good), 0),
		"no body":  good[:headerSize+len("request")], "wrong type": append(bytes.Clone(good[:headerSize+7]), 0x61, 'x'),
	} {
		m, errs := fatalMachine()
		m.Apply(1, 1, [][]byte{b})
		if len(*errs) != 1 || !errors.Is((*errs)[0], ErrMalformed) {
			t.Errorf("%s: stopped for %v, want ErrMalformed", name, *errs)
		}
		if err := checkCommand(b); !errors.Is(err, ErrMalformed) {
			t.Errorf("%s: Check: %v", name, err)
		}
	}
}

// A command that is too long is refused, since the log must continue and every record must fit into
// a snapshot.
func TestLongCommandIsRefused(t *testing.T) {
	t.Parallel()
	m, errs := fatalMachine()
	b := Encode(&RegisterApplication{App: testApp(1, func(a *App) { a.Description = make([]byte, MaxCommand) })}, "")
	res := m.Apply(1, 1, [][]byte{b})
	if code := RefusalCode(DecodeResult(res[0], nil)); code != CodeInvalid || len(*errs) != 0 ||
		m.State().AppCount() != 0 {
		t.Errorf("code %d, stopped for %v", code, *errs)
	}
	if checkCommand(b) == nil {
		t.Error("Check takes it")
	}
}

// Text from the network may be invalid UTF-8, for example half a surrogate pair of a Java string.
// It must not stop the masters.
func TestInvalidUTF8(t *testing.T) {
	t.Parallel()
	h := newHarness(t)
	bad := "half a pair \xed\xa0\x80 and \xff"
	in := testApp(1, func(a *App) { a.Name = bad })
	if err := checkCommand(Encode(&RegisterApplication{App: in}, bad)); err != nil {
		t.Fatal(err)
	}
	var out AppRegistered
	if err := h.request(bad, &RegisterApplication{App: in, ID: IDPattern{Exact: bad}}, &out); err != nil ||
		out.AppID != bad {
		t.Fatalf("id %q, %v", out.AppID, err)
	}
	if a, ok := h.restored().m.State().App(bad); !ok || a.Name != bad {
		t.Error("not found after a restore")
	}
}

// commands returns one of each command, with all relevant fields set.
func commands() []Command {
	exit := 3
	return []Command{
		&RegisterWorker{Worker: testWorker("w", func(w *Worker) {
			w.Resources = map[string][]string{"gpu": {"0", "1"}}
		}), ReplaceAddress: true,
			FlapPenalty: testFlapPenalty(), Drain: DrainRequested, PreviousMayRun: true},
		&WorkerLost{"w", "first", 4, "reason", 10, testFlapPenalty(), true},
		&WorkerReport{"w", "first", []ReportedExecutor{{"app-0000", 0, ExecutorRunning}}, []string{"driver-0000"}, 3},
		&DecommissionWorker{"w", 3, "first"}, &PruneWorkers{3},
		&SuspectWorker{"w", "first", 2, "silent", 3, testFlapPenalty()},
		&SetRestarting{"w", "first", 2, true, 3}, &SetDiskPressure{"w", "first", "full", 3},
		&SetInstallations{"w", "first", []string{"a", "b"}, []string{"b"}, "no java", 3},
		&SetRemovalPause{RemovalPause{1, 2, 3, 4, true}, 5},
		&RecommissionWorker{"w", 3}, &DecommissionWorkers{[]string{"HOST-w"}, 3, []string{"w"}},
		&EvictWorkers{[]string{"w"}, 3},
		&PreemptExecutors{[]Claim{{Claimant{"app-0000", "driver-0000", "q", "u"}, "w", 1, 2,
			[]ResourceAmount{{"gpu", 1}}, []Victim{{"app-0000", 0, PreemptIdle, true}}}}, 3, true},
		&StopPreempted{[]ExecutorKey{{"app-0000", 0}}, 3, true}, &SetActivity{"app-0000", 1, AppIdle, 3},
		&ConfigureQueues{DefaultQueueConfig(), false, new(uint64(0)), 3},
		&MoveWork{"app-0000", DefaultQueueName, new(5), 3}, &HoldWork{"app-0000", true, true, 3},
		&ReleaseReservations{[]ReservationKey{{"w", "app-0000"}}},
		&RecordMemoryPeaks{[]ProcessPeaks{{1, 0, "", MemoryPeaks{1, 2, 3, 4, true}},
			{0, 0, "driver-0000", MemoryPeaks{1, 2, 3, 4, true}}}, 3},
		&ReportServer{"driver-0000", "w", 4000, true}, &WithdrawServer{"driver-0000", WithdrawnYielded, 3, 10},
		&SetServerIdle{"driver-0000", true, 3}, &StopIdleServer{"driver-0000", 3, 10},
		&PutSchedules{"ana", []NewSchedule{{"n", &ScheduleSpec{Cron: "@daily", TimeZone: "UTC", AppResource: "a"},
			Admission{Principal: "ana"}, &Uploads{"ana", []string{"ab"}}, 2, &ScheduleSpec{Cron: "@hourly"},
			&FixedCatalog{}}}, true, 3},
		&PauseSchedule{ScheduleKey{"ana", "n"}, true, 3, 2}, &RemoveSchedule{ScheduleKey{"ana", "n"}},
		&RequestRun{ScheduleKey{"ana", "n"}, 2, 3, &FixedCatalog{"sales", true, true}, true},
		&AdvanceSchedule{ScheduleStep{ScheduleKey{"ana", "n"}, 1, 2, &ScheduleRun{Due: 1}, 3, 4,
			&WallTime{2, "UTC", 1}, 5, &FixedCatalog{}}, "no", 3},
		&NoteRejection{"app-0000", 1, &Rejection{"RequestExecutors", "malformed", 3}},
		&NoteRun{RunNotes{"driver-0000", true, 1}, "w", "denied", 3},
		&NoteJobOutput{"driver-0000", "w", JobOutput{"users/ana/@jobs/etl", "id", "host", true, "shared"}},
		&NoteServerWait{"driver-0000", WaitsAtLimit},
		&NoteFenceEnd{"driver-0000", 1, 3}, &NoteStart{"driver-0000", "w"},
		&ChangeSettings{1, map[string]string{"spark.a": "b"}, []string{"spark.c"}},
		&TransferSchedule{ScheduleKey{"ana", "n"}, 2, "bob", NewSchedule{Name: "n"}, 3},
		&NoteRevert{"w", 2, 3}, &ConfirmHistory{},
		&ExpireRun{KillDriver{"driver-0000", 3, 10}}, &PutWebhook{"chat", "http://h", "teams", true},
		&RemoveWebhook{"chat"},
		&TestWebhook{"chat", 3}, &NoteDelivery{"chat", 1, "failed", 3, true},
		&RequestRuns{ScheduleKey{"ana", "n"}, []int64{1, 2}, 3, &FixedCatalog{}, true},
		&AttachSession{"driver-0000", ClientSession{"driver-0001", "ana", "s", 1}, 3, 4000},
		&DetachSession{"driver-0000", ClientSession{"driver-0001", "ana", "s", 1}},
		&ReserveNumbers{User: 1, App: 2, Driver: 3}, &RecordUptime{At: 4},
		&NoteRestarts{"driver-0000", "w", 1, "exit code 1", 3},
		&NotePrivateFiles{"app", PrivateFiles{"w", "/tmp/out", "etl"}},
		&SetSecret{Secret{SecretID{"", "etl", "db"}, "key", []byte("sealed"), 3, "ana"}},
		&RemoveSecret{SecretID{"ana", "", "db"}},
		&PutCatalog{Catalog{"a", "etl", true, map[string]string{"k": "v"}, map[string]string{"V": "db"}, 3, "ana", 1},
			2, []Secret{{ID: SecretID{Group: "etl", Name: "db"}, Ciphertext: []byte{1}}}},
		&RemoveCatalog{"sales"}, &SetDefaultCatalog{"ana", DefaultCatalog{"sales", true}},
		&NoteConnectUse{ConnectUse{"ana", 3}},
		&RecordReply{Attempt{"key", "attempt", 3, 4, []byte("request"), []byte("reply")}},
		&WaiveNonHeap{[]Waiver{{1, 1, "driver-0000", true}}, 3},
		&SetLosses{[]ExecutorLoss{{"app-0000", 1, LossBlocks}}, 1},
		&SetLoans{[]WorkerLoans{{"w", []Loan{{Borrower{"app-0000", 1, "driver-0000"}, 128}}}}},
		&ConfigurePools{[]PoolSpec{{"p", "slurm", map[string]string{"time": "4"},
			PoolWorker{1, 2, 3, []string{"ssd"}, []string{"3.5.9"}, "2.12", []string{"b"}}, 1, 2, 3, 4, 5, 6}}, 3},
		&AddInstance{"w", 1, true, 3, 4}, &MoveInstance{"w", InstanceRunning, InstanceDraining, nil, "queued", 3},
		&FailPool{1, "w", "failed", 3}, &ConfirmPool{1}, &SetDemand{"app-0000", 1, AppDemand{1, 2}},
		&SetProviderFault{1, "w", "failed", 3},
		&ReleaseShuffleFiles{"w", "app-0000"},
		&AssignSpare{"driver-0000", ServerKey{ConnectServer, "ana", "etl"}, "ana", Admission{Principal: "ana"}, 3,
			Limits{ServersPerUser: 5}, ServerRole{"default", "sales", ForOneRun, ClientProcess{"driver-0001", 1}}},
		&RegisterApplication{testApp(1), appIDs, 200, 6, 7, Limits{PendingPerUser: 1000}},
		&FinishApplication{"app-0000", AppFinished, "m", 5, 10, "driver", 1, true, 6, testFlapPenalty(), 1},
		&RequestExecutors{"app-0000", []Profile{{ID: 1, Target: 3, Resources: []ResourceAmount{{"gpu", 1}}}}, "driver",
			1, 1},
		&KillExecutors{"app-0000", []int{0, 7}, 3, 1},
		&ExecutorStateChanged{"app-0000", 0, ExecutorExited, "m", &exit, 3, 10, 200, "w", true, testFlapPenalty(),
			true, true, true, true},
		&ApplyPlan{[]ExecutorPlacement{{1, 0, "w", 1}}, []DriverPlacement{{"driver-0000", "w"}}, 4},
		&SubmitDriver{Driver{Cores: 1, MemoryMB: 2, Supervise: true, Needs: []ResourceAmount{{"gpu", 1}}}, driverIDs,
			"key", 5, Limits{1000, 1 << 20, 1 << 30, 5}, nil},
		&KillDriver{"driver-0000", 3, 10}, &DriverStateChanged{"driver-0000", DriverFailed, "e", 3, 10, "w", true, 10,
			testFlapPenalty(), true, true, 2, 4, true, true},
		&ClearCompleted{}, &DriverLost{"driver-0000", "w", "r", 3, 10, true}, &ReleaseDriver{"driver-0000", 4, 2},
		&ConfirmDown{"w", "r", 3, 10},
		&SetCluster{"c", 3, 0}, &SetTicketKey{[]byte("0123456789abcdef")},
		&SetAutopilot{Autopilot{Voters: 3, StabilizationMs: 1, DeadAfterMs: 2, Off: true}}, &RemoveMaster{"m1", 5},
		&ReadmitMaster{"m1", 5}, &CheckpointState{},
		&StageRestore{"r", 5, []byte("piece")}, &RestoreState{ID: "r", Size: 5, SHA256: []byte("sum"), At: 6,
			Keep: true, RetainedApps: 7, RetainedDrivers: 8}, &RaiseFormat{1},
		&RecordFailover{history.Failover{Term: 2, From: "m1", To: "m2", LastContact: 3, Ready: 4,
			DurationUS: 5,
			Cause:      history.ProcessEnded, Reason: "r"}},
		&RecordAction{"masters transfer-leadership", "m2", "why"},
		&AddUser{"ana", RoleSubmitter, []string{"etl"}, testSecret("a"), testToken("u1"), 1},
		&UpdateUser{"ana", RoleOperator, true, []string{"ml"}, []string{"etl"}, 2},
		&RotateUser{"ana", testSecret("b"), testToken("u2"), 3}, &RemoveUser{"ana", 4},
		&ClaimAccount{"w1", "ana"},
		&LoginUser{"bob", RoleViewer, []string{"etl"}, testSecret("c"), new(testToken("u3")), 5},
		&LoginIdentity{Login{"cy", testIdentity("1"), RoleViewer, false, 6}, []string{"etl"}, testSecret("d"),
			new(testToken("u4"))},
		&LinkUser{"cy", testIdentity("2"), 7}, &UnlinkUser{"cy", 8}, &SetLinkByName{true, 9},
		&CreateToken{testToken("t1"), true, true}, &UseToken{"t1", testToken("t1").Hash, 3}, &RevokeToken{"t1", 4},
		&RevokeCertificate{RevokedCertificate{Serial: "1f", Subject: "worker w", At: 4, Expires: 5}},
		&RegisterTaskApp{testNative("s"), appIDs, Limits{}}, &CommitJournal{"driver-0000", JournalPart{7, 2, 1}},
		&StopDrainedServer{"d", 1, 2},
		&LogOut{"ana", EndedSession{"s", 5}, 4},
		&FinishUpgrade{1, []byte("basis"), Pins{[]SchedulePin{{ScheduleKey{"ana", "n"}, map[string]string{"k": "v"},
			&PinnedCatalog{&FixedCatalog{Name: "a"}, "a"}, true}},
			[]CatalogPin{{"a", map[string]string{"k": "v"}}}, map[string]string{"k": "v"}},
			[]UpgradeChange{{"schedule ana/n", "text", "remedy", true}}, 2},
	}
}

func testOrigin() *history.Origin {
	return &history.Origin{User: "ana", Via: history.ViaClusterctl, Address: "10.0.0.9", Master: "m2", At: 77}
}

func TestCommandsRoundTrip(t *testing.T) {
	t.Parallel()
	seen := map[uint16]bool{}
	full := Request{ID: "request", Since: 7, Dated: true, Origin: testOrigin()}
	for _, c := range commands() {
		d, err := decode(Encode(c, "request"), NewestFormat())
		if err != nil || d.ID != "request" || !reflect.DeepEqual(d.cmd, c) {
			t.Errorf("%T: %+v, %v", c, d, err)
		}
		if d, err := decode(full.Encode(c), NewestFormat()); err != nil || !reflect.DeepEqual(d.Request, full) ||
			!reflect.DeepEqual(d.cmd, c) {
			t.Errorf("%T with all that a request has: %+v, %v", c, d, err)
		}
		seen[numberOf(c)] = true
	}
	for n := range uint16(1000) {
		if _, ok := known.commands[n]; ok != seen[n] {
			t.Errorf("command %d is in one of formats and this table only", n)
		}
	}
	if long := strings.Repeat("x", 300); !bytes.Equal(Encode(&ClearCompleted{}, long), Encode(&ClearCompleted{},
		long[:MaxRequestID])) {
		t.Error("a long request id is not cut")
	}
}

// The numbers of commands never change.
func TestCommandNumbersNeverChange(t *testing.T) {
	t.Parallel()
	want := []uint16{1, 2, 3, 4, 5, 6, 110, 160,
		360,
		7, 8, 9, 15, 75, 76, 78, 65, 66, 67, 77, 170, 100, 102, 140, 141,
		250, 251, 252, 253, 254, 350, 370, 410, 380, 382, 400, 383, 381,
		290, 291, 255, 256, 257, 258, 259, 310, 300, 301,
		210, 211, 220, 195, 230, 231, 320, 321, 322, 330, 280, 190, 420, 175, 180, 181, 182,
		183, 184, 185, 470, 186, 101,
		10, 11, 12, 13, 14, 20, 30, 31, 32, 33,
		34, 35, 340, 40, 48, 41, 42, 43, 47, 44, 45, 46, 49, 50, 60, 61, 62, 63, 500, 64,
		120, 121, 122, 123, 51, 52, 53, 54, 16, 17, 570, 530, 600}
	for i, c := range commands() {
		if numberOf(c) != want[i] {
			t.Errorf("%T has number %d, want %d", c, numberOf(c), want[i])
		}
	}
}

// FuzzCommand checks that Apply carries out every command that Check accepts: without a panic, with
// sound invariants, with the same result on a second machine, and with a state that survives a
// snapshot.
func FuzzCommand(f *testing.F) {
	for _, c := range commands() {
		f.Add(Encode(c, "r"))
		f.Add(Request{ID: "r", Since: 1, Dated: true, Origin: testOrigin()}.Encode(c))
	}
	f.Fuzz(func(t *testing.T, b []byte) {
		if checkCommand(b) != nil {
			return
		}
		run := func() *State {
			h := newHarness(t)
			h.worker("w", func(w *Worker) { w.Resources = map[string][]string{"gpu": {"0", "1"}} })
			a := h.app(1)
			h.place(a, "w")
			h.placeDriver(h.driver(), "w")
			h.driver()
			res := h.m.Apply(h.index+1, 1, [][]byte{b})
			var refusal *Refusal
			if err := DecodeResult(res[0], nil); err != nil && !errors.As(err, &refusal) {
				t.Fatal(err)
			}
			return h.m.State()
		}
		s := run()
		if err := s.Invariants(); err != nil {
			t.Fatal(err)
		}
		if run().Digest() != s.Digest() {
			t.Fatal("two machines differ")
		}
		var buf bytes.Buffer
		if err := s.Write(&buf); err != nil {
			t.Fatal(err)
		}
		again, err := ReadSnapshot(&buf)
		if err != nil || again.Digest() != s.Digest() {
			t.Fatalf("restored: %v", err)
		}
	})
}

func TestTruncatedCommandsAreMalformed(t *testing.T) {
	t.Parallel()
	request := Request{ID: "r", Dated: true, Origin: testOrigin(), Attempt: &Attempt{Key: "k"}}
	full := request.Encode(&KillDriver{ID: "d"})
	s := newHarness(t).state()
	equal(t, "error of the whole command", s.Check(full), nil)
	for size := range len(full) {
		if err := s.Check(full[:size:size]); !errors.Is(err, ErrMalformed) {
			t.Errorf("error for %d of %d bytes = %v, want ErrMalformed", size, len(full), err)
		}
	}
	if err := emptyState().Check(Encode(&RevokeToken{}, "")); !errors.Is(err, ErrNotInForce) {
		t.Errorf("error for a command of a later format = %v, want ErrNotInForce", err)
	}
}
