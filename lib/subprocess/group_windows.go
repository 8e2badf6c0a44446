package subprocess

import "os/exec"

// cancelWithChildren does nothing: on Windows, a cancellation kills only the program itself.
func cancelWithChildren(*exec.Cmd) {}
