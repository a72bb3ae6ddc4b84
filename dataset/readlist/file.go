// Package readlist stores the list of the input files that the jobs of an output have read.
//
// The list is a directory with one file for each version. A file is written before its job commits and never changes;
// it counts only if a marker in the output names it or a version that builds on it (publish.Markers). Most files have
// only the entries of their job. Every maxChain versions a file has all entries, so that a job reads a limited number
// of files.
//
// A file consists of:
//
//	8 bytes    "SLUREAD1"
//	4 bytes    the length of the header
//	           the header, as JSON; "details" and "beginnings" have the Details and the Beginning of all entries
//	20 bytes   for each entry, ordered by Path: Path, Content, Version
//	4 bytes    the CRC32C of all bytes before
//
// Numbers are little-endian. The form and the hashes are durable; fields may be added to the header. Earlier versions
// of Sluice ignore such fields, and drop them when they write a file.
package readlist

import (
	"encoding/binary"
	"encoding/json"
	"errors"
	"fmt"
	"hash/crc32"
	"slices"
	"strings"
	"time"

	"github.com/sluice-engine/sluice/model"
	"github.com/sluice-engine/sluice/model/layout"
)

const (
	magic    = "SLUREAD1"
	sumBytes = 4
	headerAt = len(magic) + 4
)

var castagnoli = crc32.MakeTable(crc32.Castagnoli)

// Header describes a version. Except for Runs and Places, the newest header has all that applies to the list.
type Header struct {
	List    string             `json:"list"` // see plan.ListChange
	Version layout.ListVersion `json:"version"`
	Out     string             `json:"out"`
	// Chain are the versions whose entries this one adds to, oldest first. It is empty if the file has all entries.
	Chain []layout.ListVersion `json:"chain,omitempty"`
	// Kept are the versions of the chain before. Their files stay, for an output that is restored from a backup.
	Kept  []layout.ListVersion `json:"kept,omitempty"`
	Roots []Root               `json:"roots,omitempty"`
	// Writer describes the last job that has read new files; it is the zero value if there was none.
	Writer Writer `json:"writer,omitzero"`
	// Queries describe the jobs with queries that have read new files, by the name of their input.
	Queries map[string]Query `json:"queries,omitempty"`
	// Readings have the options with which the runs have read their files, as far as they are known.
	Readings Readings `json:"readings,omitempty"`
	// Unfinished are the partitions that lack rows until a job with --again --keep-options continues.
	Unfinished []Unfinished `json:"unfinished,omitempty"`
	// Runs are the last jobs that the versions in Chain do not have, oldest first. The last one has written this version.
	Runs []Run `json:"runs"`
	// Before are the sums of all jobs before that one.
	Before Totals `json:"before"`
	// SetAside has the first ones of NumSetAside files.
	SetAside    []Aside `json:"set_aside,omitempty"`
	NumSetAside int64   `json:"num_set_aside,omitempty"`
	// Duplicates has the last files with the state Duplicate, oldest first.
	Duplicates []Aside `json:"duplicates,omitempty"`
	// Places are where the jobs that the versions in Chain do not have wrote their rows.
	Places []Place `json:"places,omitempty"`
	// Covers is set only in a draft: the runs whose files the job reads. Store.Complete makes Places of it.
	Covers Spans `json:"covers,omitempty"`
	// Replaces is set only in a draft, too: the directories of Places that the job replaces.
	Replaces []string `json:"replaces,omitempty"`
}

// Root is a directory below which files were read. A zone is a number for the files below one directory, whatever path
// it has. A root has several zones if it was found to be the same directory as another root.
type Root struct {
	Path  string   `json:"path"` // without symbolic links, and without '/' at the end
	Zones []uint32 `json:"zones"`
}

// Writer has the options of a job that later jobs compare with their own.
type Writer struct {
	UUID        string   `json:"uuid"`
	PartitionBy []string `json:"partition_by,omitempty"`
	Partitioner string   `json:"partitioner"` // all flags that select the partition of a row
	Where       string   `json:"where,omitempty"`
	Options     string   `json:"options"` // a hash of the options that name columns or describe files
	// WhereSince is the first version from which all jobs had this Where; 0 if that is not known.
	WhereSince int64 `json:"where_since,omitempty"`
}

