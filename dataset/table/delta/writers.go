package delta

import (
	"context"
	"errors"
	"fmt"
	"io/fs"
	"sync"

	"github.com/sluice-engine/sluice/dataset/filemeta"
	"github.com/sluice-engine/sluice/formats/parquet"
	"github.com/sluice-engine/sluice/internal/lazy"
	"github.com/sluice-engine/sluice/internal/parallel"
	"github.com/sluice-engine/sluice/model"
)

// Spark writes a timestamp without a zone in the zone of its session, and deltalake writes it in UTC. The footer of a
// data file shows whether Spark has written it. commitInfo is no substitute: a checkpoint lacks it, and a RESTORE adds
// the files of other writers.
//
// A compaction replaces these footers, so it records the result in a tag of its adds. Checkpoints keep tags, and other
// programs ignore them (PROTOCOL.md, "Add File and Remove File"). The tag and its values are durable.
const (
	writerTag = "sluice.partitionWriter"
	bySpark   = "spark" // the file has rows of a file of Spark
	byOthers  = "other"
)

// localFile is a live file in a localPartition.
type localFile struct {
	*localPartition
	location string
	writer   string // the value of writerTag; "" if only the footer shows the writer
}

func newLocalFile(a *add, location string, p *localPartition) localFile {
	return localFile{localPartition: p, location: location, writer: a.Tags.get(writerTag)}
}

var (
	// sparkName matches the names that Spark gives to the files of partitions, such as part-0-UUID.c000.snappy.parquet.
	sparkName = lazy.Regexp(`\.c\d{3}\.[^/]*$`)
	// paddedTime matches a fraction that ends with a zero. deltalake writes six digits, and Spark omits such zeros.
	paddedTime = lazy.Regexp(`\.\d*0$`)
)

// The sizes of a sample: for each kind of file that looks like one of Spark, and for the other files. A table of Spark
// is recognized by its first footer, so they only matter for a table with several writers.
const (
	maxLikelyFooters   = 64
	maxUnlikelyFooters = 16
)

// sampleOf returns the files by which a whole table is judged: all with a tag, and a limited number of the others,
// evenly spread from the oldest to the newest one. Names and spellings only select footers, and are no evidence.
func sampleOf(files []localFile) (sample []localFile) {
	var named, spelled, others []localFile
	for _, f := range files {
		switch {
		case f.writer != "":
			sample = append(sample, f)
		case sparkName().MatchString(f.location):
			named = append(named, f)
		case !paddedTime().MatchString(f.text):
			spelled = append(spelled, f)
		default:
			others = append(others, f)
		}
	}
	take := func(from []localFile, most int) {
		n := min(len(from), most)
		for i := range n {
			sample = append(sample, from[i*(len(from)-1)/max(n-1, 1)])
		}
	}
	take(named, maxLikelyFooters)
	take(spelled, maxLikelyFooters)
	take(others, maxUnlikelyFooters)
	return sample
}

// footersAtOnce is the number of footers that are read at a time.
const footersAtOnce = 16

// findSpark returns a file of Spark for each group of files that has one. It reads no further footer of such a group.
// The error is that of a footer which could not be read; the result then covers the other files.
func findSpark[G comparable](ctx context.Context, t *Table, files []localFile,
	groupOf func(*localFile) G) (map[G]*localFile, error) {
	var mu sync.Mutex // guards found and unread
	var unread error
	found := map[G]*localFile{}
	for i := range files {
		if f := &files[i]; f.writer == bySpark {
			found[groupOf(f)] = f
		}
	}
	err := parallel.Each(ctx, footersAtOnce, len(files), func(i int) error {
		f := &files[i]
		mu.Lock()
		known := f.writer != "" || found[groupOf(f)] != nil
		mu.Unlock()
		if known {
			return nil
		}
		is, err := t.hasFooterOfSpark(ctx, f.location)
		mu.Lock()
		defer mu.Unlock()
		if is {
			found[groupOf(f)] = f
		}
		if err != nil && unread == nil {
			unread = model.AsFailure(fmt.Errorf("reading the footer of %s: %w", f.location, err), model.ReasonIO)
		}
		return nil
	})
	return found, errors.Join(err, unread)
}

// anyOfSpark is findSpark for one group. It returns nil if no file is one of Spark.
func (t *Table) anyOfSpark(ctx context.Context, files []localFile) (*localFile, error) {
	found, err := findSpark(ctx, t, files, func(*localFile) bool { return true })
	return found[true], err
}

// hasFooterOfSpark reports whether Spark has written a data file. A missing or damaged file is no evidence and no
// error, because replacing its partition is how a user repairs the table.
func (t *Table) hasFooterOfSpark(ctx context.Context, location string) (is bool, err error) {
	r, size, err := t.store.Open(ctx, location)
	if errors.Is(err, fs.ErrNotExist) {
		return false, nil
	}
	if err != nil {
		return false, err
	}
	var unread error
	origin, damage := parquet.ReadOrigin(func(p []byte, off int64) error {
		if n, err := r.ReadAt(p, off); n < len(p) {
			unread = err
		}
		return unread
	}, size)
	return damage == nil && filemeta.WrittenBySpark(origin), errors.Join(unread, r.Close())
}

// recordWriters gives the files that a change writes again their writerTag. replaced are the files that it removes.
func (c *committer) recordWriters(ctx context.Context, replaced []localFile) error {
	found, err := findSpark(ctx, c.t, replaced, func(f *localFile) *localPartition { return f.localPartition })
	if err != nil {
		return err
	}
	for i, a := range c.adds {
		switch p := c.partitions.local[c.change.Added[i].Partition.Key]; {
		case p == nil:
		case found[p] != nil:
			a.Tags = texts{writerTag: new(bySpark)}
		default:
			a.Tags = texts{writerTag: new(byOthers)}
		}
	}
	return nil
}
