package pools

import (
	"maps"
	"os"
	"os/exec"
	"path/filepath"
	"strings"
	"testing"

	"github.com/firesteel/firesteel/fsm"
)

func TestOptionsInTheProvidersNotation(t *testing.T) {
	const rejected = ""
	for _, c := range [][4]string{
		{"slurm", "hostMemory", "10g", "10240M"},
		{"slurm", "hostMemory", "10G", "10240M"},
		{"slurm", "hostMemory", "1.5 GiB", "1536M"},
		{"slurm", "hostMemory", "10240", "10240"},
		{"slurm", "hostMemory", "0", "0"},
		{"slurm", "hostMemory", "much", rejected},
		{"kubernetes", "hostMemory", "10240m", "10240Mi"},
		{"kubernetes", "hostMemory", "10Gi", "10240Mi"},
		{"kubernetes", "hostMemory", "10G", "10240Mi"},
		{"kubernetes", "hostMemory", "129e6", "129e6"},
		{"kubernetes", "hostMemory", "10240", rejected},
		{"slurm", "time", "4h", "240"},
		{"slurm", "time", "61s", "2"},
		{"slurm", "time", "1-12:00", "1-12:00"},
		{"slurm", "time", "UNLIMITED", "UNLIMITED"},
		{"slurm", "time", "0s", rejected},
		{"ec2", "spot", "Yes", "true"},
		{"ec2", "spot", "off", "false"},
		{"ec2", "spot", "maybe", rejected},
		{"kubernetes", "patch", "spec: {priority: 5}", "spec: {priority: 5}"},
		{"kubernetes", "patch", `{"spec": {}`, rejected},
		{"kubernetes", "patch", "nodeSelector", rejected},
	} {
		provider, option, typed, want := c[0], c[1], c[2], c[3]
		options := map[string]string{option: typed}
		if provider != "slurm" {
			options["image"] = "x"
		}
		if _, err := (Programs{}).Check(provider, options); (err != nil) != (want == rejected) {
			t.Errorf("%q: %v", c, err)
		}
		if want == rejected {
			want = typed // in a pool that an earlier release has stored
		}
		input := strings.Join(poolInput(&fsm.PoolSpec{Provider: provider, Options: options}), "\n") + "\n"
		if !strings.Contains(input, "option."+option+"="+want+"\n") {
			t.Errorf("%q: the input is %q", c, input)
		}
	}
	if got, err := inNotationOf("own", "hostMemory", "10g"); got != "10g" {
		t.Errorf("a custom provider gets %q, %v", got, err)
	}
}

// runShipped runs a shipped provider with a script in place of a command.
func runShipped(t *testing.T, provider, command, script, input string, args ...string) (string, error) {
	dir := t.TempDir()
	if err := os.WriteFile(filepath.Join(dir, command), []byte("#!/bin/sh\n"+script), 0o755); err != nil {
		t.Fatal(err)
	}
	cmd, err := Programs{}.command(t.Context(), provider, args)
	if err != nil {
		t.Fatal(err)
	}
	cmd.Env, cmd.Stdin = []string{"PATH=" + dir + ":/usr/bin:/bin"}, strings.NewReader("pool=p\n"+input)
	out, err := cmd.CombinedOutput()
	if _, failed := err.(*exec.ExitError); err != nil && !failed {
		t.Fatal(err)
	}
	return string(out), err
}

func TestSlurmFailsOnlyPermanentReasons(t *testing.T) {
	want, script := map[string]Phase{}, ""
	for phase, reasons := range map[Phase]string{
		Failed: "PartitionTimeLimit,BadConstraints,InvalidQOS,QOSMaxWallDurationPerJobLimit,AssocMaxMemPerNode," +
			"launch failed requeued held",
		Queued: "None,Resources,PartitionNodeLimit,PartitionDown,QOSMaxCpuPerUserLimit,AssocMaxJobsLimit",
	} {
		for reason := range strings.SplitSeq(reasons, ",") {
			name := "p-" + strings.ReplaceAll(reason, " ", "-")
			want[name], script = phase, script+"echo 'PENDING "+reason+"|"+name+"'\n"
		}
	}
	out, err := runShipped(t, "slurm", "squeue", script, "", "list")
	listed, _ := parseList(out)
	if !maps.EqualFunc(listed, want, func(s Status, p Phase) bool { return s.Phase == p }) {
		t.Errorf("listed %s, %v", out, err)
	}
}

func TestEC2WhileSearchesMissAnInstance(t *testing.T) {
	const aws = `case "$2 $4" in
  describe-instances*) ;;
  run-instances*) grep -q SubnetId "${4#file://}" || exec echo i-1
    echo "An error occurred (InvalidParameterCombination): Network interfaces and a subnet" >&2; exit 255 ;;
  *i-gone) echo "An error occurred (InvalidInstanceID.NotFound)" >&2; exit 255 ;;
  *) echo "denied: $2 $4" >&2; exit 255 ;;
esac`
	for _, c := range []struct {
		call, input, want string
		fails             bool
	}{
		{"start", "", "id=i-1\n", false},
		{"start", "option.subnet=s", "remove the options subnet and securityGroups.\n", true},
		{"stop", "id=i-1", "denied: terminate-instances i-1\n", true},
		{"stop", "id=i-gone", "", false},
		{"stop", "", "", false},
	} {
		out, err := runShipped(t, "ec2", "aws", aws, c.input, c.call, "w")
		if (err != nil) != c.fails || !strings.HasSuffix(out, c.want) {
			t.Errorf("%s with %q: %q, %v", c.call, c.input, out, err)
		}
	}
}
