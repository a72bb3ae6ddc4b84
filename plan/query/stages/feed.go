package stages

import (
	"cmp"
	"context"
	"errors"
	"maps"
	"slices"

	"github.com/sluice-engine/sluice/formats/parquet"
	"github.com/sluice-engine/sluice/internal/lists"
	"github.com/sluice-engine/sluice/model"
	"github.com/sluice-engine/sluice/model/coltype"
	"github.com/sluice-engine/sluice/plan/compiled"
	"github.com/sluice-engine/sluice/plan/input"
	"github.com/sluice-engine/sluice/plan/input/landing"
	"github.com/sluice-engine/sluice/plan/input/newfiles"
	"github.com/sluice-engine/sluice/plan/output"
	"github.com/sluice-engine/sluice/plan/query"
	"github.com/sluice-engine/sluice/plan/schema/schemas"
	"github.com/sluice-engine/sluice/plan/survey"
)

// A job with --new gives its queries only the new files of one input. Package newfiles chooses them as for any other
// job, before the queries are bound, and the survey of the result then publishes their read list.

// ErrOtherList reports that another job has changed the read list of a table since the new files were chosen.
var ErrOtherList = errors.New("the read list of the table has changed")

// feed is the input of which only new files are read.
type feed struct {
	newfiles.Query
	files *survey.Survey
	// isSample states that the queries are bound to the files only to find their conditions.
	isSample bool
	// guessed are the values of the option type with which the queries can be bound to the columns that have no type yet.
	guessed coltype.List
	// undecided is nil unless the queries were bound to a sample.
	undecided *undecided
}

// lookAtFeed binds the queries to the new files. Only then is it known which columns these need, so it starts again
// without the files that lack one.
func lookAtFeed(ctx context.Context, c Config, job compiled.Job, out output.Output) (*Queries, error) {
	for unfit := map[string]error{}; ; {
		f, err := lookAtNewFiles(ctx, c, job, out, unfit)
		if err != nil {
			return nil, err
		}
		if f.files.Nothing != "" {
			return &Queries{Result: f.files}, nil
		}
		j, err := lookAtNeeded(ctx, c, job, out, f)
		if isBindingError(err) && j != nil && j.known != nil {
			j, err = f.guessTypes(ctx, j, err)
		}
		lacking, ok := errors.AsType[*lackingNewFiles](err)
		if !ok {
			return j, err
		}
		maps.Copy(unfit, lacking.Files)
	}
}

// lookAtNewFiles chooses the new files. unfit is that of newfiles.Query.
func lookAtNewFiles(ctx context.Context, c Config, job compiled.Job, out output.Output,
	unfit map[string]error) (f *feed, err error) {
	f = &feed{Query: newfiles.Query{Input: job.NewInput, Stages: job.Stages, Unfit: unfit, Later: c.Later}}
	f.Request = survey.Request{FS: c.FS, Purpose: schemas.ForQuery, QueryForms: formsOf(ctx, c, job, out)}
	if len(firstNeeds(&job)) > 0 {
		f.Needed = func(ctx context.Context, sample *survey.Survey, files []parquet.Found) (survey.Needed, error) {
			of := &feed{Query: f.Query, files: sample, isSample: true}
			n, err := of.needed(ctx, c, job, out, files)
			f.undecided = of.undecided
			return n, err
		}
	}
	ofList := survey.Request{FS: c.FS, Job: job.WithoutQueries(), Purpose: schemas.ForQuery}
	ofList.Job.Widen = false // a table would refuse it
	f.files, err = surveyInput(f.Input, c.reading.inputOf(&job, f.Input), job.Stages,
		func(reading compiled.Job) (*survey.Survey, error) {
			f.Request.Job = reading
			return input.NewFilesFor(ctx, ofList, out, f.Query)
		})
	return f, err
}

