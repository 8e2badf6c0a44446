package worker

import (
	"net/http"
	"path/filepath"
	"sync"
	"syscall"
	"testing"

	"github.com/firesteel/firesteel/internal/storage"
	"github.com/firesteel/firesteel/lib/procstat"
	"github.com/firesteel/firesteel/rpc/clusterpb"
	"github.com/firesteel/firesteel/worker/workertest"
)

func TestAgentThatIsBlockedInAHungMountIsReplaced(t *testing.T) {
	for _, start := range []clusterpb.AgentStart{reloaded, crashed} {
		t.Run(start.String(), func(t *testing.T) {
			mount := t.TempDir()
			dir := filepath.Join(mount, "firesteel")
			workertest.WriteFile(t, filepath.Join(dir, "file"), "", 0o644)
			w := startSupervised(t, storage.Setting+"="+dir, "spark.port.maxRetries=0")
			s := w.session(first)
			executor, blocked, pages := w.launchExecutor(s, 0), w.agent(), s.hello.GetWebUiUrl()
			awaitRequest, unmount := workertest.StallMount(t, mount)
			unmount = sync.OnceFunc(unmount)
			defer unmount()
			s.send(5, &clusterpb.MasterMessage{Message: &clusterpb.MasterMessage_Storage{
				Storage: &clusterpb.StorageCommand{Id: 1}}})
			awaitRequest(blocked)

			if start == reloaded {
				s.reload()
			} else {
				w.must(syscall.Kill(blocked, syscall.SIGKILL))
			}
			s = w.session(start)
			if _, err := procstat.Read(blocked); err != nil || !procstat.Exiting(blocked) {
				t.Errorf("the previous agent is not blocked in its exit: %v", err)
			}
			if detail := s.hello.GetAgent().GetDetail(); start == crashed && detail != "signal: killed" {
				t.Errorf("cause of the restart = %q, want signal: killed", detail)
			}
			if got := s.hello.GetWebUiUrl(); got != pages {
				t.Errorf("web UI = %s, want %s", got, pages)
			}
			response, err := (&http.Client{Timeout: workertest.Patience}).Get(pages)
			w.must(err)
			w.must(response.Body.Close())
			w.exit7(executor)
			if r := s.executor(0, exited); r.GetExitStatus() != 7 {
				t.Errorf("executor = %v, want exit code 7", r)
			}

			unmount()
			workertest.AwaitExit(t, blocked)
			w.launchExecutor(s, 1) // the late exit does not disturb its successor
		})
	}
}
