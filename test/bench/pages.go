package bench

import (
	"bytes"
	"compress/gzip"
	"context"
	"errors"
	"fmt"
	"io"
	"net/http"
	"regexp"
	"time"

	"github.com/firesteel/firesteel/test/harness/client"
	"github.com/firesteel/firesteel/test/harness/cluster"
	"github.com/firesteel/firesteel/test/harness/traffic"
)

const (
	pageTime = 100 * time.Millisecond
	// firstPageKB is for the overview with its style and scripts, compressed; workersKB for the list of
	// 1,000 workers alone.
	firstPageKB, workersKB = 30, 25
	pagesApps              = 1000
	pageRuns               = 20
)

// pagesRow asks a follower for all pages, one request at a time.
func pagesRow(ctx context.Context, b *Bench) (lines []Line, err error) {
	err = b.withCluster(ctx, cluster.Config{}, func(c *cluster.Cluster) error {
		var masters []string
		for _, m := range c.Masters {
			masters = append(masters, m.Spark())
		}
		population, err := traffic.NewPopulation(ctx, masters, "2.13", loadedWorkers)
		if err != nil {
			return err
		}
		defer population.Close()
		if err := population.AddApps(ctx, pagesApps, 1); err != nil {
			return err
		}
		s, err := c.WaitState(ctx, "an executor of each application", func(s client.MasterState) error {
			if len(s.Workers) != loadedWorkers || s.CoresUsed != pagesApps {
				return fmt.Errorf("%d workers and %d executors", len(s.Workers), s.CoresUsed)
			}
			return nil
		})
		if err != nil {
			return err
		}
		leader, err := c.WaitLeader(ctx, 0)
		if err != nil {
			return err
		}
		follower := c.Masters[0]
		if follower == leader.Master {
			follower = c.Masters[1]
		}
		lines, err = measurePages(ctx, follower.Web(), s)
		return err
	})
	return lines, err
}

func measurePages(ctx context.Context, web string, s client.MasterState) ([]Line, error) {
	var lines []Line
	for _, path := range []string{
		"/", "/apps/", "/drivers/", "/workers/", "/masters/", "/environment/", "/app/?appId=" + s.ActiveApps[0].ID,
		"/worker/?id=" + s.Workers[0].ID, "/find/?q=a",
	} {
		var times Samples
		size := 0
		for range pageRuns {
			began := time.Now()
			page, err := fetchPage(ctx, web+path)
			if err != nil {
				return lines, err
			}
			times, size = append(times, time.Since(began)), len(page)
		}
		line := times.Line("the page "+path, Bounds{P50: pageTime})
		line.Figure += fmt.Sprintf(", %s KB", number(float64(size)/1000))
		line.Values["gzip_kB"] = float64(size) / 1000
		lines = append(lines, line)
		if path == "/workers/" {
			lines = append(lines, sizeLine("the list of workers", size, workersKB))
		}
	}
	first, err := firstPage(ctx, web)
	return append(lines, sizeLine("the first page with style and scripts", first, firstPageKB)), err
}

func sizeLine(subject string, bytes int, limit float64) Line {
	return Most(subject+", compressed", "gzip_kB", "KB", float64(bytes)/1000, limit, 1)
}

// fetchPage returns a compressed answer.
func fetchPage(ctx context.Context, url string) ([]byte, error) {
	r, err := http.NewRequestWithContext(ctx, http.MethodGet, url, nil)
	if err != nil {
		return nil, err
	}
	r.Header.Set("Accept-Encoding", "gzip") // so that net/http does not unpack it
	resp, err := http.DefaultClient.Do(r)
	if err != nil {
		return nil, err
	}
	defer resp.Body.Close()
	if resp.StatusCode != http.StatusOK {
		return nil, fmt.Errorf("%s answers %s", url, resp.Status)
	}
	return io.ReadAll(resp.Body)
}

var pageFiles = regexp.MustCompile(`(?:src|href)="\./(static/[^"]+)"`)

// firstPage returns the size of what a browser loads that has nothing yet, in bytes.
func firstPage(ctx context.Context, web string) (int, error) {
	packed, err := fetchPage(ctx, web+"/")
	if err != nil {
		return 0, err
	}
	unpacked, err := gzip.NewReader(bytes.NewReader(packed))
	if err != nil {
		return 0, fmt.Errorf("unpack the first page: %w", err)
	}
	page, err := io.ReadAll(unpacked)
	if err != nil {
		return 0, fmt.Errorf("unpack the first page: %w", err)
	}
	sum := len(packed)
	files := pageFiles.FindAllSubmatch(page, -1)
	if len(files) == 0 {
		return 0, errors.New("the first page has neither style nor scripts")
	}
	for _, f := range files {
		file, err := fetchPage(ctx, web+"/"+string(f[1]))
		if err != nil {
			return 0, err
		}
		sum += len(file)
	}
	return sum, nil
}