// Query has what a job with queries must know of the earlier ones. The columns of the output are those of their result,
// and do not show how they have read their files.
type Query struct {
	// Statements is a hash of the last job's queries.
	Statements string `json:"statements,omitempty"`
	// Columns has all columns that the files have had, as a Parquet footer without row groups.
	Columns []byte `json:"columns,omitempty"`
	// Read are the names of the columns that the last job's queries have read.
	Read []string `json:"read,omitempty"`
	// Untyped are the paths of the leaves for which neither a file nor an option has shown a type.
	Untyped []string `json:"untyped,omitempty"`
	// Renamed are the columns that changed queries began to read when the files lost another one. To the earlier queries
	// they stay new, or these would read nulls without a sign.
	Renamed []string `json:"renamed,omitempty"`
}

// Run is a job that has committed a version.
type Run struct {
	Version int64       `json:"version"`
	Job     model.JobID `json:"job"`
	Time    time.Time   `json:"time"`
	// Again has the condition if the job has read the files of the list again, and has replaced partitions.
	Again        string `json:"again,omitempty"`
	FilesRead    int64  `json:"files_read"`
	BytesRead    int64  `json:"bytes_read"`
	FilesMarked  int64  `json:"files_marked"` // as read, by --from-now
	Rows         int64  `json:"rows"`         // written
	FilesWritten int64  `json:"files_written"`
	// Continues reports that a job with Again has only added the rows that the job before it had left.
	Continues bool `json:"continues,omitempty"`
}

// AllRows is Run.Again for a job that has replaced all rows of an output without partitions.
const AllRows = "all rows"

// Totals are sums over the runs that have read new files. Rows begins again with those of a run with AllRows, so that
// it is the number of the rows in an output without partitions, unless other jobs have changed that.
type Totals struct {
	Runs      int64 `json:"runs"`
	FilesRead int64 `json:"files_read"`
	BytesRead int64 `json:"bytes_read"`
	Rows      int64 `json:"rows"`
}

// Totals returns the sums of all runs up to this version.
func (h *Header) Totals() Totals {
	t := h.Before
	if n := len(h.Runs); n > 0 && h.Runs[n-1].Again == "" && h.Runs[n-1].FilesRead > 0 {
		last := h.Runs[n-1]
		t.Runs++
		t.FilesRead += last.FilesRead
		t.BytesRead += last.BytesRead
		t.Rows += last.Rows
	}
	return t
}

// Aside is a file that was set aside, or is a duplicate.
type Aside struct {
	Path    string    `json:"path"`
	Why     string    `json:"why"`
	Since   time.Time `json:"since"`
	Version uint32    `json:"version"` // VersionHash
	// Waits reports that only the other files of its job were in its way, so that the next job may read it.
	Waits bool `json:"waits,omitempty"`
	// NoValues reports that Why has no value of the file. Releases before 0.11.0 do not state it.
	NoValues bool `json:"no_values,omitempty"`
	// IsCopy reports that a duplicate was found next to its original, so it is not that file after a move.
	IsCopy bool `json:"is_copy,omitempty"`
}

// eachPath calls do for the paths in a header.
func (h *Header) eachPath(do func(*string)) {
	do(&h.Out)
	for i := range h.Roots {
		do(&h.Roots[i].Path)
	}
	for i := range h.SetAside {
		do(&h.SetAside[i].Path)
	}
	for i := range h.Duplicates {
		do(&h.Duplicates[i].Path)
	}
	for i := range h.Places {
		do(&h.Places[i].Dir)
	}
	for i := range h.Replaces {
		do(&h.Replaces[i])
	}
}

// storedHeader is the JSON of a file.
type storedHeader struct {
	Header
	Details    []byte `json:"details,omitempty"`
	Beginnings []byte `json:"beginnings,omitempty"`
}

// File is the content of the file of one version.
type File struct {
	Header
	Entries []Entry // ascending by Path, each once
}

