package klamm

import (
	"errors"
	"fmt"
	"os"
)

// panicker is the reporter of a cluster that belongs to no test.
type panicker struct{}

func (panicker) Helper() {}

func (panicker) Fatal(args ...any) {
	panic(args[0])
}

// Launch starts a cluster that belongs to no test, for example in TestMain. It runs until [Cluster.Close] is
// called or the process exits. Its methods panic on errors, so use it through [Cluster.For] in a test.
func Launch(options ...Option) (*Cluster, error) {
	process, err := serve(arguments(options))
	if err != nil {
		return nil, err
	}
	for _, warning := range process.ready.Warnings {
		fmt.Fprintln(os.Stderr, "klamm: warning:", warning)
	}
	cluster := &Cluster{api{reporter: panicker{}, process: process}}
	if err := cluster.Try((*Cluster).checkVersion); err != nil {
		process.stop()
		return nil, err
	}
	return cluster, nil
}

// Close stops a cluster that [Launch] has started. It returns an error if a fault never fired.
func (c *Cluster) Close() error {
	process := c.api.process
	var err error
	process.closing.Do(func() {
		err = errors.Join(process.turns.close(), end(process))
		process.stop()
		for _, line := range process.unseenLog() {
			fmt.Fprintln(os.Stderr, "klamm:", line)
		}
	})
	return err
}
