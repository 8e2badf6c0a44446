package fsm

import (
	"fmt"
	"slices"
	"testing"
)

// Random commands rarely reach a held driver. This test therefore compares the machine with the model for every
// sequence of three commands that can start, change or end a hold, in the initial and in the newest format.
func TestHoldsAgreeWithTheModel(t *testing.T) {
	t.Parallel()
	const driver = "driver-0000"
	worker := testWorker("w1")
	worker.DriverLeaseMS = 1000
	restarted, atSameAddress := worker, worker
	restarted.Incarnation, atSameAddress.ID = "restarted", "w2"
	start := []Command{
		&RegisterWorker{Worker: worker},
		&SubmitDriver{ID: driverIDs, Driver: Driver{Cores: 1, MemoryMB: 128, Release: testBuild, Supervise: true}},
		&ApplyPlan{Drivers: []DriverPlacement{{driver, worker.ID}}},
	}
	steps := []Command{
		&WorkerLost{ID: worker.ID, MayStillRun: true, Retained: 5},
		&RegisterWorker{Worker: worker},
		&RegisterWorker{Worker: restarted},
		&RegisterWorker{Worker: restarted, PreviousMayRun: true},
		&RegisterWorker{Worker: atSameAddress, ReplaceAddress: true},
		&WorkerReport{ID: worker.ID},
		&WorkerReport{ID: worker.ID, Drivers: []string{driver}},
		&PruneWorkers{Before: 1 << 40},
		&KillDriver{ID: driver, Retained: 5},
		&DriverLost{ID: driver, Retained: 5},
		&ReleaseDriver{ID: driver, Fence: 1},
	}
	formats := map[string][]Command{"initial format": nil, "newest format": {&RaiseFormat{NewestFormat()}}}
	for name, raise := range formats {
		t.Run(name, func(t *testing.T) {
			for i, first := range steps {
				for j, second := range steps {
					for k, third := range steps {
						commands := slices.Concat(raise, start, []Command{first, second, third})
						if err := compareWithModel(commands); err != nil {
							t.Fatalf("steps %d, %d and %d: %v", i, j, k, err)
						}
					}
				}
			}
		})
	}
}

// compareWithModel applies commands to a new machine and a new model, and returns their first difference.
func compareWithModel(commands []Command) error {
	machine, expected := New(Config{}), model{}
	for i, c := range commands {
		results := machine.Apply(uint64(i+1), 1, [][]byte{Encode(c, "")})
		if got, want := RefusalCode(DecodeResult(results[0], nil)), expected.apply(c); got != want {
			return fmt.Errorf("%T returns code %d, want %d", c, got, want)
		}
		if err := expected.compare(machine.State()); err != nil {
			return fmt.Errorf("after %T: %w", c, err)
		}
	}
	return nil
}
