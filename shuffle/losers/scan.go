package losers

import (
	"context"
	"errors"
	"slices"

	"github.com/apache/arrow-go/v18/parquet/schema"

	"github.com/sluice-engine/sluice/columns/vector"
	"github.com/sluice-engine/sluice/dataset/filter"
	"github.com/sluice-engine/sluice/dataset/inspect"
	"github.com/sluice-engine/sluice/formats/parquet"
	"github.com/sluice-engine/sluice/internal/lists"
	"github.com/sluice-engine/sluice/model"
	"github.com/sluice-engine/sluice/shuffle/input/files"
	"github.com/sluice-engine/sluice/storage/vfs"
)

var scanTask = inspect.Task[scanParams, scanned]{Name: "scatter_keys", Run: scanOnExecutor}

// scanParams describe the scan of an item.
type scanParams struct {
	Venue   venue   `json:"venue"`
	Hashing hashing `json:"hashing"`
	Rule    Rule    `json:"rule"`
	Side    side    `json:"side"`
	// First is the number of the item's first unit in its side.
	First       int        `json:"first"`
	By          []string   `json:"by"`
	NewestBy    []string   `json:"newest_by,omitempty"`
	Orders      TextOrders `json:"orders,omitzero"`
	EmptyIsNull []string   `json:"empty_is_null,omitempty"`
	WholeRows   bool       `json:"whole_rows,omitempty"`
	Compared    []string   `json:"compared,omitempty"`
	// Seed is that of the digests of whole rows.
	Seed seed `json:"seed,omitzero"`
	// Summarizes asks for scanned.Summaries, and DecidesEarly permits scanned.Decided.
	Summarizes   bool `json:"summarizes,omitempty"`
	DecidesEarly bool `json:"decides_early,omitempty"`

	// The remaining fields describe the new keys to a scan of stored rows. Each may be unknown.
	Condition string `json:"condition,omitempty"`
	NoKeys    bool   `json:"no_keys,omitempty"`
	Sieve     parcel `json:"sieve,omitzero"`
}

// scanned is the result for an item.
type scanned struct {
	Rows []int64 `json:"rows"` // of each unit
	// Summaries describe the columns of the key in new rows.
	Summaries []summary `json:"summaries,omitempty"`
	// Versions describe the columns of the version, and NullInDeletes names those of the key in which a delete has null.
	Versions      []Texts  `json:"versions,omitempty"`
	NullInDeletes []string `json:"null_in_deletes,omitempty"`
	// Null is set if the scan has ended at a key that is wholly null.
	Null *nullKey `json:"null,omitempty"`
	// Decided are the rows that have lost already, and so have no record.
	Decided decided `json:"decided,omitzero"`
	// Bytes is the size of the records.
	Bytes int64 `json:"bytes,omitempty"`
	// Runs are those of an executor, and Stored is the size of its files. Full reports that they have exceeded its
	// quota. The answer then has neither Runs nor Decided.
	Runs   []run `json:"runs,omitempty"`
	Stored int64 `json:"stored,omitempty"`
	Full   bool  `json:"full,omitempty"`
}

// nullKey is the place of a key that is wholly null, or of another null that is refused.
type nullKey struct {
	// Version is the column that is null in a delete, and Required the one that is null in another row.
	Version  string `json:"version,omitempty"`
	Required string `json:"required,omitempty"`
	// Delete reports that the row with the null key is a delete.
	Delete bool `json:"delete,omitempty"`

	Unit     int   `json:"unit"` // in the item
	Position int64 `json:"position"`
	// Row is that in a Parquet file, from 1; 0 if it is not known.
	Row int64 `json:"row,omitempty"`
}

var errNullKey = errors.New("a key is null")

// scanner turns rows into records. Several goroutines may use it.
type scanner struct {
	scanParams
	fs              vfs.FS
	conf            *model.JobConf
	schema          *schema.Schema
	keyColumns      []column
	versionColumns  []column
	comparedColumns []column
	digester        *digester // nil unless whole rows are compared
	leaves, fetched []int
	within          *filter.Filter // of Condition; may be nil
	sieve           sieve          // may be nil
	marks           *marks         // nil if no row is a delete
	onlyChecks      bool           // it looks for a null key, and makes no records
}

func keyFlag(r Rule) string {
	if r == Listed {
		return "--matching"
	}
	return "--unique-by"
}

func newScanner(fsys vfs.FS, conf *model.JobConf, p scanParams) (_ *scanner, err error) {
	s := &scanner{scanParams: p, fs: fsys, conf: new(*conf)}
	if s.schema, _, err = parquet.DecodeSchema(conf.InputSchema); err != nil {
		return nil, err
	}
	if conf.Deletes != nil {
		if s.marks, s.schema, err = newMarks(s.conf); err != nil {
			return nil, err
		}
	}
	if p.WholeRows {
		s.digester = newDigester(p.Seed)
		s.keyColumns, err = leavesOf(s.schema, p.By, p.EmptyIsNull)
	} else {
		s.keyColumns, err = columnsOf(s.schema, p.By, p.EmptyIsNull, keyFlag(p.Rule))
	}
	if err != nil {
		return nil, err
	}
	if s.versionColumns, err = columnsOf(s.schema, p.NewestBy, p.EmptyIsNull, "--newest-by"); err != nil {
		return nil, err
	}
	if err := p.Orders.apply(s.versionColumns); err != nil {
		return nil, err
	}
	if s.comparedColumns, err = leavesOf(s.schema, p.Compared, p.EmptyIsNull); err != nil {
		return nil, err
	}
	for _, c := range slices.Concat(s.keyColumns, s.versionColumns, s.comparedColumns) {
		s.leaves = append(s.leaves, c.index)
	}
	if s.marks != nil {
		s.leaves = append(s.leaves, s.marks.leaves...)
	}
	s.fetched = s.leaves
	if conf.Where != "" {
		where, err := bind(conf.Where, s.schema)
		if err != nil {
			return nil, err
		}
		s.fetched = slices.Concat(s.leaves, where.Leaves())
	}
	if p.Condition != "" {
		if within, err := bind(p.Condition, s.schema); err == nil { // the error would show the values of keys
			s.within = within
		}
	}
	return s, nil
}

