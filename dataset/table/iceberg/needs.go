package iceberg

import (
	"context"
	"errors"
	"io/fs"
	"math"
	"path"
	"slices"
	"strings"
	"time"

	"github.com/sluice-engine/sluice/dataset/table"
	"github.com/sluice-engine/sluice/internal/lazy"
	"github.com/sluice-engine/sluice/internal/uuidtext"
)

const (
	snapshotAgeProperty = "history.expire.max-snapshot-age-ms"
	defaultSnapshotAge  = 5 * 24 * time.Hour
)

var (
	// contentName matches data files, deletes, manifests and statistics.
	contentName  = lazy.Regexp(`\.(parquet|orc|avro|puffin|stats)$`)
	metadataName = lazy.Regexp(`\.metadata\.json(\.gz)?$`)
	// spreadName matches the bits of a hash, the UUID of a query, and the number that tells two partitions apart.
	spreadName = lazy.Regexp(`^([01]+|\d{1,3}|` + uuidtext.Pattern + `)$`)
	// oldHashName matches the hashes of Iceberg before 1.7: four bytes in hexadecimal or in base64.
	oldHashName = lazy.Regexp(`^([0-9a-f]{8}|[\w-]{5}[AQgw])$`)
)

// Needs implements table.Table.
func (t *Table) Needs(ctx context.Context, _ time.Time) (n *table.Needs, err error) {
	for range loadTries { // another program may be expiring snapshots
		if n, err = t.needsOnce(ctx); !errors.Is(err, fs.ErrNotExist) {
			break
		}
	}
	return n, err
}

func (t *Table) needsOnce(ctx context.Context) (*table.Needs, error) {
	m, err := t.loadExisting(ctx)
	if err != nil {
		return nil, err
	}
	current := t.catalog.LoadedFrom()
	if !m.permitsRemoval() {
		return nil, t.refuse("it has gc.enabled=false, so other tables may use its files")
	}
	if err := t.checkNoCopy(ctx, m); err != nil {
		return nil, err
	}
	dirs, err := t.ownDirectories(m)
	if err != nil {
		return nil, err
	}
	named, err := t.namedBy(ctx, m)
	if err != nil {
		return nil, err
	}
	// No store has an invalid location, so such a name protects nothing.
	_ = named.add(current, 0)
	for _, earlier := range m.MetadataLog {
		_ = named.add(earlier.File, 0)
	}
	for _, f := range slices.Concat(m.Statistics, m.PartitionStatistics) {
		_ = named.add(f.Path, 0)
	}
	age := m.Properties.GetInt64(snapshotAgeProperty, defaultSnapshotAge.Milliseconds())
	n := &table.Needs{
		Table: m.UUID, Files: make(map[string]bool, len(named)), RetentionProperty: snapshotAgeProperty,
		Retention: time.Duration(min(age, math.MaxInt64/int64(time.Millisecond))) * time.Millisecond,
		Writes: func(name string) bool { // any metadata file may be the current one if the catalog does not name it
			return contentName().MatchString(name) || (current != "" && metadataName().MatchString(name))
		},
		WritesIn: func(dir string) bool { return slices.Contains(dirs, dir) || m.spreadsFilesTo(dir) },
	}
	for location := range named {
		n.Files[location] = true
	}
	return n, nil
}

// spreadsFilesTo reports whether a path in the table ends with a directory that writers make up for new files.
func (m *metadata) spreadsFilesTo(dir string) bool {
	parent, name := path.Split(dir)
	isOldHash := m.Properties.GetBool("write.object-storage.enabled", false) && oldHashName().MatchString(name)
	return strings.Contains(name, "=") || (parent != "" && (isOldHash || spreadName().MatchString(name)))
}

// ownDirectories returns the paths in the location of a table below which it gets new files. It refuses a table that
// gets them elsewhere, since tables often share such a directory.
func (t *Table) ownDirectories(m *metadata) ([]string, error) {
	dirs := []string{"data", "metadata"}
	for _, dir := range []string{m.dataDir(), m.metadataDir()} {
		both := table.NewPlaces(m.Location, dir).Dirs
		if len(both) < 2 || !strings.HasPrefix(both[1]+"/", both[0]+"/") {
			return nil, t.refuse("it writes files to %s, outside of its directory %s", dir, m.Location)
		}
		for own := path.Clean(strings.TrimPrefix(both[1]+"/", both[0]+"/")); path.Dir(own) != own; own = path.Dir(own) {
			dirs = append(dirs, own)
		}
	}
	return dirs, nil
}
