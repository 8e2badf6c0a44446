package ui

import (
	"fmt"

	views "github.com/firesteel/firesteel/internal/view"
	"github.com/firesteel/firesteel/internal/web/layout"
	"github.com/firesteel/firesteel/lib/units"
)

// maxInstanceRows is the number of workers on the page of all pools.
const maxInstanceRows = 200

// pools is the page of all worker pools.
func pools(v *view) page {
	all := views.PoolListOf(v.read.ListPools()).Pools
	var instances []views.Instance
	var errors []string
	for _, p := range all {
		instances = append(instances, p.Workers...)
		if p.Error != "" {
			errors = append(errors, fmt.Sprintf("Last error of %s, at %s: %s", p.Name,
				layout.Clock(int64(p.ErrorAt), v.Now), p.Error))
		}
	}
	shown := instances[:min(len(instances), maxInstanceRows)]
	return page{Title: "Pools of " + v.server.name(), Nav: "pools/", Parts: []part{{"pools", "pools", struct {
		Count, Instances, Omitted int
		Pools, Workers            table
		Errors                    []string
	}{len(all), len(shown), len(instances) - len(shown), poolTable(all), v.instanceTable(shown), errors}}}}
}

func poolTable(all []views.Pool) table {
	text := func(title, class string, value func(*views.Pool) string) column[views.Pool] {
		return textColumn("", title, class, value)
	}
	return tableOf(pointers(all), []column[views.Pool]{
		text("Pool", "", func(p *views.Pool) string { return p.Name }),
		text("Provider", "p2", func(p *views.Pool) string { return p.Provider }),
		text("State", "", func(p *views.Pool) string { return p.State }),
		text("Each worker", "p2 w", func(p *views.Pool) string {
			return units.Plural(p.Cores, "core") + ", " + units.MiB(p.MemoryMB)
		}),
		text("Starting", "n p2", func(p *views.Pool) string { return units.Count(p.Starting) }),
		text("Running", "n", func(p *views.Pool) string { return units.Count(p.Running) }),
		text("Stopping", "n p2", func(p *views.Pool) string { return units.Count(p.Stopping) }),
		text("Size", "n p2", func(p *views.Pool) string { return fmt.Sprintf("%d to %d", p.Min, p.Max) }),
		text("Worker hours", "n", func(p *views.Pool) string { return fmt.Sprintf("%.2f", p.WorkerHours) }),
	}, func(p *views.Pool) string { return "p-" + p.Name })
}

func (v *view) instanceTable(all []views.Instance) table {
	return tableOf(pointers(all), []column[views.Instance]{
		{Title: "Worker", Cell: func(in *views.Instance) cell {
			if _, registered := v.state.Worker(in.Name); !registered {
				return cell{Text: in.Name}
			}
			return linkCell(v.link("worker/", "id", in.Name, in.Name), "cut")
		}},
		textColumn("", "State", "", func(in *views.Instance) string { return in.State }),
		textColumn("", "Since", "p2", func(in *views.Instance) string { return layout.Clock(int64(in.Since), v.Now) }),
		textColumn("", "Detail", "p2 w", func(in *views.Instance) string { return in.Detail }),
	}, func(in *views.Instance) string { return "i-" + in.Name })
}
