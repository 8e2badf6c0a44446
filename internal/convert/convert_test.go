package convert

import (
	"reflect"
	"slices"
	"strings"
	"testing"

	"github.com/firesteel/firesteel/fsm"
	"github.com/firesteel/firesteel/rpc/authority"
	"github.com/firesteel/firesteel/rpc/clusterpb"
	"github.com/firesteel/firesteel/spark/messages"
	"github.com/firesteel/firesteel/spark/wire"
)

// Each test goes through all values of both types. Equal names show that a value becomes the right
// one.

func TestExecutorStates(t *testing.T) {
	t.Parallel()
	count := 0
	for s := fsm.ExecutorState(1); s.String() != "INVALID"; s++ {
		count++
		spark, proto := ToSparkExecutorState(s), ToProtoExecutorState(s)
		if spark.String() != s.String() || FromSparkExecutorState(spark) != s || spark.Finished() != s.Finished() {
			t.Errorf("%s is Spark's %s, and back %s", s, spark, FromSparkExecutorState(spark))
		}
		if protoName(proto.String()) != s.String() || FromProtoExecutorState(proto) != s {
			t.Errorf("%s is %s between masters and workers, and back %s", s, proto, FromProtoExecutorState(proto))
		}
	}
	if known := len(clusterpb.ExecutorState_name) - 1; count != known {
		t.Errorf("the state machine has %d states, the protos %d", count, known)
	}
	if unknown := messages.ExecutorState(count); FromSparkExecutorState(unknown) != 0 ||
		!strings.Contains(unknown.String(), "(") {
		t.Errorf("Spark has more states: %s", unknown)
	}
	if FromProtoExecutorState(99) != 0 || FromProtoExecutorState(0) != 0 || ToProtoExecutorState(0) != 0 ||
		ToSparkExecutorState(0) != messages.ExecutorLost {
		t.Error("an unknown state becomes a known one")
	}
}

func TestDriverStates(t *testing.T) {
	t.Parallel()
	count, reported := 0, 0
	for s := fsm.DriverState(1); s.String() != "INVALID"; s++ {
		spark, ok := messages.ParseDriverState(s.String())
		if !ok || FromSparkDriverState(spark) != s {
			t.Errorf("%s is Spark's %s, and back %s", s, spark, FromSparkDriverState(spark))
		}
		count++
		proto := ToProtoDriverState(s)
		if s == fsm.DriverSubmitted || s == fsm.DriverUnknown {
			if proto != 0 {
				t.Errorf("no worker reports %s, but it is %s", s, proto)
			}
			continue
		}
		reported++
		if protoName(proto.String()) != s.String() || FromProtoDriverState(proto) != s {
			t.Errorf("%s is %s between masters and workers, and back %s", s, proto, FromProtoDriverState(proto))
		}
	}
	if known := len(clusterpb.DriverState_name) - 1; reported != known {
		t.Errorf("workers report %d states, the protos have %d", reported, known)
	}
	if unknown := messages.DriverState(count); FromSparkDriverState(unknown) != 0 ||
		!strings.Contains(unknown.String(), "(") {
		t.Errorf("Spark has more states: %s", unknown)
	}
	if FromProtoDriverState(99) != 0 || FromProtoDriverState(0) != 0 {
		t.Error("an unknown state becomes a known one")
	}
}

// protoName returns the part of a proto's constant after the name of its type.
func protoName(s string) string { return s[strings.Index(s, "_STATE_")+len("_STATE_"):] }

func TestResources(t *testing.T) {
	t.Parallel()
	want := []fsm.ResourceAmount{{Name: "fpga", Amount: 1}, {Name: "gpu", Amount: 2}}
	if got := FromSparkProfile(messages.ResourceProfile{Executor: map[string]messages.ExecutorResourceRequest{
		messages.ResourceCores: {Amount: 2}, messages.ResourceMemory: {Amount: 1024},
		messages.ResourceOffHeap:        {Amount: 1},
		messages.ResourceMemoryOverhead: {Amount: 1}, messages.ResourcePySparkMemory: {Amount: 1},
		"gpu": {Amount: 2}, "fpga": {Amount: 1}, "none": {},
	}}); !slices.Equal(got, want) {
		t.Errorf("a profile needs %+v, want %+v", got, want)
	}
	if got := FromSparkRequirements([]messages.ResourceRequirement{{Name: "fpga", Amount: 1, NumParts: 1},
		{Name: "none"}, {Name: "gpu", Amount: 2, NumParts: 1}}); !slices.Equal(got, want) {
		t.Errorf("a driver needs %+v, want %+v", got, want)
	}
	for _, r := range []map[string][]string{nil, {"gpu": {"0", "1"}, "fpga": {"a"}}} {
		if got := FromProtoResources(ToProtoResources(r)); !reflect.DeepEqual(got, r) {
			t.Errorf("%v comes back as %v", r, got)
		}
	}
}

func TestAddresses(t *testing.T) {
	t.Parallel()
	for _, a := range []wire.Address{{}, {Host: "h", Port: 1}, {Host: "[2001:db8::1]", Port: 65535}} {
		if got := FromProtoAddress(ToProtoAddress(a)); got != a {
			t.Errorf("%v comes back as %v", a, got)
		}
	}
	if got := FromProtoAddress(nil); !got.IsZero() {
		t.Errorf("no address becomes %v", got)
	}
}

func TestCertificateRoles(t *testing.T) {
	t.Parallel()
	for role, want := range map[fsm.Role]authority.Role{fsm.RoleMaster: authority.Master,
		fsm.RoleWorker: authority.Worker, fsm.RoleAdministrator: "", fsm.RoleViewer: "", fsm.RoleNone: ""} {
		if got := ToCertificateRole(role); got != want {
			t.Errorf("%s becomes %q, want %q", role, got, want)
		}
	}
}
