package classdata

import (
	"errors"
	"os"
	"strings"
	"testing"
)

func TestNoArchiveForLargeHeapsOfJava11(t *testing.T) {
	t.Parallel()
	home := t.TempDir()
	if err := errors.Join(os.Mkdir(home+"/bin", 0o755), os.MkdirAll(home+"/lib/server", 0o755)); err != nil {
		t.Fatal(err)
	}
	for _, name := range []string{"bin/java", "lib/modules", "lib/server/libjvm.so", "release"} {
		writeFile(t, home+"/"+name, `JAVA_VERSION="11.0.30"`, 0o644)
	}
	if _, err := newTarget(&Home{}, home+"/bin/java", false); err != nil {
		t.Errorf("a small heap: %v", err)
	}
	if _, err := newTarget(&Home{}, home+"/bin/java", true); err == nil || !strings.Contains(err.Error(), "Java 15") {
		t.Errorf("a large heap: %v", err)
	}
}

func TestNoArchiveForOpenJ9(t *testing.T) {
	t.Parallel()
	home := t.TempDir()
	if err := errors.Join(os.Mkdir(home+"/bin", 0o755), os.MkdirAll(home+"/lib/server", 0o755)); err != nil {
		t.Fatal(err)
	}
	for _, name := range []string{"bin/java", "lib/modules", "lib/server/libjvm.so", "release"} {
		writeFile(t, home+"/"+name, "JAVA_VERSION=\"17.0.9\"\nJVM_VARIANT=\"Openj9\"\n", 0o644)
	}
	if _, err := newTarget(&Home{}, home+"/bin/java", false); err == nil || !strings.Contains(err.Error(), "OpenJ9") {
		t.Errorf("got %v", err)
	}
}
