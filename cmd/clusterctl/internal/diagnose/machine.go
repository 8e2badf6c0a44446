package diagnose

import (
	"cmp"
	"fmt"
	"math"
	"slices"
	"strings"
	"time"

	"github.com/firesteel/firesteel/lib/units"
	"github.com/firesteel/firesteel/rpc/clusterpb"
	"github.com/firesteel/firesteel/spark/jdk"
	"github.com/firesteel/firesteel/spark/releases"
)

const (
	// clockWarning is the difference of clocks from which logs of two machines cannot be compared.
	clockWarning = time.Second
	// clockProblem is the difference from which services refuse signed requests: Kerberos and S3
	// allow 5 and 15 minutes.
	clockProblem = time.Minute
)

// clocks compares every clock with the median of all.
func clocks(all []*Machine) (string, []Finding) {
	var ahead []int64
	for _, m := range all {
		ahead = append(ahead, m.Report.GetAheadUs())
	}
	slices.Sort(ahead)
	median := ahead[len(ahead)/2]
	var out []Finding
	widest := time.Duration(0)
	for _, m := range all {
		differs := time.Duration(m.Report.GetAheadUs()-median) * time.Microsecond
		certain := differs.Abs() - time.Duration(m.Report.GetUncertainUs())*time.Microsecond
		widest = max(widest, differs.Abs())
		if certain < clockWarning {
			continue
		}
		f := Finding{Level: Warning, Where: m.Name(),
			Advice: "synchronize the clock, for example with systemd-timesyncd or chrony"}
		if certain >= clockProblem {
			f.Level = Problem
		}
		f.Text = fmt.Sprintf("clock is %s ahead of the other hosts", differs.Abs().Round(time.Millisecond))
		if differs < 0 {
			f.Text = fmt.Sprintf("clock is %s behind the other hosts", differs.Abs().Round(time.Millisecond))
		}
		out = append(out, f)
	}
	return fmt.Sprintf("within %s", widest.Round(time.Millisecond)), out
}

const (
	diskProblem      = 1 << 30 // bytes free
	diskWarning      = 10 << 30
	diskWarningShare = 0.1 // and less than this share of the disk
)

func disks(all []*Machine) (string, []Finding) {
	var out []Finding
	least := int64(math.MaxInt64)
	for _, m := range all {
		for _, d := range m.Report.GetDisks() {
			if m.Worker && d.GetInMemory() {
				out = append(out, inMemory(m, d))
			}
			f := Finding{Where: m.Name(), Advice: "free up disk space, or use another directory"}
			switch free := d.GetFreeBytes(); {
			case d.GetProblem() != "":
				f.Level, f.Text, f.Advice = Problem, d.GetProblem(), "fix the directory, or use another one"
			case free < diskProblem && free > d.GetTotalBytes()/2:
				f.Level, f.Text, f.Advice = Warning, freeText(d), "use a larger disk"
			case free < diskProblem:
				f.Level, f.Text = Problem, freeText(d)
			case free < diskWarning && float64(free) < diskWarningShare*float64(d.GetTotalBytes()):
				f.Level, f.Text = Warning, freeText(d)
			}
			if f.Level == OK {
				least = min(least, d.GetFreeBytes())
				continue
			}
			f.Text = fmt.Sprintf("%s %s: %s", d.GetPurpose(), d.GetDir(), f.Text)
			if largest := d.GetLargestConsumer(); largest != "" {
				f.Text += "; the largest consumer is " + largest
				if dir := m.Report.GetStorageUsage().GetDir(); dir != "" && strings.HasPrefix(largest, dir+"/") {
					f.Advice = removalAdvice
				}
			}
			out = append(out, f)
		}
	}
	if least == math.MaxInt64 {
		return "", out
	}
	return "at least " + units.Bytes(least) + " free in every directory", out
}

func inMemory(m *Machine, d *clusterpb.Disk) Finding {
	return Finding{Level: Warning, Where: m.Name(), Advice: "set SPARK_LOCAL_DIRS and SPARK_WORKER_DIR to a disk",
		Text: fmt.Sprintf("%s %s: it is on a tmpfs, so its files count as the memory of executors", d.GetPurpose(),
			d.GetDir())}
}

func freeText(d *clusterpb.Disk) string {
	return fmt.Sprintf("%s of %s are free", units.Bytes(d.GetFreeBytes()), units.Bytes(d.GetTotalBytes()))
}

