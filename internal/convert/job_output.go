package convert

import (
	"github.com/firesteel/firesteel/fsm"
	"github.com/firesteel/firesteel/rpc/clusterpb"
)

// ToProtoJobOutput returns nil for the zero value.
func ToProtoJobOutput(o fsm.JobOutput) *clusterpb.JobOutput {
	if o == (fsm.JobOutput{}) {
		return nil
	}
	return &clusterpb.JobOutput{Dir: o.Dir, LocalStorage: o.LocalStorage, Host: o.Host, Lasting: o.Lasting,
		SharedStorage: o.SharedStorage}
}

// FromProtoJobOutput is the inverse of ToProtoJobOutput.
func FromProtoJobOutput(o *clusterpb.JobOutput) fsm.JobOutput {
	return fsm.JobOutput{Dir: o.GetDir(), LocalStorage: o.GetLocalStorage(), Host: o.GetHost(),
		Lasting: o.GetLasting(), SharedStorage: o.GetSharedStorage()}
}
