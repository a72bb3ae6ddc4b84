package write

import (
	"context"
	"encoding/binary"
	"errors"
	"fmt"
	"io"
	"io/fs"
	"path/filepath"
	"testing"

	"github.com/apache/arrow-go/v18/parquet"
	"github.com/apache/arrow-go/v18/parquet/schema"

	"github.com/sluice-engine/sluice/columns/vector"
	columns "github.com/sluice-engine/sluice/formats/parquet"
	"github.com/sluice-engine/sluice/model"
	"github.com/sluice-engine/sluice/shuffle/input"
	"github.com/sluice-engine/sluice/shuffle/input/inputtest"
	"github.com/sluice-engine/sluice/shuffle/resources"
	"github.com/sluice-engine/sluice/storage/vfs"
)

// stream is a source of record batches in memory, like those of a pipe: their number is not known in advance.
type stream struct {
	schema  *schema.Schema
	batches int
	rows    int   // of a batch
	fail    error // after the last batch, instead of its end

	loaded, closed  int
	held, mostHeld  int64
	releasedBatches int
}

func newStream(t *testing.T, batches, rows int) *stream {
	t.Helper()
	root, err := schema.NewGroupNode("schema", parquet.Repetitions.Required, schema.FieldList{
		schema.NewInt64Node("id", parquet.Repetitions.Required, -1),
		schema.MustPrimitive(schema.NewPrimitiveNodeLogical("type", parquet.Repetitions.Required, schema.StringLogicalType{},
			parquet.Types.ByteArray, -1, -1)),
	}, -1)
	if err != nil {
		t.Fatal(err)
	}
	return &stream{schema: schema.NewSchema(root), batches: batches, rows: rows}
}

func (s *stream) Load(context.Context, input.Want) ([]*input.RowGroup, error) {
	if s.loaded == s.batches {
		if s.fail != nil {
			return nil, s.fail
		}
		return nil, io.EOF
	}
	b := recordBatch{vector.New(s.schema.Column(0)), vector.New(s.schema.Column(1))}
	for i := range s.rows {
		id := s.loaded*s.rows + i
		b[0].Append(0, 0, binary.LittleEndian.AppendUint64(nil, uint64(id)))
		b[1].Append(0, 0, fmt.Appendf(nil, "type %d", id%20))
	}
	s.loaded++
	g := &input.RowGroup{Path: "stdin", Index: s.loaded, Rows: int64(s.rows), Leaves: b}
	for leaf, v := range b {
		v.Index()
		g.Memory += b.LeafBytes(leaf)
	}
	g.Bytes = g.Memory
	s.held += g.Memory
	s.mostHeld = max(s.mostHeld, s.held)
	g.Release = func() {
		s.held -= g.Memory
		s.releasedBatches++
	}
	return []*input.RowGroup{g}, nil
}

func (s *stream) Close() error {
	s.closed++
	return nil
}

func (s *stream) LeftOut() input.LeftOut { return input.LeftOut{} }

// recordBatch has one vector for each leaf.
type recordBatch []*vector.Vector

func (b recordBatch) LeafBytes(leaf int) int64 {
	return int64(len(b[leaf].Values.Data) + 4*len(b[leaf].Values.Pos))
}

func (b recordBatch) ReadLeaf(leaf int, _ input.LeafReader) (input.LeafReader, error) {
	return &batchReader{all: b[leaf]}, nil
}

type batchReader struct {
	all  *vector.Vector
	part vector.Vector
	at   int
}

func (r *batchReader) Next(maxRows int) (*vector.Vector, error) {
	if r.at == r.all.Rows {
		return nil, io.EOF
	}
	from := r.at
	r.at = min(from+maxRows, r.all.Rows)
	r.all.Slice(&r.part, from, r.at)
	return &r.part, nil
}

// streamConfig returns a job that writes the rows of a stream by type.
func streamConfig(t *testing.T, s *stream) Config {
	t.Helper()
	dir := t.TempDir()
	c := Config{
		Source: s, Resources: resources.Resources{FS: vfs.OS, Dir: filepath.Join(dir, "scratch"), Threads: 2,
			MemoryBytes: 4 << 20},
		Attempt: model.AttemptID{Task: model.TaskID{Job: "j"}},
		Conf: model.JobConf{
			Writing:      model.Writing{Codec: "snappy", TargetFileBytes: 1 << 20, RowGroupBytes: 256 << 10, PieceRows: 10_000},
			StagingDir:   dir,
			Partitioning: model.Partitioning{Kind: model.PartitionValue, PartitionBy: []string{"type"}, Buckets: 64},
		},
	}
	var err error
	if c.Conf.InputSchema, err = columns.EncodeSchema(s.schema, nil); err != nil {
		t.Fatal(err)
	}
	return c
}

func TestStreamIsASource(t *testing.T) {
	inputtest.Run(t, newStream(t, 1, 1).schema, 900, func(t *testing.T) input.Source { return newStream(t, 3, 300) })
}

func TestRowsOfAStream(t *testing.T) {
	const batches, rows = 60, 10_000
	for _, by := range [][]string{nil, {"id"}} {
		s := newStream(t, batches, rows)
		c := streamConfig(t, s)
		c.Conf.SortBy = by
		out, err := Fuse(t.Context(), c)
		if err != nil {
			t.Fatal(err)
		}
		if out.Rows != batches*rows || out.InRows != batches*rows || out.Hash.Rows != batches*rows || out.Spills == 0 {
			t.Errorf("%d rows in, %d out, %d hashed, %d spills", out.InRows, out.Rows, out.Hash.Rows, out.Spills)
		}
		if s.closed != 1 || s.releasedBatches != batches || s.held != 0 {
			t.Errorf("closed %d times, %d batches released, %d bytes held", s.closed, s.releasedBatches, s.held)
		}
		if s.mostHeld > c.MemoryBytes/2 {
			t.Errorf("batches held %d bytes of %d", s.mostHeld, c.MemoryBytes)
		}
	}
}

func TestAStreamThatFails(t *testing.T) {
	s := newStream(t, 30, 10_000)
	s.fail = fmt.Errorf("the producer has failed: %w", io.EOF) // which is not the end of the rows
	c := streamConfig(t, s)
	if _, err := Fuse(t.Context(), c); !errors.Is(err, s.fail) {
		t.Errorf("got %v, want %v", err, s.fail)
	}
	if s.closed != 1 {
		t.Errorf("closed %d times", s.closed)
	}
	err := filepath.WalkDir(filepath.Dir(c.Dir), func(path string, d fs.DirEntry, err error) error {
		if err == nil && !d.IsDir() {
			t.Errorf("left %s", path)
		}
		return err
	})
	if err != nil {
		t.Fatal(err)
	}
}

func TestDecodedRowsWithFewPartitionsAreReleasedSoon(t *testing.T) {
	s := newStream(t, 60, 50_000) // 1.2 MB each
	c := streamConfig(t, s)
	c.MemoryBytes, c.RunRows = 1<<30, 1<<22
	c.Conf.InputFormat = model.FormatCSV
	c.Conf.Partitioning = model.Partitioning{Kind: model.PartitionRoundRobin, N: 2}
	c.Conf.TargetFileBytes, c.Conf.RowGroupBytes = 1<<30, 1<<26
	out, err := Fuse(t.Context(), c)
	if err != nil {
		t.Fatal(err)
	}
	if out.Rows != 60*50_000 || s.mostHeld > 2*minHeldBytes {
		t.Errorf("%d rows; their batches held up to %d bytes", out.Rows, s.mostHeld)
	}
}
