package filemeta

import (
	"cmp"
	"fmt"
	"slices"
	"sync"

	"github.com/apache/arrow-go/v18/arrow"
	"github.com/apache/arrow-go/v18/parquet/metadata"
	"github.com/apache/arrow-go/v18/parquet/schema"

	"github.com/sluice-engine/sluice/formats/parquet"
	"github.com/sluice-engine/sluice/internal/lists"
	"github.com/sluice-engine/sluice/model"
)

// Collector collects the metadata of many files. It stores equal metadata once, so its size depends on the number of
// different kinds of files and not on the number of files. Its methods may be called concurrently.
type Collector struct {
	mu     sync.Mutex
	groups map[string]*group
	others map[string]*other
	order  []string       // order of the keys in the first file
	copied []string       // keys that the Arrow schema of some file contains as well
	index  map[int]string // the first file whose pandas index is left out, by number
	unread string         // a file whose Arrow schema cannot be decoded
	first  int
	files  [2]int // number of files without rows and with rows
	// partitions are the different values of keyPartitions, in ascending order.
	partitions []string
	// spark is the latest version of Spark among the files.
	spark string

	known map[any]described // by key-value metadata in memory, which the files of one writer share
}

// group are files with equal metadata.
type group struct {
	*source
	first int // the file with the lowest number
	kind  int // see Add
	rows  bool
	// nullLists are the columns in which a list of a fixed size may be null in some file.
	nullLists map[string]bool
}

// other is a key without a rule of its own.
type other struct {
	value string
	same  bool
	files [2]int // number of files with the key, without rows and with rows
}

// maxKnown limits the number of entries in Collector.known.
const maxKnown = 64

// Add adds the metadata of an open file. number is the position of the file in the input. kind is equal for files with
// the same schema. Whatever it takes from the file must be part of its likeness.
func (c *Collector) Add(number, kind int, f *parquet.File) {
	d := c.describe(f.KeyValue())
	old := oldLeaves(f)
	rows := f.NumRows() > 0
	key := groupKey(kind, rows, old, d.key)
	c.mu.Lock()
	defer c.mu.Unlock()
	if c.groups == nil {
		c.groups = map[string]*group{}
		c.others = map[string]*other{}
	}
	if c.order == nil || number < c.first {
		c.order = f.KeyValue().Keys()
		c.first = number
	}
	c.spark = max(c.spark, d.pairs[keySparkVersion])
	g := c.groups[key]
	switch {
	case g == nil:
		g = &group{source: newSource(f.Name(), f.Schema(), d.pairs), first: number, rows: rows, nullLists: map[string]bool{}}
		g.extent = d.extent
		g.old = old
		g.kind = kind
		c.groups[key] = g
	case number < g.first:
		g.first = number
		g.name = f.Name()
		fallthrough
	default:
		g.extent = g.extent.join(d.extent)
	}
	for _, l := range g.sized {
		if !g.nullLists[l.column] && l.mayBeNull(f) {
			g.nullLists[l.column] = true
		}
	}
	for _, key := range d.copied {
		c.copied = lists.AppendNew(c.copied, key)
	}
	if i, known := slices.BinarySearch(c.partitions, d.partitions); d.partitions != "" && !known {
		c.partitions = slices.Insert(c.partitions, i, d.partitions)
	}
	if d.index {
		c.noteIndex(number, f.Name())
	}
	has := 0
	if rows {
		has = 1
	}
	c.files[has]++
	for key, v := range d.others {
		o := c.others[key]
		if o == nil {
			o = &other{value: v, same: true}
			c.others[key] = o
		}
		o.same = o.same && o.value == v
		o.files[has]++
	}
}

// OfTable returns the collector of a table with a schema. Its only metadata are the mark of the calendar, which
// AddOfTable collects: the others describe the columns that the files had when they were written.
func OfTable(name string, sc *schema.Schema) *Collector {
	all := &group{source: newSource(name, sc, nil), rows: true}
	return &Collector{groups: map[string]*group{"": all}, files: [2]int{0, 1}}
}

// noteIndex keeps the file with the lowest number.
func (c *Collector) noteIndex(number int, name string) {
	for first := range c.index {
		if first < number {
			return
		}
	}
	c.index = map[int]string{number: name}
}

