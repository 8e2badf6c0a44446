package master

import (
	"bytes"
	"context"
	"crypto/rand"
	"encoding/json"
	"errors"
	"fmt"
	"io"
	"net/http"
	"os"
	"path/filepath"
	"regexp"
	"slices"
	"strings"
	"sync"
	"sync/atomic"
	"testing"

	"github.com/firesteel/firesteel/fsm"
	"github.com/firesteel/firesteel/fsm/history"
	"github.com/firesteel/firesteel/internal/client"
	"github.com/firesteel/firesteel/raftnode"
	"github.com/firesteel/firesteel/rpc"
	"github.com/firesteel/firesteel/rpc/access"
	"github.com/firesteel/firesteel/rpc/authority"
	"github.com/firesteel/firesteel/rpc/clusterpb"
	"google.golang.org/grpc"
	"google.golang.org/grpc/codes"
	"google.golang.org/grpc/status"
	"google.golang.org/protobuf/proto"
	"google.golang.org/protobuf/reflect/protoreflect"
	"google.golang.org/protobuf/reflect/protoregistry"
)

// Every change is sent to one master, and then again to each master, as by a client that has lost the
// reply. The retries must return the first reply, and change nothing.
func TestNoRequestTakesEffectTwice(t *testing.T) {
	t.Parallel()
	for name, interrupted := range map[string]bool{"reply lost": false, "master fails before it replies": true} {
		t.Run(name, func(t *testing.T) {
			t.Parallel()
			r := newRetrier(t, interrupted)
			routes := r.changingRoutes()
			r.changeEverything()
			for _, name := range slices.Concat(changingMethods(), routes) {
				if _, exempt := notRetried[name]; exempt == r.tried[name] {
					t.Errorf("%s must be either in changeEverything or in notRetried", name)
				}
			}
		})
	}
}

// changingMethods returns the gRPC methods that are not declared as reads, such as "Admin/KillApp".
func changingMethods() (names []string) {
	protoregistry.GlobalFiles.RangeFilesByPackage("firesteel.cluster.v1", func(f protoreflect.FileDescriptor) bool {
		for i := range f.Services().Len() {
			service := f.Services().Get(i)
			for j := range service.Methods().Len() {
				name := string(service.Name()) + "/" + string(service.Methods().Get(j).Name())
				if !access.OnlyReads("/firesteel.cluster.v1." + name) {
					names = append(names, name)
				}
			}
		}
		return true
	})
	return names
}

// changingRoutes returns the patterns of the HTTP API, the web UI and the REST API that are not reads.
func (r *retrier) changingRoutes() (patterns []string) {
	doc := apiResult[struct{ Paths map[string]map[string]any }](apiCaller{r.T, r.masters[0].WebURL(), r.root},
		"GET /v1/openapi.json", "")
	for path, operations := range doc.Paths {
		for method := range operations {
			patterns = append(patterns, strings.ToUpper(method)+" "+path)
		}
	}
	for _, p := range slices.Concat(access.MasterPages().Patterns(), access.Submissions(false).Patterns()) {
		if !strings.HasSuffix(p, " /v1/") { // the HTTP API
			patterns = append(patterns, strings.TrimSuffix(p, "/"))
		}
	}
	return slices.DeleteFunc(patterns, func(p string) bool {
		return strings.HasPrefix(p, "GET ") || strings.HasPrefix(p, "OPTIONS ")
	})
}

// retrier sends an administrator's requests to three masters.
type retrier struct {
	*testing.T
	masters     []*Master
	authority   *authority.Authority
	root        string // the token
	conns       map[*Master]*grpc.ClientConn
	interrupted bool
	ignored     atomic.Pointer[[]byte] // the number of the command that the masters do not apply
	tried       map[string]bool
}

