package klamm

import (
	"fmt"
	"maps"
	"time"

	"klamm/internal/line"
	"klamm/steps"
)

// Fault is an injected fault. It stays in effect until it is healed.
type Fault struct {
	id  int
	api api
}

type faultState struct {
	ID    int    `json:"id"`
	Text  string `json:"text"`
	Armed bool   `json:"armed"`
	Fired int    `json:"fired"`
	Held  int    `json:"held"`
}

// On starts building a fault for requests of the named Kafka API, for example
// On("Produce").Topic("orders").Nth(1).Drop(). An empty name matches every API. In a client ID, a group or a
// transactional ID, * matches any characters.
func (c *Cluster) On(name string) *On {
	var args []any
	if name != "" {
		args = append(args, name)
	}
	return &On{c.api, line.New("fault", args...)}
}

// OnClient is like [Cluster.On], but only for requests from clients. Brokers also send some APIs, such as ListOffsets.
func (c *Cluster) OnClient(name string) *On {
	return c.On(name).From("clients")
}

// Inject runs a fault step, such as [steps.Cut] or [steps.Disk], and returns the faults that it created.
func (c *Cluster) Inject(step steps.Step) []*Fault {
	c.api.Helper()
	return c.api.inject(step.Step())
}

// Heal heals all faults and releases the messages that they hold.
func (c *Cluster) Heal() {
	c.api.Helper()
	c.api.delete("/v1/faults")
}

// Fired returns the number of times the fault has fired.
func (f *Fault) Fired() int {
	f.api.Helper()
	return f.state().Fired
}

// WaitUntilFired waits until the fault has fired at least the given number of times. It fails the test after the
// timeout, in real time.
func (f *Fault) WaitUntilFired(times int, timeout time.Duration) {
	f.api.Helper()
	f.api.get(fmt.Sprintf("/v1/faults/%d/fired?times=%d&timeout=%s", f.id, times, line.Time(timeout)), nil)
}

// Held returns the number of messages that the fault currently holds. Healing releases them.
func (f *Fault) Held() int {
	f.api.Helper()
	return f.state().Held
}

// Armed reports whether the fault can still fire.
func (f *Fault) Armed() bool {
	f.api.Helper()
	return f.state().Armed
}

// Heal removes the fault and releases the messages that it holds.
func (f *Fault) Heal() {
	f.api.Helper()
	f.api.delete(fmt.Sprintf("/v1/faults/%d", f.id))
}

// String describes the fault and how often it has fired.
func (f *Fault) String() string {
	f.api.Helper()
	state := f.state()
	return fmt.Sprintf("%s (fired: %d)", state.Text, state.Fired)
}

func (f *Fault) state() faultState {
	f.api.Helper()
	var state faultState
	f.api.get(fmt.Sprintf("/v1/faults/%d", f.id), &state)
	return state
}

func (a api) inject(fault *line.Line) []*Fault {
	a.Helper()
	var states []faultState
	step := script{Step: []*line.Line{fault}}
	a.post("/v1/faults", step, &states)
	faults := make([]*Fault, len(states))
	for at, state := range states {
		a.process.origins.Store(state.ID, step.origin())
		faults[at] = &Fault{state.ID, a}
	}
	return faults
}

// put adds a request filter.
func (o *On) put(name string, value any) *On {
	o.line.Props[name] = value
	return o
}

// inject injects the fault. The builder can be reused for another fault.
func (o *On) inject(name string, value any) *Fault {
	o.api.Helper()
	fault := *o.line
	fault.Props = maps.Clone(fault.Props)
	fault.Props[name] = value
	return o.api.inject(&fault)[0]
}
