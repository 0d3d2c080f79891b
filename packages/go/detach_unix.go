//go:build unix

package klamm

import (
	"os/exec"
	"syscall"
)

// detach gives a command its own process group, because Ctrl-C signals the terminal's whole group, even in a
// debugger.
func detach(command *exec.Cmd) {
	command.SysProcAttr = &syscall.SysProcAttr{Setpgid: true}
}
