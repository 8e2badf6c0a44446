package measure

import (
	"context"
	"encoding/csv"
	"errors"
	"fmt"
	"io"
	"os/exec"
	"slices"
	"strconv"
	"strings"
	"time"

	"github.com/firesteel/firesteel/lib/delay"
	"github.com/firesteel/firesteel/lib/subprocess"
	"github.com/firesteel/firesteel/rpc/clusterpb"
)

const (
	// gpuInterval is longer than interval: nvidia-smi takes up to a second where no other program
	// keeps the GPU's driver loaded.
	gpuInterval = 10 * time.Second
	gpuTimeout  = 5 * time.Second
	// gpuRetry is the pause after a failure.
	gpuRetry = time.Minute

	maxGPUs      = 64
	maxGPUOutput = 64 << 10 // bytes
)

// watchGPUs reads the load of the GPUs until ctx ends. It returns at once where there is no
// nvidia-smi.
func (m *Meter) watchGPUs(ctx context.Context) {
	program, err := exec.LookPath("nvidia-smi")
	if err != nil {
		return
	}
	failing := false
	for pause := time.Duration(0); delay.For(ctx, pause); {
		gpus, err := readGPUs(ctx, program, m.cfg.GPUs)
		if err != nil && !failing && ctx.Err() == nil {
			m.cfg.Log.Warn("load of GPUs unknown", "program", program, "error", err)
		}
		if failing = err != nil; failing {
			gpus, pause = nil, gpuRetry
		} else {
			pause = gpuInterval
		}
		m.gpus.Store(&gpus)
	}
}

func readGPUs(ctx context.Context, program string, addresses []string) ([]*clusterpb.GpuUsage, error) {
	ctx, cancel := context.WithTimeout(ctx, gpuTimeout)
	defer cancel()
	cmd := subprocess.Command(ctx, program, "--query-gpu=index,uuid,utilization.gpu,memory.used,memory.total",
		"--format=csv,noheader,nounits")
	out, err := subprocess.Stdout(cmd, maxGPUOutput)
	if err != nil {
		return nil, errors.Join(err, context.Cause(ctx))
	}
	return parseGPUs(strings.NewReader(out), addresses)
}

// parseGPUs leaves out devices whose load is not known, such as those that are divided (MIG).
func parseGPUs(text io.Reader, addresses []string) ([]*clusterpb.GpuUsage, error) {
	r := csv.NewReader(text)
	r.TrimLeadingSpace, r.FieldsPerRecord = true, 5
	rows, err := r.ReadAll()
	if err != nil {
		return nil, fmt.Errorf("read its output: %w", err)
	}
	var out []*clusterpb.GpuUsage
	for _, row := range rows[:min(len(rows), maxGPUs)] {
		var numbers [3]float64 // percent, MiB, MiB
		known := true
		for i := range numbers {
			numbers[i], err = strconv.ParseFloat(row[2+i], 64)
			known = known && err == nil
		}
		if !known {
			continue
		}
		g := &clusterpb.GpuUsage{Address: row[0], Load: numbers[0] / 100, MemoryBytes: int64(numbers[1]) << 20,
			MemoryTotalBytes: int64(numbers[2]) << 20}
		if slices.Contains(addresses, row[1]) {
			g.Address = row[1]
		}
		out = append(out, g)
	}
	return out, nil
}
