package sink

import (
	"encoding/json"
	"errors"
	"testing"

	"github.com/sluice-engine/sluice/columns/page"
	"github.com/sluice-engine/sluice/model"
	"github.com/sluice-engine/sluice/shuffle/block"
	"github.com/sluice-engine/sluice/storage/vfs"
)

// expectingStore is a Stager that records the expected size of each file.
type expectingStore struct {
	vfs.FS
	expected map[string]int64
}

func (s expectingStore) Stage(staged, _, _, _ string, expectedBytes int64) (vfs.File, error) {
	s.expected[staged] = expectedBytes
	return s.CreateNew(staged)
}

func (expectingStore) Upload(string) (json.RawMessage, error) { return json.RawMessage("{}"), nil }

// TestAStoreLearnsTheSizeOfAFileAtItsBeginning has partitions whose first row group opens their file.
func TestAStoreLearnsTheSizeOfAFileAtItsBeginning(t *testing.T) {
	const pieces, rows = 8, 500
	for _, told := range []string{"by pieces", "by Expect"} {
		conf := testConfig(t)
		conf.Conf.TargetFileBytes, conf.Conf.RowGroupBytes = 1<<30, 1<<20
		store := expectingStore{vfs.OS, map[string]int64{}}
		conf.FS = store
		w, err := New(conf)
		if err != nil {
			t.Fatal(err)
		}
		p := w.Partition(model.PartitionKey{})
		if told == "by Expect" {
			p.Expect(pieces * rows)
		}
		for i := range pieces {
			next := Piece{Piece: piece(t, conf.Schema, block.Options{Codec: page.None}, i*rows, rows, 2500)}
			if told == "by pieces" {
				next.Left = int64((pieces - i) * rows)
			}
			if err := p.Append(next); err != nil {
				t.Fatal(err)
			}
			if len(store.expected) != 1 {
				t.Fatalf("%d files are open after piece %d", len(store.expected), i)
			}
		}
		err = p.Close()
		out, closeErr := w.Close()
		if err := errors.Join(err, closeErr); err != nil {
			t.Fatal(err)
		}
		file := staged(t, out)[0]
		if got := store.expected[file.Staged]; got < file.Bytes*9/10 || got > file.Bytes*11/10 {
			t.Errorf("%s: a file of %d bytes was expected to have %d", told, file.Bytes, got)
		}
	}
}