func newRetrier(t *testing.T, interrupted bool) *retrier {
	r := &retrier{T: t, authority: newAuthority(t), conns: map[*Master]*grpc.ClientConn{}, interrupted: interrupted,
		tried: map[string]bool{}}
	if interrupted { // the state is then that after a master has failed between a request's effect and its reply
		r.ignored.Store(new(commandNumber(&fsm.RecordReply{})))
	}
	providers := t.TempDir() // with one that never responds, so that only requests change its pool
	script := "#!/bin/sh\ncase $1 in list|start|stop) exec sleep 600;; esac\n"
	if err := os.WriteFile(filepath.Join(providers, "silent"), []byte(script), 0o700); err != nil {
		t.Fatal(err)
	}
	r.masters = openThree(t, func(cfg *Config) {
		cfg.Credentials = credentialsOf(t, r.authority, authority.Master, cfg.ID)
		cfg.Profile, cfg.ProviderDir, cfg.Exit = "normal", providers, func(int) {}
		cfg.Spark.REST.Enabled, cfg.Spark.DecommissionEnabled = true, true
		cfg.wrapMachine = func(m raftnode.Machine) raftnode.Machine { return ignoring{m, &r.ignored} }
	})
	r.root = r.leader().token("root", fsm.RoleAdministrator)
	for _, m := range r.masters {
		r.conns[m] = (&guarded{t, m, r.authority}).conn(r.root)
	}
	r.effects()
	return r
}

func commandNumber(c fsm.Command) []byte { return fsm.Encode(c, "")[:2] }

// ignoring applies all commands but those with a number, if there is one.
type ignoring struct {
	raftnode.Machine
	number *atomic.Pointer[[]byte]
}

func (w ignoring) Apply(index, term uint64, cmds [][]byte) [][]byte {
	number, kept := w.number.Load(), slices.Clone(cmds)
	for i, cmd := range cmds {
		if number != nil && bytes.HasPrefix(cmd, *number) {
			kept[i] = fsm.Encode(&fsm.RecordAction{}, "")
		}
	}
	return w.Machine.Apply(index, term, kept)
}

func (r *retrier) leader() *guarded { return &guarded{r.T, leaderOf(r.T, r.masters), r.authority} }

// effects returns what changes leave behind, once all masters have it.
func (r *retrier) effects() string {
	r.Helper()
	for _, m := range r.masters {
		eventually(r.T, m, "it is up to date", func(*fsm.State) bool {
			return m.quorum.ReadBarrier(r.Context()) == nil
		})
	}
	l := r.leader()
	audit := l.fsm.State().History().Audit(history.AuditFilter{})
	var messages uint64
	for w := range l.fsm.State().Webhooks() {
		messages += w.LastNotice
	}
	return fmt.Sprintf("%d actions, %d messages, keys of revision %d", len(audit), messages,
		l.cfg.Credentials.Bundle().Revision)
}

// incidental matches the parts of a reply that describe the cluster around a change. They may differ if
// the first reply was not stored.
var incidental = regexp.MustCompile(`,?"(warnings":\[("(\\.|[^"\\])*",?)*\]|index":\d+),?`)

// retry sends one request to a follower, and then to every master.
func (r *retrier) retry(name string, send func(m *Master, key string) (reply string, err error)) {
	r.Helper()
	r.tried[name] = true
	before, key := r.effects(), rand.Text()
	first, after := "", ""
	for _, m := range slices.Concat([]*Master{follower(r.T, r.masters), r.leader().Master}, r.masters) {
		reply, err := send(m, key)
		if r.interrupted {
			reply = incidental.ReplaceAllString(reply, "")
		}
		if _, notLeader := rpc.NotLeader(err); notLeader {
			continue
		}
		if err != nil {
			r.Errorf("%s at %s, retry: %t: %v", name, m.cfg.ID, after != "", err)
			return
		}
		if after == "" {
			first, after = reply, r.effects()
			if (after == before) != slices.Contains(leavesNoTrace, name) {
				r.Errorf("%s: %s before, and %s after it", name, before, after)
			}
		} else if now := r.effects(); reply != first || now != after {
			r.Errorf("%s at %s:\nfirst %s (%s)\nretry %s (%s)", name, m.cfg.ID, first, after, reply, now)
			return
		}
	}
	if after == "" {
		r.Errorf("no master has accepted %s", name)
	}
}

// call retries a unary method, and returns its reply.
func (r *retrier) call(method string, request proto.Message) (reply proto.Message) {
	r.Helper()
	r.retry(method, func(m *Master, key string) (string, error) {
		got, err := r.invoke(m, key, method, request)
		if err == nil {
			reply = got
		}
		return asJSON(got), err
	})
	if reply == nil {
		r.FailNow()
	}
	return reply
}

