package losers

import (
	"context"
	"errors"
	"fmt"
	"slices"
	"strings"
	"sync"

	"github.com/sluice-engine/sluice/dataset/inspect"
	"github.com/sluice-engine/sluice/formats/parquet"
	"github.com/sluice-engine/sluice/internal/lists"
	"github.com/sluice-engine/sluice/internal/parallel"
	"github.com/sluice-engine/sluice/model"
)

// sieveShare is the divisor of the budget for the sieve.
const sieveShare = 8

// Search finds the rows that lose against others with their key. The order of calls is AddNew, AddStored, Resolve and
// Close. The first two may be repeated or left out. After an error only Close may be called.
type Search struct {
	o     Options
	key   Key
	rule  Rule
	store *store
	times *chunkTimes // nil if no row can be overruled

	ledger   *ledger
	seed     seed // only for whole rows
	hashing  hashing
	scatters []*scatter // one for each thread
	chunks   [numSides][]model.SplitChunk
	rows     [numSides][]int64 // of each unit
	// first is the scanner of the first rows, whose types all others must have.
	first *scanner
	// added has the arguments of AddNew and AddStored.
	added struct{ news, stored []Rows }
	// closed reports that no new rows may follow.
	closed bool
	// scans has what each pass reads, and passes counts those that have begun.
	scans  []*scan
	passes int
	// passBytes is the size of the records that a pass is planned for; 0 until one has found no room.
	passBytes int64

	mu        sync.Mutex // guards the following fields while items run
	runs      []run      // of executors, in this pass
	decided   int64      // the rows that have lost during the scans of this pass
	summaries []summarizer
	versions  []Texts
	// nullInDeletes can have a name several times.
	nullInDeletes []string
}

// scan is the work of one call of AddNew or AddStored, which later passes repeat.
type scan struct {
	*scanner
	items []item
	first int  // the number of its first unit in its side
	large bool // it is worth asking executors
	// bytes has the size of the records of each item in the last pass. Before the first one, it has their weights.
	bytes []int64
}

// Begin returns a search without rows. The caller must call Close.
func Begin(o Options, k Key, r Rule) *Search {
	if r == Listed {
		k.NewestBy = nil
	}
	o = o.withDefaults()
	s := &Search{o: o, key: k, rule: r, store: &store{area: o.Area, limit: o.ScratchBytes}, passes: 1,
		ledger: &ledger{limit: o.LossBytes}, versions: make([]Texts, len(k.NewestBy))}
	if k.WholeRows {
		s.seed = newSeed()
	}
	return s
}

// AddNew reads the keys of new rows. With the rule Listed, its failures contain no values of the rows.
func (s *Search) AddNew(ctx context.Context, r Rows) error {
	if s.closed || s.rule == StoredOnly {
		return model.Failf(model.ReasonInternal, "new rows were added to a search that takes no more")
	}
	s.added.news = append(s.added.news, r)
	return s.add(ctx, r, scanParams{Side: builds, NewestBy: s.key.NewestBy, Compared: s.key.Compared})
}

// Condition returns an expression of package filter that is true for every row with one of the new keys; "" if none is
// known. It contains values of the keys.
func (s *Search) Condition() string {
	if s.summaries == nil {
		return ""
	}
	return conditionOf(s.first.schema, s.summaries)
}

// AddStored reads the keys of stored rows. It skips row groups whose statistics exclude the new keys.
func (s *Search) AddStored(ctx context.Context, r Rows) error {
	s.added.stored = append(s.added.stored, r)
	if s.rule == StoredOnly {
		return s.add(ctx, r, scanParams{Side: builds, NewestBy: s.key.NewestBy})
	}
	s.closed = s.closed || len(r.Chunks) > 0
	p := scanParams{Side: probes, Condition: s.Condition(), NoKeys: sum(s.rows[builds]) == 0}
	if s.rule == Newest {
		p.NewestBy = s.key.NewestBy
	}
	return s.add(ctx, r, p)
}

// Close releases the memory of the search, and removes its files.
func (s *Search) Close() error {
	s.scatters, s.ledger = nil, nil
	return s.store.clear()
}

