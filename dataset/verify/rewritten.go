package verify

import (
	"context"
	"errors"
	"slices"

	"github.com/apache/arrow-go/v18/parquet/schema"

	"github.com/sluice-engine/sluice/columns/contenthash"
	"github.com/sluice-engine/sluice/dataset/inspect"
	"github.com/sluice-engine/sluice/dataset/unify"
	"github.com/sluice-engine/sluice/formats/parquet"
	"github.com/sluice-engine/sluice/internal/lists"
	"github.com/sluice-engine/sluice/internal/parallel"
	"github.com/sluice-engine/sluice/model"
	"github.com/sluice-engine/sluice/model/layout"
	"github.com/sluice-engine/sluice/storage/vfs"
)

// RewrittenHash is the hash of a file of a job with model.PartitionFile, without the sums of its columns.
var RewrittenHash = inspect.Kind[model.ContentHash]{Name: "rewritten_hash", Read: hashRewrittenItem}

func hashRewrittenItem(ctx context.Context, fsys vfs.FS, conf *model.JobConf,
	item *model.Split) (model.ContentHash, error) {
	return hashRewrittenHere(ctx, fsys, []parquet.Found{inspect.Found(item)}, conf, 1)
}

// hashRewrittenHere hashes the values of files as they are stored. Each plain file has its own columns, and none is
// taken from its directory.
func hashRewrittenHere(ctx context.Context, fsys vfs.FS, found []parquet.Found, conf *model.JobConf,
	threads int) (sum model.ContentHash, err error) {
	var table *tableLeaves
	if conf.ToTable != nil {
		if table, err = tableLeavesOf(conf); err != nil {
			return sum, err
		}
	}
	defer parquet.Announce(fsys, found, 0)()
	var spares parallel.Spares[unify.Reader]
	hashes := make([]model.ContentHash, len(found))
	err = parallel.EachCrew(ctx, max(threads, 1), len(found), func(i int, crew *parallel.Crew) (err error) {
		hashes[i], err = hashStored(ctx, crew, fsys, found[i].Path, table, &spares)
		return err
	})
	for _, h := range hashes {
		sum.Add(h)
	}
	return sum, err
}

// tableLeaves are the leaves of the files of a table.
type tableLeaves struct {
	names  []string // with which tasks hash them
	stored []string // their paths in the files
}

func tableLeavesOf(conf *model.JobConf) (*tableLeaves, error) {
	rows, _, err := parquet.JobSchema(conf)
	if err != nil {
		return nil, err
	}
	files := rows
	if encoded := conf.ToTable.FileSchema; len(encoded) > 0 {
		if files, _, err = parquet.DecodeSchema(encoded); err != nil {
			return nil, err
		}
	}
	return &tableLeaves{names: leafPaths(rows), stored: leafPaths(files)}, nil
}

func leafPaths(sc *schema.Schema) []string {
	return lists.Of(parquet.Leaves(sc), (*schema.Column).Path)
}

// hashStored hashes a file. table is nil for a plain file.
func hashStored(ctx context.Context, crew *parallel.Crew, fsys vfs.FS, path string, table *tableLeaves,
	spares *parallel.Spares[unify.Reader]) (sum model.ContentHash, err error) {
	f, err := parquet.OpenWhole(fsys, path)
	if err != nil {
		return sum, err
	}
	defer func() { err = errors.Join(err, f.Close()) }()
	var names []string
	if table != nil {
		if own := leafPaths(f.Schema()); !slices.Equal(own, table.stored) {
			return sum, model.Failf(model.ReasonVerification, "%s has the columns %v, and the table %v",
				path, own, table.stored)
		}
		names = table.names
	}
	r := reader{spares: spares}
	if r.hasher, err = contenthash.New(names, parquet.Leaves(f.Schema())); err != nil {
		return sum, err
	}
	for i, leaf := range parquet.Leaves(f.Schema()) {
		r.columns = append(r.columns, pair{side: [2]source{{leaf: i, column: leaf}}})
	}
	stored, err := unify.NewFile(f, f.Schema(), "")
	if err != nil {
		return sum, err
	}
	err = crew.Each(f.NumRowGroups(), func(rg int) error {
		_, release := stored.Pin(rg, nil)
		defer release()
		return r.hash(ctx, groupOf(stored, &layout.File{Path: path}, rg))
	})
	all := r.hasher.Sum()
	return model.ContentHash{Rows: all.Rows, RowSum: all.RowSum}, err
}
