package iceberg

import (
	"bytes"
	"context"
	"errors"
	"fmt"
	"maps"
	"slices"
	"strconv"
	"strings"

	ice "github.com/apache/iceberg-go"
	"github.com/zeebo/xxh3"

	"github.com/sluice-engine/sluice/dataset/table"
	"github.com/sluice-engine/sluice/internal/lists"
	"github.com/sluice-engine/sluice/model"
)

// maxManifestEntries limits a new manifest to a few megabytes.
const maxManifestEntries = 10_000

// build writes the manifests and the manifest list that apply the change to main. It returns nil if a compaction
// changes nothing.
func (c *committer) build(ctx context.Context, m *metadata) (*try, error) {
	specs, err := m.specs(nil)
	if err != nil {
		return nil, c.refuse("%w", err)
	}
	kept, err := c.manifestsOf(ctx, m.main)
	if err != nil {
		return nil, err
	}
	var removed []*entry
	switch {
	case c.change.DependsOnRows():
		kept, removed, err = c.changeRows(ctx, m, specs, kept)
	case c.change.Mode != table.Append:
		kept, removed, err = c.remove(ctx, m, specs, kept)
	}
	if err != nil {
		return nil, err
	}
	added, err := c.addedEntries(specs)
	if err != nil {
		return nil, err
	}
	manifests, err := c.writeAdded(ctx, m, specs, added)
	if err != nil {
		return nil, err
	}
	// A manifest with only removed files is informational, and only for the snapshot that has removed them.
	kept = slices.DeleteFunc(kept, func(f ice.ManifestFile) bool {
		return f.SnapshotID() != c.snapshotID && !f.HasAddedFiles() && !f.HasExistingFiles()
	})
	manifests, merged, err := c.withMerges(ctx, m, specs, append(manifests, kept...))
	if err != nil || (c.change.Mode == table.Compact && len(removed)+len(added) == 0 && !merged) {
		return nil, err
	}
	y := &try{Snapshot: c.newSnapshot(ctx, m, added, removed), Left: c.left}
	for _, e := range removed {
		if e.isData() {
			y.Files++
		} else {
			y.DeleteFiles++
		}
	}
	if err := c.writeList(ctx, m, &y.Snapshot, manifests); err != nil {
		return nil, err
	}
	y.Request, err = c.request(m, &y.Snapshot)
	return y, err
}

// remove returns the manifests of main without the data files that the change replaces, and without the deletes that
// then apply to nothing. It also returns the entries of both. A compaction loses its conflicting partitions here.
func (c *committer) remove(ctx context.Context, m *metadata, specs map[int]*spec,
	manifests []ice.ManifestFile) (kept []ice.ManifestFile, removed []*entry, err error) {
	added, err := c.addedEntries(specs)
	if err != nil {
		return nil, nil, err
	}
	concerned, others := c.concerned(manifests, specs, added)
	f, err := c.filesIn(ctx, specs, concerned)
	if err != nil {
		return nil, nil, err
	}
	if removed, err = c.replaced(ctx, m, specs, f, added); err != nil {
		return nil, nil, err
	}
	left := lists.Set(c.left)
	added = slices.DeleteFunc(added, func(e *entry) bool { return left[e.partition] })
	dead := f.deadDeletes(c.remaining(f, removed, added))
	if len(others) > 0 { // the data files of other partitions are not known
		own := lists.Set(lists.Of(added, func(e *entry) string { return e.partition }))
		dead = slices.DeleteFunc(dead, func(e *entry) bool { return !own[e.partition] })
	}
	removed = append(removed, dead...)
	kept, err = c.without(ctx, m, specs, f, removed)
	return append(kept, others...), removed, err
}

