package reference

import (
	"context"
	_ "embed"
	"os"
	"regexp"
	"sync"
	"syscall"
	"time"

	"github.com/firesteel/firesteel/lib/delay"
)

//go:embed standin.sh
var standInScript string

const (
	standInDir  = "/opt/stand-ins"
	wantedUnits = "/etc/systemd/system/multi-user.target.wants/"
)

var (
	dpkgInstall = regexp.MustCompile(`^(dpkg -i |apt install \./)firesteel_\S+\.deb$`)
	unitCommand = regexp.MustCompile(
		`^systemctl (enable --now|disable --now|stop|reload|restart|try-restart|kill --signal=SIGKILL) (\S+)$`)
)

// serve executes the command line of a stand-in.
func (s *Site) serve(ctx context.Context, h *Host, command string) {
	switch m := unitCommand.FindStringSubmatch(command); {
	case dpkgInstall.MatchString(command):
		s.deployment.install(h)
		s.deployment.shareClassData(h)
	case m != nil:
		switch m[1] {
		case "enable --now":
			h.enable(m[2])
		case "disable --now":
			s.must(os.RemoveAll(h.Outside(wantedUnits + m[2] + ".service")))
		}
		s.systemctl(ctx, h, m[1], h.service(m[2]))
	case command != "systemctl daemon-reload":
		s.t.Fatalf("unsupported command for a stand-in on %s: %s", h.Name, command)
	}
}

// enable creates a file in place of the link with which systemd starts a unit at boot.
func (h *Host) enable(unit string) {
	h.Write(wantedUnits+unit+".service", "", 0o644)
}

func (s *Site) systemctl(ctx context.Context, h *Host, verb string, service *managedService) {
	switch verb {
	case "enable --now":
		if !service.Running() {
			h.startUntilReady(ctx, service)
		}
	case "reload":
		s.must(service.Process().Signal(syscall.SIGUSR1))
	case "stop", "disable --now":
		if service.Running() {
			s.must(service.Term(ctx))
		}
	case "restart", "try-restart":
		s.must(service.Term(ctx))
		h.startUntilReady(ctx, service)
	default:
		s.must(service.Kill())
		if service.unit.get("Restart") == "always" {
			s.restartLater(service)
		}
	}
}

// restartLater starts a killed service after the unit's RestartSec.
func (s *Site) restartLater(service *managedService) {
	pause, err := time.ParseDuration(service.unit.get("RestartSec") + "s")
	s.must(err)
	var restart sync.WaitGroup
	s.t.Cleanup(restart.Wait)
	restart.Go(func() {
		if delay.For(s.t.Context(), pause) {
			if err := service.Start(); err != nil {
				s.t.Error(err)
			}
		}
	})
}
