package submission

import (
	"net/http"

	"github.com/firesteel/firesteel/security/access"
	"github.com/firesteel/firesteel/spark/releases"
	rest "github.com/firesteel/firesteel/web/submission"
)

// REST returns the REST submission server, which answers on its own port and on Spark's RPC port;
// nil if spark.master.rest.enabled is false: then no port has it.
func (s *Server) REST() (http.Handler, error) {
	settings := s.deps.Settings.REST
	if !settings.Enabled {
		return nil, nil
	}
	filter, err := rest.NewFilter(settings.Filters, func(class, name string) string {
		if s.deps.Settings.Conf == nil {
			return ""
		}
		value, _ := s.deps.Settings.Conf.Text("", "spark."+class+".param."+name)
		return value
	})
	if err != nil {
		return nil, err
	}
	open := &rest.Handler{Backend: s, Version: serverVersion()}
	filtered := filter(open)
	return http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) {
		if c := access.CallerOf(r.Context()); c != nil && !c.Unrestricted { // by a token of ours
			open.ServeHTTP(w, r)
			return
		}
		filtered.ServeHTTP(w, r)
	}), nil
}

// serverVersion returns the serverSparkVersion of REST answers: the newest release with this
// protocol.
func serverVersion() string {
	tables := releases.Tables()
	return tables[len(tables)-1].Newest().Version
}
