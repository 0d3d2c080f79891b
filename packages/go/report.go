package klamm

import (
	"cmp"
	"errors"
	"fmt"
	"os"
	"path"
	"path/filepath"
	"regexp"
	"runtime"
	"runtime/debug"
	"strings"
	"sync"
	"testing"
	"unicode"
)

const (
	// reportFlag makes klamm record the data for findings and the failure report.
	reportFlag = "--report"
	// maxNameBytes limits a file name without its extension. File systems allow 255 bytes.
	maxNameBytes = 200
	// maxFailureBytes limits the failure message, because some contain whole data sets.
	maxFailureBytes = 20_000
	// unknownFailure is the report's message for a failure that did not come from klamm.
	unknownFailure = "The failure message is in the output of the test."
)

var (
	// initialDir is the working directory at startup. A test may change it.
	initialDir, _ = os.Getwd()
	// reported holds the file names in use. A test can have several clusters.
	reported = map[string]bool{}
	naming   sync.Mutex
)

// reportsEnabled follows KLAMM_REPORT, or CI if that is unset.
func reportsEnabled() bool {
	value := cmp.Or(os.Getenv("KLAMM_REPORT"), os.Getenv("CI"), "0")
	return value != "0" && value != "false"
}

// isRecorded reports whether clusters keep a recording, which findings and reports need.
func isRecorded() bool {
	return os.Getenv("KLAMM_REPORT") == "" || reportsEnabled()
}

// failing wraps a test to capture failures raised by its cluster. The testing package does not expose other
// failure messages.
type failing struct {
	testing.TB
	failure string
	// source is the line at which the test failed.
	source string
}

func (f *failing) Fatal(args ...any) {
	f.Helper()
	f.failure, f.source = fmt.Sprint(args...), callerSource()
	f.TB.Fatal(args...)
}

// hasFailed reports whether the test has failed or is panicking. Call it in a cleanup, which runs before the
// testing package marks a panicking test as failed.
func (f *failing) hasFailed() bool {
	return f.Failed() || isPanicking()
}

// isPanicking reports whether the caller runs in a deferred call of a panic that has not been recovered.
func isPanicking() bool {
	callers := make([]uintptr, 64)
	frames := runtime.CallersFrames(callers[:runtime.Callers(1, callers)])
	for {
		frame, more := frames.Next()
		// A test that recovers and then calls t.Skip has both frames, and Goexit is the inner one.
		if frame.Function == "runtime.Goexit" || !more {
			return false
		}
		if frame.Function == "runtime.gopanic" {
			return true
		}
	}
}

// report logs the findings, writes an HTML report of the cluster's history, and logs its path.
func (s *klammProcess) report(t testing.TB, failure, source string) {
	t.Helper()
	// `klamm explore` explains the failures of its runs, and writes their reports.
	if _, isExplored := t.(*exploredRun); isExplored {
		return
	}
	s.logFindings(t)
	if !s.reports {
		return
	}
	line, err := s.saveReport(fullName(t), failure, source, rerunCommand(t.Name()))
	if err != nil {
		// The test has already failed, so only log the error.
		line = fmt.Sprint("failed to write the cluster report: ", err)
	}
	t.Log("klamm:", line)
}

func (s *klammProcess) saveReport(test, failure, source string, command []string) (string, error) {
	about := map[string]any{"name": test, "command": command, "message": failure[:min(len(failure), maxFailureBytes)]}
	var content []byte
	err := s.sendFrom(source, "POST", "/v1/report", about, &content)
	if err == nil {
		file, err := write(test, ".html", content)
		return "the cluster report was written to " + file, err
	}
	if !errors.Is(err, ErrorName("PAGE_MISSING")) {
		return "", err
	}
	if err := s.send("GET", "/v1/report/recording", nil, &content); err != nil {
		return "", err
	}
	file, err := write(test, ".klamm", content)
	return "to view the cluster's history, run: klamm view " + file, err
}

// rerunCommand returns the words of the command that runs a test again.
func rerunCommand(test string) []string {
	tested := "./..."
	if build, isKnown := debug.ReadBuildInfo(); isKnown && build.Main.Path != "" {
		tested = strings.TrimSuffix(build.Path, ".test")
	}
	pattern := "^" + strings.ReplaceAll(regexp.QuoteMeta(test), "/", "$/^") + "$"
	return []string{"go", "test", "-count=1", "-run", pattern, tested}
}

// fullName returns the test's name, qualified with its package.
func fullName(t testing.TB) string {
	build, isKnown := debug.ReadBuildInfo()
	if !isKnown || build.Path == "" {
		return t.Name()
	}
	tested := strings.TrimPrefix(build.Path, path.Dir(build.Main.Path)+"/")
	return strings.TrimSuffix(tested, ".test") + "." + t.Name()
}

// reportDir returns the absolute path of the report directory.
func reportDir() string {
	folder := cmp.Or(os.Getenv("KLAMM_REPORT_DIR"), "klamm-report")
	if filepath.IsAbs(folder) {
		return folder
	}
	return filepath.Join(initialDir, folder)
}

// createReportDir creates a directory that git ignores, unless the directory exists.
func createReportDir(folder string) error {
	if _, err := os.Stat(folder); err == nil {
		return nil
	}
	if err := os.MkdirAll(folder, 0o755); err != nil {
		return err
	}
	return os.WriteFile(filepath.Join(folder, ".gitignore"), []byte("*\n"), 0o644)
}

// write writes a report atomically to the report directory.
func write(test, extension string, content []byte) (string, error) {
	folder := reportDir()
	if err := createReportDir(folder); err != nil {
		return "", err
	}
	part, err := os.CreateTemp(folder, "*.part")
	if err != nil {
		return "", err
	}
	// This does nothing after a successful rename.
	defer func() { _ = os.Remove(part.Name()) }()
	_, err = part.Write(content)
	if err := errors.Join(err, part.Chmod(0o644), part.Close()); err != nil {
		return "", err
	}
	file := filepath.Join(folder, uniqueName(test)+extension)
	return file, os.Rename(part.Name(), file)
}

// uniqueName converts a test name to a file name that is unique within this process.
func uniqueName(test string) string {
	isBetween := func(letter rune) bool { return letter != '_' && !unicode.IsLetter(letter) && !unicode.IsNumber(letter) }
	name := cmp.Or(strings.Join(strings.FieldsFunc(test, isBetween), "-"), "cluster")
	// Keep the end of the name, which identifies the test.
	name = strings.ToValidUTF8(name[max(0, len(name)-maxNameBytes):], "")
	naming.Lock()
	defer naming.Unlock()
	unique := name
	for count := 2; reported[unique]; count++ {
		unique = fmt.Sprintf("%s-%d", name, count)
	}
	reported[unique] = true
	return unique
}
