package scheduler

import (
	"fmt"

	"github.com/firesteel/firesteel/fsm"
)

// work is what completes as a whole: a cluster-mode driver with its application, if it has one, or an
// application without such a driver.
type work struct {
	driver *fsm.Driver
	app    *fsm.App
}

// workOf returns the work of a live application or driver.
func workOf(s *fsm.State, id string) (w work) {
	if a, ok := s.App(id); ok {
		w.app = a
		w.driver, _ = s.DriverOf(a)
		return w
	}
	w.driver, _ = s.Driver(id)
	for a := range s.AppsOfDriver(w.driver) {
		w.app = a
	}
	return w
}

// work returns the driver or the application of a request alone.
func (r *request) work() work {
	if r.driver != nil {
		return work{driver: r.driver}
	}
	return work{app: r.app.App}
}

func (w work) id() string {
	if w.driver != nil {
		return w.driver.ID
	}
	return w.app.ID
}

func (w work) admission() fsm.Admission {
	if w.driver != nil {
		return w.driver.Admission
	}
	return w.app.Admission
}

func (w work) user() string {
	if w.driver != nil {
		return w.driver.QueueUser()
	}
	return w.app.QueueUser()
}

func (w work) isServer() bool { return w.driver != nil && w.driver.Workload() == fsm.WorkloadServer }

func (w work) isRunning() bool {
	return w.driver != nil && !w.driver.Waiting() || w.app != nil && w.app.Cores > 0
}

// String returns the ID with what a person needs to recognize the work.
func (w work) String() string {
	about := "user " + w.user()
	if queue := w.admission().Queue; queue != "" {
		about += ", queue " + queue
	}
	switch {
	case isHistoryServer(w.driver):
		about = "History Server"
	case w.isServer() && w.driver.Server.Key.Spare():
		about = "spare Spark Connect server"
	case w.isServer():
		about = "Spark Connect server " + w.driver.Server.Key.Name + ", " + about
	case w.user() == "" && w.admission().Queue == "":
		return w.id()
	}
	return fmt.Sprintf("%s (%s)", w.id(), about)
}

func (w work) killCommand() string {
	switch {
	case w.driver == nil:
		return "clusterctl app kill " + w.id()
	case w.isServer() && !isHistoryServer(w.driver):
		return "clusterctl connect stop " + w.id()
	}
	return "clusterctl driver kill " + w.id()
}