// addedEntries returns the entries of the new files. Those of a compaction get the sequence number of the snapshot that
// was read, so that later equality deletes apply to them: such a delete applies to files with a lower number
// (specification, "Scan Planning"). Other files inherit the number of the commit, so their manifests are valid for
// every try ("Sequence Number Inheritance").
func (c *committer) addedEntries(specs map[int]*spec) ([]*entry, error) {
	dir, err := table.Canonical(c.state.DataDir)
	if err != nil {
		return nil, err
	}
	var added []*entry
	for _, f := range c.rest.Added {
		s := specs[f.Partition.Spec]
		if s == nil {
			return nil, c.conflict("the partition spec %d was removed", f.Partition.Spec)
		}
		e := &entry{
			name: f.Location, location: f.Location, format: "parquet", bytes: f.Bytes, rows: f.Rows, spec: s.ID,
			snapshot: c.snapshotID, sequence: inherited,
		}
		if rest, within := strings.CutPrefix(f.Location, strings.TrimSuffix(dir, "/")+"/"); within {
			e.name = c.state.DataDir + "/" + rest // other readers may not know Sluice's spelling
		}
		if c.change.Mode == table.Compact {
			e.sequence = c.state.Sequence
		}
		for i, field := range s.Fields {
			if i >= len(f.Partition.Values) {
				break
			}
			if v, ok := decode(f.Partition.Values[i], field.Type); ok {
				e.values = append(e.values, v)
			}
		}
		if len(e.values) != len(s.Fields) {
			return nil, model.Failf(model.ReasonInternal, "the partition of %s does not fit the spec %d", f.Location, s.ID)
		}
		e.partition = partitionKey(s.ID, e.values)
		added = append(added, e)
	}
	return added, nil
}

// remaining returns the data files to which existing deletes can apply after the commit.
func (c *committer) remaining(f *files, removed, added []*entry) []*entry {
	gone := setOf(removed)
	remaining := slices.DeleteFunc(slices.Clone(f.data), func(e *entry) bool { return gone[e.identity()] })
	if c.change.Mode == table.Compact {
		return append(remaining, added...)
	}
	return remaining
}

func setOf(entries []*entry) map[string]bool {
	set := make(map[string]bool, len(entries))
	for _, e := range entries {
		set[e.identity()] = true
	}
	return set
}

// group is the kind of entries that can share a manifest.
type group struct {
	spec    int
	content ice.ManifestContent
}

func groupOf(m ice.ManifestFile) group {
	return group{spec: int(m.PartitionSpecID()), content: m.ManifestContent()}
}

// without returns the manifests of a snapshot after the removal of some entries. The manifests that have one of them
// are merged. The entries stay, with the status DELETED: other writers find their conflicts by them. The
// other entries become EXISTING, and state the numbers that they had inherited, or they would get those of this commit
// (specification, "Manifest Entry Fields").
func (c *committer) without(ctx context.Context, m *metadata, specs map[int]*spec, f *files,
	removed []*entry) (manifests []ice.ManifestFile, err error) {
	gone := setOf(removed)
	isGone := func(e *entry) bool { return e.live() && gone[e.identity()] }
	var groups []group
	changed := map[group][]int{}
	for i, manifest := range f.manifests {
		if !slices.ContainsFunc(f.entries[i], isGone) {
			manifests = append(manifests, manifest)
			continue
		}
		g := groupOf(manifest)
		if changed[g] == nil {
			groups = append(groups, g)
		}
		changed[g] = append(changed[g], i)
	}
	for _, g := range groups {
		var contents []byte
		for _, i := range changed[g] {
			contents = fmt.Append(contents, keyOf(f.manifests[i]))
			for _, e := range f.entries[i] {
				contents = strconv.AppendBool(contents, isGone(e))
			}
		}
		digest := fmt.Sprint(xxh3.Hash128(contents))
		merged, err := c.writeOnce(ctx, m, specs[g.spec], g.content, digest, func(add addFunc) error {
			// A manifest is read again only for the statistics of files that stay.
			var again []ice.ManifestFile
			for _, i := range changed[g] {
				if slices.ContainsFunc(f.entries[i], func(e *entry) bool { return e.live() && !isGone(e) }) {
					again = append(again, f.manifests[i])
				}
				if err := addRemoved(f.entries[i], isGone, add); err != nil {
					return err
				}
			}
			return c.copyLive(ctx, specs, again, gone, add)
		})
		if err != nil {
			return nil, err
		}
		manifests = append(manifests, merged...)
	}
	return manifests, nil
}

func addRemoved(entries []*entry, isGone func(*entry) bool, add addFunc) error {
	for _, e := range entries {
		if !isGone(e) {
			continue
		}
		if err := add(ice.EntryStatusDELETED, e, details{}); err != nil {
			return err
		}
	}
	return nil
}

// copyLive adds the live entries of some manifests, except for those with some identities.
func (c *committer) copyLive(ctx context.Context, specs map[int]*spec, manifests []ice.ManifestFile,
	except map[string]bool, add addFunc) error {
	return c.scanInOrder(ctx, specs, manifests, func(e *entry, d func() details) error {
		if !e.live() || except[e.identity()] {
			return nil
		}
		return add(ice.EntryStatusEXISTING, e, d())
	})
}

