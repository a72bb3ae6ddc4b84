package history

import (
	"bytes"
	"context"
	"errors"
	"io/fs"
	"maps"
	"slices"
	"strings"
	"time"

	"github.com/sluice-engine/sluice/model"
	"github.com/sluice-engine/sluice/storage/smallfile"
)

// Writer adds jobs to a history. Many processes may add jobs to the same history.
//
// Each job has a file of its own, so no process changes the record of another one. An index is replaced as a whole: its
// writer lists the records of the day, adds those that the index lacks, and repeats that until nothing is missing. The
// last one to write an index therefore completes it, whatever the order in which several do that. If it dies before,
// the index lacks jobs until the next job of the day, or the first one of the next day, and readers read their records.
type Writer struct {
	history *History
	keep    time.Duration
}

// OpenWriter returns a Writer for a directory or a URL. It creates the directory with the first record. Tidy
// removes the records that are older than keep.
func OpenWriter(place string, keep time.Duration) (*Writer, error) {
	h, err := open(place)
	if err != nil {
		return nil, err
	}
	return &Writer{history: h, keep: keep}, nil
}

// Close releases the connections to the bucket.
func (w *Writer) Close() error { return w.history.Close() }

// History returns the reader of the same history. It is closed with the Writer.
func (w *Writer) History() *History { return w.history }

// Add stores the records of ended jobs. A record that exists is replaced, so that Add can be repeated.
func (w *Writer) Add(ctx context.Context, records ...*Record) error {
	return w.until(ctx, func() error { return w.add(ctx, records) })
}

// Tidy removes the days whose jobs are older than the time for which records are kept.
func (w *Writer) Tidy(ctx context.Context) error {
	return w.until(ctx, func() error { return w.removeOld(ctx) })
}

// Lacks returns those of some ended jobs that have no record, or one of an earlier end, and that are not too old for
// one.
func (w *Writer) Lacks(ctx context.Context, jobs []model.JobStatus) ([]model.JobStatus, error) {
	since := w.history.now().Add(-w.keep)
	var lacks []model.JobStatus
	err := w.until(ctx, func() error {
		ends := map[model.JobID]time.Time{}
		read := map[string]bool{}
		for _, j := range jobs {
			name, err := dayOf(j.Job)
			if err != nil || j.Ended.Before(since) {
				continue // it cannot have a record
			}
			if !read[name] {
				d, err := w.history.day(ctx, name)
				if err != nil {
					return err
				}
				for _, s := range d.jobs {
					ends[s.Job] = s.Ended
				}
				read[name] = true
			}
			if ends[j.Job].Before(j.Ended) {
				lacks = append(lacks, j)
			}
		}
		return nil
	})
	if err != nil {
		return nil, err
	}
	return lacks, nil
}

// until returns the error of f, or earlier that of ctx. A call of a file system cannot be interrupted, so f continues
// then until the file system answers.
func (w *Writer) until(ctx context.Context, f func() error) error {
	done := make(chan error, 1)
	go func() { done <- f() }()
	select {
	case err := <-done:
		if err == nil {
			return nil
		}
		return w.history.failed(err)
	case <-ctx.Done():
		return w.history.failed(context.Cause(ctx))
	}
}

func (w *Writer) add(ctx context.Context, records []*Record) error {
	days := map[string][]Summary{}
	for _, r := range records {
		day, err := dayOf(r.Job)
		if err != nil {
			return err
		}
		content, err := encode(r)
		if err != nil {
			return err
		}
		if err := w.put(ctx, day, string(r.Job)+recordFile, content); err != nil {
			return err
		}
		days[day] = append(days[day], r.Summary())
	}
	for _, day := range slices.Sorted(maps.Keys(days)) {
		first, err := w.index(ctx, day, days[day])
		if err == nil && first {
			err = w.completeBefore(ctx, day)
		}
		if err != nil {
			return err
		}
	}
	return nil
}

// maxRaces limits how often a file is written again because other processes write it at the same time.
const maxRaces = 20

