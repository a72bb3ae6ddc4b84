// Package category decides which dictionaries the columns with categories get in Parquet files.
//
// The metadata of a file state only that a column has categories, whether they are ordered, and the type of their
// index. Readers take the categories and their order from the dictionary pages, and the metadata from the first file of
// a dataset. So the dictionaries that a job writes must fit its own metadata, and those of the files that it keeps.
package category

import (
	"errors"
	"fmt"
	"io"
	"slices"
	"strings"
	"sync"

	"github.com/apache/arrow-go/v18/parquet/metadata"
	"github.com/apache/arrow-go/v18/parquet/schema"

	"github.com/sluice-engine/sluice/dataset/description"
	"github.com/sluice-engine/sluice/dataset/filemeta"
	"github.com/sluice-engine/sluice/formats/parquet"
	"github.com/sluice-engine/sluice/internal/lists"
	"github.com/sluice-engine/sluice/internal/ordering"
	"github.com/sluice-engine/sluice/storage/vfs"
)

// MaxBytes limits the values of all categories of a job in PLAIN form: they are part of the plan that every task gets.
const MaxBytes = 1 << 20

// Columns are the leaves of a file that have categories, by their names; see description.Path.
type Columns map[string]filemeta.Category

// Of returns the leaves that have categories according to the metadata of a file.
func Of(sc *schema.Schema, kv metadata.KeyValueMetadata) Columns {
	all := Columns{}
	for _, c := range filemeta.Categories(sc, kv) {
		all[description.Path(sc.Column(c.Leaf))] = c
	}
	return all
}

// Stored is what a file has in a leaf. Values are in PLAIN form, byte arrays without their length.
type Stored struct {
	filemeta.Category
	// IsCategory is false if readers return plain values. Category is then the zero value.
	IsCategory bool
	// Dictionaries are those of the column chunks; equal neighbours count once.
	Dictionaries [][]string
	// Uncoded states that some pages may have values instead of codes. Others are those of them that no dictionary has.
	Uncoded bool
	Others  []string
	// TooMany states that the values exceed MaxBytes. The lists are incomplete then.
	TooMany bool
	// CodesOnly states that the writer of the file cannot read it together with files that have other dictionaries.
	CodesOnly bool
}

// Is reports whether every column chunk has the given dictionary, and no other value.
func (s *Stored) Is(values []string) bool {
	differs := func(d []string) bool { return !slices.Equal(d, values) }
	return !s.TooMany && len(s.Others) == 0 && !slices.ContainsFunc(s.Dictionaries, differs)
}

// Exceeds reports whether the file has more different values than an index with a limit can distinguish.
func (s *Stored) Exceeds(limit int) bool {
	var j Join
	j.Add(s)
	return j.count() > limit
}

// WrittenUnchecked reports whether a file is from a release of Sluice that did not compare its dictionaries with the
// type of their index.
func WrittenUnchecked(f *parquet.File) bool { return isUnchecked(f.CreatedBy()) }

func isUnchecked(writer string) bool {
	version, own := strings.CutPrefix(writer, "sluice version ")
	if !own {
		return false
	}
	var major, minor int
	_, err := fmt.Sscanf(version, "%d.%d", &major, &minor) // the first releases have only their commit
	return err != nil || (major == 0 && minor < firstCheckedMinor)
}

const firstCheckedMinor = 5

// Depth selects the pages of a leaf that are read.
type Depth int

const (
	// AllValues reads the data pages of the chunks whose dictionary may lack values.
	AllValues Depth = iota
	// OrderedValues reads them only if the categories are ordered, and nothing of a leaf without categories.
	OrderedValues
)

// maxCachedBytes limits the memory of what a Reader has read.
const maxCachedBytes = 32 << 20

// Reader reads the categories of Parquet files, and keeps some for later calls. It may be used concurrently.
type Reader struct {
	FS vfs.FS

	mu     sync.Mutex // guards the rest
	cached map[request][]*Stored
	bytes  int
}

type request struct {
	path, names string
	depth       Depth
}

