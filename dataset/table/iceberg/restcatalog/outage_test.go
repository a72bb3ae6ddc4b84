package restcatalog

import (
	"errors"
	"net"
	"net/http"
	"testing"

	"github.com/sluice-engine/sluice/model"
)

func TestOnlyACatalogThatMayReturnHasAnOutage(t *testing.T) {
	unknown := &net.DNSError{IsNotFound: true}
	for _, c := range []struct {
		status        int
		cause         error
		known, outage bool
	}{
		{http.StatusServiceUnavailable, errors.New("connection refused"), false, true},
		{http.StatusServiceUnavailable, unknown, false, false},
		{http.StatusServiceUnavailable, unknown, true, true},
		{http.StatusUnauthorized, nil, true, false},
		{http.StatusNotImplemented, nil, true, false},
	} {
		err := NewError(c.status, "failed").Because(c.cause, c.known)
		if got := model.UnreachedBy(err, nil); (got == model.UnreachedOutage) != c.outage {
			t.Errorf("%+v is %q", c, got)
		}
	}
}
