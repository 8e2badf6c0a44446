package worker

import (
	"github.com/firesteel/firesteel/rpc/clusterpb"
	"github.com/firesteel/firesteel/spark/releases"
	"github.com/firesteel/firesteel/worker/fetch/programs"
	"github.com/firesteel/firesteel/worker/launch"
	"github.com/firesteel/firesteel/worker/process/supervisor"
)

// taskReleases are the release labels that need no Spark home.
var taskReleases = []string{releases.Tasks, releases.TasksOn(programs.Platform)}

// openHomes reads the Spark homes. A missing home or JDK fails a start or a reload. An agent that replaces a failed
// one continues without it, since its exit would stop all executors and drivers.
func (w *Worker) openHomes() (err error) {
	if w.homes, err = launch.NewSparkHomes(w.cfg.Homes); err == nil {
		err = w.homes.CheckJava(w.cfg.Env, w.cfg.HomeSetups)
	}
	recovering := w.cfg.Supervisor.Resumed() && w.cfg.Supervisor.Reason != supervisor.Reloaded
	if err != nil && !recovering {
		return err
	}
	if len(w.cfg.Homes) == 0 {
		w.log.Warn("no Spark home given, only native programs run here", "flag", "--spark-home")
	}
	w.installations = w.homes.Watch(w.cfg.Env, w.cfg.HomeSetups, w.log, func(r *clusterpb.Installations) {
		w.outbox.Put(&clusterpb.WorkerMessage{
			Message: &clusterpb.WorkerMessage_Installations{Installations: withTaskReleases(r)}})
	})
	return nil
}

func withTaskReleases(r *clusterpb.Installations) *clusterpb.Installations {
	r.Builds = append(r.Builds, taskReleases...)
	return r
}
