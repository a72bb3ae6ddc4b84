package transport

import (
	"context"
	"errors"
	"fmt"
	"regexp"
	"strings"
	"time"

	"github.com/sluice-engine/sluice/model"
)

// dialNoise matches the text that gRPC adds around the error message of the kernel.
var dialNoise = regexp.MustCompile(
	`connection error: desc = "(?:transport: )?(?:Error while dialing: |[Ee]rror reading server preface: )?(?:dial tcp \S+: )?(?:connect: )?(.*)"`)

// Explain returns an error of an RPC with a text for users: which server was called, and what failed. within is the
// timeout of the call. Failures of jobs are returned unchanged. errors.Is and errors.As give the same results as for
// the original error.
func Explain(who string, within time.Duration, err error) error {
	if err == nil {
		return nil
	}
	var f *model.Failure
	if errors.As(err, &f) || errors.Is(err, ErrNoJob) || errors.Is(err, context.Canceled) {
		return err
	}
	var none *NotLeader
	if errors.As(err, &none) {
		text := "no coordinator leads the cluster: more than half of the coordinators must run and reach each other"
		if none.Leader != "" {
			text = none.Error()
		}
		return &callError{text: who + ": " + text, err: err}
	}
	text := dialNoise.ReplaceAllString(err.Error(), "$1")
	text = strings.TrimPrefix(text, "last connection error: ")
	if strings.Contains(err.Error(), "preface") {
		text = ErrUnavailable.Error() + ": the server closed the connection; if it uses TLS, give --tls-ca"
	}
	if strings.HasSuffix(text, "connection refused") {
		text += "; check that the address is right, and that the process is running"
	}
	if errors.Is(err, context.DeadlineExceeded) {
		text = fmt.Sprintf("no answer within %.0f s", within.Seconds())
	}
	if !errors.Is(err, ErrUnavailable) {
		who += ":"
	}
	return &callError{text: who + " " + text, err: err}
}

// callError is an error with another text.
type callError struct {
	text string
	err  error
}

func (e *callError) Error() string { return e.text }
func (e *callError) Unwrap() error { return e.err }
