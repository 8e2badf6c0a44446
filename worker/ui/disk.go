package ui

import (
	"github.com/firesteel/firesteel/internal/web/layout"
	"github.com/firesteel/firesteel/rpc/clusterpb"
)

// maxDiskConsumers is how many of the largest disk consumers the index page lists.
const maxDiskConsumers = 5

func diskConsumers(u *clusterpb.WorkerUsage) (lines []string) {
	all := u.GetDiskConsumers()
	for _, c := range all[:min(len(all), maxDiskConsumers)] {
		lines = append(lines, c.GetAppId()+c.GetRunId()+": "+layout.Size(c.GetBytes()))
	}
	return lines
}
