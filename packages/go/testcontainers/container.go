// Package testcontainers replaces the parts of github.com/testcontainers/testcontainers-go that tests use together
// with its Kafka module. See [klamm/testcontainers/modules/kafka].
package testcontainers

import (
	"context"
	"errors"
	"io"
	"reflect"
	"strconv"
	"strings"
	"testing"
	"time"

	"klamm"
)

// ErrNeedsDocker is wrapped by the errors of operations that are possible only with a real container.
var ErrNeedsDocker = errors.New("needs Docker, but klamm runs as a process on this machine")

// Container is a klamm broker with the methods of a Testcontainers container.
type Container interface {
	// Cluster returns the cluster, for faults, the clock and inspection: container.Cluster().For(t).
	Cluster() *klamm.Cluster
	// GetContainerID returns an ID that is unique to this broker.
	GetContainerID() string
	// Host returns the host that clients connect to.
	Host(ctx context.Context) (string, error)
	// MappedPort returns the port on this machine of the listener that has this port in the container.
	MappedPort(ctx context.Context, port string) (Port, error)
	// PortEndpoint returns the address of a listener as host:port, or as proto://host:port.
	PortEndpoint(ctx context.Context, port string, proto string) (string, error)
	// Endpoint returns the address of the clients' listener.
	Endpoint(ctx context.Context, proto string) (string, error)
	// IsRunning reports whether the broker is running.
	IsRunning() bool
	// State returns the broker's state.
	State(ctx context.Context) (*State, error)
	// Stop shuts the broker down gracefully. It keeps its data and its ports.
	Stop(ctx context.Context, timeout *time.Duration) error
	// Start starts a stopped broker, and waits until it is ready.
	Start(ctx context.Context) error
	// Terminate ends the cluster. It returns an error if a fault never fired.
	Terminate(ctx context.Context, opts ...TerminateOption) error

	// The following methods return [ErrNeedsDocker].

	ContainerIP(ctx context.Context) (string, error)
	CopyFileFromContainer(ctx context.Context, path string) (io.ReadCloser, error)
	CopyFileToContainer(ctx context.Context, hostPath string, containerPath string, mode int64) error
	CopyToContainer(ctx context.Context, content []byte, containerPath string, mode int64) error
	Exec(ctx context.Context, cmd []string, options ...any) (int, io.Reader, error)
	Inspect(ctx context.Context) (*InspectResponse, error)
	Logs(ctx context.Context) (io.ReadCloser, error)
}

// State is the state of a container.
type State struct {
	// Status is "running" or "exited".
	Status  string
	Running bool
}

// InspectResponse has the commonly used fields of Docker's type, so that a package that inspects its container
// still compiles.
type InspectResponse struct {
	ID, Name string
	State    *State
	Config   *struct {
		Hostname, Image string
		Env             []string
	}
}

// Port is a port with its protocol, such as "9093/tcp".
type Port string

// Port returns the port's number as a string.
func (p Port) Port() string {
	number, _, _ := strings.Cut(string(p), "/")
	return number
}

// Int returns the port's number, or 0 if it is invalid.
func (p Port) Int() int {
	return int(p.Num())
}

// Num returns the port's number, or 0 if it is invalid.
func (p Port) Num() uint16 {
	number, err := strconv.ParseUint(p.Port(), 10, 16)
	if err != nil {
		return 0
	}
	return uint16(number)
}

func (p Port) String() string {
	return string(p)
}

// TerminateOption is an option of [Container.Terminate]. None has an effect, because klamm stops immediately.
type TerminateOption struct{}

// StopTimeout has no effect.
func StopTimeout(time.Duration) TerminateOption {
	return TerminateOption{}
}

// StopContext has no effect.
func StopContext(context.Context) TerminateOption {
	return TerminateOption{}
}

// TerminateContainer terminates a container, unless it is nil.
func TerminateContainer(container Container, options ...TerminateOption) error {
	if value := reflect.ValueOf(container); !value.IsValid() || value.Kind() == reflect.Pointer && value.IsNil() {
		return nil
	}
	return container.Terminate(context.Background(), options...)
}

// CleanupContainer terminates a container when the test ends, unless it is nil.
func CleanupContainer(tb testing.TB, container Container, options ...TerminateOption) {
	tb.Helper()
	tb.Cleanup(func() {
		tb.Helper()
		if err := TerminateContainer(container, options...); err != nil {
			tb.Error(err)
		}
	})
}

// RequireContainerExec fails the test with [ErrNeedsDocker].
func RequireContainerExec(ctx context.Context, t *testing.T, container Container, cmd []string) string {
	t.Helper()
	_, _, err := container.Exec(ctx, cmd)
	t.Fatal(err)
	return ""
}

// SkipIfProviderIsNotHealthy never skips the test, because klamm needs no Docker.
func SkipIfProviderIsNotHealthy(testing.TB) {}
