package datafile

import (
	"bytes"
	"context"
	"encoding/binary"
	"maps"
	"slices"

	arrowparquet "github.com/apache/arrow-go/v18/parquet"
	"github.com/apache/arrow-go/v18/parquet/schema"

	"github.com/sluice-engine/sluice/columns/vector"
	"github.com/sluice-engine/sluice/dataset/unify"
	"github.com/sluice-engine/sluice/formats/parquet"
	"github.com/sluice-engine/sluice/internal/lists"
	"github.com/sluice-engine/sluice/internal/parallel"
	"github.com/sluice-engine/sluice/model"
	"github.com/sluice-engine/sluice/storage/vfs"
)

// The field ids that Iceberg reserves for the columns of position delete files.
const (
	filePathID = 2147483546
	posID      = 2147483545
)

// positionColumns returns the columns of position delete files.
func positionColumns() *unify.Table {
	required := arrowparquet.Repetitions.Required
	root := schema.MustGroup(schema.NewGroupNode("deletes", required, schema.FieldList{
		schema.NewByteArrayNode("file_path", required, -1), schema.NewInt64Node("pos", required, -1),
	}, -1))
	return &unify.Table{Schema: schema.NewSchema(root), ByID: true, ByName: true, Fields: []model.TableField{
		{ID: filePathID, Names: []string{"file_path"}}, {ID: posID, Names: []string{"pos"}},
	}}
}

// named are data files by the names that position deletes have for them. A file can be divided among several targets.
type named map[string][]*target

// addPositions reads each position delete file once, for all targets to which it applies.
func (d *Deletes) addPositions(ctx context.Context, targets []*target) error {
	applies, sizes := map[string]named{}, map[string]int64{}
	for _, t := range targets {
		for _, p := range t.Table.Positions {
			if t.Table.Name == "" {
				return model.Failf(model.ReasonInternal, "%s has position deletes, but the plan lacks its name", t.Path)
			}
			if applies[p.Path] == nil {
				applies[p.Path], sizes[p.Path] = named{}, p.Size
			}
			applies[p.Path][t.Table.Name] = append(applies[p.Path][t.Table.Name], t)
		}
	}
	paths := slices.Sorted(maps.Keys(applies))
	a := vfs.Announcement{Names: paths, Sizes: lists.Of(paths, func(path string) int64 { return sizes[path] })}
	defer vfs.Announce(d.options.FS, a)()
	return parallel.Each(ctx, d.options.Threads, len(paths), func(i int) error {
		return readPositions(ctx, d.options.FS, paths[i], applies[paths[i]])
	})
}

// readPositions adds the positions in a delete file to the files that it names. With nil it only looks for damage.
func readPositions(ctx context.Context, fsys vfs.FS, path string, to named) error {
	return deleteError(path, withFile(fsys, path, func(stored *parquet.File) error {
		f, err := positionColumns().Read(stored, &model.TableFile{})
		if err != nil {
			return err
		}
		names := slices.Sorted(maps.Keys(to))
		var b batches
		for rg := range f.NumRowGroups() {
			if s := f.Stats(rg, 0); to != nil && !anyBetween(names, s.Min, s.Max) {
				continue
			}
			err := b.each(ctx, f, rg, func(first int64, leaves []*vector.Vector) error {
				return to.add(path, first, &leaves[0].Values, &leaves[1].Values)
			})
			if err != nil {
				return err
			}
		}
		return nil
	}))
}

// anyBetween reports whether one of some sorted names may be between two bounds, which are nil if they are not known.
func anyBetween(names []string, least, greatest []byte) bool {
	i, _ := slices.BinarySearch(names, string(least))
	return i < len(names) && (greatest == nil || names[i] <= string(greatest))
}

// add adds the positions in some rows of a delete file. As in other readers, a position after the last row of a data
// file deletes nothing.
func (n named) add(path string, firstRow int64, names, positions *vector.Values) error {
	var last []byte
	var targets []*target
	for i := range names.Len() {
		if name := names.At(i); i == 0 || !bytes.Equal(name, last) {
			last, targets = name, n[string(name)]
		}
		position := int64(binary.LittleEndian.Uint64(positions.At(i)))
		if position < 0 {
			return model.Failf(model.ReasonInput, "%s: row %d has the negative position %d", path, firstRow+int64(i)+1,
				position)
		}
		for _, t := range targets {
			if position < t.Table.Rows {
				t.deleted.Add(position)
			}
		}
	}
	return nil
}
