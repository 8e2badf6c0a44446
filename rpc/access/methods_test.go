package access

import (
	"fmt"
	"maps"
	"os"
	"path/filepath"
	"regexp"
	"slices"
	"strings"
	"testing"

	"github.com/firesteel/firesteel/fsm"
	_ "github.com/firesteel/firesteel/rpc/clusterpb"
	"github.com/firesteel/firesteel/test/testutil/reference"
	"google.golang.org/protobuf/reflect/protoreflect"
	"google.golang.org/protobuf/reflect/protoregistry"
)

// served returns all gRPC methods, and the services that have them.
func served() (all []string, services map[string]bool) {
	services = map[string]bool{}
	name := protoreflect.FullName(strings.TrimSuffix(packageName, "."))
	protoregistry.GlobalFiles.RangeFilesByPackage(name, func(f protoreflect.FileDescriptor) bool {
		for i := range f.Services().Len() {
			s := f.Services().Get(i)
			services[string(s.Name())] = true
			for j := range s.Methods().Len() {
				all = append(all, string(s.Name())+"/"+string(s.Methods().Get(j).Name()))
			}
		}
		return true
	})
	return all, services
}

// Every method has a rule.
func TestEveryMethodHasARule(t *testing.T) {
	t.Parallel()
	all, services := served()
	if len(all) < 40 {
		t.Fatalf("only %d methods: %v", len(all), all)
	}
	for _, m := range all {
		if _, ok := methods[m]; !ok {
			t.Errorf("%s is in no row of methods.go: who may call it?", m)
		}
	}
	for m := range methods {
		if service, _, _ := strings.Cut(m, "/"); services[service] && !slices.Contains(all, m) {
			t.Errorf("%s has a rule, and does not exist", m)
		}
	}
	if MayCall("Admin/Unknown", fsm.RoleAdministrator) || !MayCall("Admin/Unknown", fsm.RoleMaster) {
		t.Error("a method without a rule is for masters only")
	}
}

// What only reads is all that a viewer may do. Whoever adds a row for viewers that changes something has
// to change this list.
func TestViewersChangeNothing(t *testing.T) {
	t.Parallel()
	reads := regexp.MustCompile(`^(Admin/(Status|List\w+|Show\w+|Watch\w+|ReadLog|Explain)|Access/WhoAmI|` +
		`Queues/(ListQueues|ShowQueue|ExportQueues|ReportUsage)|Pools/ListPools|Schedules/(List|Show)Schedules?|` +
		`Quorum/(ListMasters|GetAutopilot)|Usage/GetUsage|Certificates/\w+)$`)
	// The credential is in the request.
	byRequest := []string{"Certificates/CheckJoin", "Certificates/Join", "Applications/Drive", "Applications/Tunnel",
		"Jobs/ShowJob", "Jobs/ReadChunk", "Jobs/WriteChunk", "Jobs/CommitJournal"}
	for m := range methods {
		if MayCall(m, fsm.RoleViewer) && !slices.Contains(byRequest, m) && !reads.MatchString(m) {
			t.Errorf("a viewer may call %s", m)
		}
		if MayCall(m, fsm.RoleNone) && !slices.Contains(byRequest, m) {
			t.Errorf("an unauthenticated client may call %s", m)
		}
	}
}

var people = []fsm.Role{fsm.RoleViewer, fsm.RoleSubmitter, fsm.RoleOperator, fsm.RoleAdministrator}

// who names those for whom a rule is, for docs/reference/access.md.
func who(r rule) string {
	if r.bySecret {
		return "as [tasks](../user-guide/tasks.md#access-control) says: by a token, or by the secret of a program"
	}
	if r.public {
		return "everybody, without a token"
	}
	var out []string
	if r.least != fsm.RoleNone {
		out = append(out, r.least.String())
	}
	if r.workers {
		out = append(out, "workers")
	}
	if len(out) == 0 {
		return "masters only"
	}
	return strings.Join(out, ", ")
}

// TestReference checks docs/reference/access.md, and that each role may do what those below it may.
func TestReference(t *testing.T) {
	t.Parallel()
	table := func(heading string, rules map[string]rule) string {
		rows := [][]string{{heading, "least role"}}
		for _, name := range slices.Sorted(maps.Keys(rules)) {
			for i, role := range people[1:] {
				if rules[name].allows(&Caller{Role: people[i]}) && !rules[name].allows(&Caller{Role: role}) {
					t.Errorf("%s is open to %s, and not to %s", name, people[i], role)
				}
			}
			rows = append(rows, []string{"`" + name + "`", who(rules[name])})
		}
		return reference.Table(rows)
	}
	reference.Check(t, "../../docs/reference/access.md", reference.Note+`# Access reference

This page lists the minimum role on a cluster with authentication. Each role includes those before it: viewer, submitter, operator,
administrator. Masters may do everything. [Managing users](../operations/users.md) explains tokens and roles.

## gRPC, port 7078

`+table("method", methods)+`
## Pages of masters, port 8080

`+table("route", masterPages)+`
## Submissions, port 6066 and HTTP on port 7077

`+table("route", submissions)+`
## Spark Connect, port 15002

Every method needs the role submitter, and reaches only the caller's own servers.

## Pages of workers, port 8081

`+table("route", workerPages))
}

// formRoute matches what master/web/actions.go serves.
var formRoute = regexp.MustCompile(`a\.handle\(mux, "(/[^"]+)"`)

// Every form of the pages has a rule of its own. What else changes something is refused to all but
// administrators.
func TestEveryFormHasARule(t *testing.T) {
	t.Parallel()
	text, err := os.ReadFile(filepath.FromSlash("../../master/web/actions.go"))
	if err != nil {
		t.Fatal(err)
	}
	forms := formRoute.FindAllStringSubmatch(string(text), -1)
	if len(forms) < 6 {
		t.Fatalf("found %v", forms)
	}
	for _, f := range forms {
		for _, slash := range []string{"", "/"} {
			if _, ok := masterPages[fmt.Sprintf("POST %s%s", f[1], slash)]; !ok {
				t.Errorf("POST %s%s is in no row of routes.go: who may send it?", f[1], slash)
			}
		}
	}
}

// Any method that changes something or hands out keys must wait for revocations.
func TestOnlyReadsSkipTheReadBarrier(t *testing.T) {
	t.Parallel()
	reads := regexp.MustCompile(`/((List|Show|Watch|Read|Export)\w+|Get(User|Usage|Autopilot)|` +
		`Status|Explain|WhoAmI|ExamineMachine|CheckChange|PlanUpgrade|ReportUsage|SaveSnapshot)$`)
	for m, r := range methods {
		if got, want := OnlyReads(fullName(m)), r != masters && reads.MatchString(m); got != want {
			t.Errorf("OnlyReads(%s) = %t, want %t", m, got, want)
		}
	}
}
