package convert

import (
	"maps"
	"math"
	"slices"

	"github.com/firesteel/firesteel/fsm"
	"github.com/firesteel/firesteel/spark/messages"
)

// FromSparkExecutorState returns 0 for an unknown state, which the state machine refuses.
func FromSparkExecutorState(s messages.ExecutorState) fsm.ExecutorState {
	switch s {
	case messages.ExecutorLaunching:
		return fsm.ExecutorLaunching
	case messages.ExecutorRunning:
		return fsm.ExecutorRunning
	case messages.ExecutorKilled:
		return fsm.ExecutorKilled
	case messages.ExecutorFailed:
		return fsm.ExecutorFailed
	case messages.ExecutorLost:
		return fsm.ExecutorLost
	case messages.ExecutorExited:
		return fsm.ExecutorExited
	case messages.ExecutorDecommissioned:
		return fsm.ExecutorDecommissioned
	}
	return 0
}

// ToSparkExecutorState returns LOST for an unknown state.
func ToSparkExecutorState(s fsm.ExecutorState) messages.ExecutorState {
	switch s {
	case fsm.ExecutorLaunching:
		return messages.ExecutorLaunching
	case fsm.ExecutorRunning:
		return messages.ExecutorRunning
	case fsm.ExecutorKilled:
		return messages.ExecutorKilled
	case fsm.ExecutorFailed:
		return messages.ExecutorFailed
	case fsm.ExecutorLost:
		return messages.ExecutorLost
	case fsm.ExecutorExited:
		return messages.ExecutorExited
	case fsm.ExecutorDecommissioned:
		return messages.ExecutorDecommissioned
	}
	return messages.ExecutorLost
}

// FromSparkDriverState returns 0 for an unknown state, which the state machine refuses.
func FromSparkDriverState(s messages.DriverState) fsm.DriverState {
	switch s {
	case messages.DriverSubmitted:
		return fsm.DriverSubmitted
	case messages.DriverRunning:
		return fsm.DriverRunning
	case messages.DriverFinished:
		return fsm.DriverFinished
	case messages.DriverRelaunching:
		return fsm.DriverRelaunching
	case messages.DriverUnknown:
		return fsm.DriverUnknown
	case messages.DriverKilled:
		return fsm.DriverKilled
	case messages.DriverFailed:
		return fsm.DriverFailed
	case messages.DriverError:
		return fsm.DriverError
	}
	return 0
}

// FromSparkRequirements returns what a driver needs beside cores and memory.
func FromSparkRequirements(needs []messages.ResourceRequirement) []fsm.ResourceAmount {
	var out []fsm.ResourceAmount
	for _, r := range needs {
		if r.Amount > 0 {
			out = append(out, fsm.ResourceAmount{Name: r.Name, Amount: r.Amount})
		}
	}
	return out
}

// FromSparkProfile returns what an executor of a resource profile needs beside cores and memory,
// sorted by name.
func FromSparkProfile(p messages.ResourceProfile) []fsm.ResourceAmount {
	var out []fsm.ResourceAmount
	for _, name := range slices.Sorted(maps.Keys(p.Executor)) {
		switch name {
		case messages.ResourceCores, messages.ResourceMemory, messages.ResourceOffHeap, messages.ResourceMemoryOverhead,
			messages.ResourcePySparkMemory:
		default:
			if amount := min(p.Executor[name].Amount, math.MaxInt32); amount > 0 {
				out = append(out, fsm.ResourceAmount{Name: name, Amount: int(amount)})
			}
		}
	}
	return out
}
