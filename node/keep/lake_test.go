package keep_test

import (
	"context"
	"errors"
	"fmt"
	"math/rand/v2"
	"net/http"
	"path"
	"strings"
	"sync/atomic"
	"testing"
	"time"

	"github.com/sluice-engine/sluice/dataset/table"
	"github.com/sluice-engine/sluice/dataset/table/iceberg/icebergtest"
	"github.com/sluice-engine/sluice/internal/clock"
	"github.com/sluice-engine/sluice/model"
	"github.com/sluice-engine/sluice/node/embedded"
	"github.com/sluice-engine/sluice/node/keep"
	"github.com/sluice-engine/sluice/node/nodetest"
	"github.com/sluice-engine/sluice/storage"
	"github.com/sluice-engine/sluice/storage/memstore"
	"github.com/sluice-engine/sluice/storage/stores"
	"github.com/sluice-engine/sluice/storage/vfs"
)

const day = 24 * time.Hour

// lake is a bucket and a catalog with a simulated clock. Its jobs run in this process.
type lake struct {
	*testing.T
	ctx     context.Context
	bucket  *memstore.Store
	catalog *icebergtest.Catalog
	scratch string
	// elapsed is the simulated time since start. catalogRequests counts the requests to the catalog.
	start                    time.Time
	elapsed, catalogRequests atomic.Int64
	numFiles                 int
	// beforeJob, which may be nil, can fail a job.
	beforeJob func(model.JobSpec) error
}

// newLake returns a lake whose time begins some days ago.
func newLake(t *testing.T, days int) *lake {
	l := &lake{T: t, bucket: &memstore.Store{}, catalog: icebergtest.NewCatalog(t), scratch: t.TempDir(),
		start: time.Now().Add(-time.Duration(days) * day).Truncate(day)}
	l.ctx = clock.With(t.Context(), l.now)
	l.bucket.Now, l.catalog.Now = l.now, l.now
	l.catalog.Warehouse = "s3://lake"
	l.catalog.SetRelay(func(_ *http.Request, execute func() icebergtest.Answer) icebergtest.Answer {
		l.catalogRequests.Add(1)
		return execute()
	})
	return l
}

func (l *lake) now() time.Time       { return l.start.Add(time.Duration(l.elapsed.Load())) }
func (l *lake) pass(d time.Duration) { l.elapsed.Add(int64(d)) }
func (l *lake) requests() int        { return l.bucket.Requests() + int(l.catalogRequests.Load()) }

func (l *lake) must(err error) {
	l.Helper()
	if err != nil {
		l.Fatalf("at %v: got %v, want no error", time.Duration(l.elapsed.Load()), err)
	}
}

func (l *lake) stores() *stores.Set {
	return stores.New(stores.Options{Config: storage.Default(), Backend: l.bucket})
}

// withStore calls do with the files of the lake.
func (l *lake) withStore(do func(*table.Store) error) {
	l.Helper()
	set := l.stores()
	l.must(errors.Join(do(&table.Store{FS: vfs.OS, Buckets: set}), set.Close()))
}

func (l *lake) run(ctx context.Context, spec model.JobSpec) (model.JobStatus, error) {
	if l.beforeJob != nil {
		if err := l.beforeJob(spec); err != nil {
			return model.JobStatus{}, err
		}
	}
	return embedded.Run(ctx, embedded.Options{TempDirs: []string{l.scratch}, Threads: 1, Memory: 1 << 30, NoResume: true,
		Logger: nodetest.Quiet(), Stores: l.stores()}, spec, nil)
}

func (l *lake) keeper(o keep.Options, interval time.Duration) *keep.Keeper {
	l.Helper()
	o.Job.Catalog, o.Job.AssumeSafeWriters = l.catalog.URI, true
	k, err := keep.New(o, keep.Config{Run: l.run, Memory: 1 << 30, Interval: interval, OpenStores: l.stores})
	l.must(err)
	return k
}

// round runs a round in which no table may have a fault.
func (l *lake) round(k *keep.Keeper) *keep.Round {
	l.Helper()
	r, err := k.Round(l.ctx)
	l.must(err)
	if r.Err() != nil {
		l.Fatalf("at %v: %+v", time.Duration(l.elapsed.Load()), r.Tables[0])
	}
	return r
}

// The outputs of the three kinds.
var outputs = map[string]string{"iceberg": "table:db.events", "delta": "s3://lake/delta", "directory": "s3://lake/plain"}

// deliver lets a job with --new add a file with some rows of the current day to an output, and removes the file.
func (l *lake) deliver(out string, rows int) *model.Receipt {
	l.Helper()
	l.numFiles++
	text := []byte("day,id,noise\n")
	for i := range rows {
		text = fmt.Appendf(text, "%s,%d,x%x\n", l.now().Format(time.DateOnly), l.numFiles*rows+i, rand.Uint64())
	}
	zone := "s3://lake/landing-" + path.Base(out)
	file := fmt.Sprintf("%s/%06d.csv", zone, l.numFiles)
	l.withStore(func(s *table.Store) error { return s.Create(l.ctx, file, text) })
	spec := model.JobSpec{Input: []string{zone}, Out: out, New: true, PartitionBy: []string{"day"},
		AssumeSafeWriters: true}
	if strings.HasPrefix(out, model.TablePrefix) {
		spec.Catalog = l.catalog.URI
	} else if strings.Contains(out, "delta") {
		spec.Format = model.FormatDelta
	}
	spec.Normalize()
	st, err := l.run(l.ctx, spec)
	l.must(err)
	if st.State != model.JobSucceeded || st.Receipt.RowsOut != int64(rows) {
		l.Fatalf("got %+v and %+v, want %d new rows", st.Failure, st.Receipt, rows)
	}
	l.withStore(func(s *table.Store) error { return s.Remove(l.ctx, file) })
	return st.Receipt
}

// rowsOf counts the rows of an output by reading them.
func (l *lake) rowsOf(out string) int64 {
	l.Helper()
	spec := model.JobSpec{Input: []string{out}, Out: l.TempDir(), N: 1}
	if strings.HasPrefix(out, model.TablePrefix) {
		spec.Catalog = l.catalog.URI
	}
	spec.Normalize()
	st, err := l.run(l.ctx, spec)
	l.must(err)
	if st.State != model.JobSucceeded {
		l.Fatalf("reading %s: %+v", out, st.Failure)
	}
	return st.Receipt.RowsOut
}

// numObjects counts the objects with a prefix.
func (l *lake) numObjects(prefix string) int {
	l.Helper()
	set := l.stores()
	b, err := set.Bucket(l.ctx, storage.URL{Scheme: storage.S3, Bucket: "lake"})
	l.must(err)
	found, err := b.List(l.ctx, prefix)
	l.must(errors.Join(err, set.Close()))
	return len(found)
}
