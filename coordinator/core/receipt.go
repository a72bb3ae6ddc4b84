package core

import (
	"fmt"
	"slices"
	"time"

	"github.com/sluice-engine/sluice/model"
	"github.com/sluice-engine/sluice/model/layout"
)

// inputSums are sums over the reports of the tasks of a stage: what they read, and what they wrote.
type inputSums struct {
	rows, bytes  int64
	whole        int64 // rows of the tables that every task reads
	out          int64 // rows that went into the shuffle, or into files
	shuffleBytes int64
	emptyText    int64
	spills       int
	filtered     int64
	deleted      int64 // a part of filtered
	corrected    int64
	bad          []model.BadFile
	badRecords   model.BadRecords
	hash         model.ContentHash
	store        model.StoreUse
}

// sumsOf returns the sums of a stage that reads splits, or runs a program. Its operator gets the result of the program
// as its input, so out, hash and emptyText are about this result.
func (j *job) sumsOf(n int) inputSums {
	st := j.Stages[n]
	s := st.sums(st.Kind == model.TaskDirect || j.runsProgram(n))
	if in, ok := j.inputOf(n); ok {
		s.rows, s.bytes = in.Rows, in.Bytes
		s.filtered, s.deleted = in.Filtered, in.Deleted
		s.bad, s.badRecords = in.BadFiles, in.BadRecords
		s.corrected = in.Corrected
	}
	return s
}

// sums adds up the map outputs of a stage, and with writers the reports of its tasks that write files.
func (st *stage) sums(writers bool) (s inputSums) {
	if st.Ended != nil {
		s.add(st.Ended)
	}
	for i := range st.Tasks {
		var o model.MapOutput
		if t := &st.Tasks[i]; t.lastReport() != nil {
			o = t.lastReport().Output
		} else if w := t.Write; w != nil && writers {
			o = model.MapOutput{InRows: w.InRows, InBytes: w.InBytes, WholeRows: w.WholeRows, Rows: w.Rows,
				EmptyText: w.EmptyText, Spills: w.Spills, Filtered: w.Filtered, BadFiles: w.BadFiles,
				BadRecords: w.BadRecords, Hash: w.Hash, Deleted: w.Deleted, Corrected: w.Corrected}
		}
		s.add(&o)
	}
	return s
}

func (s *inputSums) add(o *model.MapOutput) {
	s.rows += o.InRows
	s.whole = max(s.whole, o.WholeRows)
	s.bytes += o.InBytes
	s.out += o.Rows
	s.shuffleBytes += o.Bytes
	s.emptyText += o.EmptyText
	s.spills += o.Spills
	s.filtered += o.Filtered
	s.deleted += o.Deleted
	s.corrected += o.Corrected
	s.bad = append(s.bad, o.BadFiles...)
	s.badRecords.Add(o.BadRecords)
	s.hash.Add(o.Hash)
	s.store.Add(o.Store)
}

// written returns sums over the tasks that write files.
func (st *stage) written() (rows, bytes, files int64) {
	for i := range st.Tasks {
		if w := st.Tasks[i].Write; w != nil {
			rows += w.Rows
			bytes += w.Bytes
			files += w.Files
		}
	}
	return rows, bytes, files
}

// rowsMismatch describes how the numbers of rows of the finished tasks differ; "" if they add up. The tasks must have
// read, or left out with a bad file, as many rows as the plan expected, and written as many as they did not filter.
func (j *job) rowsMismatch() string {
	if len(j.Planned) > 0 {
		return j.stageMismatch()
	}
	read, written, filtered, bad := j.rows()
	atLimit := j.Spec.Limit > 0 && written == j.Spec.Limit
	if (read+bad == j.rowsOfInput() || j.Conf.RecordInput() || atLimit) && written == read-filtered {
		return j.changeMismatch()
	}
	s := fmt.Sprintf("%d rows in the input's footers, %d read, %d written", j.rowsOfInput(), read, written)
	if filtered > 0 || bad > 0 {
		s += fmt.Sprintf(", filtered %d, in bad files %d", filtered, bad)
	}
	if j.inPasses() {
		s += "; the job has run in passes, so a file may have changed in between, or its footer states wrong bounds"
	}
	return s
}

// rows returns the numbers of the input's rows that the tasks read, wrote, filtered, and left out with bad files.
func (j *job) rows() (read, written, filtered, bad int64) {
	for n, st := range j.stagesOfInput() {
		if len(j.shapes[n].Needs) == 0 {
			in := j.sumsOf(n)
			read += in.rows
			filtered += in.filtered
			for _, f := range in.bad {
				bad += f.Rows
			}
		}
		w, _, _ := st.written()
		written += w
	}
	return read, written, filtered, bad
}

// noteRefilledNothing follows the note of the plan that names the empty partitions.
const noteRefilledNothing = "no rows were written, so the empty partitions of the key stay empty: " +
	"if the input or an option differs from that of the first job, the changed rows need another key and --where"

