package fault

import (
	"context"
	"fmt"
	"io"
	"io/fs"
	"net/http"
	"path/filepath"
	"regexp"
	"strconv"
	"sync"
	"time"

	"github.com/firesteel/firesteel/lib/delay"
	"github.com/firesteel/firesteel/test/chaos/timeline"
	"github.com/firesteel/firesteel/test/harness/cluster"
)

const (
	leaderInterval = 250 * time.Millisecond
	usageInterval  = 5 * time.Second
	scrapeTimeout  = 2 * time.Second
)

// resource is something that a daemon could leak.
type resource struct {
	name   string
	metric string  // "" is the size of the daemon's directory
	unit   float64 // of the metric
	// slack is how much more an idle daemon may use after a run than before. It covers connection pools,
	// retained applications and the Raft log.
	slack float64
}

var resources = []resource{
	{name: "goroutines", metric: "go_goroutines", unit: 1, slack: 150},
	{name: "descriptors", metric: "process_open_fds", unit: 1, slack: 60},
	{name: "heap MiB", metric: "go_memstats_heap_inuse_bytes", unit: 1 << 20, slack: 128},
	{name: "disk MiB", unit: 1 << 20, slack: 512},
}

// daemon is a master, or the agent of a worker, with a series of readings for each of the resources.
type daemon struct {
	id, web, dir string
	readings     map[resource][]timeline.Point
}

// observer records the leaders and the daemons' resource usage. Read its fields only after stop.
type observer struct {
	leaders []timeline.Span
	daemons []*daemon
	stop    func()
}

// startObserver takes the first readings, and continues in the background.
func startObserver(ctx context.Context, c *cluster.Cluster) *observer {
	ctx, cancel := context.WithCancel(ctx)
	var running sync.WaitGroup
	o := &observer{stop: func() { cancel(); running.Wait() }}
	watch := func(id, web, dir string) {
		d := &daemon{id: id, web: web, dir: dir, readings: map[resource][]timeline.Point{}}
		o.daemons = append(o.daemons, d)
		_ = d.read(ctx) // checkGrowth reports a daemon without metrics
		running.Go(func() {
			for delay.For(ctx, usageInterval) {
				_ = d.read(ctx) // a fault leaves a gap
			}
		})
	}
	for _, m := range c.Masters {
		watch(m.ID, m.Web(), c.DataDir(m))
	}
	for _, w := range c.Workers {
		watch(w.ID, c.WorkerWeb(w), c.WorkDir(w))
	}
	running.Go(func() { o.watchLeaders(ctx, c) })
	return o
}

func (o *observer) watchLeaders(ctx context.Context, c *cluster.Cluster) {
	for term := uint64(0); delay.For(ctx, leaderInterval); {
		for _, v := range c.Views(ctx) {
			if v.Err != nil || v.Leader != v.Master.ID || v.Term < term {
				continue
			}
			if v.Term > term {
				term = v.Term
				o.leaders = append(o.leaders,
					timeline.Span{Lane: v.Leader, Start: time.Now(), Text: fmt.Sprint("term ", term)})
			}
			o.leaders[len(o.leaders)-1].End = time.Now()
		}
	}
}

// read adds a reading of each resource.
func (d *daemon) read(ctx context.Context) error {
	metrics, err := scrape(ctx, d.web)
	if err != nil {
		return err
	}
	for _, r := range resources {
		value, err := d.usage(r, metrics)
		if err != nil {
			return err
		}
		d.readings[r] = append(d.readings[r], timeline.Point{At: time.Now(), Value: value / r.unit})
	}
	return nil
}

func (d *daemon) usage(r resource, metrics string) (float64, error) {
	if r.metric == "" {
		return float64(directorySize(d.dir)), nil
	}
	m := regexp.MustCompile(`(?m)^` + r.metric + ` (\S+)$`).FindStringSubmatch(metrics)
	if m == nil {
		return 0, fmt.Errorf("metric %s of %s not found in: %.100s", r.metric, d.id, metrics)
	}
	return strconv.ParseFloat(m[1], 64)
}

// growth returns an error if the last reading of a resource is too far above the first.
func (d *daemon) growth() error {
	for r, all := range d.readings {
		if first, last := all[0].Value, all[len(all)-1].Value; last > first+r.slack {
			return fmt.Errorf("%s of %s grew from %.0f to %.0f", r.name, d.id, first, last)
		}
	}
	return nil
}

// checkGrowth waits until the daemons of an idle cluster have released their resources.
func (o *observer) checkGrowth(ctx context.Context) error {
	o.stop()
	for _, d := range o.daemons {
		for {
			err := d.read(ctx)
			if err == nil {
				err = d.growth()
			}
			if err == nil {
				break
			}
			if !delay.For(ctx, usageInterval) {
				return err
			}
		}
	}
	return nil
}

func scrape(ctx context.Context, web string) (string, error) {
	ctx, cancel := context.WithTimeout(ctx, scrapeTimeout)
	defer cancel()
	request, err := http.NewRequestWithContext(ctx, http.MethodGet, web+"/metrics", nil)
	if err != nil {
		return "", err
	}
	response, err := (&http.Client{Transport: &http.Transport{DisableKeepAlives: true}}).Do(request)
	if err != nil {
		return "", err
	}
	defer response.Body.Close()
	text, err := io.ReadAll(response.Body)
	return string(text), err
}

// directorySize omits the files that are deleted while it counts.
func directorySize(dir string) (bytes int64) {
	_ = filepath.WalkDir(dir, func(_ string, e fs.DirEntry, err error) error {
		if err == nil {
			if info, err := e.Info(); err == nil {
				bytes += info.Size()
			}
		}
		return nil
	})
	return bytes
}
