package rpc

import (
	"testing"

	"github.com/firesteel/firesteel/rpc/clusterpb"
	"google.golang.org/protobuf/proto"
)

func TestFormerFlagsAreThoseThatThePreviousReleaseReads(t *testing.T) {
	t.Parallel()
	for _, c := range []struct{ message, want proto.Message }{
		{message: &clusterpb.Hello{}, want: &clusterpb.Hello{ExactFileTimes: true, GivesJobDirs: true}},
		{message: &clusterpb.LaunchDriver{}, want: &clusterpb.LaunchDriver{ExactFileTimes: true}},
		{message: &clusterpb.PutCatalogReply{}, want: &clusterpb.PutCatalogReply{SetsSecrets: true}},
		{
			message: &clusterpb.MachineReport{},
			want:    &clusterpb.MachineReport{OlderProcesses: &clusterpb.OlderProcesses{}},
		},
		{
			message: &clusterpb.MachineReport{Libraries: &clusterpb.LibraryReport{}},
			want: &clusterpb.MachineReport{OlderProcesses: &clusterpb.OlderProcesses{},
				Libraries: &clusterpb.LibraryReport{GroupCatalogs: true}},
		},
	} {
		SetFormerFlags(c.message)
		if !proto.Equal(c.message, c.want) {
			t.Errorf("%T = %v, want %v", c.message, c.message, c.want)
		}
	}
}
