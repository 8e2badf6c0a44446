package ui

import (
	"strings"
	"testing"

	"github.com/firesteel/firesteel/internal/web/layout"
	"github.com/firesteel/firesteel/rpc/clusterpb"
)

func TestIndexListsTheLargestDiskConsumers(t *testing.T) {
	t.Parallel()
	usage := &clusterpb.WorkerUsage{DiskConsumers: []*clusterpb.DiskConsumer{{AppId: "app-1", Bytes: 3 << 30}}}
	for range maxDiskConsumers {
		usage.DiskConsumers = append(usage.DiskConsumers, &clusterpb.DiskConsumer{RunId: "driver-1", Bytes: 1 << 20})
	}
	html, err := layout.Render(templates, "worker", indexPage{DiskConsumers: diskConsumers(usage)})
	page := string(html)
	if err != nil || !strings.Contains(page, "app-1: "+layout.Size(3<<30)) ||
		strings.Count(page, "driver-1: ") != maxDiskConsumers-1 {
		t.Errorf("%v: %s", err, page)
	}
}