func sum(all []int64) (n int64) {
	for _, v := range all {
		n += v
	}
	return n
}

// sieveOfNew returns nil if the new rows of the pass are too many, or if some of their records were dropped.
func (s *Search) sieveOfNew(ctx context.Context) (sieve, error) {
	limit := s.o.MemoryBytes / sieveShare
	if inspect.OnCluster(ctx) {
		limit = min(limit, maxAskedSieveBytes)
	}
	found := newSieve(sum(s.rows[builds])*s.hashing.Range.width()/allRanges, limit)
	if found == nil || s.store.full.Load() {
		return nil, nil
	}
	add := func(_ int, page []byte) error {
		for len(page) > 0 {
			_, _, key, _, size := nextRecord(page)
			page = page[size:]
			found.add(s.hashing.of(key))
		}
		return nil
	}
	for _, w := range s.scatters {
		for bucket := range s.hashing.buckets() {
			if err := w.each(slotOf(bucket, builds), add); err != nil {
				return nil, err
			}
		}
	}
	for _, r := range s.allRuns() {
		if err := s.store.unpack(ctx, r.Parcel, add); err != nil {
			return nil, err
		}
	}
	return found, nil
}

func (s *Search) allRuns() []run {
	all := slices.Clone(s.runs)
	for _, w := range s.scatters {
		all = append(all, w.runs...)
	}
	return all
}

// begin chooses the buckets for the first rows. Stored rows that only probe do not enlarge a table.
func (s *Search) begin(chunks []model.SplitChunk) {
	memory := s.o.MemoryBytes / 2 / int64(s.o.Threads)
	s.hashing = hashing{Loss: s.o.hashLoss,
		BucketBits: bucketBits(inspect.Item(chunks...).Rows, s.o.Threads, min(memory, inspect.TaskBytes/2))}
	for range s.o.Threads {
		s.scatters = append(s.scatters, newScatter(s.store, s.hashing, memory))
	}
}

// scannerFor completes the parameters of a scan.
func (s *Search) scannerFor(r Rows, p scanParams) (*scanner, error) {
	if len(s.key.By) == 0 {
		return nil, model.Failf(model.ReasonUser, "%s: a key needs at least one column", keyFlag(s.rule))
	}
	p.Rule, p.Orders = s.rule, s.key.Orders
	p.By, p.EmptyIsNull = s.key.By, s.key.EmptyIsNull
	if p.Side == probes {
		p.EmptyIsNull = lists.Without(p.EmptyIsNull, s.key.StoresEmpty)
	}
	p.WholeRows, p.Seed = s.key.WholeRows, s.seed
	p.Summarizes = p.Side == builds && s.rule != StoredOnly && !s.key.WholeRows && !s.key.OnlyNew
	// Listed keys do not lose, and to count the overruled rows, each needs a record.
	p.DecidesEarly = p.Side == builds && s.rule != Listed && s.times == nil
	sc, err := newScanner(s.o.FS, r.Conf, p)
	if err != nil {
		return nil, err
	}
	if s.first == nil {
		s.first = sc
	}
	if s.summaries == nil && sc.Summarizes {
		s.summaries = newSummarizers(sc.keyColumns)
	}
	own := slices.Concat(sc.keyColumns, sc.versionColumns)
	others := slices.Concat(s.first.keyColumns, s.first.versionColumns)
	for i := range min(len(own), len(others)) {
		if own[i].form != others[i].form {
			return nil, model.Failf(model.ReasonUser, "column %q is %s in some rows and %s in others, so they cannot be "+
				"compared: give it one type with --type", own[i].name, parquet.Describe(others[i].Column().SchemaNode()),
				parquet.Describe(own[i].Column().SchemaNode()))
		}
	}
	return sc, nil
}

// share prepares a scan for executors, and reports whether they can do it. Without an area they can only answer with
// the few records that pass a small sieve.
func (s *Search) share(ctx context.Context, sc *scanner) (bool, error) {
	sc.Venue, sc.Sieve = s.store.venue(ctx, &s.o), parcel{}
	if sc.sieve == nil || (sc.Venue.Dir == "" && len(sc.sieve)+headerBytes > s.o.inlineBytes) {
		return sc.Venue.Dir != "", nil
	}
	p := s.store.pack(ctx, s.o.inlineBytes)
	p.add(0, sc.sieve)
	var err error
	if sc.Sieve, err = p.finish(); errors.Is(err, errNoRoom) { // the scan only measures the records now
		sc.Sieve, err = parcel{}, nil
	}
	return true, err
}

