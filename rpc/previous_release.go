package rpc

import (
	"github.com/firesteel/firesteel/rpc/clusterpb"
	"google.golang.org/protobuf/proto"
)

// SetFormerFlags sets the fields of a message by which the programs of 0.10.0 recognize that its
// sender is recent enough. [Protocol] replaces them. Delete this function and those fields when
// [OldestProtocol] rises.
func SetFormerFlags(message proto.Message) {
	switch m := message.(type) {
	case *clusterpb.Hello: // a leader would reject the worker, or its schedules
		m.ExactFileTimes = true
		m.GivesJobDirs = true
	case *clusterpb.LaunchDriver: // a worker would reject projects and Spark Connect clients
		m.ExactFileTimes = true
	case *clusterpb.PutCatalogReply: // clusterctl would reject a catalog with secrets
		m.SetsSecrets = true
	case *clusterpb.MachineReport: // clusterctl would advise a restart, and reject new catalogs
		m.OlderProcesses = &clusterpb.OlderProcesses{}
		if m.Libraries != nil {
			m.Libraries.GroupCatalogs = true
		}
	}
}
