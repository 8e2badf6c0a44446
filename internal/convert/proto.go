package convert

import (
	"maps"
	"slices"

	"github.com/firesteel/firesteel/fsm"
	"github.com/firesteel/firesteel/rpc/clusterpb"
	"github.com/firesteel/firesteel/spark/wire"
)

// FromProtoExecutorState returns 0 for an unknown state, which the state machine refuses.
func FromProtoExecutorState(s clusterpb.ExecutorState) fsm.ExecutorState {
	switch s {
	case clusterpb.ExecutorState_EXECUTOR_STATE_LAUNCHING:
		return fsm.ExecutorLaunching
	case clusterpb.ExecutorState_EXECUTOR_STATE_RUNNING:
		return fsm.ExecutorRunning
	case clusterpb.ExecutorState_EXECUTOR_STATE_KILLED:
		return fsm.ExecutorKilled
	case clusterpb.ExecutorState_EXECUTOR_STATE_FAILED:
		return fsm.ExecutorFailed
	case clusterpb.ExecutorState_EXECUTOR_STATE_LOST:
		return fsm.ExecutorLost
	case clusterpb.ExecutorState_EXECUTOR_STATE_EXITED:
		return fsm.ExecutorExited
	case clusterpb.ExecutorState_EXECUTOR_STATE_DECOMMISSIONED:
		return fsm.ExecutorDecommissioned
	}
	return 0
}

// ToProtoExecutorState returns UNSPECIFIED for an unknown state.
func ToProtoExecutorState(s fsm.ExecutorState) clusterpb.ExecutorState {
	switch s {
	case fsm.ExecutorLaunching:
		return clusterpb.ExecutorState_EXECUTOR_STATE_LAUNCHING
	case fsm.ExecutorRunning:
		return clusterpb.ExecutorState_EXECUTOR_STATE_RUNNING
	case fsm.ExecutorKilled:
		return clusterpb.ExecutorState_EXECUTOR_STATE_KILLED
	case fsm.ExecutorFailed:
		return clusterpb.ExecutorState_EXECUTOR_STATE_FAILED
	case fsm.ExecutorLost:
		return clusterpb.ExecutorState_EXECUTOR_STATE_LOST
	case fsm.ExecutorExited:
		return clusterpb.ExecutorState_EXECUTOR_STATE_EXITED
	case fsm.ExecutorDecommissioned:
		return clusterpb.ExecutorState_EXECUTOR_STATE_DECOMMISSIONED
	}
	return clusterpb.ExecutorState_EXECUTOR_STATE_UNSPECIFIED
}

// FromProtoDriverState returns 0 for an unknown state, which the state machine refuses.
func FromProtoDriverState(s clusterpb.DriverState) fsm.DriverState {
	switch s {
	case clusterpb.DriverState_DRIVER_STATE_RUNNING:
		return fsm.DriverRunning
	case clusterpb.DriverState_DRIVER_STATE_FINISHED:
		return fsm.DriverFinished
	case clusterpb.DriverState_DRIVER_STATE_RELAUNCHING:
		return fsm.DriverRelaunching
	case clusterpb.DriverState_DRIVER_STATE_KILLED:
		return fsm.DriverKilled
	case clusterpb.DriverState_DRIVER_STATE_FAILED:
		return fsm.DriverFailed
	case clusterpb.DriverState_DRIVER_STATE_ERROR:
		return fsm.DriverError
	}
	return 0
}

// ToProtoDriverState converts the states that a worker reports. It returns UNSPECIFIED for
// SUBMITTED and UNKNOWN, which only masters have.
func ToProtoDriverState(s fsm.DriverState) clusterpb.DriverState {
	switch s {
	case fsm.DriverRunning:
		return clusterpb.DriverState_DRIVER_STATE_RUNNING
	case fsm.DriverFinished:
		return clusterpb.DriverState_DRIVER_STATE_FINISHED
	case fsm.DriverRelaunching:
		return clusterpb.DriverState_DRIVER_STATE_RELAUNCHING
	case fsm.DriverKilled:
		return clusterpb.DriverState_DRIVER_STATE_KILLED
	case fsm.DriverFailed:
		return clusterpb.DriverState_DRIVER_STATE_FAILED
	case fsm.DriverError:
		return clusterpb.DriverState_DRIVER_STATE_ERROR
	}
	return clusterpb.DriverState_DRIVER_STATE_UNSPECIFIED
}

// FromProtoResources returns the addresses of custom resources, such as GPUs, by the resource's
// name.
func FromProtoResources(resources map[string]*clusterpb.Addresses) map[string][]string {
	if len(resources) == 0 {
		return nil
	}
	out := make(map[string][]string, len(resources))
	for name, a := range resources {
		out[name] = a.GetAddresses()
	}
	return out
}

// ToProtoResources is the reverse of FromProtoResources.
func ToProtoResources(resources map[string][]string) map[string]*clusterpb.Addresses {
	out := make(map[string]*clusterpb.Addresses, len(resources))
	for name, addresses := range resources {
		out[name] = &clusterpb.Addresses{Addresses: addresses}
	}
	return out
}

// FromProtoAddress returns the address that a process of Spark announces.
func FromProtoAddress(a *clusterpb.SparkAddress) wire.Address {
	return wire.Address{Host: a.GetHost(), Port: int(a.GetPort())}
}

// ToProtoAddress is the reverse of FromProtoAddress.
func ToProtoAddress(a wire.Address) *clusterpb.SparkAddress {
	return &clusterpb.SparkAddress{Host: a.Host, Port: int32(a.Port)}
}

// FromProtoAmounts returns the custom resources of a request, sorted by name. It omits amounts of zero, and does not
// validate the others.
func FromProtoAmounts(amounts map[string]int32) []fsm.ResourceAmount {
	var out []fsm.ResourceAmount
	for _, name := range slices.Sorted(maps.Keys(amounts)) {
		if amount := int(amounts[name]); amount != 0 {
			out = append(out, fsm.ResourceAmount{Name: name, Amount: amount})
		}
	}
	return out
}
