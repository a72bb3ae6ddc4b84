package storage

import (
	"errors"
	"io"
	"net/url"
	"strings"
	"testing"
)

func TestTheEndOfAConnectionIsNotThatOfAFile(t *testing.T) {
	for _, end := range []error{io.EOF, io.ErrUnexpectedEOF} {
		err := failure(asError(&url.Error{Op: "Get", URL: "http://localhost/a.csv", Err: end}))
		if errors.Is(err, end) || !IsKind(err, Unavailable) || !strings.Contains(err.Error(), end.Error()) {
			t.Errorf("%v must be an outage that only names its cause", err)
		}
	}
}