// java checks that the Java of each Spark home can run it, and is not known to corrupt data.
func java(all []*Machine) (string, []Finding) {
	var out []Finding
	by := map[string][]string{}
	for _, m := range all {
		for _, home := range m.Report.GetHomes() {
			p := cmp.Or(home.GetJava(), m.Report.GetJava())
			runtime := jdk.Runtime{Version: p.GetVersion(), OpenJ9: p.GetOpenj9()}
			if name := runtime.String(); runtime.Version != "" && !slices.Contains(by[name], m.Name()) {
				by[name] = append(by[name], m.Name())
			}
			problems := []*jdk.Problem{runtime.CheckSpark(p.GetPath(), home.GetVersion()),
				runtime.CheckDefects(p.GetPath())}
			if p.GetProblem() != "" {
				problems = []*jdk.Problem{{Fatal: true, Text: strings.TrimSpace(p.GetPath() + " " + p.GetProblem()),
					Advice: "install a Java runtime, and restart the worker with JAVA_HOME or PATH set"}}
				if p.GetPath() != "" {
					problems[0].Advice = "check that installation, and the worker's JAVA_TOOL_OPTIONS, " +
						"JDK_JAVA_OPTIONS and _JAVA_OPTIONS; then restart the worker"
				}
			}
			for _, problem := range problems {
				if problem == nil {
					continue
				}
				f := Finding{Level: Warning, Where: m.Name(), Text: problem.Text, Advice: problem.Advice}
				if problem.Fatal {
					f.Level = Problem
				}
				if !slices.Contains(out, f) { // homes can share a Java
					out = append(out, f)
				}
			}
		}
	}
	return groups(by), out
}

// python compares the minor versions: PySpark refuses executors whose Python differs from the
// driver's.
func python(all []*Machine) (string, []Finding) {
	var out []Finding
	exact, minor := map[string][]string{}, map[string][]string{}
	connect := slices.ContainsFunc(all, func(m *Machine) bool { return m.Report.GetServesConnect() })
	for _, m := range all {
		p := m.Report.GetPython()
		switch {
		case p == nil:
			continue
		case p.GetProblem() != "":
			out = append(out, Finding{Level: Warning, Where: m.Name(),
				Text:   "PySpark applications will fail: " + p.GetProblem(),
				Advice: "install python3, or set PYSPARK_PYTHON"})
			continue
		}
		if missing := m.Report.GetMissingPythonPackages(); connect && len(missing) > 0 {
			fails := "foreachBatch functions"
			if slices.Contains(missing, "pyarrow") || slices.Contains(missing, "pandas") {
				fails = "UDFs and " + fails
			}
			out = append(out, Finding{Level: Warning, Where: m.Name(),
				Text: "Python " + fails + " of Spark Connect clients need a download: the worker's default Python " +
					p.GetPath() + " lacks " + strings.Join(missing, ", "),
				Advice: "install the packages on the worker, or check that spark.firesteel.worker.python.downloads " +
					"is true and that it reaches a package index; " +
					"an interpreter that spark.pyspark.python selects is not checked"})
		}
		exact["Python "+p.GetVersion()] = append(exact["Python "+p.GetVersion()], m.Name())
		parts := strings.SplitN(p.GetVersion(), ".", 3)
		short := "Python " + strings.Join(parts[:min(2, len(parts))], ".")
		minor[short] = append(minor[short], m.Name())
	}
	if len(minor) > 1 {
		out = append(out, Finding{Level: Warning, Text: "several versions: " + groups(minor) +
			"; PySpark requires the same minor version on all hosts",
			Advice: "install the same minor version on all workers, or set PYSPARK_PYTHON"})
	}
	return groups(exact), out
}

// sparkHomes shows which releases can run where. Different ones are no mistake.
func sparkHomes(all []*Machine) (string, []Finding) {
	var out []Finding
	by := map[string][]string{}
	for _, m := range all {
		for _, home := range m.Report.GetHomes() {
			if !releases.Supported(home.GetVersion()) {
				old := &releases.UnsupportedError{Version: home.GetVersion()}
				out = append(out, Finding{Level: Problem, Where: m.Name(), Text: home.GetDir() + ": " + old.Error(),
					Advice: "install a supported Spark version, and restart the worker with --spark-home set to it"})
			}
			name := "Spark " + home.GetVersion()
			if !slices.Contains(by[name], m.Name()) {
				by[name] = append(by[name], m.Name())
			}
		}
	}
	return groups(by), out
}

const (
	minOpenFiles = 8192 // a shuffle of a large job opens thousands
	minProcesses = 4096 // and threads: each JVM has dozens to hundreds
)

func limits(all []*Machine) (string, []Finding) {
	var out []Finding
	least := uint64(math.MaxUint64)
	for _, m := range all {
		files, processes := m.Report.GetOpenFiles(), m.Report.GetProcesses()
		if files != 0 {
			least = min(least, files)
		}
		if files != 0 && files < minOpenFiles {
			out = append(out, Finding{Level: Warning, Where: m.Name(),
				Text: fmt.Sprintf("the open file limit is only %d", files),
				Advice: fmt.Sprintf("raise it to %d or more: LimitNOFILE in the systemd unit, or ulimit -Hn",
					minOpenFiles)})
		}
		out = append(out, connections(m)...)
		if m.Worker && processes != 0 && processes < minProcesses {
			out = append(out, Finding{Level: Warning, Where: m.Name(),
				Text: fmt.Sprintf("the limit on processes and threads is only %d", processes),
				Advice: fmt.Sprintf("raise it to %d or more: LimitNPROC in the systemd unit, or ulimit -Hu",
					minProcesses)})
		}
	}
	if least == math.MaxUint64 {
		return "no low open file limit was found", out
	}
	return fmt.Sprintf("at least %d open files per process", least), out
}
