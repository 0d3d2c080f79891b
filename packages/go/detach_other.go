//go:build !unix

package klamm

import "os/exec"

// detach does nothing, because this platform has no process groups.
func detach(*exec.Cmd) {}
