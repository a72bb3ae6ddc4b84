package tablejob

import (
	"context"

	"github.com/sluice-engine/sluice/dataset/table"
	"github.com/sluice-engine/sluice/dataset/table/locate"
	"github.com/sluice-engine/sluice/dataset/table/protect"
	"github.com/sluice-engine/sluice/internal/clock"
	"github.com/sluice-engine/sluice/model"
)

// ExpireOptions returns the expiry that the options of a job select. ok is false if they select none.
func ExpireOptions(ctx context.Context, t *locate.Opened, spec *model.JobSpec) (o table.ExpireOptions, ok bool) {
	o = table.ExpireOptions{Before: spec.ExpiresBefore(clock.Now(ctx)), CleanLog: spec.CleanLog,
		Protector: protect.Files(t.Table, t.Store)}
	if t.Format == model.TableDelta {
		o.InUse = func(ctx context.Context) ([]string, error) { return basesOfJobs(ctx, t.Store, t.Name) }
	}
	return o, !o.Before.IsZero()
}

// basesOfJobs returns the snapshots that the jobs in a table have read, unless their commits are done.
func basesOfJobs(ctx context.Context, store *table.Store, home string) (bases []string, err error) {
	all, err := recordsIn(ctx, store, controlDir(home))
	if err != nil {
		return nil, err
	}
	for _, r := range all {
		var plan Plan
		planned, err := r.read(ctx, planSuffix, &plan)
		if err != nil {
			return nil, err
		}
		done, err := r.has(ctx, doneSuffix)
		if err != nil {
			return nil, err
		}
		if planned && !done {
			bases = append(bases, plan.Change.Base.Snapshot)
		}
	}
	return bases, nil
}

// Expire expires the snapshots that the options of a job select, and counts them in a receipt.
func Expire(ctx context.Context, t *locate.Opened, spec *model.JobSpec,
	r *model.TableReceipt) (notes model.Notes, err error) {
	o, expires := ExpireOptions(ctx, t, spec)
	if !expires {
		return nil, nil
	}
	e, err := t.Expire(ctx, o)
	r.Expired = e.Snapshots
	r.ExpiredFiles = e.Files
	r.ExpiredBytes = e.Bytes
	if len(e.References) > 0 {
		e.Notes = append(e.Notes, model.CodeExpiry.Note("these tags and branches have ended by their max-ref-age-ms: "+
			model.NameSome(e.References)))
	}
	return e.Notes, err
}
