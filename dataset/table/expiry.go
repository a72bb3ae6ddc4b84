package table

import (
	"context"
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
	Notes        model.Notes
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
	// directory directly in that of the table.
	Writes, WritesIn func(name string) bool
	// Foreign returns "" unless a file that the table does not name shows another table at the same location. Then it
	// describes the files that show this table, for a message. It may be nil, and called concurrently.
	Foreign func(ctx context.Context, location string) (string, error)
}