func (r *retrier) invoke(m *Master, key, method string, request proto.Message) (proto.Message, error) {
	name := protoreflect.FullName("firesteel.cluster.v1." + strings.Replace(method, "/", ".", 1))
	d, err := protoregistry.GlobalFiles.FindDescriptorByName(name)
	if err != nil {
		return nil, err
	}
	kind, err := protoregistry.GlobalTypes.FindMessageByName(d.(protoreflect.MethodDescriptor).Output().FullName())
	if err != nil {
		return nil, err
	}
	ctx, cancel := context.WithTimeout(rpc.WithIdempotencyKey(r.Context(), key), patience)
	defer cancel()
	reply := kind.New().Interface()
	return reply, r.conns[m].Invoke(ctx, "/firesteel.cluster.v1."+method, request, reply)
}

func asJSON(reply any) string {
	text, _ := json.Marshal(reply) // replies are plain data
	return string(text)
}

var pathParameter = regexp.MustCompile(`\{\w+\}`)

// http retries a request for a pattern, whose parameter gets a value. Anything after "?" is not part of
// the pattern.
func (r *retrier) http(pattern, value, body string) {
	r.Helper()
	method, path, _ := strings.Cut(pathParameter.ReplaceAllString(pattern, value), " ")
	pattern, _, _ = strings.Cut(pattern, "?")
	contentType := "application/json"
	if !strings.HasPrefix(path, "/v1/") {
		path, contentType = path+"/", "application/x-www-form-urlencoded"
	}
	isREST := strings.HasPrefix(path, "/v1/submissions/")
	if isREST {
		path += "/" + value
	}
	r.retry(pattern, func(m *Master, key string) (string, error) {
		base := m.WebURL()
		if isREST {
			base = fmt.Sprint("http://127.0.0.1:", m.restPort)
		}
		request, err := http.NewRequestWithContext(r.Context(), method, base+path, strings.NewReader(body))
		if err != nil {
			return "", err
		}
		request.Header = http.Header{"Authorization": {"Bearer " + r.root}, "Idempotency-Key": {key},
			"Content-Type": {contentType}}
		response, err := (&http.Transport{DisableKeepAlives: true}).RoundTrip(request)
		if err != nil {
			return "", err
		}
		defer response.Body.Close()
		text, err := io.ReadAll(response.Body)
		if response.StatusCode >= http.StatusBadRequest || bytes.Contains(text, []byte(`"success" : false`)) {
			err = errors.New(response.Status + " " + string(text))
		}
		const repeated = " by an earlier request: this duplicate request started no new driver"
		return response.Status + strings.Replace(string(text), repeated, "", 1), err
	})
}

func (g *guarded) runsOf(owner string) int {
	sc, _ := g.fsm.State().Schedule(fsm.ScheduleKey{Owner: owner, Name: "nightly"})
	return len(sc.Runs)
}

// A master fails after it has recorded killall, and before it has killed a driver.
func TestRetriedKillAllSparesLaterDrivers(t *testing.T) {
	t.Parallel()
	r := newRetrier(t, false)
	earlier, leader := r.pendingDriver(), r.leader()
	killAll := func(m *Master) {
		t.Helper()
		url := fmt.Sprintf("http://127.0.0.1:%d/v1/submissions/killall", m.restPort)
		request, err := http.NewRequestWithContext(t.Context(), http.MethodPost, url, nil)
		if err != nil {
			t.Fatal(err)
		}
		request.Header = http.Header{"Authorization": {"Bearer " + r.root}, "Idempotency-Key": {"key"}}
		response, err := (&http.Transport{DisableKeepAlives: true}).RoundTrip(request)
		if err != nil {
			t.Fatal(err)
		}
		response.Body.Close()
		r.effects()
	}
	r.ignored.Store(new(commandNumber(&fsm.KillDriver{})))
	killAll(leader.Master)
	r.ignored.Store(nil)
	later := r.pendingDriver()
	if state := leader.fsm.State(); !state.Live(earlier) {
		t.Fatal("the first attempt was not interrupted")
	}
	killAll(follower(t, r.masters))
	if state := leader.fsm.State(); state.Live(earlier) || !state.Live(later) {
		t.Errorf("live after the retry: the earlier driver %t, the later driver %t", state.Live(earlier),
			state.Live(later))
	}
}