// addNewFiles makes the new files a table of the queries, after the other inputs. A column that has a given type, and
// that no input has, is one that later files will have.
func (j *Queries) addNewFiles(ctx context.Context) (_ query.Table, err error) {
	s := j.feed.files
	absent := s.Job.GivenTypes().Where(func(option coltype.Option) bool {
		column := option.Column
		return !slices.ContainsFunc(append(j.Inputs(), s), func(in *survey.Survey) bool {
			return parquet.FieldIndex(in.Schema.Columns.Root(), column) >= 0
		})
	})
	if len(absent) > 0 {
		if s, err = s.WithNullColumns(ctx, absent); err != nil {
			return query.Table{}, err
		}
		j.note(model.CodeColumnsDiffer.Notef("the query reads null for %s, which --type names and no file of %s has",
			model.NameSome(absent.Columns()), j.feed.Input))
	}
	j.known = s
	if len(j.feed.guessed) > 0 {
		if s, err = s.WithNullColumns(ctx, j.feed.guessed); err != nil {
			return query.Table{}, err
		}
	}
	return j.addInput(ctx, j.feed.Input, s)
}

// fedTables returns the input with new files, and the steps so far whose rows come from it.
func (j *Queries) fedTables() (names []string) {
	if j.feed != nil {
		names = append(names, j.feed.Input)
	}
	for _, s := range j.steps {
		if s.readsAny(names) {
			names = append(names, s.Name)
		}
	}
	return names
}

func (s *step) readsAny(tables []string) bool {
	return slices.ContainsFunc(s.division.Tables, func(u query.Use) bool { return slices.Contains(tables, u.Name) })
}

// checkByRow refuses a step whose rows could depend on how the files are divided among jobs.
func (j *Queries) checkByRow(s *step) error {
	switch {
	case s.Exec != "" && s.readsAny(s.fed):
		return model.Failf(model.ReasonUser, "--new is refused, because Sluice cannot know whether a command treats each "+
			"row of %s alone: load the rows first, and run the command on the output", j.feed.Input)
	case s.division.NotByRow != "":
		return model.Failf(model.ReasonUser, "--new is refused, because each job sees only a part of %s, so the query "+
			"must treat each of its rows alone, but %s: load the rows first, and do the rest in a query on the output",
			j.feed.Input, s.division.NotByRow)
	}
	return nil
}

// takeReadList makes the result publish the read list of the new files, if the job has one.
func (j *Queries) takeReadList() error {
	if j.feed == nil {
		return nil
	}
	run := j.feed.files.Landing
	if t := j.Result.Table; t != nil {
		// The commit compares only the list of this snapshot with that of the table.
		if t.Snapshot.List != run.Markers.Newest() {
			return ErrOtherList
		}
		run.Dir = landing.TableDir(t.Snapshot, j.job.ReadList)
	}
	j.Result.Landing = run
	files := *cmp.Or(j.inferred, j.toRemember())
	files.Schema, files.Landing = new(*files.Schema), run
	files.Schema.Binding = j.boundByOutput(j.feed.Input)
	notes, err := j.feed.Remember(&files, j.valuesRead(j.feed.Input))
	j.Notes = append(j.Notes, notes...)
	return err
}

// Later returns the files that were read before, and whose deletes apply to new files that come late; nil if there are
// none.
func (j *Queries) Later() *newfiles.Later {
	if j.feed == nil {
		return nil
	}
	return newfiles.LaterOf(j.feed.files, j.feed.Input)
}

// valuesRead returns the columns of an input whose values the queries read.
func (j *Queries) valuesRead(input string) (names []string) {
	for _, s := range j.steps {
		for _, u := range s.division.Tables {
			if u.Name == input && !u.Empty && !u.OnlyCounts {
				names = append(names, lists.Without(u.Columns, names)...)
			}
		}
	}
	cells := j.config.reading.cells[input]
	return append(lists.Without(names, lists.Of(cells, cellsOf)), lists.Without(cells, names)...)
}