// add scans rows.
func (s *Search) add(ctx context.Context, r Rows, p scanParams) error {
	if r.Conf == nil && len(r.Chunks) == 0 {
		return nil
	}
	if s.scatters == nil {
		s.begin(r.Chunks)
	}
	reader, err := s.scannerFor(r, p)
	if err != nil {
		return err
	}
	sc := &scan{scanner: reader, first: len(s.rows[p.Side]), large: s.o.asks(ctx, weight(r.Chunks...))}
	asked, err := s.prepare(ctx, sc, len(r.Chunks) > 0)
	if err == nil {
		sc.items, err = itemsOf(ctx, &s.o, r, asked)
	}
	if err != nil {
		return err
	}
	sc.bytes = lists.Of(sc.items, func(it item) int64 { return weight(it.Chunks...) })
	s.scans = append(s.scans, sc)
	rows := make([]int64, allUnits(r.Chunks))
	s.ledger.units[p.Side] = append(s.ledger.units[p.Side], make([]losses, len(rows))...)
	err = s.run(ctx, s.scans[len(s.scans)-1:], asked, func(it *item, found *scanned) error {
		copy(rows[it.first:], found.Rows)
		if found.Null != nil {
			found.Null.Unit += it.first
			return found.Null
		}
		s.describe(found, p.Side)
		return nil
	})
	if null, ok := err.(*nullKey); ok { //nolint:errorlint // it is not wrapped
		return null.failure(r, rows, s.rule, s.key) // all earlier items have ended
	}
	s.chunks[p.Side], s.rows[p.Side] = append(s.chunks[p.Side], r.Chunks...), append(s.rows[p.Side], rows...)
	return err
}

// prepare gives a scan the range and the sieve of this pass, and reports whether executors get its items.
func (s *Search) prepare(ctx context.Context, sc *scan, hasRows bool) (asked bool, err error) {
	sc.Hashing = s.hashing
	if sc.Side == probes && hasRows {
		if sc.sieve, err = s.sieveOfNew(ctx); err != nil {
			return false, err
		}
	}
	if !sc.large || s.staysInMemory() {
		return false, nil
	}
	return s.share(ctx, sc.scanner)
}

// run runs the first of some scans, and leaves room for the others. It calls done concurrently, for each item.
func (s *Search) run(ctx context.Context, scans []*scan, asked bool, done func(*item, *scanned) error) error {
	sc := scans[0]
	defer func() { sc.sieve = nil }()
	// The size of a few records varies much from pass to pass, so each item gets some room in addition.
	extra := int64(s.o.inlineBytes)
	quota := s.store.quotas(lists.Sum(scans, func(sc *scan) int64 { return sum(sc.bytes) + extra*int64(len(sc.items)) }))
	local := newTurns(s.scatters)
	return parallel.Each(ctx, s.o.running(asked), len(sc.items), func(i int) error {
		it := &sc.items[i]
		var answer *scanned
		if asked {
			p := sc.scanParams
			p.First, p.Venue.Quota = sc.first+it.first, quota(sc.bytes[i]+extra)
			answer = scanTask.Ask(ctx, sc.conf, it.Split, &p)
		}
		found, err := s.collect(ctx, sc, it, answer, local)
		if err != nil {
			return err
		}
		sc.bytes[i] = found.Bytes
		return done(it, &found)
	})
}

