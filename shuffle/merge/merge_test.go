package merge

import (
	"bytes"
	"context"
	"encoding/binary"
	"errors"
	"fmt"
	"math/rand/v2"
	"os"
	"slices"
	"strings"
	"testing"

	"github.com/apache/arrow-go/v18/parquet"
	"github.com/apache/arrow-go/v18/parquet/schema"
	"pgregory.net/rapid"

	"github.com/sluice-engine/sluice/columns/page"
	"github.com/sluice-engine/sluice/columns/vector"
	"github.com/sluice-engine/sluice/internal/memory"
	"github.com/sluice-engine/sluice/internal/parallel"
	_ "github.com/sluice-engine/sluice/internal/propertyseed"
	"github.com/sluice-engine/sluice/internal/testpart"
	"github.com/sluice-engine/sluice/model"
	"github.com/sluice-engine/sluice/shuffle/block"
	"github.com/sluice-engine/sluice/shuffle/order"
	"github.com/sluice-engine/sluice/shuffle/partition"
	"github.com/sluice-engine/sluice/storage/vfs"
)

// testSchema has an optional number and a text to sort by, the number of the row, and a list.
func testSchema() *schema.Schema {
	node := func(name string, r parquet.Repetition, t parquet.Type) schema.Node {
		return schema.MustPrimitive(schema.NewPrimitiveNode(name, r, t, -1, -1))
	}
	list := schema.MustGroup(schema.NewGroupNodeLogical("list", parquet.Repetitions.Optional, schema.FieldList{
		schema.MustGroup(schema.NewGroupNode("list", parquet.Repetitions.Repeated, schema.FieldList{
			node("element", parquet.Repetitions.Optional, parquet.Types.ByteArray),
		}, -1)),
	}, schema.ListLogicalType{}, -1))
	return schema.NewSchema(schema.MustGroup(schema.NewGroupNode("schema", parquet.Repetitions.Required, schema.FieldList{
		node("k", parquet.Repetitions.Optional, parquet.Types.Int64),
		node("t", parquet.Repetitions.Required, parquet.Types.ByteArray),
		node("row", parquet.Repetitions.Required, parquet.Types.Int64),
		list,
	}, -1)))
}

// row is the content of a row in addition to its number.
type row struct {
	null bool
	k    int64
	t    string
	list int // number of elements
	path string
}

func (a row) compare(b row, by []string) int {
	if d := strings.Compare(a.path, b.path); d != 0 {
		return d
	}
	for _, c := range by {
		d := 0
		switch {
		case c == "t":
			d = bytes.Compare([]byte(a.t), []byte(b.t))
		case a.null != b.null && a.null:
			d = -1
		case a.null != b.null:
			d = 1
		case !a.null:
			d = int(min(max(a.k-b.k, -1), 1))
		}
		if d != 0 {
			return d
		}
	}
	return 0
}

func vectors(sc *schema.Schema, rows []row, numbers []int) []*vector.Vector {
	vecs := make([]*vector.Vector, sc.NumColumns())
	for i := range vecs {
		vecs[i] = vector.New(sc.Column(i))
	}
	for _, n := range numbers {
		r := rows[n]
		if r.null {
			vecs[0].Append(0, 0, nil)
		} else {
			vecs[0].Append(0, 1, binary.LittleEndian.AppendUint64(nil, uint64(r.k)))
		}
		vecs[1].Append(0, 0, []byte(r.t))
		vecs[2].Append(0, 0, binary.LittleEndian.AppendUint64(nil, uint64(n)))
		switch {
		case r.list < 0:
			vecs[3].Append(0, 0, nil)
		case r.list == 0:
			vecs[3].Append(0, 1, nil)
		}
		for e := range max(r.list, 0) {
			vecs[3].Append(min(e, 1), 3, fmt.Appendf(nil, "element %d of %d", e, n))
		}
	}
	for _, v := range vecs {
		v.Index()
	}
	return vecs
}

// failer is *testing.T or *rapid.T.
type failer interface{ Fatal(args ...any) }

