//sluice:part deployment

package e2e

import (
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"io/fs"
	"os"
	"os/exec"
	"path/filepath"
	"strconv"
	"strings"
	"sync"
	"syscall"
	"testing"
	"time"
)

// TestComposeCluster runs `make cluster-demo`, as the README describes it, and checks the result: the receipt must
// count every row, the files must have the same rows as the input, and no container may remain.
func TestComposeCluster(t *testing.T) {
	t.Parallel()
	useEngine(t)
	const rows, files, types = 2_000_000, 200, 500
	root := composeRoot(t)
	t.Cleanup(func() { removeCluster(t, root) })

	output := composeDemo(t, root, rows, files)
	lake := filepath.Join(root, ".cluster", "lake")
	var receipt struct {
		State      string `json:"state"`
		RowsIn     int64  `json:"rows_in"`
		RowsOut    int64  `json:"rows_out"`
		FilesIn    int64  `json:"files_in"`
		Partitions int64  `json:"partitions"`
	}
	text, err := os.ReadFile(filepath.Join(lake, "receipt.json"))
	if err != nil {
		t.Fatalf("%v; the demo printed:\n%s", err, output)
	}
	if err := json.Unmarshal(text, &receipt); err != nil {
		t.Fatalf("receipt.json: %v\n%s", err, text)
	}
	if receipt.State != "succeeded" || receipt.RowsIn != rows || receipt.RowsOut != rows ||
		receipt.FilesIn != files || receipt.Partitions != types {
		t.Errorf("the receipt should have the state succeeded, %d rows in and out, %d files in, %d partitions; it is\n%s",
			rows, files, types, text)
	}

	// The receipt is the result that Sluice reports; the following checks examine the files.
	directories, err := filepath.Glob(filepath.Join(lake, "mart", "type=*"))
	if err != nil || len(directories) != types {
		t.Errorf("%d type= directories in the output, want %d (%v)", len(directories), types, err)
	}
	if _, err := os.Stat(filepath.Join(lake, "mart", "_SUCCESS")); err != nil {
		t.Errorf("the output is not marked complete: %v", err)
	}
	verify := exec.Command(filepath.Join(root, "bin", "image", "sluice"), "verify",
		filepath.Join(lake, "landing"), filepath.Join(lake, "mart"))
	if out, err := verify.CombinedOutput(); err != nil {
		t.Errorf("sluice verify: %v\n%s", err, out)
	}
	noTemporaryFiles(t, filepath.Join(lake, "mart"))

	left, err := exec.Command("docker", "ps", "--all", "--quiet",
		"--filter", "label=com.docker.compose.project=sluice-demo").CombinedOutput()
	if err != nil || strings.TrimSpace(string(left)) != "" {
		t.Errorf("containers that still run after the demo: %q (%v)", left, err)
	}
}

var engine sync.Mutex

// useEngine gives the Docker engine to one test at a time. The tests build the same images and share .cluster.
func useEngine(t *testing.T) {
	t.Helper()
	engine.Lock()
	t.Cleanup(engine.Unlock)
}

// buildImage builds the image and creates the token, once for all tests.
var buildImage = sync.OnceValues(func() (root string, err error) {
	root, err = filepath.Abs("..")
	if err != nil {
		return "", err
	}
	build := exec.Command("make", "-C", root, "image", "token")
	build.Env = plainEnvironment()
	if out, err := build.CombinedOutput(); err != nil {
		return "", fmt.Errorf("%s: %w\n%s", build, err, out)
	}
	return root, nil
})

// composeRoot returns the directory of the compose files, after the image was built.
func composeRoot(t *testing.T) string {
	t.Helper()
	if err := exec.CommandContext(t.Context(), "docker", "info").Run(); err != nil {
		t.Skipf("needs a Docker engine: docker info: %v", err)
	}
	root, err := buildImage()
	if err != nil {
		t.Fatal(err)
	}
	return root
}

// composeDemo runs the make target and returns its output; a failure ends the test.
func composeDemo(t *testing.T, root string, rows, files int) string {
	t.Helper()
	ctx, cancel := context.WithTimeout(t.Context(), 10*time.Minute)
	defer cancel()
	demo := exec.CommandContext(ctx, "make", "-C", root, "cluster-demo",
		"DEMO_ROWS="+strconv.Itoa(rows), "DEMO_FILES="+strconv.Itoa(files))
	// After the deadline, the script is interrupted first, so that it can stop its cluster.
	demo.Cancel = func() error { return demo.Process.Signal(syscall.SIGTERM) }
	demo.WaitDelay = time.Minute
	output, err := demo.CombinedOutput()
	if err != nil {
		t.Fatalf("make cluster-demo: %v\n%s", errors.Join(err, ctx.Err()), output)
	}
	return string(output)
}

// removeCluster removes the containers of a failed or interrupted demo.
func removeCluster(t *testing.T, root string) {
	down := exec.Command(filepath.Join(root, "deploy", "compose.sh"), "down", "-v", "--remove-orphans")
	down.Env = append(os.Environ(), "COMPOSE_PROJECT_NAME=sluice-demo", "SLUICE_PORT=")
	if out, err := down.CombinedOutput(); err != nil && !t.Failed() {
		t.Errorf("stopping the cluster: %v\n%s", err, out)
	}
}

// noTemporaryFiles reports every staged file that a publication has not removed.
func noTemporaryFiles(t *testing.T, directory string) {
	t.Helper()
	err := filepath.WalkDir(directory, func(path string, _ fs.DirEntry, err error) error {
		if err == nil && strings.HasSuffix(path, ".tmp") {
			t.Errorf("%s was not removed", path)
		}
		return err
	})
	if err != nil {
		t.Error(err)
	}
}
