package azurestore

import (
	"cmp"
	"encoding/xml"
	"errors"
	"net/http"
	"regexp"
	"strings"

	"github.com/Azure/azure-sdk-for-go/sdk/azcore"
	"github.com/Azure/azure-sdk-for-go/sdk/azcore/runtime"

	"github.com/sluice-engine/sluice/storage"
	"github.com/sluice-engine/sluice/storage/internal/request"
)

// codes are the error codes that are more precise than their HTTP status, or need advice.
var codes = map[string]struct {
	kind   storage.Kind
	advice string
}{
	"ContainerNotFound":   {storage.NoBucket, "check the container's name and AZURE_STORAGE_ACCOUNT"},
	"InvalidResourceName": {storage.Invalid, "a container's name has 3 to 63 lower-case letters, digits and hyphens"},
	"BlobArchived":        {storage.Denied, "the blob is archived: rehydrate it first"},
	"BlobBeingRehydrated": {storage.Denied, "run the job again when the blob has left the archive"},
	"AuthenticationFailed": {storage.Denied,
		"check AZURE_STORAGE_KEY, or the expiry of the SAS token, and this machine's clock"},
	"AuthorizationFailure": {storage.Denied,
		"check AZURE_STORAGE_KEY or AZURE_STORAGE_SAS_TOKEN, and the firewall of the account"},

	"OperationTimedOut": {storage.Throttled, ""}, // 500, from a partition of the account that is at its limit
	// The status of a missing feature can be 409.
	"FeatureNotYetSupportedForHierarchicalNamespaceAccounts": {storage.Unsupported, ""},
	"FeatureVersionMismatch":                                 {storage.Unsupported, ""},

	"BlobAlreadyExists": {storage.Precondition, ""},
	"InvalidBlockList":  {storage.BadParts, ""},
	"InvalidBlockId":    {storage.BadParts, ""},
	"Md5Mismatch":       {storage.Unavailable, ""}, // the block was damaged in transit
	// Their status is 409 or 412, but neither a repetition nor another ETag helps.
	"LeaseIdMissing":              {storage.Denied, "another program has leased the blob: end it, or break the lease"},
	"SnapshotsPresent":            {storage.Denied, "delete the snapshots of the blob first"},
	"BlobImmutableDueToPolicy":    {storage.Denied, "an immutability policy protects the blob until it expires"},
	"BlobImmutableDueToLegalHold": {storage.Denied, "a legal hold protects the blob until it is released"},
	"ContainerBeingDeleted":       {storage.NoBucket, "create the container again"},
	"ContainerDisabled":           {storage.Denied, "ask the administrator of the account to enable the container"},
}

// rightsAdvice is for all other refusals.
const rightsAdvice = "an identity needs the role Storage Blob Data Reader to read, and Storage Blob Data Contributor " +
	"to write; AZURE_STORAGE_SAS_TOKEN needs the permissions rl to read, and rwdl to write"

// classify converts an error of the SDK. The SDK's text for an answer is not used: it quotes the request and the body.
func classify(err error) error {
	var answer *azcore.ResponseError
	if !errors.As(err, &answer) {
		return request.WithoutURL(err) // transport and identity have classified theirs; others are of a damaged answer
	}
	if answer.StatusCode == http.StatusNotFound && !isOwn(answer.RawResponse) {
		return storage.ForeignNotFound()
	}
	e := &storage.Error{Kind: storage.KindOfStatus(answer.StatusCode), Status: answer.StatusCode, Code: answer.ErrorCode,
		Err: errors.New(cmp.Or(explanation(answer.RawResponse), http.StatusText(answer.StatusCode)))}
	e.Renewed = e.Status == http.StatusUnauthorized // the SDK has dropped the token of the identity
	if known, ok := codes[e.Code]; ok {
		e.Kind, e.Advice = known.kind, known.advice
	} else if e.Kind == storage.Denied {
		e.Advice = rightsAdvice
	}
	return e
}

// isOwn reports whether an answer has the headers or the error body of Azure. The code of the SDK does not show that,
// because it is also taken from the bodies of other servers.
func isOwn(resp *http.Response) bool {
	if resp.Header.Get("X-Ms-Error-Code") != "" || resp.Header.Get("X-Ms-Request-Id") != "" {
		return true
	}
	var report struct{ Code string }
	body, err := runtime.Payload(resp)
	return err == nil && xml.Unmarshal(body, &report) == nil && report.Code != ""
}

// signedText matches the parts of an explanation that repeat the signature of a request, or what was signed.
var signedText = regexp.MustCompile(`(?is) '[A-Za-z0-9+/]{40,}=*'|\s*(Server used following )?string to sign.*`)

// explanation returns what the body of an answer states about an error, in one line; "" if it states nothing. The value
// of a parameter is left out, because it can be a signature.
func explanation(resp *http.Response) string {
	var report struct {
		Message, AuthenticationErrorDetail, Reason  string
		HeaderName, HeaderValue, QueryParameterName string
	}
	if resp == nil {
		return ""
	}
	if body, err := runtime.Payload(resp); err != nil || xml.Unmarshal(body, &report) != nil {
		return ""
	}
	text, _, _ := strings.Cut(report.Message, "RequestId:")
	text += " " + signedText.ReplaceAllString(report.AuthenticationErrorDetail, "") + " " + report.Reason
	if strings.EqualFold(report.HeaderName, "x-ms-version") {
		report.HeaderName += ": " + report.HeaderValue
	}
	if name := cmp.Or(report.HeaderName, report.QueryParameterName); name != "" {
		text += " (" + name + ")"
	}
	return strings.TrimSuffix(strings.Join(strings.Fields(text), " "), ".")
}
