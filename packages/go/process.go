package klamm

import (
	"bufio"
	"encoding/json"
	"fmt"
	"os"
	"os/exec"
	"slices"
	"strings"
	"sync"
	"time"
)

const (
	startTimeout = 60 * time.Second
	stopTimeout  = 5 * time.Second
	// maxStderrBytes is the amount of stderr output that is retained.
	maxStderrBytes = 1 << 16
)

// klammProcess is the child process that runs a cluster. It exits when this process does, even if it is
// killed.
type klammProcess struct {
	command *exec.Cmd
	stderr  output
	ended   chan struct{}
	// requestStop requests a graceful shutdown.
	requestStop func() error
	// timeout is the timeout of a call.
	timeout time.Duration
	// reports is true if a failed test writes a report.
	reports bool
	// origins maps the ID of each fault to its origin.
	origins sync.Map
	turns   *turns
	closing sync.Once
	// logged is the latest line of the log that has been shown. The mutex logging guards it.
	logged  string
	logging sync.Mutex
	// inputs are the binary and the files that it has read.
	inputs cacheInputs
	ready  struct {
		Bootstrap string   `json:"bootstrap"`
		HTTP      string   `json:"http"`
		PID       int      `json:"pid"`
		Users     []string `json:"users"`
		// Listeners maps each additional listener to its addresses.
		Listeners map[string]string `json:"listeners"`
		// ContainerPorts maps each container port of the first broker to its port on this machine.
		ContainerPorts map[int]int `json:"container_ports"`
		// SchemaRegistry is the URL of the Schema Registry, or empty.
		SchemaRegistry string `json:"schema_registry"`
		// Client has the security properties of clients, unless the cluster uses PLAINTEXT.
		Client map[string]string `json:"client"`
		// ClientFiles maps each user to the path prefix of its client configuration files.
		ClientFiles map[string]string `json:"client_files"`
		// Warnings lists the problems that did not prevent the start, such as ignored settings.
		Warnings []string `json:"warnings"`
		// ReferencedFiles lists the files that a compose file or a server property refers to.
		ReferencedFiles []string `json:"referenced_files"`
	}
}

// output is a writer that retains only the last maxStderrBytes bytes.
type output struct {
	mutex sync.Mutex
	text  []byte
}

func (o *output) Write(more []byte) (int, error) {
	o.mutex.Lock()
	defer o.mutex.Unlock()
	o.text = append(o.text, more...)
	o.text = o.text[max(0, len(o.text)-maxStderrBytes):]
	return len(more), nil
}

func (o *output) String() string {
	o.mutex.Lock()
	defer o.mutex.Unlock()
	return strings.TrimSpace(string(o.text))
}

func serve(arguments []string, environment ...string) (*klammProcess, error) {
	path, err := binary()
	if err != nil {
		return nil, err
	}
	hasFlag := func(name string) bool {
		return slices.ContainsFunc(arguments, func(argument string) bool { return strings.HasPrefix(argument, name) })
	}
	if slices.Contains(arguments, publishedPorts) {
		arguments = slices.DeleteFunc(arguments, func(argument string) bool { return argument == publishedPorts })
	} else if !hasFlag("--port") {
		arguments = append(arguments, "--port=0")
	}
	if hasFlag("--upstream=") {
		return start(path, append([]string{"proxy"}, arguments...), environment)
	}
	if isRecorded() {
		arguments = append([]string{reportFlag}, arguments...)
	}
	return start(path, append([]string{"serve"}, arguments...), environment)
}

func start(path string, arguments, environment []string) (*klammProcess, error) {
	failed := func(format string, values ...any) error {
		return &Error{Name: "START_FAILED", Message: fmt.Sprintf(format, values...)}
	}
	timeout, err := callTimeout()
	if err != nil {
		return nil, err
	}
	// A test can also expect that the start fails.
	inputs := newCacheInputs(append(inputFiles(arguments), path)...)
	inputs.declare()
	all := append(arguments, "--json", "--http=0", "--exit-with-parent")
	process := &klammProcess{command: exec.Command(path, all...), ended: make(chan struct{}), reports: slices.Contains(arguments, reportFlag) && reportsEnabled()}
	process.timeout, process.turns = timeout, newTurns(process)
	process.command.Env = append(os.Environ(), environment...)
	if process.requestStop, err = prepare(process.command); err != nil {
		return nil, failed("cannot start %s: %v", path, err)
	}
	process.command.Stderr = &process.stderr
	stdout, err := process.command.StdoutPipe()
	if err != nil {
		return nil, failed("cannot start %s: %v", path, err)
	}
	if err := process.command.Start(); err != nil {
		return nil, failed("cannot start %s: %v", path, err)
	}
	line := make(chan string, 1)
	go func() {
		text, _ := bufio.NewReader(stdout).ReadString('\n')
		line <- text
		// The exit status is available in ProcessState.
		_ = process.command.Wait()
		close(process.ended)
	}()
	select {
	case text := <-line:
		if text == "" {
			<-process.ended
			return nil, failed("klamm failed to start: %s", &process.stderr)
		}
		if err := json.Unmarshal([]byte(text), &process.ready); err != nil {
			process.stop()
			return nil, failed("expected klamm's startup message, but got %q", text)
		}
		process.inputs = append(inputs, newCacheInputs(process.ready.ReferencedFiles...)...)
		process.inputs.declare()
		return process, nil
	case <-time.After(startTimeout):
		process.stop()
		return nil, failed("klamm did not start within %v: %s", startTimeout, &process.stderr)
	}
}

// laterLog returns the lines that the process has logged, except its startup warnings.
func (s *klammProcess) laterLog() []string {
	shown := strings.Split(strings.Join(s.ready.Warnings, "\n"), "\n")
	return slices.DeleteFunc(strings.Split(s.stderr.String(), "\n"), func(line string) bool {
		isShown := func(warning string) bool { return warning != "" && strings.HasSuffix(line, warning) }
		return line == "" || slices.ContainsFunc(shown, isShown)
	})
}

// unseenLog returns the lines of laterLog that no earlier call has returned, without the program's name.
func (s *klammProcess) unseenLog() []string {
	s.logging.Lock()
	defer s.logging.Unlock()
	log := s.laterLog()
	first := len(log)
	for first > 0 && log[first-1] != s.logged {
		first--
	}
	var unseen []string
	for _, line := range log[first:] {
		s.logged = line
		unseen = append(unseen, strings.TrimPrefix(line, "klamm: "))
	}
	return unseen
}

// diagnose explains why the process does not respond.
func (s *klammProcess) diagnose() string {
	select {
	case <-s.ended:
		return fmt.Sprintf("the cluster is no longer running: its process exited with %v; start a new cluster. %s", s.command.ProcessState, &s.stderr)
	case <-time.After(time.Second):
		return fmt.Sprintf("the cluster (process %d) does not respond", s.command.Process.Pid)
	}
}

func (s *klammProcess) stop() {
	// Ignore the error: the code below also handles a process that cannot be signaled or has already exited.
	_ = s.requestStop()
	select {
	case <-s.ended:
	case <-time.After(stopTimeout):
		_ = s.command.Process.Kill()
		<-s.ended
	}
}
