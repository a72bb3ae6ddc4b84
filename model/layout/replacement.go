package layout

import (
	"github.com/sluice-engine/sluice/internal/lists"
	"github.com/sluice-engine/sluice/model"
)

// Replacement states what a job removes from its output, and which changes by other programs keep it from doing so.
// Package plan/output/replace makes it, and the publishers of directories, buckets and tables follow it. The zero value
// removes nothing and has no conflicts. The journal contains it.
type Replacement struct {
	// Files are the files that go, in the versions in which the plan has seen them. With ScopeWritten they are the files
	// that may go. A summary, such as _metadata, goes if it becomes outdated. The journal stores the list in parts.
	Files []OldFile `json:"-"`
	Scope Scope     `json:"scope,omitempty"`
	// Condition is set for ScopeSelected.
	Condition *Condition `json:"condition,omitempty"`
	// Partial reports that a conflict concerns only its partition: the job publishes the others.
	Partial bool `json:"partial,omitempty"`
	// KeepsRows reports that the job writes each row of Files again, and no other row.
	KeepsRows bool `json:"keeps_rows,omitempty"`
	// KeepsNames reports that the new files with model.KeptName get the names of the files that they replace.
	KeepsNames bool `json:"keeps_names,omitempty"`
	// DropsKeys reports that the keys of earlier appends no longer count. Among plain files their markers and that of the
	// read list are then in Files.
	DropsKeys bool `json:"drops_keys,omitempty"`
	// Spares reports that documents and repositories in the scope stay, and that their changes are no conflict.
	Spares bool `json:"spares,omitempty"`
	// Names, if set, is a regular expression for the paths that the pattern of the job can give. Spares then applies to
	// all other files, and a new file can have the name of an old one.
	Names string `json:"names,omitempty"`
	// OnlyFiles reports that a file which fits Names is spared, too, unless it is in Files: it comes from another input.
	OnlyFiles bool `json:"only_files,omitempty"`
	// Project, if set, describes the files that show an output to be the folder of a project. Each data file in Files
	// must then be written again under its name.
	Project string `json:"project,omitempty"`
	// Implicit reports that the new rows select the partitions that go, so that a stray row can replace a partition.
	Implicit bool `json:"implicit,omitempty"`
	// Filtered reports that an overwrite of everything selects its new rows by partition columns. The user may have meant
	// to replace only these partitions.
	Filtered bool `json:"filtered,omitempty"`
	// ChangesRows reports that the job removes single rows: each of Files is written again without its lost rows, or
	// dropped if it loses all. A conflict then concerns the whole job, which is planned again.
	ChangesRows bool `json:"changes_rows,omitempty"`
	// Watched are files that stay, and on whose rows the job depends. It is a conflict if one changes or disappears. The
	// journal stores the list in parts.
	Watched []OldFile `json:"-"`
	// Keys is set if a further file is a conflict that may have a key of the new rows. Plain files that can have one
	// when the job is planned are all in Files or Watched.
	Keys *KeyRange `json:"keys,omitempty"`
	// ReadsAll reports that the new rows are computed from the whole output, so that every change of its rows is a
	// conflict, after which the job is planned again. Plain files are then all in Files or Watched, and Keys is empty.
	ReadsAll bool `json:"reads_all,omitempty"`
	// Supersedes reports that rows of the input are left out, so that reading the input again could bring them into any
	// partition.
	Supersedes bool `json:"supersedes,omitempty"`
	// Neighbours is set if it is a conflict that files next to the output come to differ from the new ones.
	Neighbours *Neighbours `json:"neighbours,omitempty"`
	// Registration is set if the output is the directory of a table in Glue.
	Registration *Registration `json:"registration,omitempty"`
	// NumListed is the number of all files of the output. It shows what another listing costs.
	NumListed int `json:"listed,omitempty"`
}

// PassesOn reports whether new files can have the rows of one of Files, and so must not have more readers.
func (r *Replacement) PassesOn(f OldFile) bool { return f.Fate != Dropped || r.ReadsAll }

// KeyRange encloses the keys of some rows.
type KeyRange struct {
	// Where is a condition (package filter) that holds for every row with one of the keys; "" if none is known.
	Where string `json:"where,omitempty"`
	// Schema is an encoded Parquet schema with the columns of the key. It is set for plain files, unless every file
	// counts.
	Schema []byte `json:"schema,omitempty"`
}

// Scope is the part of an output that has only the rows of the job afterwards. A file that another program adds or
// changes there is a conflict.
type Scope string

// The scopes. The names are durable.
const (
	ScopeFiles    Scope = ""         // only Replacement.Files: other programs may add files anywhere
	ScopeWritten  Scope = "written"  // the partitions that get rows
	ScopeSelected Scope = "selected" // the partitions of Replacement.Condition; new rows for others are refused
	ScopeAll      Scope = "all"
)

// Fate states what becomes of the rows of a file that a job removes. Unless they are dropped, any change of the file is
// a conflict, also its removal: the new files would bring its rows back.
type Fate string

// The fates. The names are durable.
const (
	Dropped  Fate = ""         // the job does not read them
	Carried  Fate = "carried"  // the job writes them again, as far as its filter selects them
	Consumed Fate = "consumed" // the job computes its rows from them
)

// Condition selects whole partitions. Package dataset/scope makes and applies it.
type Condition struct {
	// Option is the key of the option that has the expression Where, for messages.
	Option string `json:"option"`
	Where  string `json:"where"`
	// Schema is an encoded Parquet schema. It has a leaf for each of Columns, followed by those for their TimeOf.
	Schema  []byte            `json:"schema"`
	Columns []PartitionColumn `json:"columns"`
}

// PartitionColumn is a column that has one value in each partition.
type PartitionColumn struct {
	Name string `json:"name"`
	// Unit is one of model.TimeUnits if the value is that part of a time. TimeOf is the column of this time; "" if a
	// condition cannot name it.
	Unit   string `json:"unit,omitempty"`
	TimeOf string `json:"time_of,omitempty"`
	// Number and Zone are those of model.TimePart.
	Number bool   `json:"number,omitempty"`
	Zone   string `json:"zone,omitempty"`
	// EmptyIsNull reports that the partition of null also has the rows with an empty text.
	EmptyIsNull bool `json:"empty_is_null,omitempty"`
	// Source and Transform identify the partition field of a table.
	Source    int    `json:"source,omitempty"`
	Transform string `json:"transform,omitempty"`
}

// SameVersion reports whether two listings show a file with the same content. Stores report the time of an object with
// different precisions, so it counts only without an ETag.
func (f OldFile) SameVersion(o OldFile) bool {
	return f.Path == o.Path && f.Size == o.Size && f.ETag == o.ETag && (f.ETag != "" || f.ModTime == o.ModTime)
}

// RemovedData reports whether a job has removed files or snapshots. It can do so without writing a row.
func RemovedData(r *model.Receipt) bool {
	t := r.Table
	return r.FilesGone > 0 || r.Removed != nil || (t != nil && t.Expired+t.ExpiredFiles+t.OrphanFiles > 0)
}

// RemovalNotes returns the warnings of a removal, which may be nil, as notes.
func RemovalNotes(r *model.Removal) model.Notes {
	if r == nil {
		return nil
	}
	return lists.Of(r.Warnings, model.CodeDataRemoved.Warning)
}