// Encode returns the bytes of a file.
func (f *File) Encode() ([]byte, error) {
	h := storedHeader{Header: f.Header, Details: encodeDetails(f.Entries), Beginnings: encodeBeginnings(f.Entries)}
	h.Duplicates = slices.Clone(h.Duplicates)
	h.Places = slices.Clone(h.Places)
	h.Replaces = slices.Clone(h.Replaces)
	h.Roots = slices.Clone(h.Roots)
	h.SetAside = slices.Clone(h.SetAside)
	h.eachPath(func(p *string) { *p = model.TextOfPath(*p) })
	header, err := json.Marshal(h)
	if err != nil {
		return nil, err
	}
	b := append(make([]byte, 0, headerAt+len(header)+entryBytes*len(f.Entries)+sumBytes), magic...)
	b = append(binary.LittleEndian.AppendUint32(b, uint32(len(header))), header...)
	for _, e := range f.Entries {
		b = binary.LittleEndian.AppendUint64(b, e.Path)
		b = binary.LittleEndian.AppendUint64(b, e.Content)
		b = binary.LittleEndian.AppendUint32(b, e.Version)
	}
	return binary.LittleEndian.AppendUint32(b, crc32.Checksum(b, castagnoli)), nil
}

// ErrNewer reports a file of a later version of Sluice, which this one cannot read.
var ErrNewer = errors.New("a later version of sluice has written it")

// Decode reads the bytes of a file. The error states what is wrong with them.
func Decode(b []byte) (*File, error) {
	if len(b) < headerAt+sumBytes || !strings.HasPrefix(string(b[:len(magic)]), magic[:len(magic)-1]) {
		return nil, errors.New("it is not a file of a read list")
	}
	body := b[:len(b)-sumBytes]
	if crc32.Checksum(body, castagnoli) != binary.LittleEndian.Uint32(b[len(body):]) {
		return nil, errors.New("its checksum is wrong")
	}
	if string(b[:len(magic)]) != magic {
		return nil, ErrNewer
	}
	size := uint64(binary.LittleEndian.Uint32(body[len(magic):]))
	body = body[headerAt:]
	if size > uint64(len(body)) || (uint64(len(body))-size)%entryBytes != 0 {
		return nil, errors.New("its length is wrong")
	}
	var h storedHeader
	if err := h.decode(body[:size]); err != nil {
		return nil, fmt.Errorf("its header cannot be read: %w", err)
	}
	f := &File{Header: h.Header}
	written := uint32(h.Runs[len(h.Runs)-1].Time.Unix())
	body = body[size:]
	f.Entries = make([]Entry, len(body)/entryBytes)
	for i := range f.Entries {
		e := body[i*entryBytes:]
		f.Entries[i] = Entry{
			Path: binary.LittleEndian.Uint64(e), Content: binary.LittleEndian.Uint64(e[8:]),
			Version: binary.LittleEndian.Uint32(e[16:]), Details: Details{Time: written},
		}
		if i > 0 && f.Entries[i].Path <= f.Entries[i-1].Path {
			return nil, errors.New("its entries are not in order")
		}
	}
	if err := errors.Join(decodeDetails(h.Details, f.Entries), decodeBeginnings(h.Beginnings, f.Entries)); err != nil {
		return nil, err
	}
	return f, nil
}

func (h *storedHeader) decode(b []byte) error {
	err := json.Unmarshal(b, h)
	h.eachPath(func(p *string) { err = errors.Join(err, model.PathsOfText(p)) })
	if err != nil {
		return err
	}
	for _, v := range slices.Concat(h.Chain, h.Kept, []layout.ListVersion{h.Version}) {
		if v.Number < 1 || v.ID == "" || strings.ContainsAny(v.ID, "/.") {
			return fmt.Errorf("%d-%s is not a version", v.Number, v.ID)
		}
	}
	switch {
	case h.List == "" || len(h.Runs) == 0:
		return errors.New("it names no list, or no job")
	case len(h.Chain) > maxChainRead:
		return fmt.Errorf("it builds on %d versions", len(h.Chain))
	case slices.ContainsFunc(h.Roots, func(r Root) bool { return len(r.Zones) == 0 }):
		return errors.New("a root has no zone")
	}
	return nil
}
