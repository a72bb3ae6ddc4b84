package scan_test

import (
	"bytes"
	"testing"
	"testing/synctest"
	"time"

	"github.com/apache/arrow-go/v18/arrow/ipc"

	"github.com/sluice-engine/sluice/dataset/publish/readfs"
	"github.com/sluice-engine/sluice/dataset/verify"
	"github.com/sluice-engine/sluice/model"
	"github.com/sluice-engine/sluice/node/nodetest"
	"github.com/sluice-engine/sluice/node/scan"
	"github.com/sluice-engine/sluice/storage/vfs"
)

// readers read the objects below s3://lake/in with one thread, and return the number of their rows.
var readers = map[string]func(t *testing.T, fsys vfs.FS) int64{
	"read": func(t *testing.T, fsys vfs.FS) (rows int64) {
		spec := model.JobSpec{Input: []string{"s3://lake/in"}, Select: []string{"type"}}
		spec.Normalize()
		s, err := scan.Open(t.Context(), fsys, spec, 1)
		if err != nil {
			t.Fatal(err)
		}
		var out bytes.Buffer
		if err := s.Write(t.Context(), &out); err != nil {
			t.Fatal(err)
		}
		r, err := ipc.NewReader(&out)
		if err != nil {
			t.Fatal(err)
		}
		defer r.Release()
		for r.Next() {
			rows += r.RecordBatch().NumRows()
		}
		return rows
	},
	"verify": func(t *testing.T, fsys vfs.FS) int64 {
		r, err := verify.Compare(t.Context(), fsys, "s3://lake/in", "s3://lake/one",
			verify.Options{Threads: 1, Select: []string{"type"}})
		if err != nil {
			t.Fatal(err)
		}
		return r.A.Hash.Rows
	},
}

// TestSmallObjectsAreFetchedTogether counts the round trips by the clock of the bubble, which only requests advance.
//
//sluice:part gate
func TestSmallObjectsAreFetchedTogether(t *testing.T) {
	const files = 300
	for _, ending := range []string{"parquet", "csv", "json", "avro"} {
		content := nodetest.SmallFile(t, ending)
		for name, read := range readers {
			for _, c := range []struct {
				cacheBytes  int64
				gets, trips int // at most
			}{{8 << 20, files, 6}, {40_000, 3 * files, 14}} {
				synctest.Test(t, func(t *testing.T) {
					lake := nodetest.NewLake()
					lake.Latency = time.Second
					keys := lake.Fill(t, "in/%03d."+ending, files, func(int) []byte { return content })
					lake.Fill(t, "one/%d."+ending, 1, func(int) []byte { return content })
					fsys := readfs.New(t.Context(), vfs.OS, lake.Stores()).WithCache(readfs.NewCache(c.cacheBytes, 0))
					defer fsys.Close()
					began := time.Now()
					rows := read(t, fsys)
					trips := int(time.Since(began) / lake.Latency)
					gets, heads := lake.Reads(keys)
					if rows != files*nodetest.SmallRows || gets > c.gets || heads > 0 || trips > c.trips {
						t.Errorf("%s of %s: %d rows with %d GET and %d HEAD requests in %d round trips, want %+v", name, ending,
							rows, gets, heads, trips, c)
					}
				})
			}
		}
	}
}
