package s3store_test

import (
	"net/http"
	"net/http/httptest"
	"os"
	"path/filepath"
	"strings"
	"testing"

	"github.com/sluice-engine/sluice/storage/s3store"
	"github.com/sluice-engine/sluice/storage/s3test"
)

// The SDK quotes the output of a credential_process that is not JSON.
func TestTheOutputOfACredentialProcessIsNotShown(t *testing.T) {
	server := httptest.NewServer(http.NotFoundHandler())
	defer server.Close()
	s3test.Env(t, server.URL)
	config := filepath.Join(t.TempDir(), "config")
	const profile = "[default]\ncredential_process = echo export AWS_SECRET_ACCESS_KEY=Zq7invented\n"
	if err := os.WriteFile(config, []byte(profile), 0o600); err != nil {
		t.Fatal(err)
	}
	t.Setenv("AWS_CONFIG_FILE", config)
	t.Setenv("AWS_ACCESS_KEY_ID", "")
	t.Setenv("AWS_SECRET_ACCESS_KEY", "")
	_, err := s3store.Open(t.Context(), "lake", s3store.Options{})
	if err == nil || !strings.Contains(err.Error(), "AWS_SECRET_ACCESS_KEY=REDACTED") {
		t.Errorf("got %v, want an error without the key", err)
	}
}
