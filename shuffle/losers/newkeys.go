package losers

import (
	"context"

	"github.com/sluice-engine/sluice/dataset/inspect"
	"github.com/sluice-engine/sluice/model"
	"github.com/sluice-engine/sluice/storage/vfs"
)

// KeyOf returns the key of the new rows of a job.
func KeyOf(spec *model.JobSpec, p *model.Partitioning) Key {
	key := Key{By: spec.UniqueBy, NewestBy: spec.NewestBy}
	if !spec.FileName.HasValue() { // otherwise the files have the empty texts, and no directory turns them into null
		key.EmptyIsNull = p.NullIfEmpty
	}
	return key
}

// Keyed has an answer for each item in which every row has a key, and every delete a version. Its error is the one that
// a search would return.
var Keyed = inspect.Kind[bool]{Name: "keyed", Read: checkKeys}

func checkKeys(ctx context.Context, fsys vfs.FS, conf *model.JobConf, item *model.Split) (bool, error) {
	key := KeyOf(&conf.Spec, &conf.Partitioning)
	p := scanParams{Rule: Newest, Side: builds, By: key.By, EmptyIsNull: key.EmptyIsNull}
	if conf.Deletes != nil {
		p.NewestBy = key.NewestBy
	}
	s, err := newScanner(fsys, conf, p)
	if err != nil {
		return false, err
	}
	s.onlyChecks = true
	found, err := s.scan(ctx, item.Chunks, 0, &scatter{})
	if err == nil && found.Null != nil {
		err = found.Null.failure(Rows{Conf: conf, Chunks: item.Chunks}, found.Rows, Newest, key)
	}
	return true, err
}