// setup is pieces of random rows.
type setup struct {
	sc     *schema.Schema
	leaves []*schema.Column
	by     []string
	split  bool // there is a path leaf, which is the first column of the order
	keyer  *order.Keyer
	rows   []row
	pieces []Piece
	loaded int // pieces that were not released
}

func newSetup(t failer, rng *rand.Rand, split bool, by []string, pieces, perPiece, keys int, o block.Options) *setup {
	s := &setup{sc: testSchema(), by: by}
	for i := range s.sc.NumColumns() {
		s.leaves = append(s.leaves, s.sc.Column(i))
	}
	var err error
	if s.keyer, err = order.NewKeyer(s.sc, by); err != nil {
		t.Fatal(err)
	}
	s.split = split
	if split {
		if s.keyer, err = s.keyer.Behind(partition.PathLeaf, len(s.leaves)); err != nil {
			t.Fatal(err)
		}
		s.leaves = append(s.leaves, partition.PathLeaf)
	}
	base := int64(0)
	for range pieces {
		base += rng.Int64N(int64(keys))
		if rng.IntN(3) == 0 {
			base = 0
		}
		var numbers []int
		for range 1 + rng.IntN(perPiece) {
			r := row{null: rng.IntN(9) == 0, k: base + rng.Int64N(int64(keys)),
				t: fmt.Sprintf("%*d", rng.IntN(120), rng.IntN(keys)), list: rng.IntN(4) - 1}
			if split {
				r.path = fmt.Sprintf("p=%d", rng.IntN(keys))
			}
			numbers = append(numbers, len(s.rows))
			s.rows = append(s.rows, r)
		}
		s.add(t, numbers, o)
	}
	return s
}

// add makes a sorted piece of some rows.
func (s *setup) add(t failer, numbers []int, o block.Options) {
	slices.SortStableFunc(numbers, func(a, b int) int { return s.rows[a].compare(s.rows[b], s.by) })
	vecs := vectors(s.sc, s.rows, numbers)
	if s.split {
		paths := vector.New(partition.PathLeaf)
		for _, n := range numbers {
			paths.Append(0, 0, []byte(s.rows[n].path))
		}
		vecs = append(vecs, paths)
	}
	var keys order.Keys
	var keyVecs []*vector.Vector
	for _, l := range s.keyer.Leaves() {
		keyVecs = append(keyVecs, vecs[l])
	}
	s.keyer.Append(&keys, keyVecs)
	span := order.NewSpan(keys.AppendKey(nil, 0), keys.AppendKey(nil, uint32(len(numbers)-1)))
	p := &block.Piece{Rows: int64(len(numbers)), Span: &span}
	for i, v := range vecs {
		c, err := block.EncodeChunk(s.leaves[i], o, nil, v)
		if err != nil {
			t.Fatal(err)
		}
		p.Chunks = append(p.Chunks, c)
	}
	s.pieces = append(s.pieces, Piece{Span: span, Rows: p.Rows, Bytes: 1000, Load: func() (*block.Piece, func(), error) {
		s.loaded++
		return p, func() { s.loaded-- }, nil
	}})
}

// result collects the output of a merge.
type result struct {
	s       *setup
	numbers []int
	last    *order.Span
	path    string
}

