package sparkconf

import (
	"os"
	"os/exec"
	"path/filepath"
	"strings"
	"testing"

	"github.com/firesteel/firesteel/spark/sparkenv"
)

func TestPowerShellScript(t *testing.T) {
	const value = awkward + "\u2018a\u2019 \u201cb\u201d \U0001F525"
	syntax := Shells["powershell"]
	script := syntax.Script(Variables{"SET": value, "UNSET": ""})
	if strings.Count(script, "\n") != 2 || strings.ContainsFunc(script, func(r rune) bool { return r > '~' }) {
		t.Errorf("not one line of ASCII for each variable: %s", script)
	}
	if _, err := exec.LookPath("pwsh"); err != nil {
		t.Skip("pwsh is not installed")
	}
	evaluate := func(script string) ([]byte, error) {
		dir := t.TempDir()
		if err := os.WriteFile(filepath.Join(dir, "output"), []byte(script), 0o600); err != nil {
			t.Fatal(err)
		}
		cmd := exec.Command("pwsh", "-NoProfile", "-Command", "cat output | Invoke-Expression; env -0")
		cmd.Dir, cmd.Env = dir, append(os.Environ(), "UNSET=before", "HOME="+dir, "POWERSHELL_TELEMETRY_OPTOUT=1")
		return cmd.Output()
	}
	out, err := evaluate(script)
	env := sparkenv.Parse(strings.Split(string(out), "\x00"))
	if _, kept := env["UNSET"]; err != nil || env["SET"] != value || kept {
		t.Errorf("%s sets %q, keeps UNSET: %t, error %v", script, env["SET"], kept, err)
	}
	if out, err := evaluate(syntax.Fail); err == nil || len(out) > 0 {
		t.Errorf("%s does not stop a script: %v", syntax.Fail, err)
	}
}