// makeReceipt returns the receipt of a job that ends, also if it failed.
func (j *job) makeReceipt(now time.Time, state model.JobState, f *model.Failure) *model.Receipt {
	r := &model.Receipt{
		Job: j.ID, Name: j.Spec.Name, State: state, Input: j.Spec.Input, Out: j.Spec.Out,
		Partitioning: layout.Layout(j.options().Basic(), j.Conf.Partitioning),
		Codec:        j.Conf.FileCodec(), Mode: j.Spec.Mode, Submitted: j.Submitted, Started: j.Started, Ended: now,
		FilesIn: j.InFiles, Nothing: j.whyNothing, Retries: j.Retries, Verified: model.VerifyRows, Failure: f,
		Store: j.Published.Store, NoFsync: j.Spec.NoFsync, LaterFiles: j.Later, Changes: j.changes(),
	}
	if j.Pub.Committed() {
		r.FilesGone, r.Removed = j.Published.Removed, j.Published.Removal
	}
	if j.Spec.ReplaceWhere != "" { // as the user has given it
		r.Mode = model.ModeOverwrite
	}
	r.BadFiles = slices.Clone(j.Skipped)
	r.SparkSQL = j.Spark
	if j.Published.ByContent {
		r.Verified = model.VerifyContent
	}
	j.countStages(r)
	j.countPasses(r)
	r.SetNotes(j.finalNotes(r))
	j.addLanding(r)
	j.addTable(r)
	return r
}

// finalNotes returns the notes of the plan, and those that the figures of a receipt and the publication add.
func (j *job) finalNotes(r *model.Receipt) model.Notes {
	notes := j.notes()
	if len(j.Conf.Recomputed) > 0 && j.Pub.Committed() {
		notes = slices.Concat(notes, j.correctedNotes())
	}
	if j.Conf.DropsRows && j.Pub.Committed() {
		notes = slices.Concat(notes, layout.DroppedNotes(r.Out, r.Filtered, r.RowsIn))
	}
	if j.Spec.Refill && r.State == model.JobSucceeded && r.Nothing == "" && r.RowsIn > 0 && r.RowsOut == 0 {
		notes = append(notes, model.CodeKey.Warning(noteRefilledNothing))
	}
	if j.hasChanged() {
		notes = slices.Concat(layout.RemovalNotes(r.Removed), notes)
	}
	notes = slices.Concat(notes, j.requests.with(r.Store).ThrottlingNotes())
	if j.hasChanged() {
		notes = slices.Concat(notes, j.keyNotes(notes))
	}
	if len(j.Published.Notes) > 0 {
		notes = model.ShortNotes(slices.Concat(notes, j.Published.Notes))
	}
	if !j.hasChanged() { // the rows remain in the output, too
		notes = slices.DeleteFunc(slices.Clone(notes), func(n model.Note) bool { return n.Code == model.CodeRowsRemain })
	}
	return notes
}

// keyNotes returns the first note of a task about the key of a new partition, unless the plan has such a note.
func (j *job) keyNotes(planned model.Notes) model.Notes {
	if j.Conf.KeptKeys == nil ||
		slices.ContainsFunc(planned, func(n model.Note) bool { return n.Code == model.CodeEncryption }) {
		return nil
	}
	for _, st := range j.Stages {
		for i := range st.Tasks {
			if w := st.Tasks[i].Write; w != nil && w.KeyNote != "" {
				return model.Notes{model.CodeEncryption.Note(w.KeyNote)}
			}
		}
	}
	return nil
}

// correctedNotes returns a note if computed columns had other values in the input.
func (j *job) correctedNotes() model.Notes {
	var values int64
	for n := range j.Stages {
		values += j.sumsOf(n).corrected
	}
	if values == 0 {
		return nil
	}
	return model.Notes{model.CodeComputedColumn.Notef("%s of %s in the input differed from %s, which the output has instead",
		model.NumberOf(values, "value"), model.NameSome(model.DirectoryColumns(j.Conf.Recomputed)),
		model.NameSome(j.Conf.Recomputed))}
}

// addTable adds what the publication has reported about the table of the job.
func (j *job) addTable(r *model.Receipt) {
	r.Table = j.Published.Table
	if j.Published.Nothing != "" { // its files were removed again
		r.Nothing = j.Published.Nothing
		r.RowsOut = 0
		r.FilesOut = 0
		r.BytesOut = 0
	}
}

// addLanding adds what a job that reads only new files has found.
func (j *job) addLanding(r *model.Receipt) {
	if j.Landing == nil {
		return
	}
	found := *j.Landing
	r.Landing = &found
	if j.List != nil && j.Pub.Committed() {
		found.Version = j.List.Version.Number
		r.Nothing = j.List.Nothing
	}
}

// countPartitions adds the partitions of a stage that writes new rows. Values of different reduce tasks are different
// partitions; direct tasks may write files of the same one, so their sum is an upper bound.
func (j *job) countPartitions(r *model.Receipt, st *stage, hot *layout.Sizes) {
	for i := range st.Tasks {
		w := st.Tasks[i].Write
		if w == nil {
			continue
		}
		r.Partitions += w.Values
		if st.Kind == model.TaskDirect || len(j.Planned) > 0 || !j.Conf.Partitioning.MapsPartitions() {
			hot.Add(nil, w.Hot)
		}
	}
}

// addWritten adds the results of a stage that writes files.
func (j *job) addWritten(r *model.Receipt, st *stage) {
	rows, bytes, files := st.written()
	r.RowsOut += rows
	r.BytesOut += bytes
	r.FilesOut += files
	for i := range st.Tasks {
		w := st.Tasks[i].Write
		if w == nil {
			continue
		}
		if st.Kind == model.TaskReduce && !j.runsProgram(len(j.Stages)-1) { // otherwise countStages has counted them
			r.Spills += w.Spills
		}
		r.Store.Add(w.Store)
		r.Fetch.LocalBytes += w.Fetch.LocalBytes
		r.Fetch.RemoteBytes += w.Fetch.RemoteBytes
		r.Fetch.Refetches += w.Fetch.Refetches
		for len(r.FileSizes) < len(w.Sizes) {
			r.FileSizes = append(r.FileSizes, 0)
		}
		for k, n := range w.Sizes {
			r.FileSizes[k] += n
		}
	}
}
