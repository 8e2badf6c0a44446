package workers

import (
	"testing"

	"github.com/firesteel/firesteel/fsm"
	"github.com/firesteel/firesteel/fsm/fsmtest"
	"github.com/firesteel/firesteel/rpc/clusterpb"
	"google.golang.org/protobuf/proto"
)

// FuzzHello: what a Firesteel worker says of itself becomes a command that every master accepts and that
// keeps the state's invariants, or is refused.
func FuzzHello(f *testing.F) {
	hello, err := proto.Marshal(&clusterpb.Hello{
		Id: "w", Host: "h", Port: 1, Cores: 2, MemoryMb: 3,
		Resources: map[string]*clusterpb.Addresses{"gpu": {Addresses: []string{"0", "0"}}},
	})
	if err != nil {
		f.Fatal(err)
	}
	f.Add(hello)
	f.Fuzz(func(t *testing.T, b []byte) {
		var h clusterpb.Hello
		if proto.Unmarshal(b, &h) != nil {
			return
		}
		fsmtest.CheckCommand(t, &fsm.RegisterWorker{Worker: workerOf(&h), Drain: drainOf(&h)})
	})
}
