//go:build !linux

package machine

import "github.com/firesteel/firesteel/rpc/clusterpb"

// examineHost adds nothing: on other systems, clusterctl only reads the reports of Linux hosts.
func (*Config) examineHost(*clusterpb.MachineReport) {}
