package fsm

import (
	"reflect"
	"strings"
	"testing"
)

// treeRoots returns the address of each tree in a struct, at any depth, by the path of its field.
func treeRoots(v reflect.Value, path string, roots map[string]uintptr) map[string]uintptr {
	switch {
	case strings.HasPrefix(v.Type().Name(), "tree["):
		roots[path] = v.Field(0).Pointer()
	case v.Kind() == reflect.Struct:
		for i := range v.NumField() {
			treeRoots(v.Field(i), path+"."+v.Type().Field(i).Name, roots)
		}
	}
	return roots
}

// Each tree is listed in State, emptyState, txn, begin and commit. One that is missing from a list, or
// paired with another, would lose its records.
func TestEveryTreeIsCreatedAndCarriedOver(t *testing.T) {
	t.Parallel()
	s := emptyState()
	before := treeRoots(reflect.ValueOf(*s), "State", map[string]uintptr{})
	after := treeRoots(reflect.ValueOf(*s.begin().commit()), "State", map[string]uintptr{})
	if _, ok := before["State.queues.requests"]; !ok {
		t.Fatalf("nested trees were not found: %v", before)
	}
	for path, root := range before {
		if root == 0 {
			t.Errorf("%s is missing from emptyState", path)
		} else if after[path] != root {
			t.Errorf("%s is not carried over by begin and commit", path)
		}
	}
}
