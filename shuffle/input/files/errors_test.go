package files_test

import (
	"fmt"
	"io"
	"math/rand/v2"
	"strings"
	"testing"

	"github.com/sluice-engine/sluice/model"
	"github.com/sluice-engine/sluice/storage/vfs"
)

// disconnected fails as an HTTP client does if the server closes the connection.
type disconnected struct{ vfs.FS }

func (disconnected) Open(string) (vfs.File, error) { return nil, fmt.Errorf("no answer: %w", io.EOF) }

func TestAClosedConnectionIsNotTheEndOfAFile(t *testing.T) {
	text := misleading(t, rand.New(rand.NewPCG(1, 0)))
	for _, spec := range []model.JobSpec{text, {Input: []string{events(t)}}} {
		c := planned(t, spec)
		c.FS = disconnected{c.FS}
		if got, _ := readAll(t, c); !strings.Contains(got.Error, "no answer") {
			t.Errorf("%s: %d rows, and the error %q", spec.Input, len(got.Values[0]), got.Error)
		}
	}
}
