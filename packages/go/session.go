package klamm

import (
	"cmp"
	"fmt"
	"strings"

	"klamm/internal/line"
)

// script is the body of a request that runs steps.
type script struct {
	Step []*line.Line `json:"step,omitempty"`
	// Steps is scenario text, or lines.
	Steps any `json:"steps,omitempty"`
}

// origin is the call that injected a fault.
type origin struct {
	// location is the line of the test as FILE:LINE, or "".
	location string
	isText   bool
}

// unfiredFault is a failure of a step session.
type unfiredFault struct {
	What, Expected, Actual string
	FaultID                *int `json:"fault_id"`
	// Fault is the fault's name and description, without the line of its step.
	Fault string
}

// stepMessage is the message of a step that was rejected or failed.
type stepMessage struct {
	Message      string
	WithoutLines string `json:"message_without_lines"`
}

// diagnostic is an error in a step.
type diagnostic struct{ Message, Label, Help string }

func (s script) isText() bool {
	_, isText := s.Steps.(string)
	return isText
}

func (s script) origin() origin {
	found := origin{isText: s.isText()}
	if frame, isTest := caller(); isTest {
		found.location = fmt.Sprintf("%s:%d", frame.File, frame.Line)
	}
	return found
}

// describe returns a message that refers to scenario text only if the test has written that text.
func (s script) describe(message stepMessage, diagnostics []diagnostic) string {
	if s.isText() {
		return message.Message
	}
	if len(diagnostics) == 0 {
		return cmp.Or(message.WithoutLines, message.Message)
	}
	var lines []string
	for _, d := range diagnostics {
		lines = append(lines, strings.TrimSuffix(fmt.Sprintf("%s (%s); %s", d.Message, d.Label, d.Help), "; "))
	}
	return strings.Join(lines, "\n")
}

// steps runs steps, given as scenario source or as lines.
func (a api) steps(steps any) {
	a.Helper()
	body := script{Steps: steps}
	a.runScript("/v1/steps", body, body)
}

// runScript posts a request that runs the steps of source, and fails the test if one of them fails.
func (a api) runScript(path string, body any, source script) {
	a.Helper()
	var outcome struct {
		stepMessage
		Passed bool
	}
	a.post(path, body, &outcome)
	var faults []faultState
	a.get("/v1/faults", &faults)
	from := source.origin()
	for _, fault := range faults {
		a.process.origins.LoadOrStore(fault.ID, from)
	}
	if !outcome.Passed {
		a.Fatal(&Failure{Message: source.describe(outcome.stepMessage, nil)})
	}
}

// end ends the step session. It returns an error if a fault never fired.
func end(process *klammProcess) error {
	var ended struct {
		Passed   bool
		Failures []unfiredFault
	}
	if err := process.send("POST", "/v1/steps/end", nil, &ended); err != nil || ended.Passed {
		return err
	}
	lines := make([]string, len(ended.Failures))
	for at, failure := range ended.Failures {
		var stored any
		if failure.FaultID != nil {
			stored, _ = process.origins.Load(*failure.FaultID)
		}
		from, isKnown := stored.(origin)
		if isKnown && !from.isText {
			failure.What = failure.Fault
			failure.Expected = "it fires at least once, or is marked with MayNotFire()"
		}
		if from.location != "" {
			failure.What += ", injected at " + from.location
		}
		lines[at] = fmt.Sprintf("%s\n    expected  %s\n    actual    %s", failure.What, failure.Expected, failure.Actual)
	}
	return &Failure{Message: strings.Join(lines, "\n")}
}
