package main

import (
	"bytes"
	"errors"
	"fmt"
	"os"
	"path/filepath"
	"strings"
	"testing"
	"time"

	"github.com/apache/arrow-go/v18/arrow"
	"github.com/apache/arrow-go/v18/arrow/array"
	"github.com/apache/arrow-go/v18/arrow/ipc"
	"github.com/apache/arrow-go/v18/arrow/memory"
	"golang.org/x/sys/unix"

	"github.com/sluice-engine/sluice/internal/testpart"
)

// arrowRows is an Arrow stream with n rows of two kinds.
func arrowRows(t *testing.T, n int) string {
	t.Helper()
	sc := arrow.NewSchema([]arrow.Field{{Name: "id", Type: arrow.PrimitiveTypes.Int64},
		{Name: "kind", Type: arrow.BinaryTypes.String}}, nil)
	b := array.NewRecordBuilder(memory.DefaultAllocator, sc)
	defer b.Release()
	for i := range n {
		b.Field(0).(*array.Int64Builder).Append(int64(i))
		b.Field(1).(*array.StringBuilder).Append([]string{"a", "b"}[i%2])
	}
	rows := b.NewRecordBatch()
	defer rows.Release()
	var out bytes.Buffer
	w := ipc.NewWriter(&out, ipc.WithSchema(sc))
	if err := errors.Join(w.Write(rows), w.Close()); err != nil {
		t.Fatal(err)
	}
	return out.String()
}

// published reports whether there is an output, and checks that nothing is left in scratch.
func published(t *testing.T, out, temp string) bool {
	t.Helper()
	if left, err := os.ReadDir(temp); err != nil || len(left) > 0 {
		t.Errorf("left in scratch: %v, %v", left, err)
	}
	_, err := os.Stat(out)
	return err == nil
}

func TestRowsFromStandardInput(t *testing.T) {
	for _, c := range []struct {
		name, rows string
		args       []string
		wrong      string // in the message; empty: the rows are published
		code       int
	}{
		{name: "arrow", rows: arrowRows(t, 1000)},
		{name: "csv", rows: "id,kind\n1,a\n2,b\n"},
		{name: "ndjson", rows: "{\"id\": 1, \"kind\": \"a\"}\n"},
		{name: "empty", wrong: "no data arrived", code: exitFailed},
		{name: "truncated", rows: arrowRows(t, 1000)[:5000], wrong: "ends without its end mark", code: exitFailed},
		{name: "two streams", rows: arrowRows(t, 1) + arrowRows(t, 1), wrong: "more data after", code: exitFailed},
		{name: "bad record", rows: "id,kind\n1,a\n2\n", wrong: "standard input: line 3", code: exitFailed},
		{name: "other format", rows: arrowRows(t, 1), args: []string{"--input-format", "csv"},
			wrong: "but the rows arrive as arrow", code: exitUsage},
		{name: "with files", args: []string{"more"}, wrong: "cannot be combined with files", code: exitUsage},
		{name: "with a base", args: []string{"--base", "x"}, wrong: "have no directories", code: exitUsage},
		{name: "on a cluster", args: []string{"--coordinator", "127.0.0.1:1"}, wrong: "--temp-dir applies to this machine",
			code: exitUsage},
	} {
		t.Run(c.name, func(t *testing.T) {
			out, temp := filepath.Join(t.TempDir(), "mart"), t.TempDir()
			args := append([]string{"repartition", "-", "--partition-by", "kind", "--out", out, "--temp-dir", temp}, c.args...)
			got := call{stdin: c.rows}.run(t, args...)
			if got.code != c.code || !strings.Contains(got.stderr, c.wrong) || strings.Contains(got.stderr, temp) {
				t.Errorf("exit code %d, want %d; %q should contain %q, and no path of scratch", got.code, c.code, got.stderr,
					c.wrong)
			}
			if published(t, out, temp) != (c.wrong == "") {
				t.Error("an output, or none, against the exit code")
			}
		})
	}
}

