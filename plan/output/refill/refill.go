// Package refill compares the key of an append with the files of its output. A key stands for rows, so it must not
// report them as appended after their partition was removed. Such a job is refused, and with model.JobSpec.Refill it
// writes the rows of the empty partitions only.
package refill

import (
	"context"
	"fmt"
	"path"
	"slices"
	"strings"

	"github.com/apache/arrow-go/v18/arrow"

	"github.com/sluice-engine/sluice/dataset/description"
	"github.com/sluice-engine/sluice/dataset/hive"
	"github.com/sluice-engine/sluice/dataset/publish"
	"github.com/sluice-engine/sluice/dataset/readfs"
	"github.com/sluice-engine/sluice/formats/parquet"
	"github.com/sluice-engine/sluice/internal/lists"
	"github.com/sluice-engine/sluice/model"
	"github.com/sluice-engine/sluice/plan/compiled"
	"github.com/sluice-engine/sluice/plan/output/existing"
	"github.com/sluice-engine/sluice/storage/vfs"
)

// Key is the state of the key of an append.
type Key struct {
	// Stored reports that the output has the key.
	Stored bool
	// Empty are the partitions that got rows of the key and have lost them, in order; "." is an output without
	// partitions. They have no data file, or had none when another key refilled them. Those that a delete or an upsert
	// has emptied are not among them.
	Empty []string

	refilled      []string // those of Empty that have files of other keys, in order
	changed       []string // those of Empty that had lost single rows of the key before, in order
	deleted       []string // the partitions in which a job has removed all rows of the key, in order
	emptyTexts    []string // the columns in which the key has written a directory for the empty text
	numErased     int      // further such partitions, whose names are forgotten
	numPartitions int
	numOthers     int // other keys with rows in the partitions without files
}

// WithoutFiles returns those of Empty that have no data file.
func (k Key) WithoutFiles() []string {
	return lists.Without(k.Empty, k.refilled)
}

func contains(sorted []string, p string) bool {
	_, found := slices.BinarySearch(sorted, p)
	return found
}

// NoteNoneEmpty is for a refill that finds no empty partition.
const NoteNoneEmpty = "no partition of the key is empty; if one was removed and a job with a new key or without one " +
	"has filled it again, the rows of this key can be missing there: they need a new key, and --where for that partition"

// Complete reports whether the job has nothing to add.
func (k Key) Complete() bool { return k.Stored && len(k.Empty) == 0 }

// Among returns the state of a key among the markers of an output. It lists the output only if the key has partitions.
func Among(ctx context.Context, fsys vfs.FS, out string, m publish.Markers, hash string) (Key, error) {
	partitions := m.KeyPartitions(hash)
	k := Key{Stored: m.HasKey(hash), numPartitions: len(partitions)}
	partitions = slices.DeleteFunc(partitions, publish.IsHashed)
	k.numErased = k.numPartitions - len(partitions)
	if len(partitions) == 0 {
		return k, nil
	}
	files, err := existing.List(ctx, fsys, out)
	if err != nil {
		return k, err
	}
	k.emptyTexts = hive.EmptyTextColumns(lists.Of(partitions, func(p string) string { return p + "/" }))
	by := columnsOf(partitions[0], m)
	filled := map[string]bool{}
	for _, f := range files {
		if values, ok := by.values(f.RelPath); ok {
			filled[values] = true
		}
	}
	if len(files) > 0 && len(filled) == 0 {
		return k, nil // another program has changed the partitioning, so the rows can be anywhere
	}
	emptied := withoutRestored(m.EmptiedSince(hash), m, hash, files)
	for _, p := range partitions {
		switch values, ok := by.values(p + "/"); {
		case ok && !filled[values]:
			k.Empty = append(k.Empty, p)
		case ok && contains(emptied, p):
			k.Empty, k.refilled = append(k.Empty, p), append(k.refilled, p)
		}
	}
	if len(k.Empty) == 0 {
		return k, nil
	}
	changes, err := readfs.Changes(ctx, fsys, out, m)
	if err != nil {
		return k, err
	}
	first := slices.IndexFunc(m.Keys, func(marker publish.KeyMarker) bool { return marker.Hash == hash })
	k.applyChanges(changes, by, m.Keys[first].Number)
	if empty := k.WithoutFiles(); len(empty) > 0 {
		k.numOthers = countOthers(m, hash, empty)
	}
	return k, nil
}

