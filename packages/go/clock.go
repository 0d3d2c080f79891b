package klamm

import (
	"time"

	"klamm/internal/line"
)

// Clock is the cluster's clock. By default it follows real time.
type Clock struct {
	api api
}

type clockState struct {
	ElapsedMS float64 `json:"elapsed_ms"`
	TimeMS    int64   `json:"time_ms"`
}

// Clock returns the cluster's clock.
func (c *Cluster) Clock() *Clock {
	return &Clock{c.api}
}

// Advance moves the clock forward immediately. Timers that become due fire in order, each at its scheduled
// time.
func (c *Clock) Advance(by time.Duration) {
	c.api.Helper()
	c.api.post("/v1/clock/advance", map[string]string{"by": line.Time(by)}, nil)
}

// Pause stops the clock. Requests are still served.
func (c *Clock) Pause() {
	c.api.Helper()
	c.api.post("/v1/clock/pause", nil, nil)
}

// Resume restarts a paused clock.
func (c *Clock) Resume() {
	c.api.Helper()
	c.api.post("/v1/clock/resume", nil, nil)
}

// Scale sets the speed of the clock, as a multiple of real time.
func (c *Clock) Scale(factor float64) {
	c.api.Helper()
	c.api.post("/v1/clock/scale", map[string]float64{"scale": factor}, nil)
}

// Elapsed returns the cluster time since the cluster started.
func (c *Clock) Elapsed() time.Duration {
	c.api.Helper()
	return time.Duration(c.state().ElapsedMS * float64(time.Millisecond))
}

// Now returns the cluster's wall-clock time.
func (c *Clock) Now() time.Time {
	c.api.Helper()
	return time.UnixMilli(c.state().TimeMS)
}

func (c *Clock) state() clockState {
	c.api.Helper()
	var state clockState
	c.api.get("/v1/clock", &state)
	return state
}