// Notes returns notes for the user about metadata that the output files do not have. It must be called after Join.
func (c *Collector) Notes() (out []string) {
	if lost := c.lost(); len(lost) > 0 {
		out = append(out, fmt.Sprintf("metadata keys whose values differ between the files are left out: %s", some(lost)))
	}
	if c.unread != "" {
		out = append(out, fmt.Sprintf(
			"the Arrow schema in the metadata of %s has types that Sluice does not support, so it is left out: readers get numbers, UTC and text instead of durations, time zones and categories", c.unread))
	}
	for _, name := range c.index {
		out = append(out, fmt.Sprintf(
			"the pandas index of %s is a range of numbers, not a column, so it is left out: call df.reset_index() before you write the files to keep it as a column", name))
	}
	return out
}

func (c *Collector) describe(kv metadata.KeyValueMetadata) described {
	if len(kv) == 0 {
		return described{}
	}
	c.mu.Lock()
	d, ok := c.known[kv[0]]
	c.mu.Unlock()
	if ok {
		return d
	}
	d = describeFile(kv)
	c.mu.Lock()
	defer c.mu.Unlock()
	if c.known == nil || len(c.known) >= maxKnown {
		c.known = map[any]described{}
	}
	c.known[kv[0]] = d
	return d
}

// Clone returns a collector with the same files, so that their metadata can be joined for several schemas. Files can be
// added to neither of the two afterwards. renames are those of the job, which can select fields as columns.
func (c *Collector) Clone(renames ...model.Rename) *Collector {
	groups := make(map[string]*group, len(c.groups))
	for key, g := range c.groups {
		own := *g
		source := *g.source
		source.renames = renames
		own.source = &source
		groups[key] = &own
	}
	return &Collector{groups: groups, others: c.others, order: c.order, copied: slices.Clone(c.copied), index: c.index,
		first: c.first, files: c.files, partitions: slices.Clone(c.partitions), spark: c.spark}
}

// Join returns the metadata of a job that reads the files with a schema. Files without rows are used only if there are
// no others.
func (c *Collector) Join(want *schema.Schema, byValue []string) (metadata.KeyValueMetadata, error) {
	from := c.sorted()
	if len(from) == 0 {
		return nil, nil
	}
	sources := lists.Of(from, func(g *group) *source { return g.source })
	p, err := join(want, sources, byValue)
	if err != nil {
		return nil, err
	}
	for _, s := range sources {
		if s.pairs[keyArrow] != "" && !s.arrow.known() && p[keyArrow] != s.pairs[keyArrow] {
			c.unread = s.name
			break
		}
	}
	for key, o := range c.others {
		if c.common(o) {
			p[key] = o.value
		}
	}
	slices.Sort(c.copied)
	addCopies(p, c.copied)
	if len(p) == 0 {
		return nil, nil
	}
	return p.list(c.order), nil
}

// common reports whether all files that determine the metadata have the same value.
func (c *Collector) common(o *other) bool {
	has := min(c.files[1], 1)
	return o.same && o.files[has] == c.files[has]
}

// lost returns the keys without a rule of their own that not all files have with the same value.
func (c *Collector) lost() (keys []string) {
	for key, o := range c.others {
		if !c.common(o) && o.files[min(c.files[1], 1)] > 0 {
			keys = append(keys, key)
		}
	}
	slices.Sort(keys)
	return keys
}

// sorted returns the groups of files that determine the metadata: those with rows, or all if no file has any.
func (c *Collector) sorted() []*group {
	var out []*group
	for _, g := range c.groups {
		if g.rows == (c.files[1] > 0) {
			out = append(out, g)
		}
	}
	slices.SortFunc(out, func(a, b *group) int { return cmp.Compare(a.first, b.first) })
	return out
}

// ArrowField returns the Arrow type that the first file with a column specifies for it, or the zero value.
func (c *Collector) ArrowField(column string) arrow.Field {
	for _, g := range c.sorted() {
		if g.field(column) != nil {
			return g.arrowField(column)
		}
	}
	return arrow.Field{}
}

// Converts reports whether a target converts values of a leaf of some file.
func (c *Collector) Converts(t *Target, leaf int) bool {
	for _, g := range c.groups {
		at := -1
		if g.mapping != nil { // Join has used this group
			at = g.mapping.Source(leaf)
		}
		if at < 0 {
			continue
		}
		own := datedOf(g.schema.Column(at))
		if t.units != nil && t.units[leaf] != g.unit(at) {
			return true
		}
		changesCalendar := calendarOf(g.pairs).old(own) && !t.calendar.old(datedOf(t.schema.Column(leaf)))
		if changesCalendar && slices.ContainsFunc(g.old, func(o oldLeaf) bool { return o.leaf == at }) {
			return true
		}
	}
	return false
}
