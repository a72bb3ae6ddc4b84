package s3store

import (
	"errors"
	"net/http"

	awshttp "github.com/aws/aws-sdk-go-v2/aws/transport/http"
	"github.com/aws/smithy-go"

	"github.com/sluice-engine/sluice/storage"
	"github.com/sluice-engine/sluice/storage/internal/request"
)

// codes are the error codes of stores that are more precise than their HTTP status.
var codes = map[string]storage.Kind{
	"NoSuchKey": storage.NotFound, "NotFound": storage.NotFound,
	"NoSuchBucket": storage.NoBucket,
	"NoSuchUpload": storage.NoUpload,
	"InvalidPart":  storage.BadParts, "InvalidPartOrder": storage.BadParts, "EntityTooSmall": storage.BadParts,
	"PreconditionFailed": storage.Precondition,
	"InvalidRange":       storage.Changed,

	"SlowDown": storage.Throttled, "SlowDownRead": storage.Throttled, "SlowDownWrite": storage.Throttled,
	"ServiceUnavailable": storage.Throttled, "TooManyRequests": storage.Throttled, "Throttling": storage.Throttled,
	"ThrottlingException": storage.Throttled, "RequestLimitExceeded": storage.Throttled,
	"RequestThrottled": storage.Throttled, "BandwidthLimitExceeded": storage.Throttled,
	"InternalError": storage.Unavailable, "RequestTimeout": storage.Unavailable,
	// The bytes were damaged in transit, or the request was truncated.
	"BadDigest": storage.Unavailable, "IncompleteBody": storage.Unavailable,
	"XAmzContentSHA256Mismatch":  storage.Unavailable,
	"ConditionalRequestConflict": storage.Conflict, "OperationAborted": storage.Conflict,

	"AccessDenied": storage.Denied, "AllAccessDisabled": storage.Denied, "AccountProblem": storage.Denied,
	"InvalidAccessKeyId": storage.Denied, "SignatureDoesNotMatch": storage.Denied, "InvalidToken": storage.Denied,
	"ExpiredToken": storage.Denied, "RequestTimeTooSkewed": storage.Denied, "InvalidObjectState": storage.Denied,
	"QuotaExceeded": storage.Full, "XMinioStorageFull": storage.Full, "StorageFull": storage.Full,
	"XAmzQuotaExceeded": storage.Full, "InsufficientStorage": storage.Full, "EntityTooLarge": storage.TooLarge,
	"NotImplemented": storage.Unsupported, "MethodNotAllowed": storage.Unsupported,
}

// advice has explanations for error codes that are hard to understand.
var advice = map[string]string{
	"InvalidAccessKeyId":                 "check AWS_ACCESS_KEY_ID or the profile",
	"SignatureDoesNotMatch":              "check AWS_SECRET_ACCESS_KEY or the profile",
	"InvalidToken":                       "check AWS_SESSION_TOKEN or the profile",
	"InvalidTokenId":                     "check AWS_SESSION_TOKEN or the profile",
	"ExpiredToken":                       "get new credentials and run the job again",
	"RequestTimeTooSkewed":               "set this machine's clock",
	"InvalidObjectState":                 "the object is archived: restore it first",
	"PermanentRedirect":                  "the bucket is in another region: set AWS_REGION",
	"AuthorizationHeaderMalformed":       "the bucket is in another region: set AWS_REGION",
	"IllegalLocationConstraintException": "the bucket is in another region: set AWS_REGION",
}

// classify converts an error of the SDK to an *storage.Error.
func classify(err error) error {
	if err == nil {
		return nil
	}
	e := &storage.Error{Err: err}
	var resp *awshttp.ResponseError
	if errors.As(err, &resp) && resp.Response != nil {
		e.Status = resp.HTTPStatusCode()
	}
	if api, ok := errors.AsType[smithy.APIError](err); ok {
		e.Code = api.ErrorCode()
		e.Err = text(api)
		e.Advice = advice[e.Code]
	}
	if e.Status == http.StatusNotFound && !isOwn(resp.Response.Header, err) {
		return storage.ForeignNotFound()
	}
	e.Region = regionHint(resp)
	if e.Region != "" {
		e.Advice = "the bucket is in region " + e.Region + ": set AWS_REGION=" + e.Region
	}
	var cut *smithy.DeserializationError
	kind, known := codes[e.Code]
	switch {
	case clockWasWrong(resp):
		e.Kind = storage.Unavailable
	case known:
		e.Kind = kind
	case errors.As(err, &cut) && e.Status != http.StatusForbidden && e.Status != http.StatusUnauthorized:
		e.Kind = storage.Unavailable // the status of a truncated answer is not reliable
	case e.Status != 0:
		e.Kind = storage.KindOfStatus(e.Status)
	default:
		return connection(e)
	}
	return e
}

// isOwn reports whether an answer with the status 404 has the request id or the error body of a store. The SDK makes up
// a code and a message for any other body.
func isOwn(header http.Header, err error) bool {
	api, parsed := errors.AsType[smithy.APIError](err)
	switch {
	case header.Get("X-Amz-Request-Id") != "":
		return true
	case !parsed || api.ErrorCode() == "" || api.ErrorCode() == "UnknownError":
		return false
	}
	return api.ErrorCode() != "NotFound" || (api.ErrorMessage() != "" && api.ErrorMessage() != "Not Found")
}

// text returns the store's message without the text that the SDK adds.
func text(api smithy.APIError) error {
	if api.ErrorMessage() == "" {
		return errors.New("the store did not report the reason")
	}
	return errors.New(api.ErrorMessage())
}

// connection classifies an error without an answer.
func connection(e *storage.Error) error {
	lost := request.Unanswered(e.Err, "AWS_ENDPOINT_URL", "AWS_CA_BUNDLE or SSL_CERT_FILE")
	lost.Code = e.Code
	return lost
}