// put writes a file, and replaces an earlier one.
func (w *Writer) put(ctx context.Context, day, name string, content []byte) error {
	version := ""
	for race := 0; ; race++ {
		err := w.history.files.write(ctx, day, name, content, version)
		if !smallfile.IsChanged(err) || race == maxRaces {
			return err
		}
		if _, version, err = w.history.files.read(ctx, day, name); err != nil && !errors.Is(err, fs.ErrNotExist) {
			return err
		}
	}
}

// index adds jobs to the index of a day, and all others that it lacks. It reports whether the day had no index.
func (w *Writer) index(ctx context.Context, day string, added []Summary) (first bool, err error) {
	for race := range maxRaces {
		old, version, err := w.history.files.read(ctx, day, indexFile)
		if err != nil && !errors.Is(err, fs.ErrNotExist) {
			return first, err
		}
		if race == 0 && err != nil {
			first = true
		}
		jobs, _ := parseIndex(old) // damaged lines are replaced
		for _, s := range added {
			jobs[s.Job] = s
		}
		if err := w.complete(ctx, day, jobs); err != nil {
			return first, err
		}
		content, err := encodeIndex(jobs)
		if err != nil || len(jobs) == 0 || bytes.Equal(old, content) {
			return first, err
		}
		if err := w.history.files.write(ctx, day, indexFile, content, version); err != nil && !smallfile.IsChanged(err) {
			return first, err
		}
	}
	return first, nil // others write it all the time, and complete it
}

// complete adds the jobs of a day that are missing. It removes none: a network file system can show an old list of
// files.
func (w *Writer) complete(ctx context.Context, day string, jobs map[model.JobID]Summary) error {
	list, err := w.history.files.list(ctx, day)
	if err != nil {
		return err
	}
	var lacks []model.JobID
	for _, f := range list {
		if id, ok := jobOf(f.name); ok {
			if _, ok := jobs[id]; !ok {
				lacks = append(lacks, id)
			}
		}
	}
	found, _, err := w.history.summaries(ctx, lacks) // readers name damaged records
	for _, s := range found {
		jobs[s.Job] = s
	}
	return err
}

func encodeIndex(jobs map[model.JobID]Summary) ([]byte, error) {
	var b bytes.Buffer
	for _, id := range slices.Sorted(maps.Keys(jobs)) {
		line, err := marshal(jobs[id])
		if err != nil {
			return nil, err
		}
		b.Write(append(line, '\n'))
	}
	return b.Bytes(), nil
}

// completeBefore completes the index of the last day before another one: the process that wrote it last may have died.
func (w *Writer) completeBefore(ctx context.Context, day string) error {
	days, err := w.history.dayNames(ctx, Query{})
	if err != nil {
		return err
	}
	i := slices.IndexFunc(days, func(d string) bool { return d < day })
	if i < 0 {
		return nil
	}
	_, err = w.index(ctx, days[i], nil)
	return err
}

// removeOld removes the days whose jobs are older than keep.
func (w *Writer) removeOld(ctx context.Context) error {
	since := w.history.now().Add(-w.keep)
	days, err := w.history.dayNames(ctx, Query{To: since.Add(-oneDay)}) // the days that ended before
	if err != nil {
		return err
	}
	for _, day := range days {
		if err := w.removeDay(ctx, day, since); err != nil {
			return err
		}
	}
	return nil
}

// removeDay removes a day, unless one of its jobs ended later than a time.
func (w *Writer) removeDay(ctx context.Context, day string, since time.Time) error {
	index, _, err := w.history.files.read(ctx, day, indexFile)
	if err != nil && !errors.Is(err, fs.ErrNotExist) {
		return err
	}
	jobs, _ := parseIndex(index) // what is damaged is old, too
	for _, s := range jobs {
		if s.Ended.After(since) {
			return nil
		}
	}
	list, err := w.history.files.list(ctx, day)
	if err != nil {
		return err
	}
	var names []string
	ours := len(jobs) > 0
	for _, f := range list {
		_, isRecord := jobOf(f.name)
		ours = ours || isRecord
		if isRecord || f.name == indexFile || strings.HasPrefix(f.name, temporary) {
			names = append(names, f.name)
		}
	}
	if !ours {
		return nil // another program has named the directory after a day
	}
	return w.history.files.remove(ctx, day, names)
}
