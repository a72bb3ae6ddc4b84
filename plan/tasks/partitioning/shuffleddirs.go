package partitioning

import (
	"context"
	"errors"
	"slices"
	"sync"

	"github.com/sluice-engine/sluice/columns/vector"
	"github.com/sluice-engine/sluice/internal/lists"
	"github.com/sluice-engine/sluice/model"
	"github.com/sluice-engine/sluice/model/layout"
	"github.com/sluice-engine/sluice/plan/input/sample"
	"github.com/sluice-engine/sluice/shuffle/partition"
)

// This file plans a job that gives each directory a random order of its own; see model.ShuffledDirectory.

// The sample that shows how long the rows of each directory are has the first rows of some row groups, up to a number
// of decoded bytes from each.
const (
	weighedDirectoryGroups = 8
	weighedDirectoryBytes  = 8 << 20
)

// directoryRows is model.DirectoryRows for a row group. There is one for each pair of the two, so it is small.
type directoryRows struct{ directory, rows uint32 }

// directoryCounts is what the plan has found out about the directories.
type directoryCounts struct {
	ofGroups [][][]directoryRows // by file and row group
	shares   []float64           // by directory: its part of the bytes of the input
}

// countDirectories reads the partition columns of all rows, and sets the directories of p. They are in the order of
// their first rows, which does not depend on how an output names them.
// The result is the number of selected rows by file and row group.
func (d *decider) countDirectories(ctx context.Context, p *model.Partitioning) ([][]int64, error) {
	groups := lists.Of(d.rows.RowGroups(), func(g sample.RowGroup) sample.Drawn { return sample.Drawn{RowGroup: g} })
	c := &directoryCounts{ofGroups: lists.Of(d.schema.Input.Files, func(f layout.File) [][]directoryRows {
		return make([][]directoryRows, len(f.RowGroups))
	})}
	read := make([]int64, len(groups))
	var mu sync.Mutex // guards paths
	var paths numbering
	receiver := func(i int) func(*groupCounts) error {
		return func(counts *groupCounts) error {
			mu.Lock()
			defer mu.Unlock()
			read[i] = counts.read
			c.ofGroups[groups[i].File][groups[i].Index] = lists.Of(counts.paths, func(n pathCount) directoryRows {
				return directoryRows{paths.of(n.path), uint32(n.rows)}
			})
			return checkFiles(int64(len(paths.texts)))
		}
	}
	err := DirectoryCounts.Each(ctx, &d.rows, d.rows.Goroutines(rangeReaders), groups,
		directoryCounting{rule: p.OfDirectories()}, receiver)
	if err != nil {
		return nil, d.inFile(err)
	}
	var ordered numbering
	for _, g := range groups {
		for i := range c.ofGroups[g.File][g.Index] {
			n := &c.ofGroups[g.File][g.Index][i]
			path := paths.texts[n.directory]
			if n.directory = ordered.of(path); int(n.directory) == len(p.Directories) {
				p.Directories = append(p.Directories, model.ShuffledDirectory{Path: []byte(path)})
			}
			p.Directories[n.directory].Rows += int64(n.rows)
		}
	}
	lengths, err := d.rowLengths(ctx, p, groups)
	if err != nil {
		return nil, err
	}
	c.shares = make([]float64, len(p.Directories))
	for i, g := range groups {
		bytes := d.schema.Input.Files[g.File].RowGroups[g.Index].Bytes
		c.addShares(c.ofGroups[g.File][g.Index], read[i], float64(bytes)/float64(max(d.schema.Input.Bytes, 1)), lengths)
	}
	d.out.directories = c
	return lists.Of(c.ofGroups, func(file [][]directoryRows) []int64 { return lists.Of(file, sumOfRows) }), nil
}

func sumOfRows(counts []directoryRows) int64 {
	return lists.Sum(counts, func(n directoryRows) int64 { return int64(n.rows) })
}

// numbering gives texts the numbers 0, 1, 2, ...
type numbering struct {
	numbers map[string]uint32
	texts   []string
}

func (n *numbering) of(text string) uint32 {
	number, known := n.numbers[text]
	if !known {
		if n.numbers == nil {
			n.numbers = map[string]uint32{}
		}
		number = uint32(len(n.texts))
		n.numbers[text], n.texts = number, append(n.texts, text)
	}
	return number
}

// addShares divides a row group's share of the input among its directories. read includes the rows that the job leaves
// out.
func (c *directoryCounts) addShares(counts []directoryRows, read int64, share float64, lengths []float64) {
	share *= float64(sumOfRows(counts)) / float64(max(read, 1))
	var length float64
	for _, n := range counts {
		length += float64(n.rows) * lengths[n.directory]
	}
	for _, n := range counts {
		c.shares[n.directory] += share * float64(n.rows) * lengths[n.directory] / length
	}
}

