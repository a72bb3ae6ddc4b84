package s3store

import (
	"errors"
	"net/http"
	"time"

	awshttp "github.com/aws/aws-sdk-go-v2/aws/transport/http"
	"github.com/aws/aws-sdk-go-v2/service/s3"

	"github.com/sluice-engine/sluice/storage"
)

// The region of a bucket, the clock of the store, and whether the host name must contain the bucket's name are learned
// from the store's answers. A request that was refused for one of these reasons is repeated in the required form.

// api returns the client for the region and the style that are currently known.
func (s *Store) api() *s3.Client { return s.client.Load() }

// fail classifies an error. If the store's answer allows the next try to avoid the error, it is retryable.
func (s *Store) fail(cause error) error {
	err := classify(cause)
	var e *storage.Error
	if !errors.As(err, &e) {
		return err
	}
	adapted := s.moveTo(e.Region) || (e.Code == hostStyleOnly && s.useHostStyle())
	if adapted {
		e.Kind, e.Advice = storage.Unavailable, ""
	} else {
		s.renewAfter(e, cause)
	}
	if e.Kind == storage.Denied && s.search.source != nil {
		s.refusedUnsigned(e)
	}
	return err
}

// moveTo sends further requests to another region. It reports whether the region changed.
func (s *Store) moveTo(region string) bool {
	old := s.api()
	if region == "" || region == old.Options().Region {
		return false
	}
	s.client.CompareAndSwap(old, s3.New(old.Options(), func(o *s3.Options) { o.Region = region }))
	return true
}

// hostStyleOnly is the error code of stores that refuse a bucket's name in the path.
const hostStyleOnly = "SecondLevelDomainForbidden"

func (s *Store) useHostStyle() bool {
	old := s.api()
	if !old.Options().UsePathStyle {
		return false
	}
	s.client.CompareAndSwap(old, s3.New(old.Options(), func(o *s3.Options) { o.UsePathStyle = false }))
	return true
}

// maxSkew is the largest accepted difference between clocks. Stores refuse requests that are signed 15 minutes too
// early or too late.
const maxSkew = 10 * time.Minute

// clockWasWrong reports whether a store refused a request because its clock differs from the local one. The SDK signs
// the next request by the store's clock.
func clockWasWrong(resp *awshttp.ResponseError) bool {
	if resp == nil || resp.Response == nil || resp.HTTPStatusCode() != http.StatusForbidden {
		return false
	}
	at, err := http.ParseTime(resp.Response.Header.Get("Date"))
	return err == nil && time.Until(at).Abs() > maxSkew
}

// regionHint returns the region of the bucket in an answer, if the request was sent to another one.
func regionHint(resp *awshttp.ResponseError) string {
	if resp == nil || resp.Response == nil {
		return ""
	}
	switch resp.HTTPStatusCode() {
	case http.StatusMovedPermanently, http.StatusTemporaryRedirect, http.StatusBadRequest:
		return resp.Response.Header.Get("x-amz-bucket-region")
	}
	return ""
}