// Read returns an element for each name of a leaf: nil if the file lacks it. The caller must not change them.
func (r *Reader) Read(path string, names []string, depth Depth) (_ []*Stored, err error) {
	key := request{path, strings.Join(names, "\x00"), depth}
	r.mu.Lock()
	all, known := r.cached[key]
	r.mu.Unlock()
	if known {
		return all, nil
	}
	f, err := parquet.OpenWhole(r.FS, path)
	if err != nil {
		return nil, err
	}
	defer func() { err = errors.Join(err, f.Close()) }()
	columns := Of(f.Schema(), f.KeyValue())
	leaves := lists.Of(parquet.Leaves(f.Schema()), description.Path)
	all = make([]*Stored, len(names))
	for i, name := range names {
		leaf := slices.Index(leaves, name)
		if leaf < 0 {
			continue
		}
		s := &Stored{CodesOnly: strings.Contains(f.CreatedBy(), "fastparquet")}
		s.Category, s.IsCategory = columns[name]
		if err := s.read(f, leaf, depth); err != nil {
			return nil, err
		}
		all[i] = s
	}
	r.keep(key, all)
	return all, nil
}

func (r *Reader) keep(key request, all []*Stored) {
	const perValue, perFile = 32, 256 // the memory in addition to the bytes of the values
	size := perFile
	for _, s := range all {
		if s != nil {
			for _, v := range slices.Concat(slices.Concat(s.Dictionaries...), s.Others) {
				size += len(v) + perValue
			}
		}
	}
	r.mu.Lock()
	defer r.mu.Unlock()
	if r.bytes+size > maxCachedBytes {
		return
	}
	if r.cached == nil {
		r.cached = map[request][]*Stored{}
	}
	r.cached[key] = all
	r.bytes += size
}

// batchRows is the number of rows that are decoded at a time.
const batchRows = 8192

// read fills the lists from a leaf of a file.
func (s *Stored) read(f *parquet.File, leaf int, depth Depth) error {
	if depth == OrderedValues && !s.IsCategory {
		return nil
	}
	var seen ordering.Set
	for rg := 0; rg < f.NumRowGroups() && !s.TooMany; rg++ {
		info := f.RowGroup(rg).Leaves[leaf]
		entries, ok, err := f.DictionaryEntries(rg, leaf, MaxBytes)
		if err != nil {
			return err
		}
		if ok && len(entries) > 0 {
			s.addDictionary(lists.Of(entries, func(v []byte) string { return string(v) }), &seen)
		}
		s.TooMany = (info.HasDict && !ok) || plainBytes(&seen) > MaxBytes
		if s.TooMany || (ok && info.AllDict) || info.NumValues == 0 {
			continue
		}
		s.Uncoded = true
		if depth == AllValues || s.Ordered {
			if err := s.addOthers(f, rg, leaf, entries, &seen); err != nil {
				return err
			}
		}
	}
	return nil
}

func (s *Stored) addDictionary(values []string, seen *ordering.Set) {
	if n := len(s.Dictionaries); n > 0 && slices.Equal(s.Dictionaries[n-1], values) {
		return
	}
	s.Dictionaries = append(s.Dictionaries, values)
	for _, v := range values {
		seen.Add(v)
	}
}

// addOthers reads a column chunk, and adds the values that its dictionary lacks.
func (s *Stored) addOthers(f *parquet.File, rg, leaf int, dictionary [][]byte, seen *ordering.Set) error {
	var known ordering.Set
	for _, v := range slices.Concat(s.Others, lists.Of(dictionary, func(v []byte) string { return string(v) })) {
		known.Add(v)
	}
	r, err := f.ReadLeaf(rg, leaf)
	for err == nil && !s.TooMany {
		v, nextErr := r.Next(batchRows)
		if err = nextErr; err != nil {
			break
		}
		for i := range v.NumLevels() {
			if value, present := v.Value(i); present && !known.Has(value) {
				s.Others = append(s.Others, string(value))
				known.Add(string(value))
				seen.Add(string(value))
			}
		}
		s.TooMany = plainBytes(seen) > MaxBytes
	}
	if errors.Is(err, io.EOF) {
		return nil
	}
	return err
}

// plainBytes returns at least the size of a dictionary page with the values.
func plainBytes(values *ordering.Set) int { return values.Bytes() + 4*len(values.Values()) }
