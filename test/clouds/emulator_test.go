package clouds

import (
	"context"
	"encoding/base64"
	"io"
	"log"
	"net"
	"net/http"
	"net/http/httptest"
	"net/http/httputil"
	"net/url"
	"os"
	"os/exec"
	"path/filepath"
	"strings"
	"testing"
	"time"

	"github.com/Azure/azure-sdk-for-go/sdk/storage/azblob/container"

	"github.com/sluice-engine/sluice/internal/child"
	"github.com/sluice-engine/sluice/internal/loopback"
	"github.com/sluice-engine/sluice/storage"
	"github.com/sluice-engine/sluice/storage/s3test"
	"github.com/sluice-engine/sluice/test/programs"
)

// emulator is a running imitation of a cloud.
type emulator struct {
	http.Handler
	scheme     string
	makeBucket func(ctx context.Context, name string) error
	// spell returns the URL of a key as users of the cloud write it.
	spell func(bucket, key string) string
	// completes reports whether a request makes the object of a staged upload.
	completes func(r *http.Request) bool
}

const account = "acct"

var accountKey = base64.StdEncoding.EncodeToString([]byte("the key of the emulator"))

// variables returns the environment in which one server on loopback is every store and every source of credentials.
func variables(server string) map[string]string {
	host := strings.TrimPrefix(server, "http://")
	env := s3test.Variables(server)
	for name, value := range map[string]string{
		"STORAGE_EMULATOR_HOST": host, "GCE_METADATA_HOST": host, "GOOGLE_APPLICATION_CREDENTIALS": "",
		"AZURE_STORAGE_ACCOUNT": account, "AZURE_STORAGE_KEY": accountKey, "AZURE_STORAGE_DOMAIN": host,
		"AZURE_STORAGE_PROTOCOL": "http", "AZURE_STORAGE_SAS_TOKEN": "", "AZURE_STORAGE_CONNECTION_STRING": "",
		"AZURE_STORAGEBLOB_CONNECTIONSTRING": "", "AZURE_TOKEN_CREDENTIALS": "EnvironmentCredential",
		"AZURE_TENANT_ID": "", "AZURE_CLIENT_ID": "",
	} {
		env[name] = value
	}
	return env
}

// serve makes the emulator the store of the test's own process.
func (e *emulator) serve(t *testing.T) {
	server := httptest.NewServer(e)
	t.Cleanup(server.Close)
	for name, value := range variables(server.URL) {
		t.Setenv(name, value)
	}
}

// containerOf returns a client of the SDK for a container of the test's emulator.
func containerOf(name string) (*container.Client, error) {
	key, err := container.NewSharedKeyCredential(account, accountKey)
	if err != nil {
		return nil, err
	}
	address := "http://" + os.Getenv("AZURE_STORAGE_DOMAIN") + "/" + account + "/" + name
	return container.NewClientWithSharedKeyCredential(address, key, nil)
}

func startAzure(t *testing.T) *emulator {
	program, err := filepath.Abs("../azurite/node_modules/.bin/azurite-blob")
	if err != nil {
		t.Fatal(err)
	}
	address := loopback.Address(t)
	host, port, _ := strings.Cut(address, ":")
	cmd := exec.Command(programs.Find(t, program), "--blobHost", host, "--blobPort", port, "--inMemoryPersistence",
		"--disableTelemetry", "--skipApiVersionCheck", "--silent")
	cmd.Dir = t.TempDir()
	cmd.Env = append(os.Environ(), "AZURITE_ACCOUNTS="+account+":"+accountKey)
	background(t, cmd).awaitPort(t, address)

	proxy := httputil.NewSingleHostReverseProxy(&url.URL{Scheme: "http", Host: address})
	// Azurite closes idle connections, which could fail a request that is sent at that moment.
	proxy.Transport = &http.Transport{DisableKeepAlives: true, DisableCompression: true}
	proxy.ErrorLog = log.New(io.Discard, "", 0)
	e := &emulator{
		Handler: proxy,
		scheme:  storage.Azure,
		makeBucket: func(ctx context.Context, name string) error {
			c, err := containerOf(name)
			if err == nil {
				_, err = c.Create(ctx, nil)
			}
			return err
		},
		spell: func(bucket, key string) string {
			return "abfss://" + bucket + "@" + account + ".dfs.core.windows.net/" + key
		},
		completes: func(r *http.Request) bool { return r.URL.Query().Get("comp") == "blocklist" && r.Method == "PUT" },
	}
	e.serve(t)
	return e
}

// process is a program that runs until it ends, is killed, or the test ends.
type process struct {
	kill  context.CancelFunc
	ended chan struct{}
	// The following fields may be read when ended is closed.
	output strings.Builder
	code   int // -1 if it was killed
}

// maxLife ends a process that hangs, so that its test fails with its output. The emulator needs a minute.
const maxLife = 30 * time.Minute

func background(t *testing.T, cmd *exec.Cmd) *process {
	ctx, cancel := context.WithTimeout(t.Context(), maxLife)
	p := &process{kill: cancel, ended: make(chan struct{})}
	cmd.Stdout, cmd.Stderr = &p.output, &p.output
	go func() {
		defer close(p.ended)
		if err := child.Run(ctx, cmd); err != nil {
			p.output.WriteString(err.Error())
		}
		p.code = cmd.ProcessState.ExitCode()
	}()
	t.Cleanup(func() {
		<-p.ended
		if t.Failed() && p.code < 0 {
			t.Logf("%s was killed:\n%.10000s", cmd, &p.output)
		}
	})
	return p
}

// awaitPort waits until the process accepts connections.
func (p *process) awaitPort(t *testing.T, address string) {
	t.Helper()
	for {
		if conn, err := net.Dial("tcp", address); err == nil {
			_ = conn.Close() // nothing was sent
			return
		}
		select {
		case <-p.ended:
			t.Fatalf("the process ended, want it to listen on %s: %s", address, &p.output)
		case <-time.After(20 * time.Millisecond):
		}
	}
}
