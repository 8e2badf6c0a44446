package ui

import (
	"cmp"
	"embed"
	"fmt"
	"maps"
	"net/http"
	"net/url"
	"slices"
	"strings"
	"time"

	"github.com/firesteel/firesteel/fsm"
	"github.com/firesteel/firesteel/internal/version"
	"github.com/firesteel/firesteel/internal/web/layout"
	"github.com/firesteel/firesteel/rpc/access"
	"github.com/firesteel/firesteel/worker/launch"
)

//go:embed templates
var files embed.FS

var templates = layout.MustParse(files, "templates/*.html")

type indexPage struct {
	Host, ID, MasterURL, Master string
	Version                     string
	Cores, CoresUsed            int
	Memory, MemoryUsed          int // MiB
	CoresBar, MemoryBar         string
	Busy, Resident, Disk        string // what is really used; empty if not known
	DiskConsumers               []string
	Resources                   []resourceUse
	Running, Finished           table[executorRow]
	Drivers, FinishedDrivers    table[driverRow]
}

type resourceUse struct {
	Name      string
	Used, All int
}

// table has what runs, or what has ended.
type table[T any] struct {
	ID    string // in the page
	Ended bool
	Rows  []T
}

type driverRow struct {
	ID, Program, User, State string
	Cores, Memory            int
	Resources, Used, Message string
	LogLink                  string // without the type of the log
}

type executorRow struct {
	ID, Cores, Memory         int
	AppName, User, State      string
	Resources, Used, Message  string
	AppPage, SparkUI, LogLink string
}

func (u *Server) index(w http.ResponseWriter, r *http.Request) {
	s, root := u.statusFor(r), layout.Root(r)
	page := indexPage{
		Host: s.Host, ID: s.ID, MasterURL: s.MasterURL, Master: s.MasterWebUIURL, Version: version.String(),
		Cores: s.Cores, CoresUsed: s.coresUsed(), Memory: s.MemoryMiB, MemoryUsed: s.memoryUsed(),
		Running:         table[executorRow]{"running", false, s.executorRows(root, s.Running)},
		Finished:        table[executorRow]{"finished", true, s.executorRows(root, s.Finished)},
		Drivers:         table[driverRow]{"drivers", false, s.driverRows(root, s.Drivers)},
		FinishedDrivers: table[driverRow]{"finished-drivers", true, s.driverRows(root, s.FinishedDrivers)},
	}
	page.CoresBar, page.MemoryBar = layout.Bar(page.CoresUsed, s.Cores), layout.Bar(page.MemoryUsed, s.MemoryMiB)
	if cores, memory, ok := s.used(); ok {
		page.Busy, page.Resident = fmt.Sprintf("%.1f", cores), layout.Size(memory)
		page.CoresBar = layout.Bar(page.CoresUsed, s.Cores, cores)
		page.MemoryBar = layout.Bar(page.MemoryUsed, s.MemoryMiB, float64(memory)/(1<<20))
	}
	if d := s.Usage.GetDisk(); d != nil {
		page.Disk = layout.Size(d.GetFreeBytes()) + " free of " + layout.Size(d.GetTotalBytes())
	}
	page.DiskConsumers = diskConsumers(s.Usage)
	used := s.resourcesUsed()
	for _, name := range slices.Sorted(maps.Keys(s.Resources)) {
		page.Resources = append(page.Resources, resourceUse{name, len(used[name]), len(s.Resources[name])})
	}
	main, err := layout.Render(templates, "worker", page)
	if err != nil {
		http.Error(w, err.Error(), http.StatusInternalServerError)
		return
	}
	u.write(w, r, http.StatusOK, layout.Frame{Title: "Spark Worker at " + s.ID, Main: main})
}

// statusFor returns the status for a page. One that a master passes on (package master/web/proxy) links to that
// master, since the browser may reach no other address.
func (u *Server) statusFor(r *http.Request) Status {
	s := u.cfg.Status().visibleTo(r.Context())
	if strings.HasPrefix(r.Header.Get("X-Forwarded-Context"), ".") {
		s.MasterWebUIURL = layout.Root(r) + "../../../../" // t/TICKET/proxy/ID/
	}
	return s
}

