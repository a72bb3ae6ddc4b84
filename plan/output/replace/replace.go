// Package replace decides what a job removes from its output. Its result, a layout.Replacement, is all that a publisher
// uses for that.
package replace

import (
	"path"
	"slices"
	"strings"

	"github.com/sluice-engine/sluice/dataset/publish"
	"github.com/sluice-engine/sluice/dataset/publish/commit"
	"github.com/sluice-engine/sluice/formats/parquet"
	"github.com/sluice-engine/sluice/internal/lists"
	"github.com/sluice-engine/sluice/model"
	"github.com/sluice-engine/sluice/model/layout"
	"github.com/sluice-engine/sluice/plan/compiled"
	"github.com/sluice-engine/sluice/plan/input/listing"
	"github.com/sluice-engine/sluice/plan/rowchange"
	"github.com/sluice-engine/sluice/plan/survey"
)

// Findings are the results of the steps on which the removals of a job depend.
type Findings struct {
	*survey.Survey
	Changes *rowchange.Result
	// Names is set for an overwrite with {value} or {input} of an output that has files.
	Names Names
}

// rulesOf returns the replacement of a job, which has its files only with ChangesRows. It is the
// same for all kinds of outputs.
func rulesOf(s Findings) (r layout.Replacement) {
	c := s.Changes
	r = layout.Replacement{Files: c.Losing, ChangesRows: len(c.Losing) > 0, Watched: c.Watched, Keys: c.Keys,
		Supersedes: c.Supersedes, ReadsAll: s.Job.QueriesOutput(), KeepsNames: layout.AnyKeepsName(s.Files())}
	r.Supersedes = r.Supersedes || (r.ReadsAll && s.Job.Removes()) // a query can leave out any stored row
	switch job := &s.Job; {
	case r.ChangesRows:
	case job.InPlace():
		r.Partial, r.KeepsRows = true, true
	case job.Replaces == compiled.ReplaceNothing:
	case job.ReplaceWhere != "":
		r.Scope, r.Condition = layout.ScopeSelected, s.Dropped.Condition
	case job.Replaces == compiled.ReplacePartitions:
		r.Implicit = true
		if !s.Rewrites() { // otherwise the plan has found the partitions of the new rows
			r.Scope = layout.ScopeWritten
		}
	case job.Replaces == compiled.ReplaceAll:
		r.Scope, r.Spares = layout.ScopeAll, s.Table == nil
		r.Names = s.Names.pattern
		r.Filtered = s.FiltersPartitions() && !listing.ReplacesInput(job) && !job.OverwritesByName()
		r.DropsKeys = !readsOnlyOutput(job) && (!r.ReadsAll || job.OfEarlierState)
		r.KeepsRows = readsOnlyOutput(job) && job.Where == "" && job.OnBadFile != model.BadFileSkip &&
			job.OnBadRecord != model.BadRecordSkip && !r.Supersedes
	default: // the job needs an empty output, so rows that arrive meanwhile are a conflict
		r.Scope = layout.ScopeAll
	}
	return r
}

// ofSingleFile returns the replacement of a job that writes one file in place of another.
func ofSingleFile() layout.Replacement { return layout.Replacement{Scope: layout.ScopeAll} }

// readsOnlyOutput reports whether the only input of a job is the current state of its output, under any name.
func readsOnlyOutput(job *compiled.Job) bool {
	return job.AsOf == "" && len(listing.ReplacedInputs(job)) == len(job.Input)
}

// RemovesData reports whether a job can remove other files than outdated summaries.
func RemovesData(s Findings) bool {
	return s.Job.Removes() || s.Job.Again || s.Rewrites() || len(s.Changes.Losing) > 0
}

// OfFiles returns the replacement of a job whose output has the plain files old, and notes for the user. A job that is
// going to run holds the claim on the output while these files are listed.
func OfFiles(s Findings, old []layout.OldFile) (r layout.Replacement, notes model.Notes, err error) {
	r = rulesOf(s)
	r.NumListed = len(old)
	if err := checkNoLinkIsRead(s, &r, old); err != nil {
		return r, nil, err
	}
	switch {
	case s.Nothing != "" && !s.Job.Again: // it changes only its read list
	case s.Compacted.Tidies:
		r.Files = needlessEmptyFiles(old)
	case r.Names != "":
		r, notes = byName(s, r, old)
	case r.Spares:
		r.Files, notes, err = overwritten(s, old, r.DropsKeys)
	case s.Job.NeedsEmpty():
		r.Files = publish.WithoutHistory(old)
	case r.Scope == layout.ScopeAll || r.Scope == layout.ScopeWritten:
		r.Files = old
	default:
		r.Files, err = selected(s, r.Files, old)
	}
	if r.ReadsAll {
		watchAll(&r, old)
	}
	return r, notes, err
}

