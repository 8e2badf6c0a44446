package rpc

import (
	"path"
	"reflect"
	"testing"

	"github.com/firesteel/firesteel/fsm"
	"github.com/firesteel/firesteel/rpc/access"
	"google.golang.org/protobuf/reflect/protoreflect"
	"google.golang.org/protobuf/reflect/protoregistry"
)

// The table, the protos, ServerConfig and the rules of package access must agree.
func TestEveryServiceIsInTheTable(t *testing.T) {
	t.Parallel()
	found := 0
	protoregistry.GlobalFiles.RangeFilesByPackage("firesteel.cluster.v1", func(f protoreflect.FileDescriptor) bool {
		for i := range f.Services().Len() {
			found++
			d := f.Services().Get(i)
			name := string(d.Name())
			s, listed := servicesByName[string(d.FullName())]
			if _, configured := reflect.TypeFor[ServerConfig]().FieldByName(name); !listed || !configured {
				t.Errorf("%s needs a field in ServerConfig and a row in its services", name)
				continue
			}
			want := daemons
			for j := range d.Methods().Len() {
				method := path.Join(name, string(d.Methods().Get(j).Name()))
				if !access.MayCall(method, fsm.RoleAdministrator) {
					continue
				}
				want = max(want, readers)
				if !access.OnlyReads(method) {
					want = users
				}
			}
			if s.callers != want {
				t.Errorf("%s has the callers %d, but by the rules of its methods %d", name, s.callers, want)
			}
		}
		return true
	})
	if found != len(servicesByName) {
		t.Errorf("the protos have %d services, and the table has %d", found, len(servicesByName))
	}
}
