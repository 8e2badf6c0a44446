package classdata

import (
	"errors"
	"fmt"
	"slices"
	"strings"

	"github.com/firesteel/firesteel/internal/config"
	"github.com/firesteel/firesteel/spark/jdk"
)

// MaxSmallHeapMiB is the largest heap for which G1 uses compressed object pointers: 32 GiB less one region.
const MaxSmallHeapMiB = 32<<10 - 32

// conflicting are the prefixes of options that configure class data sharing, that a JVM cannot combine
// with the archive, or that hide other options.
var conflicting = []string{
	"-Xshare", "-XX:SharedArchiveFile", "-XX:SharedClassListFile", "-XX:ArchiveClassesAtExit", "-XX:AOT",
	"-XX:DumpLoadedClassList", "-XX:+AutoCreateSharedArchive", "-XX:+RecordDynamicDumpInfo", "-XX:-UseSharedSpaces",
	"-XX:+RequireSharedSpaces",
	"-Xbootclasspath", "--patch-module", "--upgrade-module-path", "--limit-modules", "--module-path",
	"-Djava.system.class.loader", "-Djava.class.path", "-cp", "-classpath", "--class-path",
	"-XX:ObjectAlignmentInBytes", "-XX:-UseCompressedClassPointers", "-XX:+UseCompactObjectHeaders",
	"-XX:-CompactStrings",
	// With an agent that transforms classes, JDK 17 crashes when it loads some classes from the archive.
	"-javaagent", "-agentlib", "-agentpath", "-Xrun",
	"-XX:Flags", "-XX:VMOptionsFile",
}

// EffectiveOptions returns the options of a JVM in the order in which it applies them.
func (j JVM) EffectiveOptions() []string {
	variable := func(name string) (options []string) {
		for _, option := range strings.Fields(j.Env[name]) {
			options = append(options, strings.Trim(option, `"'`))
		}
		return options
	}
	return slices.Concat(variable("JAVA_TOOL_OPTIONS"), variable("JDK_JAVA_OPTIONS"), j.Options,
		variable("_JAVA_OPTIONS"))
}

// LargeHeap reports whether the JVM needs the archive for large heaps.
func (j JVM) LargeHeap() bool { return hasLargeHeap(j.EffectiveOptions()) }

// checkOptions returns an error for the first option that rules out the archive.
func checkOptions(options []string) error {
	for _, option := range options {
		if strings.HasPrefix(option, "@") {
			return errors.New("the JVM reads options from an argument file (@file), which is not checked")
		}
		for _, prefix := range conflicting {
			if strings.HasPrefix(option, prefix) {
				return fmt.Errorf("the JVM option %s is set", prefix)
			}
		}
	}
	return nil
}

// hasLargeHeap reports whether a JVM runs without compressed object pointers.
func hasLargeHeap(options []string) bool {
	var heapMiB int
	var zgc, uncompressed bool
	for _, option := range options {
		switch option {
		case "-XX:+UseZGC", "-XX:-UseZGC":
			zgc = option == "-XX:+UseZGC"
		case "-XX:+UseCompressedOops", "-XX:-UseCompressedOops":
			uncompressed = option == "-XX:-UseCompressedOops"
		}
		for _, prefix := range []string{"-Xmx", "-XX:MaxHeapSize="} {
			if size, ok := strings.CutPrefix(option, prefix); ok {
				heapMiB, _ = config.ParseMemoryMiB(size) // the JVM reports an invalid size
			}
		}
	}
	return zgc || uncompressed || heapMiB > MaxSmallHeapMiB
}

// archiveOptions returns the options that select an archive. A JVM that rejects it starts without it, and
// would say so on the application's stdout.
func archiveOptions(file string, java jdk.Installation, given []string, restarts bool) []string {
	options := []string{"-XX:SharedArchiveFile=" + file, "-Xshare:auto"}
	if restarts {
		options = append(options, "-XX:+VerifySharedSpaces")
	}
	if slices.ContainsFunc(given, func(o string) bool { return strings.HasPrefix(o, "-Xlog:cds") }) {
		return options
	}
	const firstWithAOTLog = 25
	if java.Major() >= firstWithAOTLog {
		return append(options, "-Xlog:cds*=off,aot*=off")
	}
	return append(options, "-Xlog:cds*=off")
}

// maxTunedCores is the most cores of a JVM that gets compilerOptions. With more, the compiler hardly competes
// with tasks, and their threads contend for the counters of unoptimized code.
const maxTunedCores = 4

// compilerOptions returns options that make the optimizing compiler skip code that is only warm during the
// start, on which it otherwise spends a third of a small application's CPU time. Hot code reaches these
// thresholds (5 to 20 times the defaults) at once. Tier4MinInvocationThreshold keeps its default, because
// generated methods that loop over a batch of rows are called seldom.
func compilerOptions(cores int, given []string) []string {
	tuned := slices.ContainsFunc(given, func(o string) bool {
		return strings.HasPrefix(o, "-XX:") && (strings.Contains(o, "Tier") || strings.Contains(o, "CompileThreshold"))
	})
	if tuned || cores > maxTunedCores {
		return nil
	}
	return []string{"-XX:Tier4InvocationThreshold=100000", "-XX:Tier4CompileThreshold=300000",
		"-XX:Tier4BackEdgeThreshold=200000"}
}
