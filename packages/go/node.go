package klamm

import "fmt"

// Node is a handle that controls a broker or controller process.
type Node struct {
	// ID is the node ID.
	ID  int
	api api
}

// NodeState is a snapshot of a node.
type NodeState struct {
	ID int `json:"id"`
	// Role is broker or controller.
	Role string `json:"role"`
	// Address is the client address of a broker.
	Address string `json:"address"`
	Rack    string `json:"rack"`
	// State is up, down, paused, waiting or not-ready.
	State string `json:"state"`
	// Up is true if the process was running.
	Up bool `json:"up"`
	// Fenced is true if the broker was fenced or not registered with the controller.
	Fenced bool `json:"fenced"`
}

// Broker returns the broker with the given ID (1, 2, 3, ...).
func (c *Cluster) Broker(id int) *Node {
	return &Node{id, c.api}
}

// Controller returns the controller with the given ID (100, 101, ...).
func (c *Cluster) Controller(id int) *Node {
	return &Node{id, c.api}
}

// Crash kills the process. Written data survives, even if it was not flushed.
func (n *Node) Crash() {
	n.api.Helper()
	n.act("crash")
}

// PowerLoss simulates a power loss. Flushed data survives.
func (n *Node) PowerLoss() {
	n.api.Helper()
	n.act("power-loss")
}

// SilentPowerLoss simulates a power loss after which nothing responds. Connections stay open and
// new ones time out, until the node is started.
func (n *Node) SilentPowerLoss() {
	n.api.Helper()
	n.act("silent-power-loss")
}

// Stop shuts the node down gracefully. A broker first transfers its partition leaderships.
func (n *Node) Stop() {
	n.api.Helper()
	n.act("stop")
}

// Start starts a stopped node with its previous disk and port.
func (n *Node) Start() {
	n.api.Helper()
	n.act("start")
}

// Restart restarts the node, with a graceful shutdown first if it is running.
func (n *Node) Restart() {
	n.api.Helper()
	n.act("restart")
}

// Pause freezes the process, like SIGSTOP. Its connections stay open.
func (n *Node) Pause() {
	n.api.Helper()
	n.act("pause")
}

// Resume resumes a paused node and delivers its pending input.
func (n *Node) Resume() {
	n.api.Helper()
	n.act("resume")
}

// IsUp reports whether the process is running. A paused node counts as running.
func (n *Node) IsUp() bool {
	n.api.Helper()
	return n.State().Up
}

// State returns the node's current state.
func (n *Node) State() NodeState {
	n.api.Helper()
	var state NodeState
	n.api.get(fmt.Sprintf("/v1/nodes/%d", n.ID), &state)
	return state
}

func (n *Node) act(what string) {
	n.api.Helper()
	n.api.post(fmt.Sprintf("/v1/nodes/%d/%s", n.ID, what), nil, nil)
}
