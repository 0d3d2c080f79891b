package klamm

import (
	"os/exec"
	"syscall"
)

const createNoWindow = 0x08000000

// prepare gives a command a hidden console of its own, which Ctrl-C does not reach. It returns the function that
// requests a graceful shutdown: Windows has no SIGTERM, so klamm stops at the end of its input.
func prepare(command *exec.Cmd) (requestStop func() error, err error) {
	command.SysProcAttr = &syscall.SysProcAttr{CreationFlags: createNoWindow}
	command.Args = append(command.Args, "--exit-with-stdin")
	stdin, err := command.StdinPipe()
	if err != nil {
		return nil, err
	}
	return stdin.Close, nil
}
