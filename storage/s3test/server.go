// Package s3test provides a real S3 server for tests, versitygw in a separate process, and a proxy for it that injects
// faults of networks and of other stores.
package s3test

import (
	"bytes"
	"context"
	"errors"
	"fmt"
	"net/http"
	"os"
	"os/exec"
	"path/filepath"
	"strings"
	"sync"
	"testing"
	"time"

	"golang.org/x/sys/unix"

	"github.com/sluice-engine/sluice/internal/child"
	"github.com/sluice-engine/sluice/internal/loopback"
)

// The credentials of the server's only account.
const (
	AccessKey = "sluice"
	SecretKey = "sluice-secret"
	Region    = "us-east-1"
)

// Server is a running versitygw. It stops at the end of the test.
type Server struct {
	URL string // of its endpoint
	Dir string // directory that contains the buckets as directories
}

// Start runs a server on a directory of the test. If versitygw is not installed, the test is skipped.
func Start(tb testing.TB) *Server {
	tb.Helper()
	binary, err := find()
	if err != nil {
		tb.Skipf("needs the S3 server that `make tool-versitygw` installs: %v", err)
	}
	s, err := run(tb, binary, tb.TempDir())
	if err != nil {
		tb.Fatal(err)
	}
	return s
}

// Bucket creates a bucket.
func (s *Server) Bucket(tb testing.TB, name string) {
	tb.Helper()
	if err := os.Mkdir(filepath.Join(s.Dir, name), 0o777); err != nil {
		tb.Fatal(err)
	}
}

// Env sets the AWS_* variables for the test, so that a client finds the endpoint: that of the server, or of a proxy.
func Env(tb testing.TB, endpoint string) {
	tb.Helper()
	for name, value := range Variables(endpoint) {
		tb.Setenv(name, value)
	}
}

// Variables returns the variables that Env sets, for the environment of another process.
func Variables(endpoint string) map[string]string {
	return map[string]string{
		"AWS_ACCESS_KEY_ID": AccessKey, "AWS_SECRET_ACCESS_KEY": SecretKey, "AWS_REGION": Region,
		"AWS_ENDPOINT_URL": endpoint, "AWS_CONFIG_FILE": os.DevNull, "AWS_SHARED_CREDENTIALS_FILE": os.DevNull,
		"AWS_SESSION_TOKEN": "", "AWS_PROFILE": "", "AWS_ENDPOINT_URL_S3": "", "AWS_EC2_METADATA_DISABLED": "true",
	}
}

// find returns the path of the server's binary: that of the variable SLUICE_VERSITYGW, or that in the module's bin/.
func find() (string, error) {
	if path := os.Getenv("SLUICE_VERSITYGW"); path != "" {
		return path, nil
	}
	root, err := moduleRoot()
	if err != nil {
		return "", err
	}
	return exec.LookPath(filepath.Join(root, "bin", "versitygw"))
}

// workingDir is the directory of the package under test. Tests may change the working directory later.
var workingDir, errWorkingDir = os.Getwd()

// moduleRoot returns the directory of Sluice's go.mod, also for the module of the end-to-end tests.
func moduleRoot() (string, error) {
	if errWorkingDir != nil {
		return "", errWorkingDir
	}
	for dir := workingDir; dir != filepath.Dir(dir); dir = filepath.Dir(dir) {
		b, err := os.ReadFile(filepath.Join(dir, "go.mod"))
		if err == nil && bytes.HasPrefix(b, []byte("module github.com/sluice-engine/sluice\n")) {
			return dir, nil
		}
	}
	return "", errors.New("the tests do not run within Sluice's module")
}

// run starts the server and waits until it answers.
func run(tb testing.TB, binary, dir string) (*Server, error) {
	address := loopback.Address(tb)
	data, meta := filepath.Join(dir, "data"), filepath.Join(dir, "meta")
	for _, d := range []string{data, meta} {
		if err := os.MkdirAll(d, 0o777); err != nil {
			return nil, err
		}
	}
	// Without --keep-alive: on a reused connection versitygw sometimes does not answer.
	args := []string{"--port", address, "--access", AccessKey, "--secret", SecretKey,
		"--region", Region, "--quiet", "posix"}
	if unix.Setxattr(data, "user.sluice", []byte("x"), 0) != nil {
		args = append(args, "--sidecar", meta) // the file system does not support attributes
	}
	var log lockedBuffer
	cmd := exec.Command(binary, append(args, data)...)
	cmd.Stdout, cmd.Stderr = &log, &log
	ctx, cancel := context.WithCancel(context.Background())
	exited := make(chan struct{})
	var exit error
	go func() {
		defer close(exited)
		exit = child.Run(ctx, cmd)
	}()
	stop := func() {
		cancel()
		<-exited
	}
	s := &Server{URL: "http://" + address, Dir: data}
	if err := s.ready(exited); err != nil {
		stop()
		return nil, fmt.Errorf("versitygw: %w: %s", errors.Join(err, exit), log.String())
	}
	tb.Cleanup(func() {
		stop()
		if tb.Failed() {
			tb.Logf("versitygw: %s", log.String())
		}
	})
	return s, nil
}

// ready waits for the first answer, which may be an error.
func (s *Server) ready(exited <-chan struct{}) error {
	ctx, cancel := context.WithTimeout(context.Background(), time.Minute)
	defer cancel()
	tick := time.NewTicker(5 * time.Millisecond)
	defer tick.Stop()
	for {
		req, err := http.NewRequestWithContext(ctx, http.MethodGet, s.URL, nil)
		if err != nil {
			return err
		}
		if resp, err := http.DefaultClient.Do(req); err == nil {
			return resp.Body.Close()
		}
		select {
		case <-exited:
			return errors.New("the process ended")
		case <-ctx.Done():
			return errors.New("it does not answer")
		case <-tick.C:
		}
	}
}

// lockedBuffer has the output of the process.
type lockedBuffer struct {
	mu sync.Mutex
	b  bytes.Buffer
}

func (l *lockedBuffer) Write(p []byte) (int, error) {
	l.mu.Lock()
	defer l.mu.Unlock()
	return l.b.Write(p)
}

func (l *lockedBuffer) String() string {
	l.mu.Lock()
	defer l.mu.Unlock()
	return strings.TrimSpace(l.b.String())
}
