package azurestore

import (
	"errors"
	"net/http"

	"github.com/Azure/azure-sdk-for-go/sdk/azcore"

	"github.com/sluice-engine/sluice/storage"
	"github.com/sluice-engine/sluice/storage/internal/request"
)

// codes are the error codes that are more precise than their HTTP status, or need advice.
var codes = map[string]struct {
	kind   storage.Kind
	advice string
}{
	"ContainerNotFound":    {storage.NoBucket, "check the container's name and AZURE_STORAGE_ACCOUNT"},
	"BlobArchived":         {storage.Denied, "the blob is archived: rehydrate it first"},
	"BlobBeingRehydrated":  {storage.Denied, "run the job again when the blob has left the archive"},
	"AuthenticationFailed": {storage.Denied, "check the key, or the expiry of the SAS token, and this machine's clock"},
	"AuthorizationFailure": {storage.Denied, "check the credentials, and the firewall of the account"},
	"AuthorizationPermissionMismatch": {storage.Denied,
		"an identity needs the role Storage Blob Data Reader, a SAS token the permissions r and l"},
}

// classify converts an error of the SDK. The SDK's text for an answer is not used: it quotes the request and the body.
func classify(err error) error {
	var answer *azcore.ResponseError
	if !errors.As(err, &answer) {
		return request.WithoutURL(err) // transport and identity have classified theirs; others are of a damaged answer
	}
	e := &storage.Error{Kind: storage.KindOfStatus(answer.StatusCode), Status: answer.StatusCode, Code: answer.ErrorCode,
		Err: errors.New(http.StatusText(answer.StatusCode))}
	if known, ok := codes[e.Code]; ok {
		e.Kind, e.Advice = known.kind, known.advice
	}
	return e
}
