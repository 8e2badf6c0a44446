package pools

import (
	"fmt"
	"path/filepath"
	"regexp"
	"time"

	"github.com/firesteel/firesteel/fsm"
	"github.com/firesteel/firesteel/internal/files/yamlfile"
	"go.yaml.in/yaml/v3"
)

// usualForms has the options whose values a provider would reject in another form, only when it starts a worker.
var usualForms = map[string]struct {
	pattern *regexp.Regexp
	name    string
}{
	"owner":          {regexp.MustCompile(`^[^/\s]+/[^/\s]+$`), "KIND/NAME"},
	"subnet":         {regexp.MustCompile(`^subnet-\w+$`), "one subnet ID"},
	"securityGroups": {regexp.MustCompile(`^sg-\w+( *, *sg-\w+)*$`), "security group IDs"},
	"region":         {regexp.MustCompile(`\d$`), "a region"},
}

var launchTemplateID = regexp.MustCompile(`^lt-[0-9a-f]{8,17}$`)

// patchWarning returns a likely mistake in a patch for a pod, which Kubernetes would not report; "" for none.
func patchWarning(patch string) string {
	var pod struct {
		Spec *struct {
			Containers []struct{ Name, Image string }
		}
		Metadata any
	}
	if yaml.Unmarshal([]byte(patch), &pod) != nil { // Check reports that
		return ""
	}
	if pod.Spec == nil {
		if pod.Metadata == nil {
			return "patch has neither spec nor metadata: it applies to the whole pod"
		}
		return ""
	}
	for _, c := range pod.Spec.Containers {
		if c.Name != "worker" && c.Image == "" {
			return fmt.Sprintf("patch adds the container %.80q without an image: the worker's is named worker", c.Name)
		}
	}
	return ""
}

// slurmDrain is how long before its time limit a job may be drained: slurm.sh asks for 120 s, and the signal can
// come 60 s early.
const slurmDrain = 3 * time.Minute

// OptionWarnings returns the likely mistakes in the options of a shipped provider, by option.
func OptionWarnings(p *fsm.PoolSpec) map[string]string {
	warnings := map[string]string{}
	for _, option := range shipped[p.Provider].options {
		value, given := p.Options[option]
		if !given {
			continue
		}
		if form, ok := usualForms[option]; ok && !form.pattern.MatchString(value) {
			warnings[option] = fmt.Sprintf("%s %.80q does not look like %s", option, value, form.name)
		}
		switch option {
		case "patch":
			if text := patchWarning(value); text != "" {
				warnings[option] = text
			}
		case "launchTemplate":
			if launchTemplateID.MatchString(value) {
				warnings[option] = "launchTemplate looks like an ID: give the template's name"
			}
		case "image":
			if p.Provider == "ec2" && p.Options["instanceType"]+p.Options["launchTemplate"] == "" {
				warnings[option] = "neither instanceType nor launchTemplate specifies the size of an instance"
			}
		case "setup", "dir", "cacheDir", "sparkHome":
			if !filepath.IsAbs(value) {
				warnings[option] = fmt.Sprintf("%s %.80q is not an absolute path: no shell expands or runs the value",
					option, value)
			}
		case "hostMemory":
			if mib, ok := yamlfile.ParseMemory(value); ok && mib > 0 && mib <= p.Worker.MemoryMB {
				warnings[option] = "hostMemory leaves nothing beyond the heaps in worker.memory: executors may be " +
					"killed for lack of memory"
			}
		case "time":
			value, _ = inNotationOf(p.Provider, option, value) // Check reports the error
			if m := minutesAndSeconds.FindStringSubmatch(value); m != nil {
				limit, err := time.ParseDuration("0" + m[1] + m[3] + "m0" + m[2] + m[4] + "s")
				if err == nil && limit > 0 && limit <= slurmDrain {
					warnings[option] = "time is at most 3 minutes, so each worker is drained as soon as it starts: " +
						"Slurm reads 2 and 2:00 as two minutes"
				}
			}
		}
	}
	return warnings
}
