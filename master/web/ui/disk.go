package ui

import (
	"github.com/firesteel/firesteel/fsm"
	"github.com/firesteel/firesteel/internal/web/layout"
)

// maxDiskConsumers is how many of the largest disk consumers a worker's page lists.
const maxDiskConsumers = 3

// diskFacts returns the work and scratch space of an application or a run of a driver, if it is measured.
func (v *view) diskFacts(id string) []fact {
	if bytes := v.measured().DiskBytes(id); bytes > 0 {
		return []fact{{Name: "Disk usage", Text: layout.Size(bytes)}}
	}
	return nil
}

// diskConsumerFacts returns the applications and drivers that use the most disk space on a worker.
func (v *view) diskConsumerFacts(w *fsm.Worker) []fact {
	u := v.measured().Worker(w.ID)
	if u == nil {
		return nil
	}
	var links []Link
	for _, c := range u.DiskConsumers[:min(len(u.DiskConsumers), maxDiskConsumers)] {
		var link Link
		if a, ok := v.read.FindApp(c.App); ok {
			link = v.applicationLink(a)
		} else if d, ok := v.read.FindDriver(c.Run); ok {
			link = v.driverLink(d)
		} else {
			continue
		}
		if links != nil {
			links = append(links, Link{Text: ", "})
		}
		links = append(links, link, Link{Text: " " + layout.Size(c.Bytes)})
	}
	if links == nil {
		return nil
	}
	return []fact{{Name: "Largest disk consumers", Links: links}}
}
