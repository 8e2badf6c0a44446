package historyjar

import (
	"archive/zip"
	"crypto/sha256"
	_ "embed"
	"fmt"
	"io/fs"
	"strings"
	"testing"
)

//go:embed HistoryService.java
var source string

func TestJarMatchesSource(t *testing.T) {
	t.Parallel()
	jar, err := zip.NewReader(strings.NewReader(Jar), int64(len(Jar)))
	if err != nil {
		t.Fatal(err)
	}
	if sum, err := fs.ReadFile(jar, SourceSum); string(sum) != fmt.Sprintf("%x", sha256.Sum256([]byte(source))) {
		t.Errorf("history.jar is older than HistoryService.java (%v): go run ./chaos/internal/genjars", err)
	}
	if _, err := fs.Stat(jar, strings.ReplaceAll(MainClass, ".", "/")+".class"); err != nil {
		t.Error(err)
	}
}
