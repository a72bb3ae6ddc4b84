package landing

import (
	"context"
	"path"
	"slices"

	"github.com/sluice-engine/sluice/dataset/readlist"
	"github.com/sluice-engine/sluice/formats/parquet"
	"github.com/sluice-engine/sluice/internal/lazy"
	"github.com/sluice-engine/sluice/internal/uuidtext"
)

// Origin is where the rows of a job's files were before, within the dataset that the job writes. It is part of the
// job's UUID, which is in the name of each file, so that a dataset can be the landing zone of another one. The values
// are the third group of a UUID of version 8, and are durable.
type Origin string

// The origins.
const (
	Outside       Origin = ""
	SameDirectory Origin = "8c0d"
	AnyDirectory  Origin = "8c0e"
)

// The place of the origin in the text of a UUID.
const originFrom, originTo, uuidLength = 14, 18, 36

var anyUUID = lazy.Regexp(uuidtext.Pattern)

// Mark returns a UUID that has the origin.
func (o Origin) Mark(uuid string) string {
	if o == Outside || len(uuid) != uuidLength {
		return uuid
	}
	return uuid[:originFrom] + string(o) + uuid[originTo:]
}

// OriginOf returns the origin in the name of a file.
func OriginOf(file string) Origin {
	for _, uuid := range anyUUID().FindAllString(path.Base(file), -1) {
		if o := Origin(uuid[originFrom:originTo]); o == SameDirectory || o == AnyDirectory {
			return o
		}
	}
	return Outside
}

const whyRewritten = "sluice has made it from other files of the input (by compact, --widen or an overwrite), " +
	"and the output may have read those, so rows could be added twice: " +
	"if the output has all rows that are in the input now, run the job once with --from-now, which marks its files as read; " +
	"otherwise remove the output, and --new reads all files"

// refuseRewritten sets aside the new files that Sluice has made from files which the output may have read. Their
// sources are gone, so these are the entries without a file.
func (c *comparison) refuseRewritten(ctx context.Context) error {
	rewritten := func(f File) bool {
		return f.rows == withRows && OriginOf(f.Path) != Outside && c.run.zones.hasRead(f.Path)
	}
	if !slices.ContainsFunc(c.run.New, rewritten) {
		return nil
	}
	// The first listing can have both a new file and its sources. This one begins after the new file was published.
	all, err := c.planner.List(ctx, c.run.job.Input, func(parquet.Found) bool { return true })
	if err != nil {
		return err
	}
	present := make(map[uint64]bool, len(all))
	for _, f := range all {
		if e, ok := c.run.zones.find(c.run.List, f.Path); ok {
			present[e.Path] = true
		}
	}
	gone := map[uint32]bool{} // by directory; 0 if it is not known
	for e := range c.run.List.All() {
		if e.State != readlist.NoRows && !present[e.Path] {
			gone[e.Dir] = true
		}
	}
	c.run.New = slices.DeleteFunc(c.run.New, func(f File) bool {
		if !rewritten(f) || len(gone) == 0 {
			return false
		}
		refused := OriginOf(f.Path) == AnyDirectory || gone[0]
		c.run.zones.each(f.Path, func(zone uint32, rel string) bool {
			refused = refused || gone[dirHash(zone, rel)]
			return !refused
		})
		if refused {
			c.run.SetAside(f.Found, whyRewritten, false)
		}
		return refused
	})
	return nil
}
