//go:build unix

package klamm

import (
	"os/exec"
	"syscall"
)

// prepare gives a command its own process group, because Ctrl-C signals the terminal's whole group, even in a
// debugger. It returns the function that requests a graceful shutdown.
func prepare(command *exec.Cmd) (requestStop func() error, err error) {
	command.SysProcAttr = &syscall.SysProcAttr{Setpgid: true}
	return func() error { return command.Process.Signal(syscall.SIGTERM) }, nil
}