func (r *result) emit(path string, p *block.Piece, release func()) error {
	defer release()
	if r.path != path {
		if path < r.path {
			return fmt.Errorf("value %q comes after %q", path, r.path)
		}
		r.path = path
		r.last = nil
	}
	if (len(r.s.by) == 0) != (p.Span == nil) {
		return errors.New("a piece without a span, or one too many")
	}
	if p.Span == nil {
		p.Span = &order.Span{Min: []byte{}}
	}
	if len(p.Chunks) != r.s.sc.NumColumns() {
		return fmt.Errorf("%d chunks", len(p.Chunks))
	}
	if r.last != nil && bytes.Compare(r.last.Min, p.Span.Min) > 0 {
		return errors.New("a piece begins before the one before it")
	}
	r.last = p.Span
	vecs := make([]*vector.Vector, len(p.Chunks))
	for i, leaf := range r.s.leaves[:len(p.Chunks)] {
		vecs[i] = vector.New(leaf)
		if err := block.DecodeChunk(new(page.Decoder), leaf, &p.Chunks[i], vecs[i]); err != nil {
			return err
		}
	}
	var numbers []int
	for i := range vecs[2].Rows {
		numbers = append(numbers, int(binary.LittleEndian.Uint64(vecs[2].Values.At(i))))
		if n := numbers[i]; r.s.rows[n].path != path {
			return fmt.Errorf("row %d of %q came with %q", n, r.s.rows[n].path, path)
		}
	}
	for i, want := range vectors(r.s.sc, r.s.rows, numbers) {
		if !slices.Equal(vecs[i].Def, want.Def) || !slices.Equal(vecs[i].Rep, want.Rep) {
			return fmt.Errorf("column %d: other levels", i)
		}
		for k := range want.NumLevels() {
			if want.Present(k) && !bytes.Equal(vecs[i].Values.At(k), want.Values.At(k)) {
				return fmt.Errorf("column %d: slot %d is %q, want %q", i, k, vecs[i].Values.At(k), want.Values.At(k))
			}
		}
	}
	r.numbers = append(r.numbers, numbers...)
	return nil
}

func (s *setup) merger(fsys vfs.FS, dir string, memory int64, pieceRows int, o block.Options) *Merger {
	files := 0
	return New(Config{
		Leaves: s.leaves, Keyer: s.keyer, Split: s.split, Block: o, PieceRows: int64(pieceRows), MemoryBytes: memory,
		FS: fsys, Dir: dir,
		Attempt: model.AttemptID{Task: model.TaskID{Job: "job"}}, NextFile: func() int { files++; return files },
	})
}

// TestMergedRowsAreSorted merges random pieces, in memory and through files. It expects every row once, and the same
// order for any memory limit.
func TestMergedRowsAreSorted(t *testing.T) {
	testpart.Only(t, "guards", "race", "platforms")
	dir := t.TempDir()
	rapid.Check(t, func(t *rapid.T) {
		rng := rand.New(rand.NewPCG(rapid.Uint64().Draw(t, "seed"), 1))
		by := rapid.SampledFrom([][]string{{"k"}, {"t"}, {"k", "t"}, {"t", "k"}}).Draw(t, "by")
		split := rapid.Bool().Draw(t, "split")
		if split && rapid.Bool().Draw(t, "unsorted") {
			by = nil
		}
		buffers := new(memory.Buffers)
		defer buffers.Close()
		o := block.Options{Codec: page.Snappy, PageBytes: rapid.SampledFrom([]int{0, 100}).Draw(t, "pageBytes"),
			Buffers: buffers}
		s := newSetup(t, rng, split, by, rapid.IntRange(0, 12).Draw(t, "pieces"),
			rapid.SampledFrom([]int{1, 10, 300}).Draw(t, "rows"),
			rapid.SampledFrom([]int{1, 30, 100_000}).Draw(t, "keys"), block.Options{Codec: page.Snappy})
		m := s.merger(vfs.OS, dir, rapid.SampledFrom([]int64{0, 3000, 1 << 20, 1 << 30}).Draw(t, "memory"),
			rapid.SampledFrom([]int{1, 7, 1000}).Draw(t, "pieceRows"), o)
		r := &result{s: s}
		threads := rapid.IntRange(1, 3).Draw(t, "threads")
		m.Threads = threads
		err := parallel.EachCrew(context.Background(), threads, 1, func(_ int, crew *parallel.Crew) error {
			return m.Merge(context.Background(), crew, s.pieces, r.emit)
		})
		if err != nil {
			t.Fatal(err)
		}
		for i := 1; i < len(r.numbers); i++ {
			order := s.rows[r.numbers[i-1]].compare(s.rows[r.numbers[i]], by)
			if order == 0 && split && r.numbers[i-1] > r.numbers[i] {
				t.Fatalf("row %d comes after row %d, which has an equal key and is in a later piece", r.numbers[i], r.numbers[i-1])
			}
			if order > 0 {
				t.Fatalf("row %d comes after row %d: %+v, %+v", r.numbers[i], r.numbers[i-1], s.rows[r.numbers[i-1]],
					s.rows[r.numbers[i]])
			}
		}
		again := &result{s: s}
		if err := s.merger(vfs.OS, dir, 1<<20, 100, o).Merge(context.Background(), nil, s.pieces, again.emit); err != nil {
			t.Fatal(err)
		}
		if !slices.Equal(r.numbers, again.numbers) {
			t.Fatal("with more memory, rows with equal keys have another order")
		}
		slices.Sort(r.numbers)
		for i := range r.numbers {
			if r.numbers[i] != i {
				t.Fatalf("row %d came at %d", r.numbers[i], i)
			}
		}
		if len(r.numbers) != len(s.rows) || s.loaded != 0 || buffers.InUse() != 0 {
			t.Fatalf("%d rows of %d; %d pieces and %d bytes were not given back", len(r.numbers), len(s.rows), s.loaded,
				buffers.InUse())
		}
		if left, err := os.ReadDir(dir); err != nil || len(left) > 0 {
			t.Fatalf("scratch left: %v, %v", left, err)
		}
	})
}