// withoutRestored returns the partitions that have no file of a job with a key. A user can move such files back after a
// refill of another key.
func withoutRestored(partitions []string, m publish.Markers, hash string, files []parquet.Found) []string {
	for _, k := range m.Keys {
		if k.Hash != hash || len(partitions) == 0 {
			continue
		}
		restored := map[string]bool{}
		for _, f := range files {
			if strings.Contains(path.Base(f.RelPath), k.UUID) {
				restored[publish.PartitionOf(f.RelPath)] = true
			}
		}
		partitions = slices.DeleteFunc(partitions, func(p string) bool { return restored[p] })
	}
	return partitions
}

// countOthers returns the number of other keys that had rows in some partitions, which are in order.
func countOthers(m publish.Markers, hash string, partitions []string) (n int) {
	shared := func(p string) bool { return contains(partitions, p) }
	seen := map[string]bool{hash: true}
	for _, other := range m.Keys {
		if !seen[other.Hash] && slices.ContainsFunc(m.KeyPartitions(other.Hash), shared) {
			n++
		}
		seen[other.Hash] = true
	}
	return n
}

// hintOnOtherKeys returns the end of a message about empty partitions; "" if no other key had rows in them.
func (k Key) hintOnOtherKeys() string {
	if k.numOthers == 0 {
		return ""
	}
	return fmt.Sprintf("; %s also had rows to refill",
		model.NumberOf(int64(k.numOthers), "other key"))
}

// columns are the partition columns of a key.
type columns struct {
	names []string
	text  []string // those in which 1 and 01 are different values
}

func columnsOf(partition string, m publish.Markers) columns {
	c := columns{names: hive.Names(partition + "/")}
	encoded, _ := m.Description() // without one, all spellings of a value are one partition
	if d, err := description.Decode(encoded); err == nil {
		for _, f := range d.Partitions {
			if f.Type.ID() == arrow.STRING || f.Type.ID() == arrow.LARGE_STRING {
				c.text = append(c.text, f.Name)
			}
		}
	}
	return c
}

// values returns a text that is equal for the files of one partition, however its directories are spelled. ok is false
// for a file below other columns.
func (c columns) values(file string) (_ string, ok bool) {
	var all []byte
	for _, want := range c.names {
		dir, rest, isDir := strings.Cut(file, "/")
		name, value, null, ok := hive.ParseDir(dir)
		if !isDir || !ok || !strings.EqualFold(name, want) {
			return "", false
		}
		if value == "" && !null {
			all = append(all, '=') // the empty text; any other text has this character escaped
		}
		if !slices.Contains(c.text, want) {
			_, value = hive.Meaning(value)
		}
		all = append(hive.AppendEscaped(all, []byte(value)), '/')
		file = rest
	}
	return string(all), true
}

// Refusal returns the error for a job whose key has empty partitions, unless the job refills them.
func (k Key) Refusal(job *compiled.Job) error {
	if len(k.Empty) == 0 {
		return nil
	}
	columns := hive.Names(k.Empty[0] + "/")
	appended := fmt.Sprintf("the rows of the name %q and the key %q were appended to %s", job.Name, job.Key, job.Out)
	switch {
	case job.HasLayout() && !slices.Equal(columns, model.DirectoryColumns(job.PartitionBy)):
		return model.Failf(model.ReasonUser,
			"%s, but %s; this job has other partition columns than that one: use those of the first job, or another key",
			appended, k.describeEmpty())
	case len(k.changed) > 0:
		return k.refuseChanged()
	case job.Refill:
		return nil
	}
	rows := "only these partitions"
	if len(columns) == 0 {
		rows = "the rows again"
	}
	return model.Failf(model.ReasonUser, "%s, but %s: nothing was added; repeat the job with --refill to load %s%s",
		appended, k.describeEmpty(), rows, k.hintOnOtherKeys()).WithCode(model.CodeNeedsRefill)
}

// maxNamed is the number of partitions that a message names.
const maxNamed = 3

func (k Key) describeEmpty() string {
	const refilled = "until the job of another key ran with --refill"
	switch {
	case k.Empty[0] == "." && len(k.refilled) > 0:
		return "it had no data files " + refilled
	case k.Empty[0] == ".":
		return "it has no data files now"
	case len(k.refilled) > 0:
		return fmt.Sprintf("they are missing in %d of their %s (%s)", len(k.Empty),
			model.NumberOf(int64(k.numPartitions), "partition"), nameSome(k.Empty))
	}
	verb := "are"
	if len(k.Empty) == 1 {
		verb = "is"
	}
	return fmt.Sprintf("%d of their %s %s empty now (%s)", len(k.Empty),
		model.NumberOf(int64(k.numPartitions), "partition"), verb, nameSome(k.Empty))
}

func nameSome(partitions []string) string { return model.NameFirst(maxNamed, partitions) }
