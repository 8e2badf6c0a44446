package launch

import (
	"cmp"
	"errors"
	"fmt"
	"math"
	"regexp"
	"runtime"
	"slices"
	"strconv"
	"strings"

	"github.com/firesteel/firesteel/internal/config"
	"github.com/firesteel/firesteel/internal/job/driverspec"
	"github.com/firesteel/firesteel/internal/jvm/classdata"
	"github.com/firesteel/firesteel/lib/cgroup"
	"github.com/firesteel/firesteel/spark/jdk"
)

const (
	// burstVariable lowers the worker's memoryBurst for one application.
	burstVariable = "FIRESTEEL_MEMORY_BURST"
	burstProperty = "spark.executorEnv." + burstVariable

	// Later versions of Java change how G1 sizes the heap, so they need to be measured first.
	minElasticJava, maxElasticJava = 17, 25
	// minG1Memory is the least memory with which HotSpot chooses G1 (os::is_server_class_machine).
	minG1Memory = 2*config.GiB - 256*config.MiB
	// maxSmallCeiling is the largest heap with zero-based compressed pointers, which are the fastest.
	maxSmallCeiling = 30 * config.GiB
)

// heapPlan says how far the heap of a JVM may grow. It is part of a processNote.
type heapPlan struct {
	Ceiling int64  // the maximum heap in bytes; 0 if that is the request
	Fixed   string // why there is no ceiling
	Setting string // the property that raises the request; set with Ceiling
}

// maxMiB returns the maximum heap of a JVM with a request.
func (h heapPlan) maxMiB(requestMiB int) int { return cmp.Or(int(h.Ceiling/config.MiB), requestMiB) }

// elasticOptions make G1 grow the heap beyond the request only for live data, and shrink it afterwards.
func elasticOptions(requestMiB int) []string {
	return []string{fmt.Sprintf("-Xms%dM", requestMiB), "-XX:GCTimeRatio=1", "-XX:MinHeapFreeRatio=10",
		"-XX:MaxHeapFreeRatio=30"}
}

// ownHeapOption matches the JVM options that size the heap, choose or tune a collector, or hide other options.
var ownHeapOption = regexp.MustCompile(`^(@|-Xm[nsx]|-Dspark\.testing\.memory=|-XX:[+-]?(` +
	`Flags=|VMOptionsFile|G1|Use\w+GC$|\w*(Heap|New|Old)Size=|\w*HeapFreeRatio|(Max|Min|Initial)RAM|` +
	`(New|Survivor|GCTime)Ratio|MaxGCPauseMillis|InitiatingHeapOccupancy|AggressiveHeap|NeverActAsServer|` +
	`UseLargePages$|AllocateHeapAt))`)

// planHeap lets the heap of a JVM grow beyond its request, if the worker and the application permit that. It
// follows all steps that add JVM options.
func planHeap(p *preparation) error {
	burst, asked, err := p.burst()
	if err != nil {
		return err
	}
	p.notice += p.nonHeapNotice()
	var given []string
	ceiling, err := p.ceiling(burst)
	if err == nil {
		given, err = p.checkElasticJVM()
	}
	if err != nil {
		if p.heap.Fixed = err.Error(); asked {
			p.notice += fmt.Sprintf("%s not applied: %v.\n\n", burstVariable, err)
		}
		return nil
	}
	p.heap = heapPlan{Ceiling: ceiling, Setting: p.memorySetting()}
	java, _ := p.builder().java() // checkElasticJVM has found it
	periodic, err := p.periodicCollection(java)
	if err != nil {
		return err
	}
	options := append(elasticOptions(p.memoryMiB), periodic)
	if _, set := lastValue(given, "-XX:MaxDirectMemorySize="); !set { // its default is the maximum heap
		options = append(options, fmt.Sprintf("-XX:MaxDirectMemorySize=%dM", p.memoryMiB))
	}
	if p.kind == sparkExecutor { // a driver would pass the property on to its executors
		options = append(options, fmt.Sprintf("-Dspark.testing.memory=%d", int64(p.memoryMiB)*config.MiB))
	}
	p.command.JavaOpts = slices.Concat(options, p.command.JavaOpts)
	return nil
}

// burst returns the application's own maximum multiple of its request, and whether it asks to borrow. A driver
// uses the value for its executors unless it has its own.
func (p *preparation) burst() (burst float64, asked bool, err error) {
	name, text := burstProperty, p.command.Environment[burstVariable]
	if p.driver != nil && text != "" {
		name = driverspec.DriverEnvPrefix + burstVariable
	} else if p.driver != nil {
		text = p.command.Get(burstProperty)
	}
	if text == "" {
		return math.Inf(1), false, nil
	}
	burst, ok := config.ParseMemoryBurst(text)
	if !ok {
		return 0, false, userError{fmt.Errorf("invalid %s %.40q: use a multiple of the requested memory from 1 to "+
			"100; 1 disables borrowing", name, text)}
	}
	return burst, burst > 1, nil
}