// TestPiecesInOrderPassThrough expects that pieces without overlap are not decoded.
func TestPiecesInOrderPassThrough(t *testing.T) {
	s := newSetup(t, rand.New(rand.NewPCG(1, 1)), false, []string{"k"}, 0, 1, 1, block.Options{})
	for i := range 6 {
		at := []int64{0, 10, 20, 20, 30, 40}[i]
		n := len(s.rows)
		s.rows = append(s.rows, row{k: at}, row{k: at + 10})
		s.add(t, []int{n, n + 1}, block.Options{})
	}
	rand.New(rand.NewPCG(2, 2)).Shuffle(len(s.pieces),
		func(i, j int) { s.pieces[i], s.pieces[j] = s.pieces[j], s.pieces[i] })
	m := s.merger(vfs.OS, t.TempDir(), 1<<20, 1000, block.Options{})
	r := &result{s: s}
	if err := m.Merge(context.Background(), nil, s.pieces, r.emit); err != nil {
		t.Fatal(err)
	}
	// Two pieces have the keys 20 to 30 and are merged; the other four stay unchanged.
	if len(r.numbers) != 12 || m.Rows() != 4 || m.Spills != 0 {
		t.Errorf("%d rows, %d of them sorted again, %d spills", len(r.numbers), m.Rows(), m.Spills)
	}
}

// TestFewRowsAreWrittenTwice has one run more than can be merged at the same time.
func TestFewRowsAreWrittenTwice(t *testing.T) {
	s := newSetup(t, rand.New(rand.NewPCG(5, 5)), false, []string{"k"}, 0, 1, 1, block.Options{})
	for _, rows := range []int{500, 500, 500, 10, 20, 500} {
		var numbers []int
		for i := range rows {
			numbers = append(numbers, len(s.rows))
			s.rows = append(s.rows, row{k: int64(i)})
		}
		s.add(t, numbers, block.Options{})
	}
	m := s.merger(vfs.OS, t.TempDir(), 5000, 1000, block.Options{}) // a piece takes 1000 bytes
	r := &result{s: s}
	if err := m.Merge(context.Background(), nil, s.pieces, r.emit); err != nil {
		t.Fatal(err)
	}
	if len(r.numbers) != 2030 || m.Spills != 1 || m.Rows() != 2030+30 {
		t.Errorf("%d rows, %d sorted again, %d spills", len(r.numbers), m.Rows(), m.Spills)
	}
}

