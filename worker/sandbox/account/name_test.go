package account

import (
	"errors"
	"os"
	"strings"
	"testing"
)

func TestCheckName(t *testing.T) {
	t.Parallel()
	if err := CheckName(t.Context(), 0, os.Environ()); err != nil {
		t.Errorf("root: %v", err)
	}
	err := CheckName(t.Context(), 1999000123, os.Environ())
	if !errors.Is(err, ErrNoName) || !strings.Contains(err.Error(), "UID 1999000123") {
		t.Errorf("a UID without an entry: %v", err)
	}
}