// rowLengths estimates the decoded size of a row of each directory. A directory of photos can have few of the rows and
// nearly all bytes, and its parts must still fit into memory.
func (d *decider) rowLengths(ctx context.Context, p *model.Partitioning, groups []sample.Drawn) ([]float64, error) {
	if len(p.Directories) < 2 {
		return []float64{1}, nil
	}
	reader := d.rows
	reader.SmallBatches, reader.FirstRows = true, true
	var mu sync.Mutex // guards byPath and all
	byPath := map[string]pathCount{}
	all := pathCount{rows: 1, bytes: 1}
	add := func(counts *groupCounts) error {
		mu.Lock()
		defer mu.Unlock()
		for _, n := range counts.paths {
			byPath[n.path], all = byPath[n.path].plus(n), all.plus(n)
		}
		return nil
	}
	err := DirectoryCounts.Each(ctx, &reader, valueReaders, sample.Spread(groups, weighedDirectoryGroups),
		directoryCounting{rule: p.OfDirectories(), weighs: true}, func(int) func(*groupCounts) error { return add })
	return lists.Of(p.Directories, func(dir model.ShuffledDirectory) float64 {
		n, seen := byPath[string(dir.Path)]
		if !seen {
			n = all
		}
		return float64(max(n.bytes, 1)) / float64(n.rows)
	}), err
}

// WithEarlierRows returns a job whose splits have model.Split.Before. They must not be divided differently afterwards.
func (r *Result) WithEarlierRows(rows *sample.Reader, j layout.Job) layout.Job {
	if r.directories == nil {
		return j
	}
	in := rows.Schema.Input
	files := in.IndexByPath()
	before := make([]int64, len(r.Rule.Directories))
	lastSplit := slices.Repeat([]int{-1}, len(before)) // that had rows of each directory
	j.Splits = slices.Clone(j.Splits)
	for i := range j.Splits {
		s := &j.Splits[i]
		for _, g := range groupsOf(in, *s, files) {
			for _, n := range r.directories.ofGroups[g.File][g.Index] {
				if lastSplit[n.directory] < i && before[n.directory] > 0 {
					s.Before = append(s.Before, model.DirectoryRows{Directory: int(n.directory), Rows: before[n.directory]})
				}
				lastSplit[n.directory] = i
				before[n.directory] += int64(n.rows)
			}
		}
	}
	return j
}

// DirectoryCounts counts the rows that a job selects from a row group, by directory.
var DirectoryCounts = sample.NewQuestion("directory_counts", countByDirectory)

type directoryCounting struct {
	rule model.Partitioning
	// weighs also measures the rows, and stops after weighedDirectoryBytes or countedRows.
	weighs bool
}

type groupCounts struct {
	read  int64       // with the rows that the filter excludes
	paths []pathCount // in the order of their first rows
}

type pathCount struct {
	path        string
	rows, bytes int64
}

func (c pathCount) plus(o pathCount) pathCount {
	return pathCount{path: o.path, rows: c.rows + o.rows, bytes: c.bytes + o.bytes}
}

func countByDirectory(g *sample.Group, c *directoryCounting, emit func(*groupCounts) error) error {
	assign, err := partition.New(c.rule, g.Columns)
	if err != nil {
		return err
	}
	leaves := assign.Leaves()
	numKeys := len(leaves)
	for leaf := 0; c.weighs && leaf < g.Columns.NumColumns(); leaf++ {
		leaves = append(leaves, leaf)
	}
	var counts groupCounts
	var ids []uint32
	var weighed int64
	err = g.EachBatch(leaves, func(b *sample.Batch) error {
		counts.read += int64(b.Rows)
		ids = slices.Grow(ids[:0], len(b.Selected))[:len(b.Selected)]
		if err := assign.Assign(partition.Source{}, selectedRows(b, numKeys), len(ids), ids); err != nil {
			if bad, ok := errors.AsType[*partition.RowError](err); ok {
				bad.Row = int(b.Selected[bad.Row])
			}
			return &groupError{group: g.RowGroup, first: b.FirstRow, err: err}
		}
		for _, key := range assign.Keys()[len(counts.paths):] {
			counts.paths = append(counts.paths, pathCount{path: key.Path})
		}
		for _, id := range ids {
			counts.paths[id].rows++
		}
		for _, v := range b.Vectors[numKeys:] {
			for i, row := range b.Selected {
				length := decodedLength(v, int(row))
				counts.paths[ids[i]].bytes += length
				weighed += length
			}
		}
		if c.weighs && (weighed >= weighedDirectoryBytes || counts.read >= countedRows) {
			return sample.ErrEnough
		}
		return nil
	})
	if err != nil && !errors.Is(err, sample.ErrEnough) {
		return err
	}
	return emit(&counts)
}

// selectedRows returns the first n vectors of a batch without the rows that the filter excludes, whose values need not
// be fit for the name of a directory.
func selectedRows(b *sample.Batch, n int) []*vector.Vector {
	if len(b.Selected) == b.Rows {
		return b.Vectors[:n]
	}
	return lists.Of(b.Vectors[:n], func(all *vector.Vector) *vector.Vector {
		v := vector.New(all.Leaf)
		v.AppendRows(all, b.Selected, 0)
		v.Index()
		return v
	})
}

func decodedLength(v *vector.Vector, row int) (bytes int64) {
	for slot, end := v.LevelRange(row); slot < end; slot++ {
		if v.Present(slot) {
			bytes += int64(len(v.Values.At(slot)))
		}
	}
	return bytes
}

// groupError is an error about a row of a row group. A question does not know the name of its file.
type groupError struct {
	group sample.RowGroup
	first int64 // the row of the error is counted from this one
	err   error
}

func (e *groupError) Error() string { return e.err.Error() }

// inFile adds the file to a groupError.
func (d *decider) inFile(err error) error {
	if e, ok := errors.AsType[*groupError](err); ok {
		return partition.InRowGroup(e.err, d.schema.Input.Files[e.group.File].Path, e.group.Index, e.first)
	}
	return err
}
