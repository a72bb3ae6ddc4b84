// Package tablejob publishes the files of a job in a table: by one commit, which removes no file from the storage.
//
// Jobs do not exclude each other, because the commit detects conflicts. Each job has a record of its own in the
// directory _sluice of the table, from which another process can continue or end it:
//
//	table-<job>_<n>_alive    identifies the process, and is renewed while it runs
//	table-<job>_<n>_plan     the commit without its new files; written before any task runs
//	table-<job>_<n>_files    the files of the accepted attempts (step record); no others are committed
//	table-<job>_<n>_try-<k>  a try of the commit, stored before it is sent; or the fence, which no try follows
//	table-<job>_<n>_done     the result of the commit
//	table-<job>_<n>_void     no try may be sent again; only where the files of a failed try may not be removed
//
// Attempts write their files in place, under names that contain n. Only the files of a new Delta table are staged,
// and get their names in the step rename. A job that commits needs no other requests than reads and writes: all else
// is cleaning, whose refusal gives a note.
//
// n distinguishes the plans of one job. New files are removed only after the fence is in place, and the table has shown
// that no stored try has succeeded or can succeed. The plan is removed before the other files, so a process that finds
// the plan after it has read or written one of them knows that none is missing.
package tablejob

import (
	"context"
	"encoding/json"
	"errors"
	"io/fs"
	"path"
	"strings"

	"github.com/sluice-engine/sluice/dataset/protection"
	"github.com/sluice-engine/sluice/dataset/publish/removal"
	"github.com/sluice-engine/sluice/dataset/table"
	"github.com/sluice-engine/sluice/dataset/table/locate"
	"github.com/sluice-engine/sluice/model"
	"github.com/sluice-engine/sluice/model/layout"
	"github.com/sluice-engine/sluice/storage"
)

// Plan is what a job knows about its commit before it has written files. It is durable.
type Plan struct {
	Job   model.JobID `json:"job"`
	Table locate.Ref  `json:"table"`
	// Location is the directory of the table. Plans up to 0.7.0 lack it.
	Location string `json:"location,omitempty"`
	// Change has no new files yet.
	Change  table.Change `json:"change"`
	DataDir string       `json:"data_dir"`
	// Replacement, which is stored without its files, and Old are set by Replace. Plans up to 0.5.0 lack them.
	Replacement layout.Replacement  `json:"replacement,omitzero"`
	Old         []removal.Partition `json:"old,omitempty"`
	// Replaced has the files on a disk that the job removes. SetReplaced sets it. Plans up to 0.10.0 lack Dropped.
	protection.Replaced
	// Tag is that of model.TableWriting; "" in a plan of 0.4.0.
	Tag string `json:"tag,omitempty"`
	// Encryption also applies to the files that another process adds to the record.
	Encryption []model.Encryption `json:"encryption,omitempty"`
	// Fields are those of the new files, and RewrittenFields those of the files with model.FileMetrics.Rewritten.
	Fields          []table.Field `json:"fields"`
	RewrittenFields []table.Field `json:"rewritten_fields,omitempty"`
	// Partitions has the partitions of a compaction, or of the rewritten files, by model.FileMetrics.Partition. Spec is
	// that of new rows.
	Partitions map[string]table.Partition `json:"partitions,omitempty"`
	Spec       table.Spec                 `json:"spec"`
	Sorted     bool                       `json:"sorted,omitempty"`
	// Specs has those of Partitions for a job that removes single rows.
	Specs []table.Spec `json:"specs,omitempty"`
	// Kept has the number of rows that such a job writes again, by the keys of their partitions. Replace sets it.
	Kept map[string]int64 `json:"kept,omitempty"`
	// Later is model.TableReceipt.LaterFiles.
	Later int64 `json:"later,omitempty"`
	// CreatedIn and CreatedCatalog are those of model.TableReceipt, once the job has committed.
	CreatedIn      string `json:"created_in,omitempty"`
	CreatedCatalog string `json:"created_catalog,omitempty"`
}

// receipt returns what is known about the table before the commit.
func (p *Plan) receipt() *model.TableReceipt {
	return &model.TableReceipt{Format: p.Table.Format, Name: p.Table.Name, Before: p.Change.Base.Snapshot,
		Location: p.Location, LaterFiles: p.Later}
}

// createsDelta reports whether the job writes a directory that is no table before the commit.
func (p *Plan) createsDelta() bool { return p.Table.Format == model.TableDelta && p.Change.Base.New }

// newFiles are the files of a job, for the commit and for their staging.
type newFiles struct {
	Added  []table.NewFile    `json:"added"`
	Staged []model.StagedFile `json:"staged"`
	// Originals has model.FileMetrics.Original for the files on a disk, by their final names.
	Originals map[string]string `json:"originals,omitempty"`
}

// The parts of the names in a record. They have no dots: see Home.
const (
	recordPrefix = "table-"
	aliveSuffix  = "_alive"
	planSuffix   = "_plan"
	filesSuffix  = "_files"
	trySuffix    = "_try-"
	doneSuffix   = "_done"
	voidSuffix   = "_void"
)

// record is the files that a job has in the control directory of a table.
type record struct {
	store *table.Store
	// dir is the control directory, and name the beginning of the names in it.
	dir, name string
}

