package filestore

import (
	"reflect"
	"strings"
	"testing"

	"github.com/firesteel/firesteel/fsm"
	"github.com/firesteel/firesteel/rpc/clusterpb"
)

func TestRequirementsOfAJob(t *testing.T) {
	for name, tt := range map[string]struct {
		cores     int32
		resources map[string]int32
		want      []fsm.Requirement
		isInvalid bool
	}{
		"older client": {},
		"resources": {cores: 2, resources: map[string]int32{"gpu": 1, "fpga": 2, "none": 0},
			want: []fsm.Requirement{{Cores: 2, HeapMB: 256,
				Resources: []fsm.ResourceAmount{{Name: "fpga", Amount: 2}, {Name: "gpu", Amount: 1}}}}},
		"negative cores":  {cores: -1, isInvalid: true},
		"negative amount": {cores: 1, resources: map[string]int32{"gpu": -1}, isInvalid: true},
		"long name":       {cores: 1, resources: map[string]int32{strings.Repeat("g", maxID+1): 1}, isInvalid: true},
	} {
		got, err := requirementsOf(&clusterpb.SubmitJobRequest{TaskCores: tt.cores, TaskMemoryMb: 256,
			TaskResources: tt.resources})
		if !reflect.DeepEqual(got, tt.want) || (err != nil) != tt.isInvalid {
			t.Errorf("%s: requirements = %+v, error = %v; want %+v, invalid: %v", name, got, err, tt.want, tt.isInvalid)
		}
	}
}