// TestFaults lets each operation on scratch files fail in turn.
func TestFaults(t *testing.T) {
	testpart.Only(t, "slow", "race", "platforms")
	s := newSetup(t, rand.New(rand.NewPCG(3, 1)), false, []string{"k"}, 9, 50, 20, block.Options{})
	for at := 0; ; at++ {
		dir := t.TempDir()
		fsys := &vfs.FaultFS{FS: vfs.OS, FailAt: int64(at)}
		m := s.merger(fsys, dir, 0, 40, block.Options{})
		r := &result{s: s}
		err := m.Merge(context.Background(), nil, s.pieces, r.emit)
		if s.loaded != 0 {
			t.Fatalf("operation %d: %d pieces were not given back", at, s.loaded)
		}
		if !fsys.Fired() {
			if err != nil || at < 20 || m.Spills == 0 {
				t.Fatalf("after %d operations: %v", at, err)
			}
			return
		}
		if !errors.Is(err, vfs.ErrInjected) {
			t.Fatalf("operation %d: got %v", at, err)
		}
	}
}

// TestLyingPiecesAreFound merges pieces whose rows are outside of their span.
func TestLyingPiecesAreFound(t *testing.T) {
	s := newSetup(t, rand.New(rand.NewPCG(4, 1)), false, []string{"k"}, 4, 50, 5, block.Options{})
	s.pieces[1].Span.Min = slices.Concat(s.pieces[1].Span.Min, []byte{0})
	s.pieces[1].Span.Max = nil
	m := s.merger(vfs.OS, t.TempDir(), 1<<20, 40, block.Options{})
	if err := m.Merge(context.Background(), nil, s.pieces, (&result{s: s}).emit); err == nil {
		t.Error("a piece with a row below its span was merged")
	}
	if s.loaded != 0 {
		t.Errorf("%d pieces were not given back", s.loaded)
	}
}

// TestSmallPiecesAreMergedInFewRounds merges many sequences of small pieces. A round costs time for each sequence.
func TestSmallPiecesAreMergedInFewRounds(t *testing.T) {
	const sequences, pieces, rows = 50, 20, 10
	rng := rand.New(rand.NewPCG(1, 1))
	s := newSetup(t, rng, false, []string{"k"}, 0, 0, 0, block.Options{})
	for range sequences {
		key := int64(0)
		for range pieces {
			var numbers []int
			for range rows {
				key += rng.Int64N(1000)
				numbers, s.rows = append(numbers, len(s.rows)), append(s.rows, row{k: key})
			}
			s.add(t, numbers, block.Options{})
		}
	}
	m := s.merger(vfs.OS, t.TempDir(), 200_000, 1000, block.Options{})
	r := &result{s: s}
	if err := m.Merge(t.Context(), nil, s.pieces, r.emit); err != nil {
		t.Fatal(err)
	}
	sorted := slices.IsSortedFunc(r.numbers, func(a, b int) int { return s.rows[a].compare(s.rows[b], s.by) })
	if !sorted || len(r.numbers) != len(s.rows) || m.rounds > 2*pieces {
		t.Errorf("%d rows in %d rounds, sorted: %v; want %d in at most %d", len(r.numbers), m.rounds, sorted, len(s.rows),
			2*pieces)
	}
}

// TestManyValuesAreSeparatedInSteps separates a piece with a value in each row. Each of them gets a chunk in each leaf.
func TestManyValuesAreSeparatedInSteps(t *testing.T) {
	const rows = 2500
	s := newSetup(t, nil, true, nil, 0, 0, 0, block.Options{})
	var numbers []int
	for i := range rows {
		numbers, s.rows = append(numbers, i), append(s.rows, row{k: int64(i), list: i % 3, path: fmt.Sprintf("p=%04d", i)})
	}
	s.add(t, numbers, block.Options{})
	m := s.merger(vfs.OS, t.TempDir(), 1<<20, 1000, block.Options{})
	r := &result{s: s}
	closed := 0
	err := m.Merge(t.Context(), nil, s.pieces, func(path string, p *block.Piece, release func()) error {
		closed = max(closed, len(m.leaves[0].chunks)*len(p.Chunks))
		return r.emit(path, p, release)
	})
	if err != nil || !slices.Equal(r.numbers, numbers) || closed > maxClosedChunks {
		t.Errorf("%d of %d rows, and %d closed chunks at a time: %v", len(r.numbers), rows, closed, err)
	}
}
