// Package layouttest helps tests pin the layout of stored data: what a release wrote must be read
// and written back without loss. New keys are allowed, since released readers ignore them.
package layouttest

import (
	"encoding/json"
	"fmt"
	"os"
	"path/filepath"
	"reflect"
	"slices"
	"testing"
)

// Contains returns an error unless got has all values of want. Both are decoded as by
// json.Unmarshal into an empty interface. In got, objects may have more keys, and arrays may have
// more elements and another order. Keys in ignore are not compared, at any depth.
func Contains(got, want any, ignore ...string) error {
	switch want := want.(type) {
	case map[string]any:
		object, _ := got.(map[string]any)
		for key, value := range want {
			if err := Contains(object[key], value, ignore...); err != nil && !slices.Contains(ignore, key) {
				return fmt.Errorf("%s: %w", key, err)
			}
		}
	case []any:
		array, _ := got.([]any)
		for _, element := range want {
			if !slices.ContainsFunc(array, func(e any) bool { return Contains(e, element, ignore...) == nil }) {
				return fmt.Errorf("%v is not among %v", element, array)
			}
		}
	default:
		if !reflect.DeepEqual(got, want) {
			return fmt.Errorf("got %v, want %v", got, want)
		}
	}
	return nil
}

// Write creates a file that only its owner can read, and its parent directories.
func Write(t testing.TB, path, text string) {
	t.Helper()
	if err := os.MkdirAll(filepath.Dir(path), 0o700); err != nil {
		t.Fatal(err)
	}
	if err := os.WriteFile(path, []byte(text), 0o600); err != nil {
		t.Fatal(err)
	}
}

// Read returns the content of a file.
func Read(t testing.TB, path string) string {
	t.Helper()
	b, err := os.ReadFile(path)
	if err != nil {
		t.Fatal(err)
	}
	return string(b)
}

// RoundTrip writes released JSON to path and calls read, then removes the file and calls write. The
// new file must have all keys and values of the released one.
func RoundTrip(t testing.TB, path, released string, read, write func() error) {
	t.Helper()
	Write(t, path, released)
	for _, step := range []func() error{read, func() error { return os.Remove(path) }, write} {
		if err := step(); err != nil {
			t.Fatal(err)
		}
	}
	decode := func(text string) (v any) {
		if err := json.Unmarshal([]byte(text), &v); err != nil {
			t.Fatal(err)
		}
		return v
	}
	if err := Contains(decode(Read(t, path)), decode(released)); err != nil {
		t.Errorf("the layout of %s has changed: %v", filepath.Base(path), err)
	}
}
