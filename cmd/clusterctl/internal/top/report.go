package top

import "github.com/firesteel/firesteel/internal/view"

// Report is the result of top. What was not measured is null.
type Report struct {
	Cluster topTotalJSON    `json:"cluster"`
	Workers []topWorkerJSON `json:"workers"` // that are not DEAD
	Apps    []topUserJSON   `json:"apps"`
	Drivers []topUserJSON   `json:"drivers"` // on workers

	Rows int    `json:"-"` // of a terminal; 0: no limit
	Keys string `json:"-"` // what can be pressed
}

type topTotalJSON struct {
	Cores             int32    `json:"cores"`
	CoresAllocated    int32    `json:"coresAllocated"`
	CoresBusy         *float64 `json:"coresBusy"`
	MemoryMB          int64    `json:"memoryMb"`
	MemoryAllocatedMB int64    `json:"memoryAllocatedMb"`
	MemoryUsedMB      *int64   `json:"memoryUsedMb"`
}

type topWorkerJSON struct {
	ID    string `json:"id"`
	State string `json:"state"`
	topTotalJSON
	DiskFreeMB  *int64   `json:"diskFreeMb"`
	DiskTotalMB *int64   `json:"diskTotalMb"`
	GPULoad     *float64 `json:"gpuLoad"` // of all GPUs together; 1 is one that is always busy
	GPUs        int      `json:"gpus"`    // that are measured
	Executors   int32    `json:"executors"`
	Drivers     int32    `json:"drivers"`

	condition string
}

// topUserJSON is an application, as the sum of its executors, or a driver.
type topUserJSON struct {
	ID             string    `json:"id"`
	Name           string    `json:"name"`
	User           string    `json:"user"`
	Queue          string    `json:"queue"`
	State          string    `json:"state"`
	Executors      int32     `json:"executors"`
	CoresAllocated int32     `json:"coresAllocated"`
	CoresBusy      *float64  `json:"coresBusy"`
	MemoryUsedMB   *int64    `json:"memoryUsedMb"`
	Submitted      view.Time `json:"submitted"`
}