// watchAll makes it a conflict if any data file of the output changes, or another one arrives.
func watchAll(r *layout.Replacement, old []layout.OldFile) {
	r.Keys, r.Watched = &layout.KeyRange{}, nil
	watched := lists.Set(lists.Of(publish.Watched(r), func(f layout.OldFile) string { return f.Path }))
	r.Watched = lists.Filter(old, func(f layout.OldFile) bool { return publish.IsData(f) && !watched[f.Path] })
}

// checkNoLinkIsRead refuses a job that writes the rows of a symbolic link in its output again. The job has seen the
// version of the target, so the link would stay as a changed file, and readers would find its rows twice.
func checkNoLinkIsRead(s Findings, r *layout.Replacement, old []layout.OldFile) error {
	links := map[string]bool{}
	for _, f := range old {
		if f.IsLink {
			links[f.Path] = true
		}
	}
	if len(links) == 0 {
		return nil
	}
	for _, f := range slices.Concat(r.Files, readBelow(s, s.Job.Out, layout.Carried)) {
		if links[f.Path] {
			return publish.RefuseLink(s.Job.Out, f.Path)
		}
	}
	return nil
}

// selected returns the files that a job writes again, those of the partitions that it drops, and the summaries.
// changed are the files that lose rows.
func selected(s Findings, changed, old []layout.OldFile) ([]layout.OldFile, error) {
	isDropped, err := s.InDropped()
	if err != nil {
		return nil, err
	}
	files := slices.Clone(changed)
	if s.Job.InPlace() || s.Rewrites() {
		isChanged := lists.Set(lists.Of(changed, func(f layout.OldFile) string { return f.Path }))
		files = append(files, slices.DeleteFunc(readBelow(s, s.Job.Out, layout.Carried),
			func(f layout.OldFile) bool { return isChanged[f.Path] })...)
	}
	// A checksum of Hadoop would keep the directory of an emptied partition, whose name is a deleted value.
	checksums := lists.Set(lists.Of(changed, func(f layout.OldFile) string {
		return path.Join(path.Dir(f.Path), "."+path.Base(f.Path)+".crc")
	}))
	// The partitions that keys have recorded are outdated if their directories get other names.
	moves := s.Rewrites() && len(s.Schema.Dataset.MovedColumns()) > 0
	for _, f := range old {
		if commit.IsEmptyFile(f.Path) { // its partition says nothing
			files = append(files, f)
			continue
		}
		dropped, err := isDropped(f.Path)
		if err != nil {
			return nil, err
		}
		if s.Dropped.All { // the directory also has the markers of the output
			dropped = parquet.Visible(f.Path, f.Size)
		}
		if dropped || checksums[f.Path] || commit.IsSummary(f.Path) || (moves && publish.IsKeyPartitions(f.Path)) {
			files = append(files, f)
		}
	}
	switch {
	case s.Dropped.All:
		err = requireKnown(s, old, s.Dropped.Counted, "or has another format: run the job again, or move this file")
	case s.Rewrites():
		err = requireKnown(s, old, s.Schema.Dataset.Files, "and can have the old types: run the job again")
	}
	return files, err
}

// requireKnown returns a conflict if the output has other data files than those that the plan has examined.
func requireKnown(s Findings, old []layout.OldFile, examined []parquet.Found, advice string) error {
	known := lists.Set(listing.RelPaths(examined))
	for _, f := range old {
		if publish.IsData(f) && !known[f.Path] {
			return model.Failf(model.ReasonConflict, "%s in %s was added while the job was planned, %s", f.Path, s.Job.Out,
				advice)
		}
	}
	return nil
}

// readBelow returns the files below a directory that a survey reads, in the versions that it has seen.
func readBelow(s Findings, dir string, fate layout.Fate) (files []layout.OldFile) {
	for _, f := range s.Files() {
		rel, below := strings.CutPrefix(f.Path, strings.TrimSuffix(dir, "/")+"/")
		if !below {
			continue
		}
		old := layout.OldFile{Path: rel, Size: f.Size, ModTime: f.ModTime, ETag: f.ETag, Fate: fate}
		if isCounted := !f.Records && (s.Job.Where == "" || f.Rewritten); isCounted {
			old.Rows = lists.Sum(f.RowGroups, func(g layout.RowGroup) int64 { return g.Rows })
		}
		files = append(files, old)
	}
	return files
}
