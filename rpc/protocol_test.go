package rpc

import (
	"testing"

	"github.com/firesteel/firesteel/rpc/clusterpb"
)

func TestProtocolOf(t *testing.T) {
	t.Parallel()
	for name, c := range map[string]struct {
		hello *clusterpb.Hello
		want  int
	}{
		"0.9.0":   {hello: &clusterpb.Hello{ExactFileTimes: true}, want: 0},
		"0.10.0":  {hello: &clusterpb.Hello{ExactFileTimes: true, GivesJobDirs: true}, want: 1},
		"current": {hello: &clusterpb.Hello{GivesJobDirs: true, Protocol: Protocol}, want: Protocol},
		"later":   {hello: &clusterpb.Hello{Protocol: Protocol + 1}, want: Protocol + 1},
	} {
		if got := ProtocolOf(c.hello); got != c.want {
			t.Errorf("protocol of %s = %d, want %d", name, got, c.want)
		}
	}
}
