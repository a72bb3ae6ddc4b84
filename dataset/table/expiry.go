package table

import (
	"context"
	"maps"
	"slices"
	"time"

	"github.com/sluice-engine/sluice/model"
)

// ExpireOptions are the options of Table.Expire.
type ExpireOptions struct {
	// Before selects the snapshots that have stopped being current before this time.
	Before time.Time
	// CleanLog also removes the old commits and checkpoints of a Delta table.
	CleanLog bool
	// InUse returns Base.Snapshot of each unfinished job of Sluice on the table. It may be nil.
	InUse func(context.Context) ([]string, error)
	// Protector is asked only if there is something to remove.
	Protector Protector
	// DryRun changes nothing. With OnlyDue, the result need not count the files either.
	DryRun, OnlyDue bool
}

// Expiry is the result of Table.Expire.
type Expiry struct {
	// Due reports that the expiry has work, which may be only that of an interrupted one.
	Due bool
	// Snapshots counts the expired snapshots of Iceberg, or the commits that are removed from the log of Delta. First and
	// Last are the ids of the oldest and the newest of them.
	Snapshots   int64
	First, Last string
	// Oldest is about when the oldest of what ends has stopped being current; zero if that is not known.
	Oldest time.Time
	// References are the tags and branches that end.
	References []string
	// Files and Bytes count all removed files, also those of the metadata.
	Files, Bytes int64
	// Locations are those of these files.
	Locations []string
	Notes     model.Notes
}

// Count adds removed files, which are given with their sizes.
func (e *Expiry) Count(sizes map[string]int64) {
	for _, location := range slices.Sorted(maps.Keys(sizes)) {
		e.Files++
		e.Bytes += sizes[location]
		e.Locations = append(e.Locations, location)
	}
}

// Needs is the result of Table.Needs.
type Needs struct {
	// Table is Base.Table.
	Table string
	// Files has the locations that the metadata names. A value is false for a file that is no longer needed.
	Files map[string]bool
	// Retention is how long the table keeps what it has replaced, and RetentionProperty the property that sets it.
	Retention         time.Duration
	RetentionProperty string
	// Writes reports whether the writers of the table give a file such a name, and WritesIn whether they create such a
	// directory. It gets the path below the table, and judges only its last name.
	Writes, WritesIn func(name string) bool
}
