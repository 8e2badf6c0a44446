package setup

import (
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"io/fs"
	"net/netip"
	"os"
	"path/filepath"
	"regexp"
	"slices"
	"strings"
	"syscall"
	"testing"
	"time"

	"github.com/firesteel/firesteel/fsm"
	"github.com/firesteel/firesteel/internal/config"
	"github.com/firesteel/firesteel/internal/join"
	"github.com/firesteel/firesteel/rpc/authority"
	"github.com/firesteel/firesteel/rpc/clusterpb"
	"github.com/firesteel/firesteel/rpc/token"
	"github.com/firesteel/firesteel/spark/libraries"
	"google.golang.org/protobuf/proto"
)

// No packet is sent to these addresses.
const (
	ip1, ip2, ip3, ip9 = "192.0.2.1", "192.0.2.2", "192.0.2.3", "192.0.2.9"
	spark43, spark41   = softwareDir + "/spark-4.3.0", softwareDir + "/spark-4.1.4"
)

// These names are resolved without a DNS server.
const (
	unknownName = "no..host"
	// loopbackAlias resolves to loopback without looking like it, as a hostname does on Debian.
	loopbackAlias = "::1%lo"
)

// fixture is a host with the package below a temporary root, and what the network and the cluster report to it.
// Programs only record their arguments. The tests in test/e2e/tutorial have real daemons.
type fixture struct {
	*testing.T
	root, address string
	ca            *authority.Authority
	cluster       *clusterpb.CheckJoinReply
	status        *clusterpb.ClusterStatusReply
	memberErrors  map[authority.Role]error
	tokenError    error
	statusError   error
	aliases       []string // further addresses of this host
	listening     []string // hosts
	refusing      []string // hosts, or host:port
	usedPorts     []string // such as "tcp 192.0.2.2:8080"
	asked         []string // the masters of the last membership request
	electing      int      // the number of membership requests that fail before there is a leader
	boundTo       string   // the address of a running daemon
	mounts        []string
	mountType     string // of all mounts
	out           strings.Builder
}

func (f *fixture) must(err error) {
	f.Helper()
	if err != nil {
		f.Fatalf("%v\n%s", err, &f.out)
	}
}

// newHost returns the unconfigured second host of a running cluster. It has Spark 4.3.0, its Python and Delta Lake.
func newHost(t *testing.T) *fixture {
	f := &fixture{T: t, root: t.TempDir(), address: ip2, listening: []string{ip1, ip3},
		memberErrors: map[authority.Role]error{}}
	var err error
	f.ca, err = authority.New()
	f.must(err)
	for _, name := range []string{"master.conf", "worker.conf", "spark-defaults.conf"} {
		text, err := os.ReadFile("../../../../packaging/" + name)
		f.must(err)
		f.write(confDir+"/"+name, string(text))
	}
	for _, name := range []string{"systemctl", "journalctl", "apt-get", "dpkg", "ps", "git", "python3"} {
		f.program(name, "")
	}
	f.program("clusterctl", `case "$*" in *"tokens create"*) echo minted; esac`)
	f.program("install", `shift 7; mkdir -p -m 700 "$@"`)
	f.program("java", `echo 'openjdk version "17.0.2"'`)
	t.Setenv("PATH", f.root+"/bin:"+os.Getenv("PATH"))
	f.edit("worker.conf", "PATH="+f.root+"/bin")
	f.write(spark43+"/jars/spark-core_2.13-4.3.0.jar", "")
	f.write(softwareDir+"/python/packages.txt", "")
	f.provideDelta(libraries.CatalogDir, "3.5.10", "4.0.5", "4.1.4", "4.2.1", "4.3.0")
	f.write(unitDir+"/multi-user.target.wants/other.service", "")
	text, err := json.Marshal(site{Masters: []string{ip1, ip2, ip3}, Pins: pinned, InState: true})
	f.must(err)
	f.cluster = &clusterpb.CheckJoinReply{Setup: string(text), ClusterId: "c1",
		Masters:  []*clusterpb.MasterAddress{masterAt("m1", ip1), masterAt("m3", ip3)},
		Settings: &clusterpb.StoredSettings{Values: map[string]string{config.KeySparkVersions: "4.3.0"}}}
	f.status = &clusterpb.ClusterStatusReply{LeaderId: "m1", Voters: 3, FailureTolerance: 1,
		Masters: []*clusterpb.MasterView{{Id: "m2", Member: true, Healthy: true, Voter: true}}}
	return f
}