func (p *scanParams) ranking() ranking {
	return ranking{Hashed: len(p.Compared) > 0, FirstWins: p.WholeRows}
}

// excludes reports whether the footer shows that a stored row group has none of the new keys.
func (s *scanner) excludes(f files.Footer) bool {
	if s.conf.Where != "" { // the rows that it selects have to be counted
		return false
	}
	return s.NoKeys || (s.within != nil && !s.within.MayTake(lists.Of(s.within.Leaves(), f.Stats)))
}

// scan adds the records of an item to out. first is the number of its first unit.
func (s *scanner) scan(ctx context.Context, chunks []model.SplitChunk, first int, out *scatter) (scanned, error) {
	result := scanned{Versions: make([]Texts, len(s.versionColumns))}
	b := s.newBatch()
	var summarizers []summarizer
	if s.Summarizes {
		summarizers = newSummarizers(s.keyColumns)
	}
	firstRows := make([]int64, allUnits(chunks)) // from 1
	r := reader{fs: s.fs, conf: s.conf, memoryBytes: out.memoryBytes() / 2, leaves: s.leaves, fetched: s.fetched}
	r.skips = func(unit int, f files.Footer) bool {
		if position, ok := f.FirstRow(); ok && s.conf.Where == "" {
			firstRows[unit] = position + 1
		}
		return s.excludes(f)
	}
	marked := s.marks.reader(chunks)
	r.visit = func(unit int, position int64, vecs []*vector.Vector) error {
		deletes, null, err := marked.find(unit, b.version, b.set(vecs))
		if err != nil {
			return err
		}
		if null != nil {
			null.Unit, null.Position = unit, position+null.Position
			result.Null = null
			return errNullKey
		}
		result.NullInDeletes = markPartial(deletes, b.key, result.NullInDeletes)
		for i := range result.Versions {
			result.Versions[i].addBatch(&b.version.columns[i])
		}
		row, err := b.scatter(ctx, firstRowOf(s.Side, first+unit)+rowID(position), deletes, out)
		if errors.Is(err, errNullKey) {
			result.Null = &nullKey{Unit: unit, Position: position + int64(row)}
			result.Null.Delete = deletes != nil && deletes[row] != noDelete
		}
		for i := range summarizers {
			summarizers[i].addBatch(&b.key.columns[i])
		}
		return err
	}
	var err error
	before := out.added
	result.Decided, err = s.withEarly(ctx, chunks, first, out, func() error { return r.read(ctx, chunks) })
	result.Rows, result.Bytes = r.rows, out.added-before
	if n := result.Null; n != nil {
		if firstRows[n.Unit] > 0 {
			n.Row = firstRows[n.Unit] + n.Position
		}
		return result, nil
	}
	for i := range summarizers {
		result.Summaries = append(result.Summaries, summarizers[i].summary)
	}
	if err != nil && s.Rule == Listed && s.Side == builds {
		err = OfKeys(err, parquet.ColumnNames(s.schema))
	}
	return result, err
}

// withEarly calls the function that reads an item, and lets the scatter decide rows meanwhile if that is permitted.
func (s *scanner) withEarly(ctx context.Context, chunks []model.SplitChunk, first int, out *scatter,
	read func() error) (decided, error) {
	if !s.DecidesEarly {
		return decided{}, read()
	}
	out.early.begin(s.ranking(), first, allUnits(chunks), inspect.Item(chunks...).Rows)
	err := read()
	if err == nil {
		err = out.flushEarly(ctx)
	}
	return out.early.end(), err
}

func scanOnExecutor(ctx context.Context, fsys vfs.FS, conf *model.JobConf, item *model.Split,
	p *scanParams) (scanned, error) {
	s, err := newScanner(fsys, conf, *p)
	if err != nil {
		return scanned{}, err
	}
	out := newScatter(p.Venue.store(fsys), p.Hashing, p.Venue.MemoryBytes/2)
	if s.sieve, err = unpackSieve(ctx, out.store, p.Sieve); err != nil {
		return scanned{}, err
	}
	result, err := s.scan(ctx, item.Chunks, p.First, out)
	if err != nil || result.Null != nil {
		return result, err
	}
	if err := out.spill(ctx, p.Venue.InlineBytes); err != nil {
		return result, err
	}
	result.Runs, result.Bytes = out.runs, out.spilled
	err = result.Decided.pack(out.store.pack(ctx, p.Venue.InlineBytes))
	result.Stored, result.Full = out.store.used.Load(), out.store.full.Load()
	if result.Full { // the coordinator has to meet a full disk itself
		result.Runs, result.Decided = nil, decided{}
		return result, out.store.diskFull
	}
	return result, err
}
