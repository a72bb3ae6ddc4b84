package storage

import (
	"context"
	"crypto/tls"
	"crypto/x509"
	"errors"
	"net"
	"sync/atomic"
)

// One failed request does not show whether a store is down or its address is wrong. Earlier answers do.

// answers records whether any request has got an answer other than those of an outage.
type answers struct {
	ofBucket atomic.Bool
	ofStore  *atomic.Bool // may be shared with other buckets
}

// ShareAnswers makes the bucket record its first answer in a value that all buckets of its store have. It must be
// called before the first request.
func (b *Bucket) ShareAnswers(ofStore *atomic.Bool) { b.answers.ofStore = ofStore }

// noteAnswer records the result of a try, which is nil for a success, and completes an error by the earlier results.
func (b *Bucket) noteAnswer(ctx context.Context, e *Error) {
	if e == nil || (e.Status != 0 && !e.Kind.retryable()) {
		b.answers.ofBucket.Store(true)
		b.answers.ofStore.Store(true)
		b.count(ctx, func(c *counters) { c.answered.Store(true) })
		return
	}
	e.neverAnswered = !b.answers.ofStore.Load()
	// Docker and Kubernetes remove the name of a container while it restarts.
	if isUnknownHost(e.Err) && b.answers.ofBucket.Load() {
		e.Kind, e.Advice = Unavailable, ""
	}
}

// Answered reports whether a store has answered any request.
func (t *Tally) Answered() bool { return t.answered.Load() }

// NeverAnswered reports whether the store had not answered any request of its client.
func (e *Error) NeverAnswered() bool { return e.neverAnswered }

// NeverAnswered reports whether an error is that of a store or a catalog which has not answered so far.
func NeverAnswered(err error) bool {
	var e interface{ NeverAnswered() bool }
	return errors.As(err, &e) && e.NeverAnswered()
}

// IsWrongAddress reports whether a connection has failed because its host is unknown, or its certificate is not
// trusted. Waiting does not change that.
func IsWrongAddress(err error) bool {
	return isUnknownHost(err) || errors.As(err, new(*tls.CertificateVerificationError)) ||
		errors.As(err, new(x509.UnknownAuthorityError)) || errors.As(err, new(x509.HostnameError))
}

func isUnknownHost(err error) bool {
	dns, ok := errors.AsType[*net.DNSError](err)
	return ok && dns.IsNotFound
}
