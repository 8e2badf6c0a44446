package telemetry

import (
	"github.com/firesteel/firesteel/internal/utilization"
	"github.com/firesteel/firesteel/rpc/clusterpb"
)

// workerFromProto converts a message. Its text and numbers are not trusted.
func workerFromProto(m *clusterpb.WorkerUsage) *utilization.Worker {
	w := &utilization.Worker{Measured: m.GetMeasuredMs(), Executors: []utilization.Executor{},
		Drivers: []utilization.Driver{}}
	for _, e := range m.GetExecutors() {
		w.Executors = append(w.Executors, utilization.Executor{App: e.GetAppId(), ID: int(e.GetExecutorId()),
			Amount:        amount(e.GetUsage().GetCores(), e.GetUsage().GetMemoryBytes()),
			BorrowedBytes: size(e.GetUsage().GetBorrowedBytes())})
	}
	for _, d := range m.GetDrivers() {
		w.Drivers = append(w.Drivers, utilization.Driver{Run: d.GetRunId(),
			Amount:        amount(d.GetUsage().GetCores(), d.GetUsage().GetMemoryBytes()),
			BorrowedBytes: size(d.GetUsage().GetBorrowedBytes())})
	}
	if d := m.GetDisk(); d.GetTotalBytes() > 0 {
		w.Disk = &utilization.Disk{Free: max(d.GetFreeBytes(), 0), Total: d.GetTotalBytes()}
	}
	for _, g := range m.GetGpus()[:min(len(m.GetGpus()), maxGPUs)] {
		w.GPUs = append(w.GPUs, utilization.GPU{Address: g.GetAddress(), Load: min(number(g.GetLoad()), 1),
			MemoryBytes: size(g.GetMemoryBytes()), MemoryTotal: size(g.GetMemoryTotalBytes())})
	}
	for _, c := range m.GetDiskConsumers() {
		w.DiskConsumers = append(w.DiskConsumers, utilization.DiskConsumer{App: c.GetAppId(), Run: c.GetRunId(),
			Bytes: size(c.GetBytes()), Files: size(c.GetFiles())})
	}
	w.Sum()
	return w
}

// workerToProto is the reverse, for other masters.
func workerToProto(id string, w *utilization.Worker) *clusterpb.WorkerUsage {
	m := &clusterpb.WorkerUsage{WorkerId: id, MeasuredMs: w.Measured}
	for _, e := range w.Executors {
		m.Executors = append(m.Executors, &clusterpb.ExecutorUsage{AppId: e.App, ExecutorId: int32(e.ID),
			Usage: processUsage(e.Amount, e.BorrowedBytes)})
	}
	for _, d := range w.Drivers {
		m.Drivers = append(m.Drivers, &clusterpb.DriverUsage{RunId: d.Run,
			Usage: processUsage(d.Amount, d.BorrowedBytes)})
	}
	for _, c := range w.DiskConsumers {
		m.DiskConsumers = append(m.DiskConsumers,
			&clusterpb.DiskConsumer{AppId: c.App, RunId: c.Run, Bytes: c.Bytes, Files: c.Files})
	}
	if w.Disk != nil {
		m.Disk = &clusterpb.DiskUsage{FreeBytes: w.Disk.Free, TotalBytes: w.Disk.Total}
	}
	for _, g := range w.GPUs {
		m.Gpus = append(m.Gpus, &clusterpb.GpuUsage{Address: g.Address, Load: g.Load, MemoryBytes: g.MemoryBytes,
			MemoryTotalBytes: g.MemoryTotal})
	}
	return m
}

func processUsage(a utilization.Amount, borrowedBytes int64) *clusterpb.ProcessUsage {
	return &clusterpb.ProcessUsage{Cores: a.Cores, MemoryBytes: a.MemoryBytes, BorrowedBytes: borrowedBytes}
}

func sampleToProto(s utilization.Sample) *clusterpb.HistorySample {
	out := &clusterpb.HistorySample{AtMs: s.At, Workers: int32(s.Workers), Cores: int64(s.Cores),
		CoresAllocated: int64(s.CoresAllocated), MemoryMb: int64(s.MemoryMB),
		MemoryAllocatedMb: int64(s.MemoryAllocatedMB), AppsRunning: int32(s.AppsRunning),
		AppsWaiting: int32(s.AppsWaiting), CoresWaited: int64(s.CoresWaited)}
	if s.Used != nil {
		out.Used = processUsage(*s.Used, 0)
	}
	if s.Queues != nil {
		out.Queues = &clusterpb.QueueShares{}
		for _, q := range *s.Queues {
			out.Queues.Shares = append(out.Queues.Shares,
				&clusterpb.QueueShare{Queue: q.Queue, Share: q.Share, Entitlement: q.Entitlement})
		}
	}
	return out
}

func samplesFromProto(m *clusterpb.GetHistoryReply) []utilization.Sample {
	var out []utilization.Sample
	for _, s := range m.GetSamples() {
		sample := utilization.Sample{At: s.GetAtMs(), Workers: int(s.GetWorkers()), Cores: int(s.GetCores()),
			CoresAllocated: int(s.GetCoresAllocated()), MemoryMB: int(s.GetMemoryMb()),
			MemoryAllocatedMB: int(s.GetMemoryAllocatedMb()), AppsRunning: int(s.GetAppsRunning()),
			AppsWaiting: int(s.GetAppsWaiting()), CoresWaited: int(s.GetCoresWaited())}
		if s.GetUsed() != nil {
			used := amount(s.GetUsed().GetCores(), s.GetUsed().GetMemoryBytes())
			sample.Used = &used
		}
		if s.GetQueues() != nil {
			shares := utilization.QueueShares{}
			for _, q := range s.GetQueues().GetShares() {
				shares = append(shares,
					utilization.QueueShare{Queue: q.GetQueue(), Share: q.GetShare(), Entitlement: q.GetEntitlement()})
			}
			sample.Queues = &shares
		}
		out = append(out, sample)
	}
	return out
}
