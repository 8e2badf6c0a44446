package packagejars

import (
	"testing"

	"github.com/firesteel/firesteel/worker/internal/workertest"
)

func TestJarIsOfSource(t *testing.T) { workertest.CheckJarSource(t, []byte(Jar), MainClass) }
