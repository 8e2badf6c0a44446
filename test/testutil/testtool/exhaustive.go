package testtool

import (
	"os"
	"slices"
)

// Exhaustive reports whether tests run every combination of their cases, as in scripts/test
// exhaustive. Otherwise they cover each value once, and the risky pairs.
func Exhaustive() bool { return os.Getenv("FIRESTEEL_LONG") != "" }

// Covering returns the cases that isSelected accepts, or all of them in an exhaustive run.
func Covering[T any](cases []T, isSelected func(T) bool) []T {
	if Exhaustive() {
		return cases
	}
	return slices.DeleteFunc(slices.Clone(cases), func(c T) bool { return !isSelected(c) })
}

// InTurn returns a slice with only values[turn%len(values)], or all values in an exhaustive run. Cases with
// consecutive turns together cover every value, such as every Spark release. values must not be empty.
func InTurn[T any](values []T, turn int) []T {
	if Exhaustive() {
		return values
	}
	return []T{values[turn%len(values)]}
}