// newMember returns a host whose services have joined, and are working.
func newMember(t *testing.T, roles ...authority.Role) *fixture {
	f := newHost(t)
	h := f.host(Config{})
	h.record = record{Address: ip2, Fingerprint: f.ca.Fingerprint(), SparkAddresses: []string{ip1 + ":7077"}}
	h.record.Site, _ = parseSite(f.cluster.Setup)
	written := func(file string, lines ...string) {
		f.edit(file, strings.Join(lines, "\n"))
		h.record.Written = append(h.record.Written, lines...)
	}
	for _, role := range roles {
		f.issue(role)
		f.write(unitDir+"/multi-user.target.wants/firesteel-"+string(role)+".service", "")
		if role == authority.Master {
			h.record.Master, h.record.ID = true, "m2"
			written("master.conf", "FIRESTEEL_MASTER_ID=m2", "SPARK_MASTER_HOST="+ip2)
			f.write(masterDir+"/raft.db", "log")
			f.must(h.saveTrustedCAs())
			f.cluster.Masters, f.listening = append(f.cluster.Masters, masterAt("m2", ip2)), append(f.listening, ip2)
			continue
		}
		h.record.Worker, f.cluster.Worker = true, &clusterpb.MemberWorker{Host: ip2}
		written("worker.conf", "MASTERS=spark://"+ip1+":7077", "SPARK_HOMES="+f.root+spark43)
		f.write(workerDir+"/"+workerIDFile, "w2\n")
		f.write(workerDir+"/work/app/stdout", "output")
	}
	f.must(h.saveRecord())
	return f
}

func masterAt(id, ip string) *clusterpb.MasterAddress {
	return &clusterpb.MasterAddress{Id: id, Spark: ip + ":7077", Rpc: ip + ":7078", Gossip: ip + ":7946"}
}

func (f *fixture) credentials(role authority.Role, site string) *authority.Credentials {
	bundle, err := f.ca.Bundle()
	f.must(err)
	bundle.Setup = site
	credentials, err := f.ca.CredentialsWith(bundle, role, "m2")
	f.must(err)
	return credentials
}

func (f *fixture) issue(role authority.Role) {
	f.must(f.credentials(role, f.cluster.Setup).Store(filepath.Join(f.root, dataDir, string(role), "security")))
}

func (f *fixture) token(role fsm.Role) string {
	spec := token.Spec{Role: role, Fingerprint: f.ca.Fingerprint(), At: time.Now()}
	if !role.Machine() {
		spec.User = "admin"
	}
	text, _, err := token.New(spec)
	f.must(err)
	return text
}

func (f *fixture) invitation(role fsm.Role) string { return f.token(role) + "@" + ip1 }

func (f *fixture) write(path, text string) {
	f.must(errors.Join(os.MkdirAll(filepath.Dir(f.root+path), 0o755), os.WriteFile(f.root+path, []byte(text), 0o755)))
}

// read returns the contents of the files that match a pattern.
func (f *fixture) read(pattern string) (all string) {
	paths, err := filepath.Glob(f.root + pattern)
	f.must(err)
	for _, path := range paths {
		text, err := os.ReadFile(path)
		f.must(err)
		all += string(text)
	}
	return all
}

func (f *fixture) edit(file, line string) {
	f.write(confDir+"/"+file, f.read(confDir+"/"+file)+"\n"+line+"\n")
}

func (f *fixture) program(name, script string) {
	f.write("/bin/"+name, "#!/bin/sh\necho \""+name+" $*\" >>'"+f.root+"/commands'\n"+script+"\n")
}

