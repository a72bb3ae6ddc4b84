package tables

import (
	"bufio"
	"encoding/json"
	"errors"
	"fmt"
	"io"
	"os"
	"os/exec"
	"path/filepath"
	"testing"

	icetable "github.com/apache/iceberg-go/table"
)

// javaReader is a process of Rows.java.
type javaReader struct {
	requests io.Writer
	answers  *bufio.Scanner
}

func startJava(t *testing.T) *javaReader {
	classPath := icebergClassPath(t)
	cmd := exec.Command("java", "-XX:+UseSerialGC", "-XX:TieredStopAtLevel=1", "-cp", classPath, "Rows.java")
	cmd.Stderr = os.Stderr
	requests, errIn := cmd.StdinPipe()
	answers, errOut := cmd.StdoutPipe()
	if err := errors.Join(errIn, errOut, cmd.Start()); err != nil {
		t.Fatal(err)
	}
	t.Cleanup(func() {
		if err := errors.Join(requests.Close(), cmd.Wait()); err != nil {
			t.Errorf("java: %v, want no error", err)
		}
	})
	j := &javaReader{requests: requests, answers: bufio.NewScanner(answers)}
	j.answers.Buffer(nil, 1<<20)
	return j
}

// read returns the rows of a table as program.read does.
func (j *javaReader) read(p *program, m icetable.Metadata) (rows []string) {
	text, err := json.Marshal(m)
	p.must(err)
	name := filepath.Join(p.home, "v1.metadata.json")
	p.must(os.WriteFile(name, text, 0o666))
	_, err = fmt.Fprintln(j.requests, name)
	p.must(err)
	for j.answers.Scan() {
		if j.answers.Text() == "" {
			return rows
		}
		rows = append(rows, j.answers.Text())
	}
	p.Fatalf("java has ended (%v), want the rows of the table", j.answers.Err())
	return nil
}
