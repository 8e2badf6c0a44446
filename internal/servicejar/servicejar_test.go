package servicejar

import (
	"archive/zip"
	"crypto/sha256"
	_ "embed"
	"fmt"
	"io/fs"
	"strings"
	"testing"
)

//go:embed ConnectServer.java
var connectSource string

func TestConnectJarMatchesSource(t *testing.T) {
	t.Parallel()
	jar, err := zip.NewReader(strings.NewReader(connectJar), int64(len(connectJar)))
	if err != nil {
		t.Fatal(err)
	}
	sum, err := fs.ReadFile(jar, ConnectSourceSum)
	if string(sum) != fmt.Sprintf("%x", sha256.Sum256([]byte(connectSource))) {
		t.Errorf("connect.jar is older than ConnectServer.java (%v): go run ./chaos/internal/genjars", err)
	}
	class, err := fs.ReadFile(jar, strings.ReplaceAll(ConnectClass, ".", "/")+".class")
	for _, name := range []string{HostVariable, PortFileVariable, IdleProperty} {
		if !strings.Contains(string(class), name) {
			t.Errorf("%s does not read %s: %v", ConnectClass, name, err)
		}
	}
}
