//go:build !unix && !windows

package klamm

import (
	"fmt"
	"os/exec"
	"runtime"
)

func prepare(*exec.Cmd) (requestStop func() error, err error) {
	return nil, fmt.Errorf("klamm does not run on %s", runtime.GOOS)
}
