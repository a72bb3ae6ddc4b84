// Package grant describes access to objects that does not come from the environment of the process, such as the
// credentials that a catalog hands out for a table.
package grant

import (
	"context"
	"time"

	"github.com/sluice-engine/sluice/storage"
)

// Source grants access to some objects. Its method may be called concurrently, and sends no request.
type Source interface {
	// Grant returns the access to an object, or to the objects below a prefix; nil if the source has none.
	Grant(storage.URL) *Grant
}

// Grant is the access to some objects of one bucket.
type Grant struct {
	// Name is equal for grants that can replace each other.
	Name string
	// Root is the key of the object or directory to which the grant applies. The longest root takes precedence.
	Root string
	// Endpoint, Region and PathStyle replace the settings of the environment unless they are zero. Azure has none of
	// them, and Google only the first.
	Endpoint, Region string
	PathStyle        *bool
	// Keys returns valid keys. It may be called concurrently. nil stands for the keys of the environment.
	Keys func(context.Context) (Keys, error)
	// Refused, which may be nil, reports that the store has refused a token, so that the next call of Keys renews it.
	Refused func(token string)
	// Identity applies to S3.
	Identity
	// AccountKey is the shared key of an Azure account. It applies if Keys is nil.
	AccountKey string
	// Caveat names the settings for these objects that are not supported. It is added to the errors of refused requests.
	Caveat string
}

// Identity selects with which keys requests to S3 are signed.
type Identity struct {
	// Profile replaces AWS_PROFILE.
	Profile string
	// Role is the ARN of a role that is assumed with the keys, and Session the name of its sessions.
	Role, Session string
	// Anonymous sends unsigned requests, for public buckets.
	Anonymous bool
}

// Keys are credentials.
type Keys struct {
	// ID and Secret are set for S3.
	ID, Secret string
	// Token is the session token of S3, the access token of Google, or the SAS token of Azure.
	Token string
	// Renew is the time from which Grant.Keys returns newer keys; zero if they do not expire.
	Renew time.Time
}

// String returns a text without the secrets.
func (k Keys) String() string { return "keys " + k.ID }
