package pools

import (
	"errors"
	"fmt"
	"maps"
	"regexp"
	"slices"
	"strconv"
	"strings"
	"time"

	"github.com/firesteel/firesteel/fsm"
	"github.com/firesteel/firesteel/internal/config"
	"github.com/firesteel/firesteel/internal/files/yamlfile"
	"go.yaml.in/yaml/v3"
)

// workerOptions are the options of the providers that install nothing on a host.
var workerOptions = []string{"clusterd", "sparkHome", "dir", "cacheDir", "setup"}

// shipped has the options of the providers in scripts. One of those in needsOne must be given.
var shipped = map[string]struct{ options, needsOne []string }{
	"slurm": {options: append([]string{"partition", "account", "qos", "constraint", "reservation", "time",
		"hostMemory", "log"}, workerOptions...)},
	"kubernetes": {options: []string{"image", "namespace", "kubeconfig", "context", "owner", "hostMemory", "patch"},
		needsOne: []string{"image"}},
	"ec2": {options: append([]string{"launchTemplate", "image", "instanceType", "subnet", "securityGroups", "spot",
		"region", "profile", "endpoint", "metadataUrl"}, workerOptions...),
		needsOne: []string{"launchTemplate", "image"}},
}

// Check implements poolfile.CheckProvider.
func (r Programs) Check(provider string, options map[string]string) (key string, err error) {
	known, ok := shipped[provider]
	if !ok {
		_, err := r.path(provider)
		return "provider", err
	}
	for _, option := range slices.Sorted(maps.Keys(options)) {
		if !slices.Contains(known.options, option) {
			return "options." + option, fmt.Errorf("unknown option %q of provider %s: %s", option, provider,
				yamlfile.Suggest(option, known.options))
		}
		if _, err := inNotationOf(provider, option, options[option]); err != nil {
			return "options." + option, fmt.Errorf("invalid options.%s: %w", option, err)
		}
	}
	if known.needsOne != nil && !slices.ContainsFunc(known.needsOne, func(o string) bool { return options[o] != "" }) {
		return "options", fmt.Errorf("provider %s needs the option %s", provider, strings.Join(known.needsOne, " or "))
	}
	return "", nil
}

// poolInput returns the lines about a pool that every call of its provider gets.
func poolInput(p *fsm.PoolSpec) []string {
	input := []string{"pool=" + p.Name}
	for _, key := range slices.Sorted(maps.Keys(p.Options)) {
		value, err := inNotationOf(p.Provider, key, p.Options[key])
		if err != nil { // an earlier release has accepted it
			value = p.Options[key]
		}
		input = append(input, "option."+key+"="+value)
	}
	return input
}

var (
	// number matches a size without a unit, which is MiB for Slurm and bytes for Kubernetes.
	number = regexp.MustCompile(`^(\d+\.?\d*|\.\d+)([eE]\+?\d+)?$`)
	// slurmTime matches the time limits of sbatch: [DAYS-]HOURS:MINUTES:SECONDS, and its shorter forms.
	slurmTime = regexp.MustCompile(`(?i)^([\d:-]+|unlimited|infinite)$`)
	// minutesAndSeconds matches the forms that can be shorter than an hour.
	minutesAndSeconds = regexp.MustCompile(`^(?:(?:0+-)?0+:(\d+):(\d+)|(\d+)(?::(\d+))?)$`)
)

// inNotationOf returns an option as a provider gets it. The state has it as it was typed, so that applying the
// same file with a later release replaces no worker.
func inNotationOf(provider, option, value string) (string, error) {
	switch provider + " " + option {
	case "slurm hostMemory":
		return hostMemory(value, "M", 0) // 0 is all memory of the node
	case "kubernetes hostMemory":
		return hostMemory(value, "Mi", float64(config.MiB))
	case "slurm time":
		if slurmTime.MatchString(value) {
			return value, nil
		}
		if ms, ok := yamlfile.ParseDuration(value); ok && ms > 0 {
			return fmt.Sprint((ms-1)/time.Minute.Milliseconds() + 1), nil
		}
		return "", fmt.Errorf("expected a time limit such as 4h or 4:00:00, not %.40q", value)
	case "ec2 spot":
		if spot, ok := yamlfile.ParseBool(value); ok {
			return strconv.FormatBool(spot), nil
		}
		return "", errors.New("expected true or false")
	case "kubernetes patch":
		var patch yaml.Node
		if err := yaml.Unmarshal([]byte(value), &patch); err != nil {
			return "", fmt.Errorf("expected a mapping in YAML or JSON: %w", err)
		}
		if len(patch.Content) == 0 || patch.Content[0].Kind != yaml.MappingNode {
			return "", errors.New("expected a mapping, such as {spec: {nodeSelector: {disk: ssd}}}")
		}
	}
	return value, nil
}

// hostMemory returns a size as MiB with a provider's suffix. A number without a unit is left to the provider,
// unless it is below least.
func hostMemory(value, suffix string, least float64) (string, error) {
	if n, err := strconv.ParseFloat(value, 64); err == nil && number.MatchString(value) && n >= least {
		return value, nil
	}
	if mib, ok := yamlfile.ParseMemory(value); ok && mib > 0 {
		return fmt.Sprint(mib, suffix), nil
	}
	return "", fmt.Errorf("expected a size such as 512m or 64g, not %.40q", value)
}
