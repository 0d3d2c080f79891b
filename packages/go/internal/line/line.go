// Package line represents scenario lines as structured values, so that strings need no quoting.
package line

import (
	"fmt"
	"strconv"
	"strings"
	"time"
)

// Line is a scenario line in the control API's JSON format.
type Line struct {
	Keyword string         `json:"keyword"`
	Args    []any          `json:"args,omitempty"`
	Props   map[string]any `json:"props,omitempty"`
	Block   []*Line        `json:"block,omitempty"`
}

// New creates a line. Slice arguments are flattened.
func New(keyword string, args ...any) *Line {
	line := &Line{Keyword: keyword, Props: map[string]any{}}
	for _, arg := range args {
		switch several := arg.(type) {
		case []any:
			line.Args = append(line.Args, several...)
		case []int:
			line.Args = append(line.Args, Any(several)...)
		case []string:
			line.Args = append(line.Args, Any(several)...)
		default:
			line.Args = append(line.Args, arg)
		}
	}
	return line
}

// Any converts a slice to []any.
func Any[T any](values []T) []any {
	all := make([]any, len(values))
	for at, value := range values {
		all[at] = value
	}
	return all
}

// Time formats a duration in scenario syntax.
func Time(time time.Duration) string {
	if time%1_000_000 == 0 {
		return fmt.Sprintf("%dms", time.Milliseconds())
	}
	return fmt.Sprintf("%dns", time.Nanoseconds())
}

// Nodes formats node IDs in scenario syntax: a number for one, a comma-separated string for several.
func Nodes(ids ...int) any {
	if len(ids) == 1 {
		return ids[0]
	}
	if len(ids) == 0 {
		return "none"
	}
	texts := make([]string, len(ids))
	for at, id := range ids {
		texts[at] = strconv.Itoa(id)
	}
	return strings.Join(texts, ",")
}

// Groups formats several lists of node IDs.
func Groups(groups ...[]int) []any {
	all := make([]any, len(groups))
	for at, group := range groups {
		all[at] = Nodes(group...)
	}
	return all
}

// NodeOrNone returns the node ID, or "none" if it is negative.
func NodeOrNone(id int) any {
	if id < 0 {
		return "none"
	}
	return id
}

// Number converts a numeric string to a number, as the scenario language requires. Other strings are
// unchanged.
func Number(text string) any {
	if number, err := strconv.Atoi(text); err == nil {
		return number
	}
	return text
}

// Peer is a node ID, [Clients] or [Anyone].
type Peer int

// Clients matches all clients. Anyone matches every node and client.
const (
	Clients Peer = -1
	Anyone  Peer = -2
)

// MarshalJSON encodes the peer in scenario syntax.
func (p Peer) MarshalJSON() ([]byte, error) {
	switch p {
	case Clients:
		return []byte(`"clients"`), nil
	case Anyone:
		return []byte(`"anyone"`), nil
	default:
		return []byte(strconv.Itoa(int(p))), nil
	}
}
