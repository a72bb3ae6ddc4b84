// Package protect finds the files that other metadata in the directory of a table needs.
//
// An expiry and the removal of orphans both ask here, so that neither deletes what the other spares. Only directories
// of metadata are listed. docs/internals/adr/0243-protected-files.md has the reasons.
package protect

import (
	"context"
	"errors"
	"strings"

	"github.com/sluice-engine/sluice/dataset/table"
	"github.com/sluice-engine/sluice/dataset/table/delta"
	"github.com/sluice-engine/sluice/dataset/table/iceberg"
	"github.com/sluice-engine/sluice/dataset/table/iceberg/restcatalog"
	"github.com/sluice-engine/sluice/model"
)

// Files returns the function that finds the protected files of a table.
func Files(t table.Table, store *table.Store) table.Protector {
	return func(ctx context.Context, s table.Search) (p table.Protected, err error) {
		s.Dir = strings.TrimSuffix(s.Dir, "/")
		p.Files = table.NewFileSet(s.Dir)
		if own, isIceberg := t.(*iceberg.Table); isIceberg {
			err = errors.Join(own.ProtectOthers(ctx, s, &p), addDelta(ctx, store, s, p.Files))
		} else {
			err = iceberg.ProtectAll(ctx, store, s, &p)
		}
		if err == nil {
			err = checkFormats(ctx, store, s.Dir)
		}
		if err == nil || model.AsFailure(err, model.ReasonIO).Reason != model.ReasonUser || restcatalog.IsOutage(err) {
			return p, err
		}
		p.All = model.CodeSharedFiles.Warningf("%s has metadata of another table, and Sluice cannot tell which files "+
			"that table needs: %s. If nobody uses it any more, move its metadata out of the directory", s.Dir,
			table.FirstLine(err))
		return p, nil
	}
}

// addDelta adds the files of a Delta log next to the metadata of Iceberg.
func addDelta(ctx context.Context, store *table.Store, s table.Search, files *table.FileSet) error {
	log := s.Dir + "/_delta_log"
	if found, err := store.ListVisible(ctx, log, "0"); len(found) == 0 {
		return err
	}
	needs, err := delta.Open(s.Dir, store, delta.Options{}).Needs(ctx, s.Since)
	if err != nil {
		return err
	}
	owner := &table.Owner{Name: "another table, whose Delta log is " + log}
	for location, needed := range needs.Files {
		if needed {
			files.Add(owner, location)
		}
	}
	return nil
}

// checkFormats refuses the formats that can share their data files with Iceberg or Delta, but which Sluice cannot read.
func checkFormats(ctx context.Context, store *table.Store, dir string) error {
	for _, sign := range []struct{ format, dir, name string }{
		{"Hudi", ".hoodie", "hoodie.properties"}, {"Paimon", "snapshot", "LATEST"},
	} {
		found, err := store.ListVisible(ctx, dir+"/"+sign.dir, sign.name)
		if err != nil {
			return err
		}
		if len(found) > 0 {
			return model.Failf(model.ReasonUser, "%s/%s belongs to a %s table", sign.dir, sign.name, sign.format)
		}
	}
	return nil
}
