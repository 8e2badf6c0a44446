package sharesim

import (
	"cmp"
	"fmt"
	"math"
	"math/rand/v2"
	"slices"
)

// These figures summarize FB-2009_samples_24_times_1hr_0.tsv of SWIM, the Statistical Workload Injector for
// MapReduce (https://github.com/SWIMProjectUCB/SWIM, copyright 2011 Regents of the University of California):
// one day of 5,894 jobs, sampled from a Hadoop cluster at Facebook.
var (
	jobsPerHour = [24]int{78, 161, 199, 185, 382, 114, 554, 427, 229, 191, 223, 0, 149, 137, 317, 163, 144, 217, 297,
		426, 351, 291, 118, 541}
	// sizeQuantiles are those of the sum of a job's input, shuffle and output.
	sizeQuantiles = []struct{ quantile, bytes float64 }{{0, 1}, {.1, 2.2e4}, {.2, 1.7e5}, {.3, 3e5}, {.4, 6.5e5},
		{.5, 5.4e6}, {.6, 2e8}, {.7, 9.5e8}, {.75, 1e9}, {.8, 1.3e9}, {.85, 2.3e9}, {.9, 5.1e9}, {.95, 2e10},
		{.97, 5e10}, {.98, 8e10}, {.99, 1.4e11}, {.995, 2.6e11}, {.998, 5.7e11}, {.999, 7.8e11}, {1, 9.8e12}}
)

// The trace has neither users nor durations. These are assumptions.
const (
	users          = 50
	taskBytes      = 128 << 20
	bytesPerSecond = 10 << 20 // of one core
	smallBytes     = 1e9      // three quarters of the jobs have no more
)

// Job is an application with one stage. Times are in seconds.
type Job struct {
	User      string
	Submitted int
	Tasks     int
	TaskTime  int
	MaxCores  int // spark.cores.max; 0 if it is not set
	Small     bool
	// Reduces are the tasks of a second stage.
	Reduces, ReduceTime int
	Dynamic             bool // it uses dynamic allocation
}

// Day returns a day of jobs with the arrivals and sizes of the SWIM trace FB-2009, by time of submission.
// With limited, each asks for one core per task; otherwise for all cores, which is Spark's default.
func Day(seed uint64, limited bool) (jobs []Job) {
	random := rand.New(rand.NewPCG(seed, 0))
	for hour, n := range jobsPerHour {
		for range n {
			jobs = append(jobs, Job{User: fmt.Sprint("user", random.IntN(users)),
				Submitted: hour*3600 + random.IntN(3600)})
		}
	}
	for i, place := range random.Perm(len(jobs)) { // every day has the same sizes, in another order
		bytes, j := sizeAt((float64(place)+.5)/float64(len(jobs))), &jobs[i]
		j.Small, j.Tasks = bytes <= smallBytes, int(math.Ceil(bytes/taskBytes))
		j.TaskTime = int(math.Ceil(bytes / float64(j.Tasks) / bytesPerSecond))
		if limited {
			j.MaxCores = j.Tasks
		}
	}
	slices.SortStableFunc(jobs, func(a, b Job) int { return cmp.Compare(a.Submitted, b.Submitted) })
	return jobs
}

// Steady returns one endless job without a limit for each user. They arrive some seconds apart.
func Steady(users, apart int) (jobs []Job) {
	for i := range users {
		jobs = append(jobs, Job{User: fmt.Sprint("user", i), Submitted: i * apart, Tasks: math.MaxInt, TaskTime: 10})
	}
	return jobs
}

// sizeAt interpolates between the quantiles on a logarithmic scale.
func sizeAt(quantile float64) float64 {
	i := 1
	for sizeQuantiles[i].quantile < quantile {
		i++
	}
	low, high := sizeQuantiles[i-1], sizeQuantiles[i]
	return low.bytes * math.Pow(high.bytes/low.bytes, (quantile-low.quantile)/(high.quantile-low.quantile))
}