func (f *fixture) host(cfg Config) *host {
	cfg.Out, cfg.AfterRestore = &f.out, func(*fsm.State) string { return "Repeat later changes." }
	cfg.Create = func(dir, _ string, _ []string, site string) (Tokens, error) {
		return Tokens{Admin: f.token(fsm.RoleAdministrator), Master: "for-masters", Worker: "for-workers"},
			errors.Join(os.WriteFile(filepath.Join(dir, "tokens"), []byte("hashes"), 0o600),
				f.credentials(authority.Master, site).Store(filepath.Join(dir, "security")))
	}
	reachable := func(_ context.Context, address string) error {
		if slices.Contains(f.refusing, address) || slices.Contains(f.refusing, hostOf(address)) {
			return syscall.ECONNREFUSED
		}
		if !slices.Contains(f.listening, hostOf(address)) {
			return errors.New("no route to host")
		}
		return nil
	}
	return &host{Config: cfg, ctx: f.Context(), root: f.root, system: system{
		hasAddress: func(ips []netip.Addr) bool {
			return slices.ContainsFunc(ips, func(ip netip.Addr) bool {
				return ip.IsLoopback() || ip.String() == f.address || slices.Contains(f.aliases, ip.String())
			})
		},
		addressTowards: func(context.Context, []string) string { return f.address },
		reachable:      reachable,
		listensOn:      func(ip string) bool { return ip == f.boundTo },
		tryListen: func(network, address string) error {
			if _, err := netip.ParseAddrPort(address); err != nil {
				return err
			}
			if slices.Contains(f.usedPorts, network+" "+address) {
				return syscall.EADDRINUSE
			}
			return nil
		},
		mountPoint: func(path string) (string, error) {
			_, err := os.Stat(path)
			for _, point := range f.mounts {
				if strings.HasPrefix(path, f.root+point) {
					return f.root + point, err
				}
			}
			return "/", err
		},
		fileSystem: func(string) string { return f.mountType },
		checkJoin: func(join.Invitation, context.Context) (*clusterpb.CheckJoinReply, error) {
			f.cluster.TimeMs = time.Now().UnixMilli()
			return proto.CloneOf(f.cluster), f.tokenError
		},
		checkMember: func(ctx context.Context, own *authority.Credentials, masters []string, _ string) (
			*clusterpb.CheckJoinReply, error) {
			f.asked = masters
			if f.electing > 0 {
				f.electing--
				return nil, errors.New("no leader")
			}
			if !slices.ContainsFunc(masters, func(address string) bool { return reachable(ctx, address) == nil }) {
				return nil, errors.New("no route to host")
			}
			if err := f.memberErrors[own.Identity().Role]; err != nil {
				return nil, err
			}
			return proto.CloneOf(f.cluster), nil
		},
		askStatus: func(context.Context, *authority.Credentials, string) (*clusterpb.ClusterStatusReply, error) {
			if f.statusError != nil {
				return nil, f.statusError
			}
			return f.status, nil
		},
	}}
}

// plans checks the names of a plan's steps, and returns a function that applies the first of them.
func (f *fixture) plans(cfg Config, want ...string) (apply func(steps int)) {
	f.Helper()
	h, before := f.host(cfg), f.files()
	plan, err := h.plan()
	f.must(err)
	f.equal("files after planning", f.files(), before)
	h.printPlan(plan)
	var names []string
	for i, s := range plan {
		f.contains(f.out.String(), fmt.Sprintf("%d. %s\n", i+1, s.title))
		names = append(names, strings.ReplaceAll(s.name, f.root, ""))
	}
	if !slices.Equal(names, want) {
		f.Fatalf("plan = %q, want %q\n%s", names, want, &f.out)
	}
	return func(steps int) {
		f.Helper()
		interrupted := errors.New("interrupted")
		if steps < len(plan) {
			plan[steps].run = func() error { return interrupted }
		}
		if err := h.apply(plan); !errors.Is(err, interrupted) {
			f.must(err)
		}
	}
}

// fails checks the error of a whole run.
func (f *fixture) fails(cfg Config, want string) {
	f.Helper()
	f.out.Reset()
	if err := f.host(cfg).run(); err == nil || !strings.Contains(err.Error(), want) {
		f.Errorf("error = %v, want %q\n%s", err, want, &f.out)
	}
	f.lacks(f.out.String(), "This host is set up")
}

// rejects checks that a run and its dry run fail without a change of any file.
func (f *fixture) rejects(cfg Config, want string) {
	f.Helper()
	before, dryRun := f.files(), cfg
	dryRun.DryRun = true
	f.fails(dryRun, want)
	f.fails(cfg, want)
	if after := f.files(); after != before {
		f.Errorf("files after a rejected run:\n%s\nwant:\n%s", after, before)
	}
}

func (f *fixture) files() (list string) {
	f.must(filepath.Walk(f.root, func(path string, info fs.FileInfo, err error) error {
		if err == nil && path != f.root && info.Name() != "commands" {
			list += path + " " + info.ModTime().String() + "\n"
		}
		return err
	}))
	return list
}

func (f *fixture) contains(text string, parts ...string) {
	f.Helper()
	for _, part := range parts {
		if !strings.Contains(text, part) {
			f.Errorf("%q not found in:\n%s", part, text)
		}
	}
}

func (f *fixture) lacks(text string, parts ...string) {
	f.Helper()
	for _, part := range parts {
		if strings.Contains(text, part) {
			f.Errorf("unexpected %q in:\n%s", part, text)
		}
	}
}

