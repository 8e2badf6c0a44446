package master

import "github.com/firesteel/firesteel/master/web/historyserver"

// openHistoryServers opens what provides the Spark UI of completed applications.
func (m *Master) openHistoryServers() component {
	m.sparkUIs = historyserver.New(m.ctx, historyserver.Deps{
		Log: m.log, Settings: m.cfg.Spark.History, State: m.fsm.State, Servers: m.servers, Store: m.jobs,
		Site: m.cfg.Spark,
	})
	return component{wait: m.sparkUIs.Wait}
}
