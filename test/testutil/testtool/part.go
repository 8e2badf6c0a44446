package testtool

import (
	"fmt"
	"os"
	"testing"
)

// partVariable selects a part of the cases of a long test, as in 2/6.
const partVariable = "FIRESTEEL_PART"

// Part returns the cases of the part that FIRESTEEL_PART selects, or all of them if it is not set.
func Part[T any](t testing.TB, cases []T) (selected []T) {
	t.Helper()
	text := os.Getenv(partVariable)
	if text == "" {
		return cases
	}
	var part, parts int
	if _, err := fmt.Sscanf(text, "%d/%d", &part, &parts); err != nil || part < 1 || part > parts {
		t.Fatalf("invalid %s %q: want a part and the number of parts, such as 2/6", partVariable, text)
	}
	for i := part - 1; i < len(cases); i += parts {
		selected = append(selected, cases[i])
	}
	return selected
}