func (f *fixture) hasVariable(file, name, want string) {
	f.Helper()
	got := (&envFile{text: f.read(confDir + "/" + file)}).get(name)
	if got = strings.ReplaceAll(got, f.root, ""); got != want {
		f.Errorf("%s in %s = %q, want %q", name, file, got, want)
	}
}

func (f *fixture) hasMode(path string, want fs.FileMode) {
	f.Helper()
	info, err := os.Stat(f.root + path)
	f.must(err)
	if got := info.Mode().Perm(); got != want {
		f.Errorf("mode of %s = %o, want %o", path, got, want)
	}
}

// equal compares two values as they are printed.
func (f *fixture) equal(what string, got, want any) {
	f.Helper()
	if fmt.Sprint(got) != fmt.Sprint(want) {
		f.Errorf("%s = %v, want %v", what, got, want)
	}
}

func (f *fixture) isError(err error, want string) {
	f.Helper()
	if err == nil || !strings.Contains(err.Error(), want) {
		f.Errorf("error = %v, want %q", err, want)
	}
}

// accepts returns the host after a successful plan.
func (f *fixture) accepts(cfg Config) *host {
	f.Helper()
	h := f.host(cfg)
	_, err := h.plan()
	f.must(err)
	return h
}

// notes is accepts for a plan that has exactly one note with each of some texts.
func (f *fixture) notes(cfg Config, want ...string) *host {
	f.Helper()
	h := f.accepts(cfg)
	if !slices.EqualFunc(h.notes, want, strings.Contains) {
		f.Errorf("notes = %q, want %q", h.notes, want)
	}
	return h
}

// succeeds returns the output of a whole run.
func (f *fixture) succeeds(cfg Config) string {
	f.Helper()
	f.out.Reset()
	f.must(f.host(cfg).run())
	return f.out.String()
}

// readOnlyCommand matches the commands with which setup examines a host.
var readOnlyCommand = regexp.MustCompile(`(?m)^(java|journalctl|python\S* -IBc) .*\n`)

// ran checks that each of the other commands since its last call has the corresponding text.
func (f *fixture) ran(want ...string) {
	f.Helper()
	text := strings.ReplaceAll(readOnlyCommand.ReplaceAllString(f.read("/commands"), ""), f.root, "")
	if got := slices.Collect(strings.Lines(text)); !slices.EqualFunc(got, want, strings.Contains) {
		f.Errorf("commands = %q, want %q", got, want)
	}
	f.remove("/commands")
}

func (f *fixture) remove(path string) { f.must(os.RemoveAll(f.root + path)) }

func (f *fixture) disable(unit string) {
	f.remove(unitDir + "/multi-user.target.wants/" + unit + ".service")
}

// breaks makes a program fail if its arguments have a text.
func (f *fixture) breaks(program, text string) {
	f.program(program, `case "$*" in *"`+text+`"*) echo broken >&2; exit 1; esac`)
}

func (f *fixture) record() record {
	r, err := readRecord(f.root + recordFile)
	f.must(err)
	return r
}

func (f *fixture) changeRecord(change func(*record)) {
	h := &host{root: f.root, record: f.record()}
	change(&h.record)
	f.must(h.saveRecord())
}

// wrote adds a line to a file as an earlier run would have.
func (f *fixture) wrote(file, line string) {
	f.edit(file, line)
	f.changeRecord(func(r *record) { r.Written = append(r.Written, line) })
}

func (f *fixture) setSite(s site) {
	text, err := json.Marshal(s)
	f.must(err)
	f.cluster.Setup = string(text)
}

// admit lets a new service get its certificate when it starts.
func (f *fixture) admit(role authority.Role) {
	f.must(f.credentials(role, f.cluster.Setup).Store(f.root + "/issued"))
	f.program("systemctl", fmt.Sprintf(`[ "$*" != "enable --now firesteel-%s" ] ||
		{ mkdir -p '%s%s/%[1]s'; mv '%[2]s/issued' '%[2]s%[3]s/%[1]s/security'; }`, role, f.root, dataDir))
	if role == authority.Worker {
		f.cluster.Worker = &clusterpb.MemberWorker{Host: f.address}
	}
}

// newJoiningHost returns a new host, and the command that joins it. A master gets the ID m2.
func newJoiningHost(t *testing.T, role fsm.Role) (*fixture, Config) {
	f := newHost(t)
	f.edit("master.conf", "FIRESTEEL_MASTER_ID=m2")
	return f, Config{Join: f.invitation(role)}
}
