package klamm

import (
	"bytes"
	"encoding/json"
	"io"
	"net/http"
)

// client bypasses HTTP proxies, because the cluster runs locally.
var client = &http.Client{Transport: &http.Transport{MaxIdleConnsPerHost: 4}}

// reporter is the subset of testing.TB that is needed to fail a test.
type reporter interface {
	Helper()
	Fatal(args ...any)
}

// api is a client of one cluster's control API. It fails the test if a request returns an error.
type api struct {
	reporter
	process *klammProcess
	// scope is the test that uses a shared cluster, or nil.
	scope *testScope
}

// takeTurn waits until the test has the turn on a shared cluster.
func (a api) takeTurn() {
	a.Helper()
	if a.scope == nil {
		return
	}
	if err := a.process.turns.take(a.scope); err != nil {
		a.Fatal(err)
	}
}

func (a api) get(path string, result any) {
	a.Helper()
	a.must("GET", path, nil, result)
}

func (a api) post(path string, body, result any) {
	a.Helper()
	a.must("POST", path, body, result)
}

func (a api) delete(path string) {
	a.Helper()
	a.must("DELETE", path, nil, nil)
}

func (a api) must(method, path string, body, result any) {
	a.Helper()
	a.takeTurn()
	if err := a.process.send(method, path, body, result); err != nil {
		a.Fatal(err)
	}
}

// send sends a request and decodes the response into result, unless result is nil.
func (s *klammProcess) send(method, path string, body, result any) error {
	source := ""
	if s.reports && method != "GET" {
		source = callerSource()
	}
	return s.sendFrom(source, method, path, body, result)
}

// sendFrom is like send, with the line of the test that the request belongs to, if there is one.
func (s *klammProcess) sendFrom(source, method, path string, body, result any) error {
	var content io.Reader
	if body != nil {
		text, err := json.Marshal(body)
		if err != nil {
			return err
		}
		content = bytes.NewReader(text)
	}
	ctx, cancel := s.requestContext(path)
	defer cancel()
	request, err := http.NewRequestWithContext(ctx, method, s.ready.HTTP+path, content)
	if err != nil {
		return err
	}
	if body != nil {
		request.Header.Set("Content-Type", "application/json")
	}
	if source != "" {
		request.Header.Set(sourceHeader, source)
	}
	response, err := client.Do(request)
	if err != nil {
		return s.transportError(ctx)
	}
	defer func() { _ = response.Body.Close() }()
	text, err := io.ReadAll(response.Body)
	if err != nil {
		return s.transportError(ctx)
	}
	if response.StatusCode >= http.StatusBadRequest {
		var apiErr struct {
			stepMessage
			Error  string
			Errors []diagnostic
		}
		if err := json.Unmarshal(text, &apiErr); err != nil {
			return err
		}
		if steps, hasSteps := body.(script); hasSteps {
			apiErr.Message = steps.describe(apiErr.stepMessage, apiErr.Errors)
		}
		return &Error{Name: ErrorName(apiErr.Error), Message: apiErr.Message}
	}
	switch result := result.(type) {
	case nil:
		return nil
	case *[]byte:
		*result = text
		return nil
	default:
		return json.Unmarshal(text, result)
	}
}
