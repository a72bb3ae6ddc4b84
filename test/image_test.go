//sluice:part deployment

package e2e

import (
	"encoding/pem"
	"fmt"
	"net/http/httptest"
	"net/http/httputil"
	"net/url"
	"os"
	"os/exec"
	"path/filepath"
	"strings"
	"testing"

	"github.com/sluice-engine/sluice/storage/s3test"
)

// secureLake starts an S3 server with HTTPS on the loopback interface. Its certificate is not signed by a public
// authority; it is in the file ca.pem of dir. It returns the environment for its clients, without the variable that
// specifies this file.
func secureLake(t *testing.T, dir string) (bucket string, env []string) {
	t.Helper()
	server := s3test.Start(t)
	server.Bucket(t, "lake")
	to, err := url.Parse(server.URL)
	if err != nil {
		t.Fatal(err)
	}
	proxy := httptest.NewTLSServer(&httputil.ReverseProxy{Rewrite: func(r *httputil.ProxyRequest) {
		r.SetURL(to)
		r.Out.Host = r.In.Host // the signature of the request includes the host
	}})
	t.Cleanup(proxy.Close)
	authority := pem.EncodeToMemory(&pem.Block{Type: "CERTIFICATE", Bytes: proxy.Certificate().Raw})
	if err := os.WriteFile(filepath.Join(dir, "ca.pem"), authority, 0o644); err != nil {
		t.Fatal(err)
	}
	return filepath.Join(server.Dir, "lake"), []string{
		"AWS_ENDPOINT_URL=" + proxy.URL, "AWS_EC2_METADATA_DISABLED=true", "AWS_REGION=" + s3test.Region,
		"AWS_ACCESS_KEY_ID=" + s3test.AccessKey, "AWS_SECRET_ACCESS_KEY=" + s3test.SecretKey,
	}
}

// TestStoreWithItsOwnAuthority specifies the certificate authority of a store with each of the two variables, and
// without one.
func TestStoreWithItsOwnAuthority(t *testing.T) {
	t.Parallel()
	dir := t.TempDir()
	_, env := secureLake(t, dir)
	for _, v := range env {
		name, value, _ := strings.Cut(v, "=")
		setenv(t, name, value)
	}
	setenv(t, "AWS_CA_BUNDLE", "") // remove the machine's own setting
	in := filepath.Join(dir, "in.csv")
	if err := os.WriteFile(in, []byte("id\n1\n"), 0o644); err != nil {
		t.Fatal(err)
	}
	r := sluice(t, "repartition", in, "-n", "1", "--out", "s3://lake/none")
	if r.code == 0 || !strings.Contains(r.stderr, "AWS_CA_BUNDLE or SSL_CERT_FILE") {
		t.Errorf("a certificate of an unknown authority:\n%s", r)
	}
	for _, name := range []string{"SSL_CERT_FILE", "AWS_CA_BUNDLE"} {
		t.Run(name, func(t *testing.T) {
			setenv(t, name, filepath.Join(dir, "ca.pem"))
			mustSluice(t, "repartition", in, "-n", "1", "--out", "s3://lake/"+name)
		})
	}
}

// TestImageNeedsOnlyData runs the container image with only a mounted directory: as its own user, as another user with
// a read-only root, with little memory, and with a store whose certificate authority is in a file of the directory.
func TestImageNeedsOnlyData(t *testing.T) {
	composeRoot(t)
	data := t.TempDir()
	if err := os.CopyFS(filepath.Join(data, "landing"), os.DirFS(events(t, 100_000, 50))); err != nil {
		t.Fatal(err)
	}
	if err := os.Chmod(data, 0o777); err != nil { // the container's user does not exist on this machine
		t.Fatal(err)
	}
	as := func(user string) string {
		if uid := os.Getuid(); uid != 0 { // files must belong to the user of the tests, who removes them
			user = fmt.Sprintf("%d:%d", uid, os.Getgid())
		}
		return "--user=" + user
	}
	bucket, env := secureLake(t, data)
	store := []string{as("65532:65532"), "--network=host", "--env=SSL_CERT_FILE=/data/ca.pem"}
	for _, v := range env {
		store = append(store, "--env="+v)
	}
	for _, c := range []struct {
		name, out string
		docker    []string
	}{
		{"plain", "/data/plain", []string{as("65532:65532")}},
		{"read-only", "/data/read-only", []string{as("1000:1000"), "--read-only", "--tmpfs=/tmp"}},
		{"little memory", "/data/memory", []string{as("65532:65532"), "--memory=256m", "--memory-swap=256m"}},
		{"store", "s3://lake/mart", store},
	} {
		t.Run(c.name, func(t *testing.T) {
			args := append([]string{"run", "--rm", "--volume=" + data + ":/data"}, c.docker...)
			args = append(args, "sluice:latest", "repartition", "/data/landing", "--partition-by", "type", "--out", c.out)
			if out, err := exec.CommandContext(t.Context(), "docker", args...).CombinedOutput(); err != nil {
				t.Fatalf("docker %s: %v\n%s", strings.Join(args, " "), err, out)
			}
			written := filepath.Join(data, filepath.Base(c.out))
			if strings.HasPrefix(c.out, "s3:") {
				written = filepath.Join(bucket, "mart")
			}
			sameRows(t, filepath.Join(data, "landing"), written, "type")
		})
	}
}
