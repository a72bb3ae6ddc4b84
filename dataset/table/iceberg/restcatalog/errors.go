package restcatalog

import (
	"errors"
	"fmt"
	"net/http"
	"slices"
	"strings"
	"time"

	"github.com/sluice-engine/sluice/internal/redact"
	"github.com/sluice-engine/sluice/internal/redact/echo"
	"github.com/sluice-engine/sluice/model"
	"github.com/sluice-engine/sluice/storage"
)

// statusTokenExpired is the status with which the specification reports an expired token.
const statusTokenExpired = 419

// Error is the cause of the failure of a request. Its text contains no secrets.
type Error struct {
	// Sent reports that the request may have reached the catalog.
	Sent bool
	// Status is that of the answer; 0 if none has arrived.
	Status int
	text   string

	// overloaded reports that the answer asks for a pause, and retryAfter is its length if it states one.
	overloaded bool
	retryAfter time.Duration
	// exhausted reports that the request has waited for the catalog as long as it may.
	exhausted bool
	// wrongAddress reports an unknown host or an untrusted certificate, and known that the catalog has answered before.
	wrongAddress, known bool
}

// NewError returns the error of another kind of catalog, with the status that a REST catalog would answer. The status 0
// states that nothing was sent.
func NewError(status int, text string) *Error {
	return &Error{Sent: status != 0, Status: status, text: text}
}

// Because records the error of the driver, and whether the catalog has answered before.
func (e *Error) Because(cause error, known bool) *Error {
	e.wrongAddress, e.known = storage.IsWrongAddress(cause), known
	return e
}

// Unreached classifies the failure for model.UnreachedBy. The name of a host that has answered can be missing while its
// container restarts. An overloaded catalog has been waited for already.
func (e *Error) Unreached() model.Unreached {
	if e.Transient() && e.Status != http.StatusNotImplemented && (e.known || !e.wrongAddress) {
		return model.UnreachedOutage
	}
	return ""
}

// NeverAnswered is for storage.NeverAnswered.
func (e *Error) NeverAnswered() bool { return !e.known }

func (e *Error) Error() string { return e.text }

// Transient reports whether the same request may succeed later.
func (e *Error) Transient() bool {
	return !e.exhausted && (e.Unanswered() || e.Status == http.StatusTooManyRequests)
}

// Unanswered reports whether the catalog may have executed the request, or may still execute it.
func (e *Error) Unanswered() bool {
	refused := e.Status >= 300 && e.Status < 500 && e.Status != http.StatusRequestTimeout
	return e.Sent && !refused
}

// IsRefusedLogin reports whether an error is that of a catalog which does not accept the credentials of the client.
func IsRefusedLogin(err error) bool {
	e, failed := errors.AsType[*Error](err)
	return failed && e.unauthenticated()
}

// IsOutage reports whether an error is that of a catalog which did not answer, or was overloaded.
func IsOutage(err error) bool {
	e, failed := errors.AsType[*Error](err)
	return failed && (e.exhausted || e.Transient())
}

func (e *Error) unauthenticated() bool {
	return e.Status == http.StatusUnauthorized || e.Status == statusTokenExpired
}

// StatusOf returns the status of the answer that has caused an error; 0 for none.
func StatusOf(err error) int {
	if e, ok := errors.AsType[*Error](err); ok {
		return e.Status
	}
	return 0
}

// failure returns a failure whose cause is e, with an explanation and without secrets. It is of ReasonUser, unless the
// catalog has stayed overloaded.
func (c *Client) failure(action string, e *Error) error {
	const maxTextBytes = 1000
	text := c.withoutSecrets(e.text)
	if len(text) > maxTextBytes {
		text = strings.ToValidUTF8(text[:maxTextBytes], "") + "..."
	}
	switch {
	case e.unauthenticated():
		text = fmt.Sprintf("the client is not authenticated (%d, %s). Set token, credential, auth.type or "+
			"rest.sigv4-enabled for a name in ~/%s, and give that name to --catalog", e.Status, text, configFile)
	case e.Status == http.StatusForbidden:
		text = fmt.Sprintf("the client lacks the right (403, %s)", text)
	case e.Status != 0:
		text = fmt.Sprintf("the answer is %d, %s", e.Status, text)
	case e.Sent:
		text = "it cannot be reached: " + text
	}
	reason := model.ReasonUser
	if e.exhausted {
		reason = model.ReasonIO
	}
	return model.Failf(reason, "catalog %s: cannot %s: %w", c.config.URI, action,
		&Error{Sent: e.Sent, Status: e.Status, text: text, exhausted: e.exhausted, wrongAddress: e.wrongAddress,
			known: c.session.Load() != nil})
}

// withoutSecrets removes the secrets from a text. A server can repeat those that it has received.
func (c *Client) withoutSecrets(text string) string {
	secrets := c.auth.secrets()
	for key, value := range c.config.properties {
		if _, second, _ := strings.Cut(value, ":"); isSecret(key) {
			secrets = append(append(secrets, value, second), echo.InHeader(value)...)
		}
	}
	return redact.Error(errors.New(echo.Without(text, secrets...))).Error()
}

func isSecret(key string) bool {
	words := []string{"token", "credential", "secret", "password", "header.", "account-key", "account.key"}
	return !strings.HasSuffix(key, "-url") && !strings.HasSuffix(key, "-path") &&
		slices.ContainsFunc(words, func(word string) bool { return strings.Contains(key, word) })
}
