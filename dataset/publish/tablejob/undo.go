package tablejob

import (
	"context"
	"path"
	"path/filepath"
	"strings"

	"github.com/sluice-engine/sluice/dataset/table"
	"github.com/sluice-engine/sluice/model"
)

// undo ends the commit of a job, and removes its new files unless it has succeeded.
func (r record) undo(ctx context.Context, t table.Table, plan *Plan) (res table.Result, committed bool, err error) {
	stored := &tries{record: r}
	if err := stored.fence(ctx); err != nil {
		return res, false, err
	}
	var files newFiles
	recorded, err := r.read(ctx, filesSuffix, &files)
	if err != nil {
		return res, false, err
	}
	if done, err := r.read(ctx, doneSuffix, &res); done || err != nil {
		return res, done, err
	}
	if planned, err := r.has(ctx, planSuffix); !planned || err != nil {
		return res, false, err // another process has ended the job, and may have removed tries
	}
	if !recorded {
		return res, false, r.withdraw(ctx, plan, nil)
	}
	change := plan.Change
	change.Added = files.Added
	if res, committed, err = t.Resolve(ctx, &change, stored); err != nil {
		return res, false, err
	}
	if committed && !res.HasKey {
		return res, true, r.write(ctx, doneSuffix, res)
	}
	return table.Result{}, false, r.withdraw(ctx, plan, files.Staged)
}

// withdraw removes the new files of a job that can no longer commit.
func (r record) withdraw(ctx context.Context, plan *Plan, files []model.StagedFile) error {
	for _, f := range files {
		if !filepath.IsLocal(f.Final) || plan.Change.ID == "" || !strings.Contains(path.Base(f.Final), plan.Change.ID) {
			return model.Failf(model.ReasonCorruption, "%s names %q, which is no file of the job", r.at(filesSuffix), f.Final)
		}
	}
	staged, err := stagingOf(ctx, r.store, plan)
	if err != nil {
		return err
	}
	return staged.Withdraw(ctx, files)
}

// cleanup removes the staged files and the record of a job that is committed or undone, or has named no file.
func (r record) cleanup(ctx context.Context) error {
	var plan Plan
	planned, err := r.read(ctx, planSuffix, &plan)
	if err != nil {
		return err
	}
	if planned {
		staged, err := stagingOf(ctx, r.store, &plan)
		if err != nil {
			return err
		}
		if err := staged.Remove(ctx); err != nil {
			return err
		}
	}
	if err := r.remove(ctx); err != nil {
		return err
	}
	if plan.Change.Base.New {
		removeIfEmpty(r.store, plan.DataDir, r.table())
	}
	return nil
}