// Home is table.Home for a snapshot.
func Home(s *table.Snapshot) string { return table.Home(s.Format, s.Location) }

// controlDir returns the directory of the records of a table.
func controlDir(location string) string {
	return strings.TrimSuffix(location, "/") + "/" + storage.ControlDir
}

// recordAt returns the record with a location, which is a result of record.at("").
func recordAt(store *table.Store, location string) record {
	dir, name := path.Split(location)
	return record{store: store, dir: strings.TrimSuffix(dir, "/"), name: name}
}

func (r record) at(suffix string) string { return r.dir + "/" + r.name + suffix }

// table returns the Home of the table.
func (r record) table() string { return strings.TrimSuffix(r.dir, "/"+storage.ControlDir) }

// read decodes a file of the record. ok is false if it does not exist.
func (r record) read(ctx context.Context, suffix string, into any) (ok bool, err error) {
	b, err := r.content(ctx, suffix)
	if errors.Is(err, fs.ErrNotExist) {
		return false, nil
	}
	if err != nil {
		return false, err
	}
	if err := json.Unmarshal(b, into); err != nil {
		return false, model.Failf(model.ReasonCorruption, "%s is damaged: %w", r.at(suffix), err)
	}
	return true, nil
}

// write creates or replaces a file of the record.
func (r record) write(ctx context.Context, suffix string, v any) error {
	b, err := json.Marshal(v)
	if err != nil {
		return err
	}
	return r.store.Replace(ctx, r.at(suffix), b)
}

// writeNew is write for a file that probably does not exist yet. In a bucket it then takes one request.
func (r record) writeNew(ctx context.Context, suffix string, v any) error {
	if !storage.IsURL(r.dir) {
		return r.write(ctx, suffix, v)
	}
	b, err := json.Marshal(v)
	if err != nil {
		return err
	}
	if err := r.store.Create(ctx, r.at(suffix), b); !errors.Is(err, fs.ErrExist) {
		return err
	}
	return r.store.Replace(ctx, r.at(suffix), b)
}

// content returns a file of the record.
func (r record) content(ctx context.Context, suffix string) ([]byte, error) {
	b, err := r.store.Read(ctx, r.at(suffix))
	return b, r.unhide(ctx, suffix, err)
}

// has reports whether a file of the record exists.
func (r record) has(ctx context.Context, suffix string) (bool, error) {
	err := r.unhide(ctx, suffix, r.stat(ctx, suffix))
	if errors.Is(err, fs.ErrNotExist) {
		return false, nil
	}
	return err == nil, err
}

func (r record) stat(ctx context.Context, suffix string) error {
	f, _, err := r.store.Open(ctx, r.at(suffix))
	if err != nil {
		return err
	}
	return f.Close()
}

// unhide converts the error of a read to fs.ErrNotExist if it hides that a file is missing: S3 answers 403 instead of
// 404 to a caller that may not list. The refusal counts as that answer if it is repeated, and another file of the
// record can be read afterwards. That does not apply to the plan, whose absence would end the job.
func (r record) unhide(ctx context.Context, suffix string, err error) error {
	if !storage.IsKind(err, storage.Denied) {
		return err
	}
	again := r.stat(ctx, suffix)
	if errors.Is(again, fs.ErrNotExist) {
		return again
	}
	if suffix == planSuffix || !storage.IsKind(again, storage.Denied) {
		return err
	}
	if r.stat(ctx, planSuffix) == nil || r.stat(ctx, aliveSuffix) == nil {
		return fs.ErrNotExist
	}
	return err
}

// remove removes the record, the plan first.
func (r record) remove(ctx context.Context) error {
	if err := r.store.Remove(ctx, r.at(planSuffix)); err != nil {
		return err
	}
	if !storage.IsURL(r.dir) {
		if err := r.store.FS.SyncDir(r.dir); err != nil && !errors.Is(err, fs.ErrNotExist) {
			return err
		}
	}
	files, err := r.locations(ctx)
	if err != nil {
		return err
	}
	if err := r.store.Remove(ctx, files...); err != nil {
		return err
	}
	r.store.RemoveIfEmpty(r.dir)
	return nil
}

// locations returns the files of the record. Where listings are forbidden, it returns all that may exist but the plan.
func (r record) locations(ctx context.Context) (files []string, err error) {
	entries, err := r.store.List(ctx, r.dir, "")
	if storage.IsForbidden(err) {
		stored, err := (&tries{record: r}).All(ctx)
		for n := range len(stored) + 1 { // with the fence
			files = append(files, r.at(trySuffixOf(n+1)))
		}
		return append(files, r.at(filesSuffix), r.at(doneSuffix), r.at(voidSuffix), r.at(aliveSuffix)), err
	}
	for _, e := range entries {
		if name, _ := recordOf(e.Name); name == r.name {
			files = append(files, r.dir+"/"+e.Name)
		}
	}
	return files, err
}

// recordOf returns the record and the job to which a file in a control directory belongs; "" for none.
func recordOf(file string) (name string, job model.JobID) {
	rest, ok := strings.CutPrefix(strings.TrimPrefix(file, table.TempPrefix), recordPrefix)
	parts := strings.SplitN(rest, "_", 3)
	if !ok || len(parts) < 3 {
		return "", ""
	}
	return recordPrefix + parts[0] + "_" + parts[1], model.JobID(parts[0])
}
