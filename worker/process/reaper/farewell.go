package reaper

import (
	"fmt"

	"github.com/firesteel/firesteel/worker/process/greeter"
)

// farewell is what the reaper writes to connections to the worker's port, after the worker has died and all its
// processes have been killed. A port that merely refuses connections could be behind a firewall.
type farewell struct{ address, text string }

func (f farewell) line() string { return fmt.Sprintf("farewell %q %q\n", f.address, f.text) }

// SetFarewell has the reaper announce the worker's death with a text, at the address on which the worker listens.
func (g *Reaper) SetFarewell(address string, text []byte) {
	g.mu.Lock()
	defer g.mu.Unlock()
	g.farewell = farewell{address: address, text: string(text)}
	if g.reaper != nil && !g.closed {
		g.send(g.farewell.line())
	}
}

func (g *reaper) sayFarewell() {
	if g.farewell.text == "" {
		return
	}
	if err := greeter.Farewell(g.farewell.address, []byte(g.farewell.text)); err != nil {
		g.log("exit not announced to the leader: %v", err)
	}
}