// collect adds the records of an item to the pass. Without the answer of an executor, it scans the item itself.
func (s *Search) collect(ctx context.Context, sc *scan, it *item, answer *scanned,
	local turns[*scatter]) (found scanned, err error) {
	first := sc.first + it.first
	err = local.take(ctx, func(w *scatter) (err error) {
		if answer == nil {
			found, err = sc.scan(ctx, it.Chunks, first, w)
		} else {
			found, err = *answer, s.addInline(ctx, answer.Runs, w)
		}
		if err != nil || found.Null != nil {
			return err
		}
		return found.Decided.each(ctx, s.store, func(unit int, words []uint64) error {
			return s.ledger.reportBits(first+unit, found.Rows[unit], words)
		})
	})
	s.store.used.Add(found.Stored)
	if found.Full {
		s.store.full.Store(true)
	}
	s.mu.Lock()
	defer s.mu.Unlock()
	s.runs = append(s.runs, slices.DeleteFunc(found.Runs, func(r run) bool { return r.Parcel.File == "" })...)
	s.decided += found.Decided.Rows
	return found, err
}

// describe adds what the first pass has found out about the values of an item.
func (s *Search) describe(found *scanned, of side) {
	s.mu.Lock()
	defer s.mu.Unlock()
	for i := range found.Summaries {
		s.summaries[i].merge(found.Summaries[i])
	}
	for i := range found.Versions {
		s.versions[i].merge(found.Versions[i], of)
	}
	s.nullInDeletes = append(s.nullInDeletes, found.NullInDeletes...)
}

// addInline adds the records of the runs that are in no file.
func (s *Search) addInline(ctx context.Context, runs []run, w *scatter) (err error) {
	for i := 0; i < len(runs) && err == nil; i++ {
		if p := runs[i].Parcel; p.File == "" {
			err = s.store.unpack(ctx, p, func(slot int, page []byte) error { return w.addPage(ctx, slot, page) })
		}
	}
	return err
}

// Error lets a null key end the scan.
func (*nullKey) Error() string { return errNullKey.Error() }

// failure returns the error for the user. rows has those of all units before it.
func (null *nullKey) failure(r Rows, rows []int64, rule Rule, key Key) error {
	type progress struct{ offset, rows int64 } // of the ranges that follow each other from the beginning of a file
	read := map[string]progress{}
	unit := 0
	var path, place string
	for _, c := range r.Chunks {
		for i := 0; i < numUnits(&c) && unit <= null.Unit; i, unit = i+1, unit+1 {
			path = c.Path
			if len(c.Ranges) == 0 {
				place = fmt.Sprintf("row %d of those that the job reads from row group %d", null.Position+1, c.RowGroups[i])
				continue
			}
			place = fmt.Sprintf("row %d of those that the job reads from byte %d on", null.Position+1, c.Ranges[i].Offset)
			if p := read[path]; p.offset == c.Ranges[i].Offset && r.Conf.Where == "" &&
				r.Conf.OnBadRecord != model.BadRecordSkip {
				place = fmt.Sprintf("row %d", p.rows+null.Position+1)
				read[path] = progress{offset: p.offset + c.Ranges[i].Length, rows: p.rows + rows[unit]}
			}
		}
	}
	if null.Row > 0 {
		place = fmt.Sprintf("row %d", null.Row)
	}
	advice := "leave such rows out with --where, or add a column to the key"
	switch rule {
	case Listed:
		advice = "remove the row from that file, and delete rows without a key with --where"
	case StoredOnly:
		advice = "remove such rows with `sluice delete --where`, or add a column to the key"
	default:
	}
	if null.Delete {
		advice = "it is a delete, so take the key from a column that deletes have, too"
	}
	reason := model.ReasonUser
	if key.Unordered {
		place, advice = "one of its rows", strings.Replace(advice, "with --where", "with WHERE", 1)
	} else if r.Conf.Spec.New { // the job begins again, and sets the file aside
		reason = model.ReasonInput
	}
	switch {
	case null.Version != "":
		return model.Failf(reason, "%s: %s: the row is a delete, and its column %q of --newest-by is null, so it would "+
			"count as the oldest row and delete nothing: choose a column that deletes have, too, such as the time or "+
			"the log position of the change", path, place, null.Version)
	case null.Required != "":
		return model.Failf(reason, "%s: %s: column %q is null, but it is NOT NULL and the row is no delete: correct the "+
			"row, or make the column optional", path, place, null.Required)
	}
	return model.Failf(reason, "%s: %s: the key of %s (%s) is null, so it identifies no row: %s", path, place,
		keyFlag(rule), strings.Join(key.By, ", "), advice)
}