// ceiling returns the maximum heap in bytes, or why it cannot exceed the request.
func (p *preparation) ceiling(burst float64) (int64, error) {
	limits, request := p.cfg.Memory, int64(p.memoryMiB)*config.MiB
	if p.isHistoryServer() {
		return 0, errors.New("a History Server has a fixed heap")
	}
	if limits.Burst <= 1 {
		return 0, errors.New("borrowing is off on the worker, see " + config.KeyMemoryBurst)
	}
	ceiling := int64(limits.Burst * float64(request))
	var problem error
	atMost := func(bytes int64, reason string) {
		if ceiling = min(ceiling, bytes/config.MiB*config.MiB); ceiling <= request && problem == nil {
			problem = errors.New(reason)
		}
	}
	atMost(ceiling, config.KeyMemoryBurst+" is too low")
	atMost(int64(min(burst, limits.Burst)*float64(request)), "the application sets "+burstVariable+" to 1")
	nonHeap := p.nonHeap() // it is never lent
	atMost(min(limits.Offered, limits.All)-mebibytes(nonHeap.TotalMB()), "the request is all of the worker's memory")
	if overhead := limits.overheadOf(request); overhead > 0 {
		atMost(request+overhead-max(jvmOverhead(request+overhead), mebibytes(nonHeap.OverheadMB)),
			"spark.firesteel.worker.memoryOverhead on the worker leaves nothing to borrow")
	}
	if p.memoryMiB <= classdata.MaxSmallHeapMiB {
		atMost(maxSmallCeiling, "a larger heap would lose compressed pointers")
	}
	return ceiling, problem
}

// checkElasticJVM returns the options that the JVM gets from all sources, or why its heap must be fixed.
func (p *preparation) checkElasticJVM() (given []string, err error) {
	b := p.builder()
	java, errJava := b.java()
	site, err := b.confJavaOpts()
	if err := errors.Join(errJava, err); err != nil { // the start fails with it too
		return nil, err
	}
	given = classdata.JVM{Options: slices.Concat(site, p.command.JavaOpts), Env: config.EnvOf(b.environment(""))}.
		EffectiveOptions()
	const useG1 = "-XX:+UseG1GC"
	for _, option := range given {
		if option != useG1 && ownHeapOption.MatchString(option) {
			return nil, fmt.Errorf("the JVM option %.60q is set", optionName(option))
		}
	}
	if err := checkElasticJava(java); err != nil {
		return nil, err
	}
	if !slices.Contains(given, useG1) && !p.defaultsToG1(given) {
		return nil, errors.New("with one CPU or less than 1792 MiB of memory, the JVM uses G1 only with " + useG1)
	}
	return given, nil
}

func checkElasticJava(java string) error {
	found, _ := jdk.Find(java) // a wrapper has no version
	switch {
	case found.Major() < minElasticJava || found.Major() > maxElasticJava:
		return fmt.Errorf("JAVA_HOME is not an installation of Java %d to %d", minElasticJava, maxElasticJava)
	case found.OpenJ9:
		return errors.New("borrowing requires a HotSpot JVM, and JAVA_HOME is OpenJ9")
	}
	return nil
}

// CheckElasticJava returns an error if there are homes, and the Java of none of them can borrow memory. Its
// arguments are those of CheckJava.
func (h *SparkHomes) CheckElasticJava(env config.Env, setups map[string]config.HomeSetup) (err error) {
	for _, home := range h.list {
		java, _ := FindJava(CommandConfig{Env: env, Homes: setups}.forHome(home.Dir).Env) // see CheckJava
		if err = checkElasticJava(java); err == nil {
			break
		}
	}
	return err
}

// optionName returns a JVM option without its value or path. Other users can read an executor's exit message.
func optionName(option string) string {
	if strings.HasPrefix(option, "@") {
		return "@file"
	}
	name, _, _ := strings.Cut(option, "=")
	return name
}

// defaultsToG1 reports whether the JVM has enough CPUs and memory to choose G1.
func (p *preparation) defaultsToG1(given []string) bool {
	limits, request := p.cfg.Memory, int64(p.memoryMiB)*config.MiB
	inherited, _ := cgroup.Read() // unknown limits are none
	oneCPU := runtime.NumCPU() == 1 || inherited.Cores > 0 && inherited.Cores <= 1
	if text, set := lastValue(given, "-XX:ActiveProcessorCount="); set {
		count, _ := strconv.Atoi(text) // the JVM reports an invalid number
		oneCPU = count == 1 || count < 1 && oneCPU
	}
	memory := min(config.MachineMemory(), limits.All)
	if overhead := limits.overheadOf(request); overhead > 0 {
		memory = min(memory, request+overhead)
	}
	return !oneCPU && memory >= minG1Memory
}

// lastValue returns what follows a prefix in the last option that has it.
func lastValue(options []string, prefix string) (value string, set bool) {
	for _, option := range slices.Backward(options) {
		if value, set = strings.CutPrefix(option, prefix); set {
			return value, true
		}
	}
	return "", false
}
