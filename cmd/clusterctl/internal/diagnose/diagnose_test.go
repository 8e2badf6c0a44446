package diagnose

import (
	"strings"
	"testing"

	"github.com/firesteel/firesteel/rpc/clusterpb"
)

// healthy returns two machines without anything to find.
func healthy() []*Machine {
	report := func(host string) *clusterpb.MachineReport {
		return &clusterpb.MachineReport{
			Hostname: host, Version: "1.2.3", OpenFiles: 1 << 20, Processes: 1 << 16,
			Disks: []*clusterpb.Disk{{Purpose: "work directory", Dir: "/work", FreeBytes: 50 << 30,
				TotalBytes: 100 << 30}},
			Java:   &clusterpb.Program{Path: "/usr/bin/java", Version: "17.0.13"},
			Python: &clusterpb.Program{Path: "/usr/bin/python3", Version: "3.11.2"},
			Homes:  []*clusterpb.InstalledSpark{{Version: "4.1.4"}, {Version: "3.5.9"}},
			Dialed: []*clusterpb.Dialed{{Address: "m1:7077", Ips: []string{"10.0.0.1"}}},
		}
	}
	return []*Machine{{ID: "w1", Worker: true, Report: report("h1")}, {ID: "w2", Worker: true, Report: report("h2")},
		{ID: "w3", Worker: true, Report: report("h3")}}
}

var target = []Target{{Address: "m1:7077", What: "master m1 (Spark)", Machine: "worker w3"}}

func TestHealthyMachinesHaveNoProblem(t *testing.T) {
	t.Parallel()
	checks := map[string]bool{}
	for _, f := range Machines(healthy(), target) {
		checks[f.Check] = true
		if f.Level != OK {
			t.Errorf("%+v", f)
		}
	}
	if len(checks) != 9 {
		t.Errorf("results of %d checks: %v", len(checks), checks)
	}
}

