package tablejob

import (
	"context"

	"github.com/sluice-engine/sluice/dataset/table"
	"github.com/sluice-engine/sluice/dataset/table/locate"
	"github.com/sluice-engine/sluice/dataset/table/orphans"
	"github.com/sluice-engine/sluice/model"
)

// FindOrphans returns the files that a value of --remove-orphans removes; none if it is "". The files of jobs with a
// record stay whatever their age, because such a job can be continued.
func FindOrphans(ctx context.Context, t *locate.Opened, option string, spared ...string) (orphans.Found, error) {
	age, ok := model.ParseAge(option)
	if !ok {
		return orphans.Found{}, nil
	}
	running := func(ctx context.Context, s *table.Snapshot) ([]string, error) {
		return changesOfJobs(ctx, t.Store, Home(s))
	}
	return orphans.Find(ctx, t, t.Store, orphans.Options{Age: age, Running: running, Spared: spared})
}

// RemoveOrphans removes these files, and counts them in a receipt.
func RemoveOrphans(ctx context.Context, t *locate.Opened, option string, r *model.TableReceipt) error {
	found, err := FindOrphans(ctx, t, option)
	if err != nil || len(found.Locations) == 0 {
		return err
	}
	if err := found.Remove(ctx, t.Store); err != nil {
		return err
	}
	r.OrphanFiles, r.OrphanBytes = int64(len(found.Locations)), found.Bytes
	return nil
}
