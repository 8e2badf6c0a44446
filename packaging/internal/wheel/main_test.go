package main

import "testing"

// TestOwnPython in test/e2e installs the wheel.

func TestPythonVersion(t *testing.T) {
	for version, want := range map[string]string{"1.2.3": "1.2.3", "1.2.3-rc.1": "1.2.3rc1", "1.2.3-dev": "1.2.3.dev0",
		"1.2.3-dev+0a1b.dirty": "1.2.3.dev0+0a1b.dirty", "1.2-Site_4": "1.2+site.4"} {
		if got := pythonVersion(version); got != want {
			t.Errorf("pythonVersion(%q) = %q, want %q", version, got, want)
		}
	}
}
