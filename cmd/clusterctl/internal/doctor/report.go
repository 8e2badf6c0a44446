package doctor

import (
	"github.com/firesteel/firesteel/cmd/clusterctl/internal/diagnose"
	"github.com/firesteel/firesteel/rpc/clusterpb"
)

type Report struct {
	Problems int           `json:"problems"`
	Warnings int           `json:"warnings"`
	Findings []findingJSON `json:"findings"`
	Machines []machineJSON `json:"machines"` // those that have reported
	Storage  []storageJSON `json:"storage"`  // by user and group
	Canary   *canaryJSON   `json:"canary"`   // null: no job was run
	Leader   string        `json:"-"`        // "": none
}

type findingJSON struct {
	Check  string `json:"check"`
	Result string `json:"result"` // ok, warning, PROBLEM
	Where  string `json:"where"`  // "": everywhere
	Text   string `json:"text"`
	Advice string `json:"advice"`
}

func (d *Report) add(found ...diagnose.Finding) {
	for _, f := range found {
		switch f.Level {
		case diagnose.Problem:
			d.Problems++
		case diagnose.Warning:
			d.Warnings++
		}
		d.Findings = append(d.Findings, findingJSON{f.Check, f.Level.String(), f.Where, f.Text, f.Advice})
	}
}

// machineJSON is what a machine has reported.
type machineJSON struct {
	Name         string      `json:"name"` // such as "worker w1"
	Hostname     string      `json:"hostname"`
	Version      string      `json:"version"`
	Cores        int32       `json:"cores"`
	MemoryMB     int64       `json:"memoryMb"`
	ClockAheadMS int64       `json:"clockAheadMs"` // of this machine's clock
	Disks        []diskJSON  `json:"disks"`
	OpenFiles    uint64      `json:"openFiles"` // limits; 0: not known
	Processes    uint64      `json:"processes"`
	Java         programJSON `json:"java"`
	Python       programJSON `json:"python"`
	Spark        []homeJSON  `json:"sparkHomes"`
	// Protections is empty for masters.
	Protections []protectionJSON `json:"protections"`
}

type protectionJSON struct {
	Name     string `json:"name"`
	InEffect bool   `json:"inEffect"`
	Detail   string `json:"detail"` // why it is not in effect; otherwise its setting, or ""
}

type diskJSON struct {
	Purpose string `json:"purpose"`
	Dir     string `json:"dir"`
	FreeMB  int64  `json:"freeMb"`
	TotalMB int64  `json:"totalMb"`
	Problem string `json:"problem"`
}

type programJSON struct {
	Path    string `json:"path"`
	Version string `json:"version"`
	Problem string `json:"problem"`
}

type homeJSON struct {
	Version string `json:"version"`
	Scala   string `json:"scala"`
	Dir     string `json:"dir"`
}

func machineOf(m *diagnose.Machine) machineJSON {
	r := m.Report
	program := func(p *clusterpb.Program) programJSON {
		return programJSON{p.GetPath(), p.GetVersion(), p.GetProblem()}
	}
	out := machineJSON{Name: m.Name(), Hostname: r.GetHostname(), Version: r.GetVersion(), Cores: r.GetCores(),
		MemoryMB: r.GetMemoryBytes() >> 20, ClockAheadMS: r.GetAheadUs() / 1000, Disks: []diskJSON{},
		OpenFiles: r.GetOpenFiles(), Processes: r.GetProcesses(), Java: program(r.GetJava()),
		Python: program(r.GetPython()), Spark: []homeJSON{}, Protections: []protectionJSON{}}
	for _, d := range r.GetDisks() {
		out.Disks = append(out.Disks, diskJSON{d.GetPurpose(), d.GetDir(), d.GetFreeBytes() >> 20,
			d.GetTotalBytes() >> 20, d.GetProblem()})
	}
	for _, h := range r.GetHomes() {
		out.Spark = append(out.Spark, homeJSON{h.GetVersion(), h.GetScala(), h.GetDir()})
	}
	for _, p := range r.GetProtections() {
		out.Protections = append(out.Protections, protectionJSON{p.GetName(), p.GetInEffect(), p.GetDetail()})
	}
	return out
}

type canaryJSON struct {
	Driver  string     `json:"driver"`
	App     string     `json:"app"`
	State   string     `json:"state"` // of the driver
	Release string     `json:"release"`
	Steps   []stepJSON `json:"steps"`
}

// stepJSON is a step of a job with its time since the submission, by the clock of the leader.
type stepJSON struct {
	Step    string  `json:"step"`
	Where   string  `json:"where"` // a worker
	Seconds float64 `json:"seconds"`
}
