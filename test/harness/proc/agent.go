package proc

import (
	"os"
	"slices"
	"strconv"
	"strings"

	"github.com/firesteel/firesteel/lib/procstat"
)

// agentName is the process name of a worker's agent.
const agentName = "firesteel-agent"

// Agents returns the PIDs of the agents of a worker's process: one, none between two agents, and two
// during a reload.
func (p *Process) Agents() (pids []int) {
	for _, s := range procstat.All() {
		if s.Parent == p.PID() && s.Alive() && isAgent(s.PID) {
			pids = append(pids, s.PID)
		}
	}
	return pids
}

func isAgent(pid int) bool {
	name, err := os.ReadFile("/proc/" + strconv.Itoa(pid) + "/comm")
	return err == nil && strings.TrimSpace(string(name)) == agentName
}

// partOf reports whether a process is one of the given processes, or the agent of one.
func (i Info) partOf(processes []*Process) bool {
	among := func(pid int) bool {
		return slices.ContainsFunc(processes, func(p *Process) bool { return p.PID() == pid })
	}
	if among(i.PID) {
		return true
	}
	s, err := procstat.Read(i.PID)
	return err == nil && among(s.Parent) && strings.HasPrefix(i.Command, agentName)
}
