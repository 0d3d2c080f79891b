package klamm

import (
	"cmp"
	"context"
	"fmt"
	"os"
	"strconv"
	"strings"
	"time"
)

const timeoutVariable = "KLAMM_TIMEOUT_SECONDS"

// callTimeout returns the timeout of a call.
func callTimeout() (time.Duration, error) {
	given := cmp.Or(os.Getenv(timeoutVariable), "60")
	seconds, err := strconv.Atoi(given)
	if err != nil || seconds < 1 || seconds > 86_400 {
		message := fmt.Sprintf("%s is set to %q; expected a whole number from 1 to 86400", timeoutVariable, given)
		return 0, &Error{Name: "START_FAILED", Message: message}
	}
	return time.Duration(seconds) * time.Second, nil
}

// requestContext returns a context that is canceled when a request times out. The caller chooses how long
// steps, waits and clock advances take, so those run for as long as the cluster responds to other requests.
func (s *klammProcess) requestContext(path string) (context.Context, context.CancelFunc) {
	isLong := path == "/v1/steps" || path == "/v1/steps/play" || path == "/v1/clock/advance" || path == "/v1/tests"
	hasOwnTimeout := strings.Contains(path, "timeout=") || strings.HasSuffix(path, "/poll") || strings.HasSuffix(path, "/produce")
	if !isLong && !hasOwnTimeout {
		message := fmt.Sprintf("the cluster did not respond within %v (set %s to wait longer)", s.timeout, timeoutVariable)
		return context.WithTimeoutCause(context.Background(), s.timeout, &Error{Name: "CLUSTER_DEAD", Message: message})
	}
	ctx, cancel := context.WithCancelCause(context.Background())
	go func() {
		for {
			select {
			case <-ctx.Done():
				return
			case <-time.After(s.timeout):
				if err := s.send("GET", "/v1/cluster", nil, nil); err != nil {
					cancel(err)
				}
			}
		}
	}()
	return ctx, func() { cancel(nil) }
}

// transportError explains why a request got no response.
func (s *klammProcess) transportError(ctx context.Context) error {
	if cause := context.Cause(ctx); cause != nil {
		return cause
	}
	return &Error{Name: "CLUSTER_DEAD", Message: s.diagnose()}
}