func TestRowsOfACommand(t *testing.T) {
	dir := t.TempDir()
	rows := writeFile(t, filepath.Join(dir, "rows"), arrowRows(t, 100_000))
	for _, c := range []struct {
		command, wrong string
		code           int
	}{
		{"cat " + rows, "", exitDone},
		{"cat " + rows + "; exit 3", "--input-command failed (exit status 3)", exitFailed},
		{"cat " + rows + "; echo more", "more data after", exitFailed},
		{"cat " + rows + " " + rows, "more data after", exitFailed},
		{"true", "no data arrived", exitFailed},
		{"command-that-does-not-exist", "--input-command failed (exit status 127)", exitFailed},
	} {
		out, temp := filepath.Join(t.TempDir(), "mart"), t.TempDir()
		got := sluice(t, "repartition", "--input-command", c.command, "--partition-by", "kind", "--out", out, "--temp-dir",
			temp)
		if got.code != c.code || !strings.Contains(got.stderr, c.wrong) {
			t.Errorf("%s: exit code %d, %q", c.command, got.code, got.stderr)
		}
		if published(t, out, temp) != (c.code == exitDone) {
			t.Errorf("%s: an output, or none, against the exit code", c.command)
		}
	}
	if got := sluice(t, "repartition", "x", "--input-command", "true", "-n", "1", "--out", "y"); got.code != exitUsage {
		t.Errorf("a command and files: %+v", got)
	}
}

// TestRowsAreConfirmed plays the program that starts this one: what it sends on the second channel decides.
func TestRowsAreConfirmed(t *testing.T) {
	testpart.Only(t, "gate", "race", "platforms")
	for _, c := range []struct {
		said, wrong string
	}{
		{"rows 1000\n", ""},
		{"rows 999\n", `1000 rows arrived, but "rows 999" was confirmed`},
		{"rows 1000", "ended before the job"},
		{"", "ended before the job"},
	} {
		in, theirs, err := os.Pipe()
		if err != nil {
			t.Fatal(err)
		}
		if _, err := theirs.WriteString(c.said); err != nil {
			t.Fatal(err)
		}
		if !strings.HasSuffix(c.said, "\n") {
			_ = theirs.Close()
		}
		fd := dup(t, in)
		out, temp := filepath.Join(t.TempDir(), "mart"), t.TempDir()
		got := call{stdin: arrowRows(t, 400) + arrowRows(t, 600) + "\xff\xff\xff\xff\x00\x00\x00\x00"}.run(t, "repartition",
			"-", "--confirm-fd", fmt.Sprint(fd), "--partition-by", "kind", "--out", out, "--temp-dir", temp)
		_ = theirs.Close()
		if (got.code == 0) != (c.wrong == "") || !strings.Contains(got.stderr, c.wrong) {
			t.Errorf("%q: exit code %d, %q", c.said, got.code, got.stderr)
		}
		if published(t, out, temp) != (c.wrong == "") {
			t.Errorf("%q: an output, or none, against the exit code", c.said)
		}
	}
}

// TestAProgramThatEndsTakesItsJobWithIt closes the second channel while the job waits in the middle of its work.
func TestAProgramThatEndsTakesItsJobWithIt(t *testing.T) {
	in, theirs, err := os.Pipe()
	if err != nil {
		t.Fatal(err)
	}
	if _, err := theirs.WriteString("rows 1000\n"); err != nil {
		t.Fatal(err)
	}
	c, err := listen(t.Context(), dup(t, in))
	if err != nil {
		t.Fatal(err)
	}
	defer c.close()
	if err := c.check(1000); err != nil || c.lost.Err() != nil {
		t.Fatalf("got %v, %v; want no errors", err, c.lost.Err())
	}
	if err := theirs.Close(); err != nil {
		t.Fatal(err)
	}
	select {
	case <-c.lost.Done():
	case <-time.After(time.Minute):
		t.Error("the job goes on")
	}
}

// dup returns a descriptor that a process would inherit, and closes the file that it comes from.
func dup(t *testing.T, f *os.File) int {
	t.Helper()
	fd, err := unix.Dup(int(f.Fd()))
	if err != nil {
		t.Fatal(err)
	}
	if err := f.Close(); err != nil {
		t.Fatal(err)
	}
	return fd
}
