package priority

import (
	"os"
	"strconv"
	"syscall"
)

// BackgroundNice leaves a program about a tenth of a core that another thread wants.
const BackgroundNice = 10

// Background makes the leader of a new session yield the CPU to all other processes, and the first that the
// kernel kills when memory runs out. Settings that the host does not support are skipped.
func Background(pid int) {
	proc := "/proc/" + strconv.Itoa(pid)
	_ = syscall.Setpriority(syscall.PRIO_PGRP, pid, BackgroundNice)
	// With autogroups, a thread's nice value applies only within its session (sched(7)).
	_ = os.WriteFile(proc+"/autogroup", []byte(strconv.Itoa(BackgroundNice)), 0)
	_ = os.WriteFile(proc+"/oom_score_adj", []byte("1000"), 0)
}
