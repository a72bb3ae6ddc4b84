// Package redact removes the secrets of object stores from text that other people read: messages, logs, receipts,
// records and traces.
package redact

import (
	"net/url"
	"os"
	"regexp"
	"strings"
)

// Mark replaces a secret.
const Mark = "REDACTED"

var (
	// parameter matches the query parameters that grant access: the signatures of Azure, S3 and Google, and tokens. The
	// separator may be escaped for JSON or XML. The value ends before punctuation that a message puts after a URL.
	parameter = regexp.MustCompile(`(?i)((?:[?&]|&amp;|\\u0026)` +
		`(?:sig|(?:x-amz-|x-goog-)?signature|x-amz-security-token|access_token|token|upload_id)=)` +
		`[^\s&"'<>\\]*[^\s&"'<>\\:;,.)\]]`)
	// password matches the password of a URL. bucketPassword also allows '/', which secret keys contain: the name of a
	// bucket has no port that could be taken for such a password.
	password       = regexp.MustCompile(`(://[^\s/:@"]*:)[^\s/"]+@`)
	bucketPassword = regexp.MustCompile(`(?i)(\b(?:s3[an]?|gs|azblob)://[^\s/:@"]*:)[^\s@"]+@`)
	// setting matches a credential in JSON, in a list of variables or in a connection string.
	setting = regexp.MustCompile(`(?i)((?:secret_?access_?key|(?:session|access|refresh)_?token|` +
		`client_secret|accountkey)(?:=|"\s*:\s*)["']?)[^\s"',;&]+`)
)

// variables are the environment variables whose values are secret.
var variables = []string{
	"AWS_SECRET_ACCESS_KEY", "AWS_SESSION_TOKEN", "AWS_CONTAINER_AUTHORIZATION_TOKEN",
	"AZURE_STORAGE_KEY", "AZURE_CLIENT_SECRET",
}

// minSecretBytes is the length from which the value of a variable is replaced. Stores issue longer secrets; shorter
// values are those of emulators, and often ordinary words.
const minSecretBytes = 12

// URLs returns text without the signatures, tokens and passwords of the URLs in it. JSON stays valid.
func URLs(text string) string {
	if strings.ContainsAny(text, `?&\`) {
		text = parameter.ReplaceAllString(text, "${1}"+Mark)
	}
	if strings.Contains(text, "@") {
		text = password.ReplaceAllString(text, "${1}"+Mark+"@")
		text = bucketPassword.ReplaceAllString(text, "${1}"+Mark+"@")
	}
	return text
}

// Error returns the error of a library or a server without the credentials that it quotes: those of URLs, of
// settings, and of the environment of this process. errors.Is and errors.As still find the causes.
func Error(err error) error {
	if err == nil {
		return nil
	}
	text := err.Error()
	for _, name := range variables {
		if secret := os.Getenv(name); len(secret) >= minSecretBytes {
			text = strings.NewReplacer(secret, Mark, url.QueryEscape(secret), Mark).Replace(text)
		}
	}
	return &redacted{text: setting.ReplaceAllString(URLs(text), "${1}"+Mark), cause: err}
}

type redacted struct {
	text  string
	cause error
}

func (r *redacted) Error() string { return r.text }
func (r *redacted) Unwrap() error { return r.cause }