func TestFindings(t *testing.T) {
	t.Parallel()
	for name, c := range map[string]struct {
		change func(w1, w2 *clusterpb.MachineReport)
		level  Level
		check  string
		where  string
		text   string
	}{
		"clock ahead": {func(w1, _ *clusterpb.MachineReport) { w1.AheadUs = 3e6 }, Warning, "clocks", "worker w1",
			"3s ahead"},
		"clock far behind": {func(w1, _ *clusterpb.MachineReport) { w1.AheadUs = -600e6 }, Problem, "clocks",
			"worker w1", "10m0s behind"},
		"disk full": {func(w1, _ *clusterpb.MachineReport) { w1.Disks[0].FreeBytes = 1 << 20 }, Problem, "disk",
			"worker w1", "work directory /work: 1 MiB of 100 GiB"},
		"disk small and empty": {func(w1, _ *clusterpb.MachineReport) {
			w1.Disks[0].FreeBytes, w1.Disks[0].TotalBytes = 300<<20, 300<<20
		}, Warning, "disk", "worker w1", "300 MiB of 300 MiB"},
		"disk filling": {func(w1, _ *clusterpb.MachineReport) { w1.Disks[0].FreeBytes = 5 << 30 }, Warning, "disk",
			"worker w1", "5 GiB of 100 GiB"},
		"disk read-only": {func(w1, _ *clusterpb.MachineReport) { w1.Disks[0].Problem = "is read-only" }, Problem,
			"disk", "worker w1", "is read-only"},
		"no java": {func(_, w2 *clusterpb.MachineReport) { w2.Java = &clusterpb.Program{Problem: "no java"} }, Problem,
			"java", "worker w2", "no java"},
		"java too old": {func(_, w2 *clusterpb.MachineReport) { w2.Java.Version = "1.8.0_392" }, Problem, "java",
			"worker w2", "Spark 4.1.4 needs Java 17 or newer, and /usr/bin/java is Java 8"},
		"java too new": {func(_, w2 *clusterpb.MachineReport) { w2.Java.Version = "21" }, Warning, "java", "worker w2",
			"Spark 3.5.9 supports"},
		"java of one home": {func(_, w2 *clusterpb.MachineReport) {
			w2.Homes[0].Java = &clusterpb.Program{Path: "/opt/java", Version: "25.0.3"}
		}, Warning, "java", "worker w2", "Spark 4.1.4 supports Java 17 and 21, and /opt/java is Java 25"},
		"java corrupts data": {func(w1, w2 *clusterpb.MachineReport) {
			w1.Homes = []*clusterpb.InstalledSpark{{Version: "4.2.1"}, {Version: "4.3.0"}}
			w2.Homes = w1.Homes
			w1.Java.Version, w2.Java.Version, w1.Java.Openj9 = "25.0.2", "25.0.2", true
		}, Problem, "java", "worker w2", "/usr/bin/java is Java 25.0.2, whose default garbage collector G1"},
		"spark too old": {func(w1, _ *clusterpb.MachineReport) {
			w1.Homes = []*clusterpb.InstalledSpark{{Version: "3.3.4", Dir: "/opt/spark"}}
		}, Problem, "spark", "worker w1", "/opt/spark: unsupported Spark version 3.3.4: Firesteel requires Spark 3.4"},
		"no python": {func(w1, _ *clusterpb.MachineReport) { w1.Python = &clusterpb.Program{Problem: "not found"} },
			Warning, "python", "worker w1", "not found"},
		"other python": {func(w1, _ *clusterpb.MachineReport) { w1.Python.Version = "3.12.1" }, Warning, "python", "",
			"Python 3.11 on worker w2, worker w3; Python 3.12 on worker w1"},
		"no pyarrow": {func(w1, w2 *clusterpb.MachineReport) {
			w1.MissingPythonPackages, w2.ServesConnect = []string{"pyarrow"}, true
		}, Warning, "python", "worker w1", "default Python /usr/bin/python3 lacks pyarrow"},
		"no grpcio": {func(w1, w2 *clusterpb.MachineReport) {
			w1.MissingPythonPackages, w2.ServesConnect = []string{"grpcio"}, true
		}, Warning, "python", "worker w1", "Python foreachBatch functions of Spark Connect clients need a download"},
		"saved tables": {func(w1, _ *clusterpb.MachineReport) {
			w1.SavedTables, w1.SavedTablesCount = []string{"/work/driver-1/metastore_db"}, 3
		}, Warning, "tables", "worker w1", "/work/driver-1/metastore_db and 2 more"},
		"few files": {func(w1, _ *clusterpb.MachineReport) { w1.OpenFiles = 1024 }, Warning, "limits", "worker w1",
			"limit is only 1024"},
		"few processes": {func(w1, _ *clusterpb.MachineReport) { w1.Processes = 100 }, Warning, "limits", "worker w1",
			"threads is only 100"},
		"other release": {func(w1, _ *clusterpb.MachineReport) { w1.Version = "1.2.4" }, Warning, "release", "",
			"1.2.4 on worker w1"},
		"one cannot connect": {func(w1, _ *clusterpb.MachineReport) { w1.Dialed[0].Problem = "timeout" }, Problem,
			"network", "worker w1", "cannot connect to master m1 (Spark) at m1:7077: timeout"},
		"name is the machine itself": {func(w1, _ *clusterpb.MachineReport) {
			w1.Dialed[0].Ips = []string{"127.0.1.1"}
		}, Problem, "network", "worker w1", "master m1 (Spark), resolves to the local address 127.0.1.1"},
	} {
		t.Run(name, func(t *testing.T) {
			t.Parallel()
			all := healthy()
			c.change(all[0].Report, all[1].Report)
			var bad []Finding
			for _, f := range Machines(all, target) {
				if f.Level != OK {
					bad = append(bad, f)
				}
			}
			if len(bad) != 1 || bad[0].Level != c.level || bad[0].Check != c.check || bad[0].Where != c.where ||
				!strings.Contains(bad[0].Text, c.text) || bad[0].Advice == "" {
				t.Errorf("%+v", bad)
			}
		})
	}
}

func TestNoMachineCanConnect(t *testing.T) {
	t.Parallel()
	all := healthy()
	for _, m := range all {
		m.Report.Dialed[0].Problem = "refused"
	}
	found := Machines(all, target)
	last := found[len(found)-1]
	if last.Level != Problem || last.Where != "worker w3" || !strings.HasPrefix(last.Text, "no host can connect") {
		t.Errorf("%+v", last)
	}
}

func TestMachinesWithoutReport(t *testing.T) {
	t.Parallel()
	found := Machines([]*Machine{{ID: "m1", NoReport: "silent"}, {ID: "w1", Worker: true, Foreign: true}}, nil)
	if len(found) != 2 || found[0].Where != "master m1" || found[0].Level != Problem || found[1].Level != OK {
		t.Errorf("%+v", found)
	}
}

// Machines that report no directory, such as one that was only asked to connect, have no free space.
func TestMachinesWithoutDisks(t *testing.T) {
	t.Parallel()
	all := healthy()
	for _, m := range all {
		m.Report.Disks = nil
	}
	for _, f := range Machines(all, target) {
		if f.Check == "disk" {
			t.Errorf("%+v", f)
		}
	}
}