// writeAdded returns the manifests of the new files.
func (c *committer) writeAdded(ctx context.Context, m *metadata, specs map[int]*spec,
	added []*entry) (manifests []ice.ManifestFile, err error) {
	bySpec := map[int][]int{}
	for i, e := range added {
		bySpec[e.spec] = append(bySpec[e.spec], i)
	}
	for _, id := range slices.Sorted(maps.Keys(bySpec)) {
		contents := fmt.Sprint("added ", len(bySpec[id])) // a later try can only have fewer partitions
		written, err := c.writeOnce(ctx, m, specs[id], ice.ManifestContentData, contents, func(add addFunc) error {
			for _, i := range bySpec[id] {
				if err := add(ice.EntryStatusADDED, added[i], detailsOfNew(&c.rest.Added[i], c.state.OrderID)); err != nil {
					return err
				}
			}
			return nil
		})
		if err != nil {
			return nil, err
		}
		manifests = append(manifests, written...)
	}
	return manifests, nil
}

type addFunc func(ice.ManifestEntryStatus, *entry, details) error

// writeOnce writes the manifests for the entries that fill adds, unless an earlier try has written the same contents.
// A try after a conflict must be shorter than the pause between two commits of a stream.
func (c *committer) writeOnce(ctx context.Context, m *metadata, s *spec, content ice.ManifestContent, contents string,
	fill func(addFunc) error) (manifests []ice.ManifestFile, err error) {
	key := fmt.Sprintln(m.Version, s.ID, content, contents)
	if earlier, ok := c.reusable[key]; ok {
		return earlier, nil
	}
	var w *manifestWriter
	flush := func() error {
		manifest, data, err := w.finish(c.newName())
		if err != nil {
			return err
		}
		manifests, w = append(manifests, manifest), nil
		return c.write(ctx, manifest.FilePath(), data)
	}
	err = fill(func(status ice.ManifestEntryStatus, e *entry, d details) (err error) {
		if w == nil {
			if w, err = newManifestWriter(m, s, content, c.snapshotID); err != nil {
				return err
			}
		}
		if err := w.add(status, e, d); err != nil || w.entries < maxManifestEntries {
			return err
		}
		return flush()
	})
	if err == nil && w != nil {
		err = flush()
	}
	if err != nil {
		return nil, err
	}
	c.reusable[key] = manifests
	return manifests, nil
}

// newSnapshot returns a snapshot without its manifest list. Its sequence number follows the last one of the table, not
// that of main, because other branches take numbers, too (specification, "Sequence Numbers").
func (c *committer) newSnapshot(ctx context.Context, m *metadata, added, removed []*entry) snapshot {
	s := snapshot{
		SnapshotID: c.snapshotID, SchemaID: &m.Schemas[0].ID, Summary: summarize(c.change, m.main, added, removed),
		TimestampMs: max(c.time(ctx).UnixMilli(), m.LastUpdated), // catalogs refuse a time that runs backwards
	}
	if c.state.Merged != nil {
		s.SchemaID = &c.state.Merged.ID
	}
	if m.main != nil {
		s.ParentSnapshotID = &m.main.SnapshotID
	}
	if m.Version > 1 {
		s.SequenceNumber = m.LastSequence + 1
	}
	return s
}

// writeList writes the manifest list of a snapshot. Each try needs its own, because the list has the sequence number
// (specification, "Manifest Lists"). In version 3 it also assigns row ids ("First Row ID Assignment").
func (c *committer) writeList(ctx context.Context, m *metadata, s *snapshot, manifests []ice.ManifestFile) (err error) {
	var out bytes.Buffer
	var w *ice.ManifestListWriter
	switch m.Version {
	case 1:
		w, err = ice.NewManifestListWriterV1(&out, s.SnapshotID, s.ParentSnapshotID)
	case 2:
		w, err = ice.NewManifestListWriterV2(&out, s.SnapshotID, s.SequenceNumber, s.ParentSnapshotID)
	default:
		w, err = ice.NewManifestListWriterV3(&out, s.SnapshotID, s.SequenceNumber, m.NextRowID, s.ParentSnapshotID)
	}
	if err == nil {
		err = errors.Join(w.AddManifests(manifests), w.Close())
	}
	if err != nil {
		return c.refuse("its manifest list cannot be written: %w", err)
	}
	if next := w.NextRowID(); next != nil {
		s.FirstRowID, s.AddedRows = new(m.NextRowID), new(*next-m.NextRowID)
	}
	s.ManifestList = c.newName()
	return c.write(ctx, s.ManifestList, out.Bytes())
}