// write answers with a page in the frame of this worker.
func (u *Server) write(w http.ResponseWriter, r *http.Request, status int, f layout.Frame) {
	s := u.statusFor(r)
	head, err := layout.Render(templates, "head", indexPage{MasterURL: s.MasterURL, Master: s.MasterWebUIURL})
	if err != nil {
		http.Error(w, err.Error(), http.StatusInternalServerError)
		return
	}
	f.Root, f.Head, f.AsOf = layout.Root(r), head, time.Now().UnixMilli()
	f.Brand, f.Nav = "Worker", []layout.Link{{Text: "Overview", Current: f.Class == ""}}
	f.Foot = []layout.Link{{Text: "Firesteel " + version.String()}, {Text: "JSON", URL: "json/"}}
	if access.ReadsAll(r.Context()) {
		f.Foot = append(f.Foot, layout.Link{Text: "Worker log", URL: "logPage/?self&logType=out"})
	}
	layout.Write(w, status, f)
}

func (s Status) driverRows(root string, list []launch.DriverInfo) []driverRow {
	var out []driverRow
	for _, d := range list {
		out = append(out, driverRow{
			ID: d.Spec.RunID, Program: cmp.Or(d.Spec.AppName, d.Spec.Program, d.Spec.MainClass()),
			User:  cmp.Or(d.Spec.Owner, d.Spec.User),
			State: d.Report.State.String(), Cores: d.Spec.Cores, Memory: d.Spec.MemoryMiB,
			Resources: resourcesText(d.Spec.Resources), Used: s.usedBy("", 0, d.Spec.RunID), Message: d.Report.Message,
			LogLink: root + "logPage/?driverId=" + url.QueryEscape(d.Spec.RunID) + "&logType=",
		})
	}
	return out
}

// executorRows links to the pages of the master where one is known.
func (s Status) executorRows(root string, list []launch.ExecutorInfo) []executorRow {
	var out []executorRow
	for _, e := range list {
		row := executorRow{
			ID: e.Spec.ExecID, State: e.Report.State.String(), Cores: e.Spec.Cores, Memory: e.Spec.MemoryMiB,
			Resources: resourcesText(e.Spec.Resources), AppName: cmp.Or(e.Spec.App.Name, e.Spec.AppID),
			User: cmp.Or(e.Spec.Owner, e.Spec.App.User),
			Used: s.usedBy(e.Spec.AppID, e.Spec.ExecID, ""), Message: e.Report.Message,
			LogLink: fmt.Sprintf("%slogPage/?appId=%s&executorId=%d&logType=", root, url.QueryEscape(e.Spec.AppID),
				e.Spec.ExecID),
		}
		if e.Report.State == fsm.ExecutorKilled && e.Report.Message == launch.StopRequested {
			// Spark reports KILLED also for the executors of an application that has succeeded.
			row.State, row.Message = "RELEASED", "Released by the master, for example after its application ended"
		}
		master := strings.TrimSuffix(s.MasterWebUIURL, "/")
		if master != "" {
			row.AppPage = master + "/app/?appId=" + url.QueryEscape(e.Spec.AppID)
		}
		if !e.Report.Final() && e.Spec.App.UIURL != "" {
			row.SparkUI = e.Spec.App.UIURL
			if s.ReverseProxy && master != "" {
				row.SparkUI = master + "/proxy/" + url.PathEscape(e.Spec.AppID) + "/"
			}
		}
		out = append(out, row)
	}
	return out
}

func resourcesText(resources map[string][]string) string {
	var parts []string
	for _, name := range slices.Sorted(maps.Keys(resources)) {
		parts = append(parts, fmt.Sprintf("%s: [%s]", name, strings.Join(resources[name], ", ")))
	}
	return strings.Join(parts, ", ")
}
