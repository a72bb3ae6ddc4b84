// Package echo removes the credentials of a request from the answer of a server that repeats them.
package echo

import (
	"bytes"
	"cmp"
	"encoding/base64"
	"encoding/json"
	"html"
	"io"
	"net/http"
	"net/url"
	"regexp"
	"slices"
	"strconv"
	"strings"

	"github.com/sluice-engine/sluice/internal/redact"
)

var (
	secretHeader    = regexp.MustCompile(`(?i)(authorization|token|api-?key|customer-key|encryption-key)$`)
	secretParameter = regexp.MustCompile(
		`(?i)^(sig|password|.*(signature|secret|assertion)|(access|refresh|subject|x-amz-security)[_-]token)$`)
	// longPart matches a part of a token that is the same however a server escapes the rest, and is too long for a word.
	longPart = regexp.MustCompile(`[0-9A-Za-z]{16,}`)
)

const (
	// minBytes is the length of the shortest secret that Without removes. A shorter one would match unrelated words.
	minBytes = 4
	// minBytesInBody is that for a body that has yet to be parsed, whose keys and error codes must stay.
	minBytesInBody = 8
	// maxBodyBytes is more than any client keeps of an error.
	maxBodyBytes = 1 << 20
)

// Without returns a text without some secrets, also if they are escaped for a URL, JSON, XML or Go.
func Without(text string, secrets ...string) string {
	var forms []string
	for _, secret := range secrets {
		if len(secret) < minBytes {
			continue
		}
		inJSON, _ := json.Marshal(secret) // a string has no errors
		forms = append(forms, secret, url.QueryEscape(secret), html.EscapeString(secret),
			strings.ReplaceAll(secret, "/", `\/`), unquoted(string(inJSON)), unquoted(strconv.Quote(secret)))
		forms = append(forms, longPart.FindAllString(secret, -1)...)
	}
	slices.SortStableFunc(forms, func(a, b string) int { return len(b) - len(a) }) // the whole before its parts
	for _, form := range forms {
		text = strings.ReplaceAll(text, form, redact.Mark)
	}
	return text
}

func unquoted(s string) string { return s[1 : len(s)-1] }

// InHeader returns the secrets in the value of a header with a credential.
func InHeader(value string) []string {
	scheme, credential, hasScheme := strings.Cut(value, " ")
	if _, signature, signed := strings.Cut(credential, "Signature="); signed {
		return []string{signature} // the rest names the key and the region, which errors should show
	}
	if !hasScheme {
		return []string{value}
	}
	secrets := []string{credential}
	if login, err := base64.StdEncoding.DecodeString(credential); err == nil && strings.EqualFold(scheme, "Basic") {
		user, password, _ := strings.Cut(string(login), ":")
		plain, _ := url.QueryUnescape(password) // OAuth escapes it
		secrets = append(secrets, cmp.Or(password, user), plain)
	}
	return secrets
}

// inRequest returns the secrets in the headers, the URL and the form of a request.
func inRequest(r *http.Request) (secrets []string) {
	for name, values := range r.Header {
		for _, value := range values {
			if secretHeader.MatchString(name) {
				secrets = append(secrets, InHeader(value)...)
			}
		}
	}
	for _, parameters := range []url.Values{r.URL.Query(), formOf(r)} {
		for name, values := range parameters {
			if secretParameter.MatchString(name) {
				secrets = append(secrets, values...)
			}
		}
	}
	return slices.DeleteFunc(secrets, func(s string) bool { return len(s) < minBytesInBody })
}

// formOf returns the form that a request has sent, such as one for a token; nil if it has none.
func formOf(r *http.Request) url.Values {
	if r.GetBody == nil || !strings.HasPrefix(r.Header.Get("Content-Type"), "application/x-www-form-urlencoded") {
		return nil
	}
	body, err := r.GetBody()
	if err != nil {
		return nil
	}
	defer func() { _ = body.Close() }() // it is a copy in memory
	text, _ := io.ReadAll(body)
	form, _ := url.ParseQuery(string(text)) // it returns the valid fields in any case
	return form
}

// Transport is an http.Transport whose answers pass through Clean.
type Transport struct{ *http.Transport }

// RoundTrip implements http.RoundTripper.
func (t Transport) RoundTrip(r *http.Request) (*http.Response, error) {
	return Clean(t.Transport.RoundTrip(r))
}

// Clean removes the credentials of a request from the status and the body of its answer, unless that reports a success.
// Libraries then can't quote them, however they shorten or escape the text.
func Clean(answer *http.Response, err error) (*http.Response, error) {
	if err != nil || answer.StatusCode < http.StatusMultipleChoices || answer.Request == nil {
		return answer, err
	}
	if secrets := inRequest(answer.Request); len(secrets) > 0 {
		answer.Status = Without(answer.Status, secrets...)
		answer.Body = &cleanBody{ReadCloser: answer.Body, secrets: secrets}
	}
	return answer, nil
}

// cleanBody reads the whole body at the first call, since a secret can span two reads.
type cleanBody struct {
	io.ReadCloser
	secrets []string
	text    *bytes.Buffer
	err     error // follows the text
}

func (b *cleanBody) Read(p []byte) (int, error) {
	if b.text == nil {
		var raw []byte
		raw, b.err = io.ReadAll(io.LimitReader(b.ReadCloser, maxBodyBytes))
		b.text = bytes.NewBufferString(Without(string(raw), b.secrets...))
	}
	if b.text.Len() == 0 && b.err != nil {
		return 0, b.err
	}
	return b.text.Read(p)
}
