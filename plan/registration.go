package plan

import (
	"cmp"
	"context"
	"slices"
	"strings"

	"github.com/sluice-engine/sluice/dataset/contract"
	"github.com/sluice-engine/sluice/dataset/glue"
	"github.com/sluice-engine/sluice/dataset/publish"
	"github.com/sluice-engine/sluice/dataset/publish/commit"
	"github.com/sluice-engine/sluice/dataset/unify"
	"github.com/sluice-engine/sluice/internal/lists"
	"github.com/sluice-engine/sluice/internal/quote"
	"github.com/sluice-engine/sluice/model"
	"github.com/sluice-engine/sluice/model/coltype"
	"github.com/sluice-engine/sluice/model/layout"
	"github.com/sluice-engine/sluice/plan/compiled"
	"github.com/sluice-engine/sluice/plan/input/listing"
	"github.com/sluice-engine/sluice/plan/output/existing"
	"github.com/sluice-engine/sluice/plan/output/replace"
)

// This file has what the claim does besides if the output is a directory in Glue. The partitions of the new rows are
// known only to the publication, which checks them.

// registration is the state of a table in Glue under the claim.
type registration struct {
	layout.Registration
	table *glue.Table
	// all is nil unless ListsAll is set.
	all   *glue.Partitions
	notes model.Notes
}

// register compares a draft with its table in Glue, and takes the files that the job may not remove out of a listing. It
// returns nil for other outputs.
func (p *Plan) register(ctx context.Context, listed *publish.Prepared) (r *registration, err error) {
	t := p.Job.Glue
	if t == nil {
		return nil, nil
	}
	if p.request.Claimer != nil { // the claim may have waited for another job
		if changed, err := t.Changed(ctx); changed || err != nil {
			return nil, cmp.Or(err, errOutdated)
		}
	}
	r = &registration{table: t, Registration: layout.Registration{GlueTable: t.GlueTable, Keys: t.Keys(), Creates: t.Missing}}
	if p.Schema != nil && !p.Job.InPlace() {
		if err := r.takeColumns(p); err != nil {
			return nil, err
		}
	}
	if i := slices.IndexFunc(listed.Old, publish.IsData); t.Missing && i >= 0 {
		return nil, model.Failf(model.ReasonConflict, "a new table needs an empty location, and %s has %s: remove its files, "+
			"choose another --out, or create table %s for these files with Athena or Spark", t.Location, listed.Old[i].Path, t)
	}
	// A load looks up only the partitions of its rows, so that it costs the same in a large table.
	isLoad := p.Job.AddsFiles() && p.Job.ReplaceWhere == "" && !p.Job.ChangesRows() && !p.Job.QueriesOutput() &&
		(!replace.RemovesData(p.Findings) || (t.SpellsValuesOnce() && !p.Rewrites()))
	if r.ListsAll = !t.Missing && (!isLoad || !t.HasList()); r.ListsAll {
		if r.all, err = t.Partitions(ctx); err != nil {
			return nil, err
		}
		listed.Old = publish.OfTable(t, r.all, listed.Old)
	}
	return r, nil
}

// takeColumns sets the columns that a job writes, and refuses those that the table cannot get.
func (r *registration) takeColumns(p *Plan) error {
	stored := map[string]string{}
	for _, c := range r.table.Columns() {
		stored[c.Name] = c.Type
	}
	var added []string
	seen := map[string]bool{}
	keys := lists.Of(model.DirectoryColumns(p.Job.PartitionBy), strings.ToLower)
	if r.Creates {
		r.Keys = make([]layout.GlueColumn, len(keys))
	}
	for _, n := range unify.Fields(p.Schema.Columns) {
		name, c := n.Name(), layout.GlueColumn{Type: existing.HiveType(n)}
		if part, _ := model.ParseTimePart(name); slices.Contains(p.Schema.TimeParts, name) {
			name = part.Directory()
			if c.Type == "string" && (part.Unit == model.UnitDay || part.Unit == model.UnitMonth) {
				c.Type = "date" // rows have the text of their directory
			}
		}
		c.Name = strings.ToLower(name)
		switch key := slices.Index(keys, c.Name); {
		case key >= 0 && !r.Creates: // the publication checks each value
		case seen[c.Name]:
			return model.Failf(model.ReasonUser, "the job has two columns %q, because Glue ignores the case of names: "+
				"rename one with --select", c.Name)
		case stored[c.Name] != "" && !glue.SameType(stored[c.Name], c.Type):
			return model.Failf(model.ReasonUser, "column %q is %.200s in table %s, but %.200s in this job, and Sluice "+
				"changes no type in Glue: convert the column to the table's type, or use ALTER TABLE first", name,
				stored[c.Name], r.table, contract.TypeName(n))
		case c.Type == "":
			return model.Failf(model.ReasonUser, "column %q is %.200s, for which Glue has no type: convert it with a query, "+
				"or with an option such as --type %s", name, contract.TypeName(n), quote.Word(coltype.Text(name, "string")))
		case key >= 0:
			r.Keys[key] = c
		default:
			r.Columns = append(r.Columns, c)
			if stored[c.Name] == "" {
				added = append(added, c.Name)
			}
		}
		seen[c.Name] = true
	}
	return r.permit(p, added)
}

// permit decides whether the job may give the table some columns.
func (r *registration) permit(p *Plan, added []string) error {
	switch {
	case r.Creates:
		r.notes = model.Notes{model.CodeTableCommit.Notef("the job creates table %s in %s", r.table, r.table.Location)}
	case len(added) == 0:
	case !existing.OptionsOf(&p.Job, p.Schema.Dataset.Description.Forms).MergeSchema:
		return model.Failf(model.ReasonUser, "table %s has no column %s: use --merge-schema to add it", r.table,
			model.NameSome(added))
	default:
		r.Adds = true
		r.notes = model.Notes{model.CodeColumnsDiffer.Notef("table %s gets the column %s, which is null in its older rows",
			r.table, model.NameSome(added))}
		return r.table.CheckAdding()
	}
	return nil
}

// refuseElsewhere refuses a job that would remove rows from a partition at another location. Its other files there are not
// watched, because no listing of the output has them.
func (r *registration) refuseElsewhere(p *Plan) error {
	if r == nil || r.all == nil {
		return nil
	}
	for _, f := range p.Changes.Losing {
		if name, is := listing.IsElsewhere(f.Path); is {
			i := slices.IndexFunc(r.all.Foreign(), func(other *glue.Partition) bool { return r.table.NameOf(other) == name })
			if i < 0 {
				return errOutdated
			}
			return r.table.RefuseChange(r.all.Foreign()[i])
		}
	}
	p.Changes.Watched = slices.DeleteFunc(p.Changes.Watched, func(f layout.OldFile) bool {
		_, is := listing.IsElsewhere(f.Path)
		return is
	})
	return nil
}

// addTo completes the tasks of a job, or refuses a replacement that includes a partition at another location.
func (r *registration) addTo(j *layout.Job, job *compiled.Job) error {
	if r == nil {
		return nil
	}
	j.Replacement.Registration, j.Notes = &r.Registration, append(j.Notes, r.notes...)
	if r.all == nil {
		return nil
	}
	if foreign := r.all.Foreign(); job.NeedsEmpty() && len(foreign) > 0 {
		return model.Failf(model.ReasonConflict, "table %s is not empty, since it has the partition %s: use --mode append "+
			"to add the rows", r.table, model.Value(r.table.NameOf(foreign[0])))
	}
	return publish.CheckForeign(r.table, r.all, commit.StepArgs{Conf: j.Conf, Replacement: j.Replacement}, nil)
}
