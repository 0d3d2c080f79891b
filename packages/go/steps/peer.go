package steps

import "klamm/internal/line"

// Peer is one end of a connection: a node ID, [Clients] or [Anyone].
type Peer = line.Peer

// Clients matches all clients. Anyone matches every node and client.
const (
	Clients = line.Clients
	Anyone  = line.Anyone
)
