package kafka

import (
	"cmp"
	"encoding/json"
	"fmt"
	"io"
	"maps"
	"os"
	"path/filepath"
	"regexp"
	"strings"

	"klamm/testcontainers"
)

var listenerPattern = regexp.MustCompile(`([^,\s]+)://[^,]*:(\d+)`)

// listenerNames returns the names of the broker's listeners by their ports in the container.
func listenerNames(request testcontainers.ContainerRequest) map[string]string {
	names := map[string]string{}
	for _, found := range listenerPattern.FindAllStringSubmatch(request.Env["KAFKA_LISTENERS"], -1) {
		if name := strings.ToUpper(found[1]); name != request.Env["KAFKA_CONTROLLER_LISTENER_NAMES"] {
			names[found[2]] = name
		}
	}
	return names
}

// writeCompose describes the container as a compose service, to which klamm applies the image's rules. It returns
// the path of the file.
func writeCompose(request testcontainers.ContainerRequest, directory string) (string, error) {
	bound := map[string]string{}
	for _, exposed := range request.ExposedPorts {
		if parts := strings.Split(strings.TrimSuffix(exposed, "/tcp"), ":"); len(parts) > 1 {
			bound[parts[len(parts)-1]] = parts[len(parts)-2]
		}
	}
	var advertised, ports []string
	for port, name := range listenerNames(request) {
		advertised = append(advertised, fmt.Sprintf("%s://%s:%s", name, host, cmp.Or(bound[port], "0")))
		ports = append(ports, strings.TrimPrefix(bound[port]+":"+port, ":"))
	}
	environment := maps.Clone(request.Env)
	// Testcontainers also replaces this variable.
	environment["KAFKA_ADVERTISED_LISTENERS"] = strings.Join(advertised, ",")

	volumes := []map[string]string{}
	for at, file := range request.Files {
		source, err := hostPath(file, filepath.Join(directory, fmt.Sprint("file-", at)))
		if err != nil {
			return "", fmt.Errorf("cannot copy %s: %w", file.ContainerFilePath, err)
		}
		volumes = append(volumes, map[string]string{"type": "bind", "source": source, "target": file.ContainerFilePath})
	}
	service := map[string]any{"image": "confluentinc/cp-kafka", "environment": environment, "ports": ports, "volumes": volumes}
	text, err := json.Marshal(map[string]any{"services": map[string]any{"kafka": service}})
	if err != nil {
		return "", err
	}
	file := filepath.Join(directory, "KafkaContainer")
	return file, os.WriteFile(file, []byte(strings.ReplaceAll(string(text), "$", "$$")), 0o600)
}

// hostPath returns the path of a file on this machine. The content of a reader is written to spare.
func hostPath(file testcontainers.ContainerFile, spare string) (string, error) {
	if file.Reader == nil {
		return filepath.Abs(file.HostFilePath)
	}
	content, err := io.ReadAll(file.Reader)
	if err != nil {
		return "", err
	}
	return spare, os.WriteFile(spare, content, 0o600)
}
