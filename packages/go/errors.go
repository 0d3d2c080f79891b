package klamm

import (
	"fmt"
	"strings"
)

// Error reports a rejected request or a cluster that failed to start.
type Error struct {
	// Name identifies the error. It is Kafka's error name if there is one.
	Name ErrorName
	// Message describes the problem and how to fix it.
	Message string
}

func (e *Error) Error() string {
	// After several lines, the name would read as a part of the last one.
	if strings.Contains(e.Message, "\n") {
		return fmt.Sprintf("%s: %s", string(e.Name), strings.TrimSpace(e.Message))
	}
	return fmt.Sprintf("%s (%s)", e.Message, string(e.Name))
}

// Is makes errors.Is(err, klamm.ErrorName("UNKNOWN_TOPIC_OR_PARTITION")) true for errors of that name.
func (e *Error) Is(target error) bool {
	name, isName := target.(ErrorName)
	return isName && name == e.Name
}

// ErrorName is the name of an [Error], such as UNKNOWN_TOPIC_OR_PARTITION.
type ErrorName string

func (n ErrorName) Error() string {
	return string(n)
}

// Failure is a step or an expectation that failed.
type Failure struct {
	// Message has the expected value, the actual value, and the events since the previous step.
	Message string
}

func (f *Failure) Error() string {
	return f.Message
}