// The client retries by itself, and may do so while the first attempt is still under way.
func TestClientRetriesAChangeOnce(t *testing.T) {
	t.Parallel()
	r := newRetrier(t, false)
	r.call("Schedules/PutSchedules", nightly())
	config := client.Config{Timeout: patience}
	var attempts sync.WaitGroup
	var first sync.Once
	config.Open = func(address string) (*grpc.ClientConn, error) {
		return patientConn(authority.WithoutCertificate(r.authority.Fingerprint()).Dial, address, rpc.WithToken(r.root),
			grpc.WithChainUnaryInterceptor(func(ctx context.Context, method string, request, reply any,
				conn *grpc.ClientConn, call grpc.UnaryInvoker, options ...grpc.CallOption) error {
				err := call(ctx, method, request, reply, conn, options...)
				first.Do(func() { err = status.Error(codes.Unavailable, "the reply is lost") })
				return err
			}))
	}
	for _, m := range r.masters {
		config.Addresses = append(config.Addresses, m.RPCAddr())
	}
	c := client.New(config)
	defer c.Close()
	for want := range uint64(2) { // the second call is a new request
		reply, err := clusterpb.NewSchedulesClient(c).RunSchedule(t.Context(),
			&clusterpb.RunScheduleRequest{Name: "nightly"})
		r.effects()
		if runs := r.leader().runsOf("root"); err != nil || reply.GetNumber() != want+1 || runs != int(want+1) {
			t.Fatalf("got %v, %v and %d runs, want run %d", reply, err, runs, want+1)
		}
	}

	tokens := make([]string, 3*len(r.masters))
	for i := range tokens {
		attempts.Go(func() {
			reply, err := r.invoke(r.masters[i%len(r.masters)], "k", "Users/AddUser",
				&clusterpb.AddUserRequest{Name: "ana", Role: "submitter"})
			if err != nil {
				t.Error(err)
			}
			tokens[i] = reply.(*clusterpb.UserReply).GetToken()
		})
	}
	attempts.Wait()
	if distinct := slices.Compact(tokens); len(distinct) != 1 {
		t.Fatalf("concurrent attempts got %d tokens", len(distinct))
	}
	r.effects()
	apiCaller{t, r.masters[0].WebURL(), tokens[0]}.expect("GET /v1/secrets", "", 200, "secrets")
	var snapshot bytes.Buffer
	err := r.leader().fsm.State().Write(&snapshot)
	if err != nil || bytes.Contains(snapshot.Bytes(), []byte(tokens[0])) {
		t.Errorf("the snapshot has the token, or cannot be written: %v", err)
	}
}

func TestIdempotencyKeyBelongsToOneUserAndRequest(t *testing.T) {
	t.Parallel()
	g := openGuarded(t, withSparkSecret)
	users := g.usersAdmin()
	const header, run = "Idempotency-Key", "POST /v1/schedules/nightly/run"
	user := func(name string) apiCaller {
		token, _ := g.addSubmitter(users, name)
		return apiCaller{t, g.WebURL(), token}
	}
	ana, bob := user("ana"), user("bob")
	ana.expect(run, "{}", 404, "not found", header, "größe") // a failure is not remembered
	ana.expect("POST /v1/schedules", nightlyJSON, 201, "created", header, "größe")
	ana.expect(run, "{}", 200, "run 1", header, "größe")
	ana.expect(run, "{}", 200, "run 1", header, "größe")
	ana.expect(run, `{"date": "2024-02-29"}`, 400, "already used for a different request", header, "größe")
	bob.expect(run, "{}", 404, "not found", header, "größe")
	ana.expect(run, "{}", 200, "run 2")

	// A late retry does not undo what has happened since.
	ana.expect("PUT /v1/secrets/db", "old", 200, "", header, "k")
	ana.expect("DELETE /v1/secrets/db", "", 200, "")
	ana.expect("PUT /v1/secrets/db", "old", 200, "", header, "k")
	ana.expect("GET /v1/secrets", "", 200, `"secrets":[]`)

	// The new holder of a name has new keys.
	bob.expect("PUT /v1/secrets/db", "x", 200, "", header, "k")
	g.must(users.RemoveUser(t.Context(), &clusterpb.RemoveUserRequest{Name: "bob"}))
	bob = user("bob")
	bob.expect("PUT /v1/secrets/db", "x", 200, "", header, "k")
	bob.expect("GET /v1/secrets", "", 200, `"name":"db"`)
}
