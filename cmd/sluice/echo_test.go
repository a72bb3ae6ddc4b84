package main

import (
	"fmt"
	"net/http"
	"net/http/httptest"
	"path/filepath"
	"strings"
	"testing"
)

// The token is in a file, so its value is not known from the environment.
func TestAStoreThatRepeatsATokenDoesNotMakeUsPrintIt(t *testing.T) {
	server := httptest.NewServer(http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) {
		w.WriteHeader(http.StatusForbidden)
		_, _ = fmt.Fprintf(w, "<Error><Code>AccessDenied</Code><Message>not valid: %s</Message></Error>",
			r.Header.Get("X-Amz-Security-Token"))
	}))
	defer server.Close()
	credentials := filepath.Join(t.TempDir(), "credentials")
	writeFile(t, credentials, "[default]\naws_access_key_id=a\naws_secret_access_key=b\naws_session_token=hidden/Zm9v+1\n")
	for name, value := range map[string]string{
		"AWS_ENDPOINT_URL": server.URL, "AWS_EC2_METADATA_DISABLED": "true", "AWS_REGION": "us-east-1",
		"AWS_SHARED_CREDENTIALS_FILE": credentials, "AWS_ACCESS_KEY_ID": "", "AWS_SECRET_ACCESS_KEY": "", "AWS_PROFILE": "",
	} {
		t.Setenv(name, value)
	}
	r := sluice(t, "head", "s3://lake/mart/")
	if text := strings.Join(strings.Fields(r.stderr), " "); !strings.Contains(text, "not valid: REDACTED") {
		t.Errorf("got %+v, want the message without the token", r)
	}
}
